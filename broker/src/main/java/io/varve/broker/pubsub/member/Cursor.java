// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub.member;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.ConsumeAck;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.proto.v1.StoredRecord;
import java.util.List;

/** A member's progress in one partition. */
final class Cursor {
    private static final long PAUSE_MAX_MILLIS = 1_000;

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

    private long lastDelivered = -1;
    private long firstUnacked;
    private long pauseMillis;

    Cursor(Key key, ByteString topicId) {
        this.key = key;
        this.topicId = topicId;
    }

    /** Requires that no record is unacknowledged, because an acknowledgement could otherwise be taken for one of other records. */
    void seek(long offset) {
        position = offset;
        lastReadEpoch = 0;
        step = Step.READ;
    }

    /** @param nextOffset beyond the last record if markers, aborted records or gaps follow it */
    void advance(List<StoredRecord> delivered, long nextOffset) {
        if (!delivered.isEmpty()) {
            StoredRecord last = delivered.get(delivered.size() - 1);
            firstUnacked = unacked == 0 ? delivered.get(0).getOffset() : firstUnacked;
            unacked += delivered.size();
            lastDelivered = last.getOffset();
            lastReadEpoch = last.getLeaderEpoch();
        }
        if (nextOffset != position && nextOffset != lastDelivered + 1) {
            lastReadEpoch = 0; // What was skipped may have a later epoch.
        }
        position = nextOffset;
        isProvisional = false;
        pauseMillis = 0;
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
                .setLeaderEpoch(unacked == 0 ? lastReadEpoch : 0)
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
