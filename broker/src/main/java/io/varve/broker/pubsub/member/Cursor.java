// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub.member;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.ConsumeAck;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.proto.v1.StoredRecord;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/** A member's progress in one partition. */
final class Cursor {
    private static final long PAUSE_MAX_MILLIS = 1_000;

    /** With growing pauses, these take longer than a deposed leader's lease (P32). */
    private static final int EPOCH_REFUSALS_MAX = 11;

    record Key(String topic, int partition) {}

    /** The next call that the partition needs. */
    enum Step {
        FETCH_COMMITTED,
        FIND_BEGINNING,
        FIND_END,
        /** The partition has records, or may have. */
        READ,
        /** The member has read all records. */
        WAIT
    }

    final Key key;
    final ByteString topicId;
    Step step = Step.FETCH_COMMITTED;
    boolean hasCallInFlight;
    boolean isRevoked;
    long retryAtMillis;

    /** The next offset to read; -1 until it is known. */
    long position = -1;

    /** Whether the position is only where the log started a moment ago, so that retention may pass it without a loss for the group. */
    boolean isProvisional;

    /** The leader epoch of the record before the position; 0 if it is not known. */
    int lastReadEpoch;

    /** The offset that the coordinator is known to have; -1 for none. */
    long committed = -1;

    /** It can be too high while the offsets have gaps, but is 0 exactly when the last delivered record is acknowledged. */
    int unacked;

    /** The records that the read in flight may deliver for certain, and the time at which that read began. */
    int reservation;

    long readMillis;

    /** The number and the last offset of one unacknowledged response, which shows how the caller acknowledges; the number is 0 for none. */
    long sampleNumber;

    long sampleOffset;

    /** The values of {@link #lastReadEpoch} since the processed offset, by the position from which each holds. */
    private final NavigableMap<Long, Integer> epochs = new TreeMap<>();

    private int epochRefusals;
    private long lastDelivered = -1;
    private long firstUnacked;
    private long pauseMillis;

    Cursor(Key key, ByteString topicId) {
        this.key = key;
        this.topicId = topicId;
    }

    /** Requires that no record is unacknowledged, because an acknowledgement could otherwise be taken for one of other records. */
    void seek(long offset, int epoch) {
        position = offset;
        lastReadEpoch = epoch;
        epochs.clear();
        epochs.put(offset, epoch);
        step = Step.READ;
    }

    /**
     * @param nextOffset beyond the last record if markers, aborted records or gaps follow it
     * @param epochBeforeNext the leader epoch of what was skipped last, or 0
     */
    void advance(List<StoredRecord> delivered, long nextOffset, int epochBeforeNext) {
        if (!delivered.isEmpty()) {
            StoredRecord last = delivered.get(delivered.size() - 1);
            firstUnacked = processed();
            unacked += delivered.size();
            lastDelivered = last.getOffset();
            if (last.getLeaderEpoch() != lastReadEpoch) {
                delivered.forEach(record -> reach(record.getOffset() + 1, record.getLeaderEpoch()));
            }
            position = lastDelivered + 1;
        }
        if (nextOffset != position) {
            reach(nextOffset, epochBeforeNext);
        }
        position = nextOffset;
        epochRefusals = 0;
        isProvisional = false;
        pauseMillis = 0;
    }

    private void reach(long offset, int epoch) {
        if (epoch != lastReadEpoch) {
            lastReadEpoch = epoch;
            epochs.headMap(epochs.floorKey(processed())).clear();
            epochs.put(offset, epoch);
        }
    }

    /** Notes that the leader does not know the position's epoch. One that came with an offset from another cluster is never reached. */
    void epochRefused() {
        if (++epochRefusals >= EPOCH_REFUSALS_MAX && lastDelivered < 0) {
            seek(position, 0);
        }
    }

    /** Returns whether the group has an offset for the partition, so that a later member continues from there. */
    boolean isStarted() {
        return committed >= 0;
    }

    /** Returns whether the acknowledgement covers a record that was unacknowledged. */
    boolean acknowledge(ConsumeAck ack) {
        if (unacked == 0 || ack.getOffset() < firstUnacked) {
            return false;
        }
        firstUnacked = ack.getOffset() + 1;
        unacked = (int) Math.max(0, Math.min(unacked, lastDelivered - ack.getOffset()));
        return true;
    }

    /** Returns the offset below which the caller has processed every record. */
    long processed() {
        return unacked == 0 ? position : firstUnacked;
    }

    boolean needsCommit() {
        return processed() != committed;
    }

    OffsetToCommit commit() {
        return OffsetToCommit.newBuilder()
                .setTopic(key.topic())
                .setTopicId(topicId)
                .setPartition(key.partition())
                .setOffset(processed())
                .setLeaderEpoch(epochs.floorEntry(processed()).getValue())
                .build();
    }

    void backOff(long nowMillis) {
        pauseMillis = Math.min(PAUSE_MAX_MILLIS, Math.max(25, 2 * pauseMillis));
        retryAtMillis = nowMillis + pauseMillis;
    }

    @Override
    public String toString() {
        return key.topic() + "-" + key.partition();
    }
}
