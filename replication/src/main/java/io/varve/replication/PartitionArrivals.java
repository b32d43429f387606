// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.replication.leader.Leader;
import io.varve.replication.replica.Replica;
import io.varve.storage.Arrivals;
import io.varve.storage.Arrivals.Span;
import io.varve.storage.LogArrivals;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** When a partition's batches arrived, for links, restores and estimates (K11). <i>Thread-safe.</i> */
public final class PartitionArrivals {
    /** Arrivals are known only to within a retention check, and an estimate must not promise what the next checks delete. */
    private static final long SLACK_MILLIS = 60_000;

    private final Partition partition;
    private final LogArrivals arrivals;
    private final Replica replica;
    private final Executor events;

    PartitionArrivals(Partition partition, LogArrivals arrivals, Replica replica, Executor events) {
        this.partition = partition;
        this.arrivals = arrivals;
        this.replica = replica;
        this.events = events;
    }

    public Arrivals known() {
        return arrivals.known().arrivals();
    }

    /** Gives a mirror the arrivals of its source, if this replica leads it in that epoch (X29). It precedes the caller's later appends. */
    public void adopt(int leaderEpoch, Arrivals source) {
        events.execute(() -> {
            Leader leader = replica.leader();
            if (leader != null && leader.mode() == WriteMode.MIRROR && replica.leaderEpoch() == leaderEpoch) {
                arrivals.adopt(leaderEpoch, source);
            }
        });
    }

    /** Estimates the first record that is stamped at this time or later, or that has arrived more than a minute after it. */
    public CompletableFuture<OffsetAnswer> firstYoung(long millis, long nowMillis, ReadIsolation isolation) {
        long arrivedMillis = Math.min(millis, nowMillis) + SLACK_MILLIS;
        CompletableFuture<OffsetAnswer> first = partition.at(millis, isolation);
        long begin = partition.logStartOffset();
        for (Span span : known().plus(new Span(Long.MAX_VALUE, nowMillis, Arrivals.ANY_DELAY))
                .spans()) {
            long from = begin;
            if (span.millis() >= arrivedMillis && span.delayMillis() > SLACK_MILLIS && span.endOffset() > from) {
                return first.thenCombine(
                        partition.at(Math.max(0, arrivedMillis - span.delayMillis()), isolation),
                        (stamped, late) ->
                                stamped instanceof OffsetAnswer.Found one && late instanceof OffsetAnswer.Found other
                                        ? new OffsetAnswer.Found(
                                                Math.min(one.offset(), Math.max(from, other.offset())),
                                                OffsetAnswer.NO_TIMESTAMP,
                                                one.leaderEpoch())
                                        : stamped instanceof OffsetAnswer.Found ? late : stamped);
            }
            begin = Math.max(begin, span.endOffset());
        }
        return first;
    }
}
