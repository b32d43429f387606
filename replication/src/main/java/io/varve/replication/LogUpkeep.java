// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.loop.Ages;
import io.varve.replication.leader.Leader;
import io.varve.replication.replica.Replica;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import io.varve.storage.ProducerSnapshot;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The maintenance of a partition's log: retention, trims and producer snapshots. <i>Confined to the partition loop.</i> */
final class LogUpkeep {
    private static final int REMOTE_TRIMS_MAX = 1024;

    private final Replica replica;
    private final Tiers tiers;
    private final PartitionLog log;
    private final PartitionLoop loop;
    private final ProducerSnapshotter snapshots;
    private final Runnable touch;
    private int remoteTrims; // that wait for the store

    LogUpkeep(Replica replica, Tiers tiers, PartitionLoop loop, ProducerSnapshotter snapshots, Runnable touch) {
        this.replica = replica;
        this.tiers = tiers;
        this.log = tiers.log();
        this.loop = loop;
        this.snapshots = snapshots;
        this.touch = touch;
    }

    /** Expires idle producers and takes a producer snapshot, which shortens the next replay. Then it tidies the log and applies retention. */
    void maintain(Ages ages, long idleMillis, CompletableFuture<Long> start) {
        log.arrivals().note(ages, loop.nowMillis());
        replica.expireProducers(ages, idleMillis);
        touch.run(); // This lets a follower retry what its disk has refused.
        CompletableFuture<Void> kept = new CompletableFuture<>();
        if (snapshots.isWorthwhile() && isActive()) {
            takeSnapshot(kept);
        } else {
            kept.complete(null);
        }
        long nowNanos = loop.nowNanos();
        var unused = kept.thenCompose(none -> log.tidy(nowNanos, ages.nowMillis()))
                .whenComplete((none, failure) -> {
                    if (failure != null) {
                        start.completeExceptionally(failure);
                    } else {
                        loop.post(() -> retain(ages, start));
                    }
                });
    }

    private void retain(Ages ages, CompletableFuture<Long> start) {
        if (replica.role() != Role.LEADING) {
            start.complete(log.logStartOffset());
            return;
        }
        LeaderTier tier = tiers.leader();
        if (tier != null) {
            tier.maintain(ages, replica.highWatermark());
        }
        replica.retain(ages, new StartMoved() {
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
        StartMoved moved = new StartMoved() {
            @Override
            public void moved(long localStartOffset) {
                long start = tiers.spansStore() ? Math.min(localStartOffset, tiers.logStartOffset()) : localStartOffset;
                answer.complete(new OffsetAnswer.Found(start, OffsetAnswer.NO_TIMESTAMP, epoch));
            }

            @Override
            public void refused(RejectReason reason, String message) {
                answer.complete(new OffsetAnswer.Refused(reason, message));
            }
        };
        Leader leader = replica.leader();
        LeaderTier tier = tiers.leader();
        if (leader == null || !tiers.spansStore()) {
            replica.trim(offset, linkEpoch, moved);
        } else if (tier == null) { // Tiering was enabled, and its leader epoch is about to begin (O1).
            answer.complete(tiers.whyManifestUnknown(RemoteLog.Status.UNKNOWN));
        } else if (remoteTrims >= REMOTE_TRIMS_MAX) {
            moved.refused(
                    RejectReason.THROTTLING_QUOTA_EXCEEDED,
                    "partition " + tier.name() + ": " + remoteTrims
                            + " trims are already waiting for the object store");
        } else if (leader.mayTrim(offset, linkEpoch, moved)) {
            trimBothTiers(
                    tier,
                    offset < 0 ? leader.highWatermark() : Math.min(offset, leader.highWatermark()),
                    linkEpoch,
                    moved);
        }
        touch.run();
    }

    /** O7: the manifest has the new log start before any replica deletes a record. */
    private void trimBothTiers(LeaderTier tier, long offset, int linkEpoch, StartMoved moved) {
        remoteTrims++;
        var unused = tier.remote()
                .trim(offset)
                .whenComplete((none, failure) -> loop.post(() -> {
                    remoteTrims--;
                    if (tiers.leader() != tier) {
                        moved.refused(
                                RejectReason.NOT_LEADER_OR_FOLLOWER,
                                "partition " + tier.name() + ": leader epoch " + tier.leaderEpoch()
                                        + " ended during the trim");
                    } else if (failure != null) {
                        OffsetAnswer.Refused refused = tiers.refusal(failure);
                        moved.refused(refused.reason(), refused.message());
                    } else {
                        replica.trim(offset, linkEpoch, moved);
                        touch.run();
                    }
                }));
    }

    /** H19: takes a producer snapshot after each interval of batches, however fast they arrive. */
    void endOfTurn() {
        if (snapshots.isDue() && isActive()) {
            takeSnapshot(new CompletableFuture<>());
        }
    }

    /** See {@link Partition#addMissingSnapshot}. */
    CompletableFuture<Optional<MissingSnapshots.Added>> addMissingSnapshot(ProducerOwner owner, long fromOffset) {
        long nowMillis = loop.nowMillis();
        // Without a valid state, a truncation or a reset may be running, which a later write would not be ordered with.
        return isActive() && replica.producers().isPresent()
                ? snapshots.inOrder(() -> MissingSnapshots.addFirst(log, owner, fromOffset, nowMillis))
                : CompletableFuture.completedFuture(Optional.empty());
    }

    /** See {@link Partition#stableLog}. */
    Optional<StableLog> stableLog() {
        Leader leader = replica.leader();
        long horizonMax = leader == null ? Long.MAX_VALUE : leader.slowestCopyEndOffset(loop.nowNanos());
        return replica.producers()
                .map(states -> new StableLog(
                        tiers.compactionLimit(replica.lastStableOffset()), states.producerIds(), horizonMax));
    }

    /** H8: saves the producer state while it is known, so that no later replay has to pass the hole. */
    void holeFound() {
        if (isActive()) {
            snapshots.requireNext();
            takeSnapshot(new CompletableFuture<>());
        }
    }

    /** See {@link ReplicaRepair#restoreProducers}. */
    CompletableFuture<Boolean> restoreProducers(ProducerSnapshot snapshot) {
        if (snapshot.endOffset() > replica.highWatermark() || replica.role() == Role.TRUNCATING) {
            return CompletableFuture.completedFuture(false);
        }
        return snapshots.inOrder(() -> {
            log.writeProducerSnapshot(snapshot.endOffset(), snapshot.state());
            return snapshot.endOffset() == log.logStartOffset();
        });
    }

    private boolean isActive() {
        return replica.role() == Role.LEADING || replica.role() == Role.FOLLOWING;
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
