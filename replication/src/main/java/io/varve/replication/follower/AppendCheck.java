// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.follower;

import io.varve.record.BatchCheck;
import io.varve.record.Sizes;
import io.varve.replication.port.ReplicaLog;
import io.varve.replication.protocol.NackCode;
import io.varve.replication.protocol.ReplicaMessage;
import io.varve.storage.Chunk;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Validates an append of an open session before any of it is written (P11, P12). */
final class AppendCheck {
    /**
     * The result of the validation. <i>Immutable.</i>
     *
     * @param firstNew the index of the first chunk to append, or the number of chunks if the log has all of them
     * @param refusal null if the append is accepted
     */
    record Verdict(int firstNew, @Nullable NackCode refusal, String why) {}

    private AppendCheck() {}

    /** @param lastEpoch the epoch of the last record in the log, or 0 */
    static Verdict validate(ReplicaMessage.Append append, int lastEpoch, ReplicaLog log, long stagedBytesMax) {
        long end = log.stagedEndOffset();
        // A batch that the leader's disk or memory has corrupted must not spread to this copy (P12).
        String damage = damage(append);
        if (damage != null) {
            return refused(NackCode.CORRUPT, damage);
        }
        if (append.baseOffset() > end) {
            return refused(
                    NackCode.GAP,
                    "the append begins at offset " + append.baseOffset() + ", but the log ends at " + end);
        }
        if (append.baseOffset() < end) {
            return endOffset(append) <= end ? duplicate(append) : firstAfterOverlap(append, EpochView.of(log));
        }
        if (!isPrevEpoch(lastEpoch, append, log)) {
            return refused(
                    NackCode.EPOCH_MISMATCH,
                    "the record before offset " + end + " has epoch " + lastEpoch + " on the follower and "
                            + append.prevEpoch() + " on the leader");
        }
        if (log.stagedBytes() >= stagedBytesMax) {
            return refused(NackCode.BUSY, Sizes.of(log.stagedBytes()) + " are waiting to be written to disk");
        }
        return new Verdict(0, null, "");
    }

    /** The epoch of a record below either log's start offset is unknown, so it cannot be compared. */
    private static boolean isPrevEpoch(int lastEpoch, ReplicaMessage.Append append, ReplicaLog log) {
        return append.prevEpoch() == lastEpoch
                || append.baseOffset() == log.logStartOffset()
                || (append.prevEpoch() == 0
                        && append.baseOffset() <= append.leader().logStartOffset());
    }

    private static Verdict firstAfterOverlap(ReplicaMessage.Append append, EpochView epochs) {
        long end = epochs.logEndOffset();
        List<Chunk> chunks = append.chunks();
        for (int i = 0; i < chunks.size(); i++) {
            Chunk chunk = chunks.get(i);
            if (chunk.baseOffset() == end) {
                return new Verdict(i, null, "");
            }
            if (chunk.endOffset() > end) {
                return refused(
                        NackCode.EPOCH_MISMATCH,
                        "the log ends at offset " + end + ", inside the leader's batch " + chunk.baseOffset() + " to "
                                + chunk.endOffset());
            }
            int epoch = epochs.epochAt(chunk.baseOffset());
            if (epoch != chunk.leaderEpoch() || epochs.epochAt(chunk.lastOffset()) != epoch) {
                return refused(
                        NackCode.EPOCH_MISMATCH,
                        "batch " + chunk.baseOffset() + " has epoch " + epoch + " on the follower and "
                                + chunk.leaderEpoch() + " on the leader");
            }
        }
        return duplicate(append);
    }

    private static Verdict duplicate(ReplicaMessage.Append append) {
        return new Verdict(append.chunks().size(), null, "");
    }

    private static Verdict refused(NackCode code, String why) {
        return new Verdict(0, code, why);
    }

    /** Returns why a batch is corrupt or does not follow its predecessor, or null if all batches are valid. */
    private static @Nullable String damage(ReplicaMessage.Append append) {
        List<Chunk> chunks = append.chunks();
        long expected = append.baseOffset();
        int epoch = append.prevEpoch();
        for (int i = 0; i < chunks.size(); i++) {
            Chunk chunk = chunks.get(i);
            // A stored batch may exceed the topic's current size limit.
            BatchCheck check = BatchCheck.check(chunk.nioBuffer(), 0, chunk.sizeBytes(), Integer.MAX_VALUE);
            if (!check.isValid()) {
                return "batch " + chunk.baseOffset() + ": " + check.detail();
            }
            if (chunk.baseOffset() != expected) {
                return "a batch begins at offset " + chunk.baseOffset() + ", but the previous batch ends at "
                        + expected;
            }
            if (chunk.leaderEpoch() < epoch || chunk.leaderEpoch() > append.leaderEpoch()) {
                return "batch " + chunk.baseOffset() + " has epoch " + chunk.leaderEpoch() + ", but it must be between "
                        + epoch + " and " + append.leaderEpoch();
            }
            expected = chunk.endOffset();
            epoch = chunk.leaderEpoch();
        }
        return null;
    }

    private static long endOffset(ReplicaMessage.Append append) {
        List<Chunk> chunks = append.chunks();
        return chunks.isEmpty()
                ? append.baseOffset()
                : chunks.get(chunks.size() - 1).endOffset();
    }
}
