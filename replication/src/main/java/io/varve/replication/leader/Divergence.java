// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.protocol.ReplicaMessage.State;
import io.varve.storage.EpochEntry;
import java.util.List;

/**
 * Finds where a follower's log diverges from the leader's (P8): the largest offset below which both epoch chains agree about every record.
 * One round trip is enough even after several quick elections, unless the chains differ in more epochs than one message carries.
 */
final class Divergence {
    /**
     * Where the follower must truncate its log.
     *
     * @param reset whether it must delete its log and restart it at {@code toOffset}, the leader's log start offset
     * @param olderThanEpoch if not 0, all reported epochs differ, and the leader must request the chain below this epoch
     */
    record Point(long toOffset, boolean reset, int olderThanEpoch) {
        boolean isKnown() {
            return olderThanEpoch == 0;
        }
    }

    private Divergence() {}

    /**
     * After a truncation, the follower keeps the records between its log start offset and the result, and all of them must match the
     * leader's. The records below its log start offset were committed when retention deleted them, so they cannot conflict. A log is
     * therefore reset only if it ends below the leader's log start offset, or if no common record proves that the logs match.
     */
    static Point find(List<EpochEntry> leader, long leaderStart, long leaderEnd, State follower) {
        List<EpochEntry> page = follower.epochs().entries();
        long start = follower.logStartOffset();
        if (page.isEmpty() || leader.isEmpty()) { // There is no record to compare.
            boolean canContinue = start == follower.logEndOffset() && leaderStart <= start && start <= leaderEnd;
            return canContinue ? new Point(start, false, 0) : new Point(leaderStart, true, 0);
        }
        long oldestKnown = page.get(0).startOffset();
        long low = Math.max(oldestKnown, leader.get(0).startOffset());
        long agreed = matchingEnd(low, Math.min(follower.epochs().endOffset(), leaderEnd), leader, page);
        if (agreed == low && low == oldestKnown && !follower.epochs().complete()) {
            return new Point(0, false, page.get(0).leaderEpoch());
        }
        // The logs share a record, or the follower keeps none.
        boolean isProven = agreed > low || (agreed == start && agreed <= leaderEnd);
        return isProven && agreed >= Math.max(leaderStart, start)
                ? new Point(agreed, false, 0)
                : new Point(leaderStart, true, 0);
    }

    /**
     * As {@link #find}, for a leader whose compaction may have removed the tombstones below {@code horizon}. A follower whose remaining
     * records end below it may still have the deleted keys, so its log is reset. A follower without records needs no reset.
     */
    static Point find(List<EpochEntry> leader, long leaderStart, long leaderEnd, long horizon, State follower) {
        Point point = find(leader, leaderStart, leaderEnd, follower);
        boolean keepsRecords = follower.logEndOffset() > follower.logStartOffset();
        boolean mayKeepDeleted = point.isKnown() && !point.reset() && keepsRecords && point.toOffset() < horizon;
        return mayKeepDeleted ? new Point(leaderStart, true, 0) : point;
    }

    /**
     * Returns the first offset at or above {@code low} at which the epochs differ, but at most {@code end}. Returns {@code low} if that is
     * above {@code end}.
     */
    private static long matchingEnd(long low, long end, List<EpochEntry> one, List<EpochEntry> other) {
        long agreed = low;
        int i = indexAt(one, 0, low);
        int j = indexAt(other, 0, low);
        while (agreed < end && one.get(i).leaderEpoch() == other.get(j).leaderEpoch()) {
            agreed = Math.min(end, Math.min(endOf(one, i), endOf(other, j)));
            i = indexAt(one, i, agreed);
            j = indexAt(other, j, agreed);
        }
        return agreed;
    }

    private static int indexAt(List<EpochEntry> chain, int from, long offset) {
        int index = from;
        while (index + 1 < chain.size() && chain.get(index + 1).startOffset() <= offset) {
            index++;
        }
        return index;
    }

    private static long endOf(List<EpochEntry> chain, int index) {
        return index + 1 < chain.size() ? chain.get(index + 1).startOffset() : Long.MAX_VALUE;
    }
}
