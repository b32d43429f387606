// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.reader;

import com.google.protobuf.ByteString;
import io.varve.client.internal.position.Position;
import java.util.ArrayList;
import java.util.List;

/** The committed log of one partition, as its leader serves it. Replication is the subject of the cluster's simulation. */
final class ModelLog {
    /** @param id unique among all entries; 0 for a marker or an aborted record, which no reader gets */
    record Entry(long id, int epoch) {}

    final ByteString topicId;
    final int partition;

    /** By offset, including the trimmed ones. */
    final List<Entry> entries = new ArrayList<>();

    int start;
    int epoch = 1;

    /** The highest end that the log has had before a truncation. */
    int formerEnd;

    ModelLog(ByteString topicId, int partition) {
        this.topicId = topicId;
        this.partition = partition;
    }

    int end() {
        return entries.size();
    }

    void append(long id) {
        entries.add(new Entry(id, epoch));
    }

    /** Elects a leader whose log ends at this offset. */
    void elect(int newEnd) {
        formerEnd = newEnd < end() ? Math.max(formerEnd, end()) : formerEnd;
        entries.subList(newEnd, end()).clear();
        epoch++;
    }

    Position at(long offset) {
        return new Position(
                topicId, offset, offset == 0 ? 0 : entries.get((int) offset - 1).epoch());
    }

    /** Returns where the log stops agreeing with what a reader at this position has read, or null if it agrees (P32). */
    Position divergence(Position position) {
        long offset = position.offset();
        if (position.leaderEpoch() == 0
                || offset <= start
                || (offset <= end() && at(offset).equals(position))) {
            return null;
        }
        long endOfEpoch = entries.stream()
                .filter(entry -> entry.epoch() <= position.leaderEpoch())
                .count();
        return at(Math.max(start, Math.min(offset, endOfEpoch)));
    }

    @Override
    public String toString() {
        return "topic " + topicId.byteAt(15) + " partition " + partition;
    }
}
