// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.replication.replica.Replica;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import java.util.concurrent.CompletableFuture;

/** The maintenance of a partition's log: retention, trims and producer snapshots. <i>Confined to the partition loop.</i> */
final class LogUpkeep {
    private final Replica replica;
    private final PartitionLog log;
    private final PartitionLoop loop;
    private final ProducerSnapshotter snapshots;
    private final Runnable touch;

    LogUpkeep(Replica replica, PartitionLog log, PartitionLoop loop, ProducerSnapshotter snapshots, Runnable touch) {
        this.replica = replica;
        this.log = log;
        this.loop = loop;
        this.snapshots = snapshots;
        this.touch = touch;
    }

    /** Expires idle producers and takes a producer snapshot, which shortens the next replay. Then it tidies the log and applies retention. */
    void maintain(long nowMillis, long idleMillis, CompletableFuture<Long> start) {
        replica.expireProducers(nowMillis, idleMillis);
        touch.run(); // This lets a follower retry what its disk has refused.
        CompletableFuture<Void> kept = new CompletableFuture<>();
        if (snapshots.isWorthwhile() && (replica.role() == Role.LEADING || replica.role() == Role.FOLLOWING)) {
            takeSnapshot(kept);
        } else {
            kept.complete(null);
        }
        long nowNanos = loop.nowNanos();
        var unused = kept.thenCompose(none -> log.tidy(nowNanos)).whenComplete((none, failure) -> {
            if (failure != null) {
                start.completeExceptionally(failure);
            } else {
                loop.post(() -> retain(nowMillis, start));
            }
        });
    }

    private void retain(long nowMillis, CompletableFuture<Long> start) {
        if (replica.role() != Role.LEADING) {
            start.complete(log.logStartOffset());
            return;
        }
        replica.retain(nowMillis, new StartMoved() {
            @Override
            public void moved(long logStartOffset) {
                start.complete(logStartOffset);
            }

            @Override
            public void refused(RejectReason reason, String message) {
                if (replica.role() != Role.LEADING) { // It was deleted or deposed meanwhile, which is no failure.
                    start.complete(log.logStartOffset());
                } else if (reason == RejectReason.DISK_FULL) {
                    start.completeExceptionally(new LogException(LogException.Kind.DISK_FULL, message));
                } else {
                    start.completeExceptionally(new IllegalStateException(message));
                }
            }
        });
        touch.run();
    }

    /** Trims the log. The caller has checked that this replica is the leader. */
    void trim(long offset, int linkEpoch, CompletableFuture<OffsetAnswer> answer) {
        int epoch = replica.leaderEpoch();
        replica.trim(offset, linkEpoch, new StartMoved() {
            @Override
            public void moved(long logStartOffset) {
                answer.complete(new OffsetAnswer.Found(logStartOffset, OffsetAnswer.NO_TIMESTAMP, epoch));
            }

            @Override
            public void refused(RejectReason reason, String message) {
                answer.complete(new OffsetAnswer.Refused(reason, message));
            }
        });
        touch.run();
    }

    /** Takes a producer snapshot. {@code done} completes normally even if that fails. */
    void takeSnapshot(CompletableFuture<Void> done) {
        if (replica.producers().isEmpty()) {
            done.complete(null);
            return;
        }
        var unused = snapshots
                .take(replica.producers().get(), log.stagedEndOffset())
                .whenComplete((none, failure) -> done.complete(null));
    }
}
