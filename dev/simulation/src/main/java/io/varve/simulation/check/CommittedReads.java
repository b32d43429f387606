// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.simulation.check.TransactionTruth.Outcome;
import io.varve.simulation.check.TransactionTruth.Write;
import io.varve.storage.LogId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** A committed reader gets exactly the committed and the plain batches (I33). The LSO never falls, and nothing below it is undecided (I34). */
final class CommittedReads extends Invariant {
    private final TransactionTruth truth;
    private final Map<LogId, NavigableMap<Integer, Long>> served = new HashMap<>(); // by leader epoch

    CommittedReads(Evidence evidence) {
        super("I33", evidence);
        this.truth = evidence.transactions;
    }

    void read(PartitionTruth partition, int leaderEpoch, long from, long to, List<BatchSeen> visible) {
        if (leaderEpoch < partition.uncleanEpoch()) {
            return;
        }
        List<BatchSeen> expected = new ArrayList<>();
        MirrorLog log = partition.committed;
        for (int i = log.countBelow(from); from < to && i < log.size() && log.baseAt(i) < to; i++) {
            BatchSeen batch = log.at(i);
            Write write = truth.writes(partition.id).byOffset.get(batch.baseOffset());
            if (write != null && write.outcome == Outcome.UNDECIDED) {
                fail(partition.id, "a committed reader has passed " + write + ", which has no committed marker");
                return;
            }
            if (write == null ? truth.marker(batch.batchId()) == null : write.outcome == Outcome.COMMITTED) {
                expected.add(batch);
            }
            if (write != null) {
                truth.count(write.outcome == Outcome.COMMITTED ? "committed batches read" : "aborted batches skipped");
            }
        }
        if (!expected.equals(visible)) {
            fail(
                    partition.id,
                    "a committed reader got " + visible + " for the offsets from " + from + " to " + to
                            + ", but the committed and plain batches are " + expected);
        }
    }

    void stableServed(PartitionTruth partition, int leaderEpoch, long offset) {
        if (leaderEpoch < partition.uncleanEpoch()) {
            return;
        }
        NavigableMap<Integer, Long> byEpoch = served.computeIfAbsent(partition.id, id -> new TreeMap<>());
        byEpoch.forEach((epoch, other) -> {
            // P37: retention can raise a leader's LSO (T15) to a log start offset that the next leader has not adopted.
            boolean isLogStart = epoch != leaderEpoch && Math.max(offset, other) <= partition.decidedStart;
            if (!isLogStart && (epoch <= leaderEpoch ? offset < other : offset > other)) {
                evidence.report(
                        "I34",
                        partition.id,
                        "the LSO is " + offset + " in leader epoch " + leaderEpoch + ", but it was " + other
                                + " in epoch " + epoch);
            }
        });
        byEpoch.merge(leaderEpoch, offset, Math::max);
    }

    /** Retention and trims do not wait for the LSO (T15), so batches that they have deleted may be undecided. */
    void stableSeen(PartitionTruth partition, int leaderEpoch, long offset) {
        if (leaderEpoch >= partition.uncleanEpoch()) {
            truth.writes(partition.id)
                    .open()
                    .filter(write ->
                            write.batch.baseOffset() >= partition.decidedStart && write.batch.baseOffset() < offset)
                    .findFirst()
                    .ifPresent(write -> evidence.report(
                            "I34", partition.id, "the LSO is " + offset + ", but " + write + " is undecided"));
        }
    }

    @Override
    void forgiven(PartitionTruth partition) {
        served.remove(partition.id);
    }
}
