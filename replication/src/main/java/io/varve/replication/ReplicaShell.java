// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.loop.Ages;
import io.varve.replication.leader.Leader;
import io.varve.replication.port.NodePush;
import io.varve.replication.port.ReplicaPort;
import io.varve.replication.port.ReplicaStatus;
import io.varve.replication.port.Resignation;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.producer.Transactions;
import io.varve.replication.protocol.InSyncProposal;
import io.varve.replication.protocol.NackCode;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PartitionState;
import io.varve.replication.protocol.PeerReplies;
import io.varve.replication.protocol.PeerStream;
import io.varve.replication.protocol.ReplicaMessage;
import io.varve.replication.replica.Replica;
import io.varve.storage.LogException;
import io.varve.storage.LogTail;
import io.varve.storage.PartitionLog;
import io.varve.storage.ProducerSnapshot;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link Replica} on its loop. It connects the replica to its log, its readers and its node, publishes its status to other threads, and
 * takes the steps that need the replica and the real log together: retention, trims and producer snapshots.
 * <i>Confined to the partition loop</i>, except for the volatile fields.
 */
final class ReplicaShell extends LoopMember {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaShell.class);
    private static final int REMOTE_TRIMS_MAX = 1024;

    private final Partition partition;
    private final PartitionLoop loop;
    private final PartitionRuntime runtime;
    private final PartitionLog log;
    private final LogTail tail;
    private final ProducerSnapshotter snapshots;
    final ProducerOwner producers;
    final Replica replica;
    final Tiers tiers;
    private final int nodeId;
    private final Readers readers;
    private final AbortedIndex aborted;
    private @Nullable CompletableFuture<Void> starting; // completes when the replica leads
    private int ledEpoch; // the epoch that onLeading last reported, or 0
    private int remoteTrims; // that wait for the store

    // volatile: written by the loop, read by any thread that asks for the status
    private volatile ReplicaStatus published = new ReplicaStatus(Role.IDLE, "", 0, -1);
    private volatile long highWatermark;
    private volatile long logEndOffset;
    private volatile long lastStableOffset;
    private volatile int epochOfKnownEnd;
    private volatile long oldestTransactionMillis = -1;

    ReplicaShell(
            Partition partition,
            ReplicaSettings settings,
            PartitionLog log,
            PartitionLoop loop,
            PartitionRuntime runtime) {
        this.partition = partition;
        this.loop = loop;
        this.runtime = runtime;
        this.log = log;
        this.nodeId = settings.nodeId();
        this.tail = loop.tailCache().newTail();
        this.snapshots = new ProducerSnapshotter(partition.name(), log, runtime.coldReads());
        this.producers = new ProducerOwner(partition.name(), runtime.node().producerMemory());
        this.tiers = new Tiers(partition, log);
        LoopLog replicaLog =
                new LoopLog(producers, tiers, tail, loop, runtime, snapshots, this::touched, this::checksProducers);
        this.replica = new Replica(
                partition.name(),
                log.id(),
                settings,
                log.highWatermarkCheckpoint(),
                replicaLog,
                new Port(),
                runtime.probe().leaderSettings());
        this.aborted = new AbortedIndex(producers, log, replica, loop);
        this.readers = new Readers(partition, replica, tiers, tail, runtime, aborted, this::failed);
        this.lastStableOffset = replica.lastStableOffset();
        this.highWatermark = replica.highWatermark();
        this.logEndOffset = log.stagedEndOffset();
    }

    /** Runs as the replica's first event. */
    void open() {
        loop.outbox().connect(runtime.peers());
        runtime.probe().opened(partition, replica);
        loop.replicas().add(this);
        log.damage()
                .ifPresent(damage -> replica.fail(new DamageException(
                        "the log is damaged at offset " + damage.offset() + ": " + damage.detail())));
        reportHoles();
        replica.tick(loop.nowNanos());
        touched();
    }

    // ---- events

    void logProgressed(long writtenEndOffset, long flushedEndOffset) {
        replica.logProgressed(writtenEndOffset, flushedEndOffset);
        touched();
    }

    void logFailed(LogException cause, long writtenEndOffset, long flushedEndOffset) {
        loop.assertInLoop();
        tail.truncateTo(writtenEndOffset);
        runtime.probe().cut(log.id(), writtenEndOffset);
        replica.logFailed(
                cause.kind(), String.valueOf(cause.getMessage()), writtenEndOffset, flushedEndOffset, loop.nowNanos());
        touched();
    }

    void damageFound() {
        loop.assertInLoop();
        replica.damageFound();
        if (isActive()) { // The producer state is saved while it is known, so that no replay has to pass the hole (H8).
            snapshots.requireNext();
            takeSnapshot(new CompletableFuture<>());
        }
        reportHoles();
        touched();
    }

    /** Has the node repair the log's holes, if it has any. */
    private void reportHoles() {
        if (!log.holes().isEmpty()) {
            runtime.events().onHoles(partition);
        }
    }

    /** See {@link ReplicaRepair#rebuild}. */
    void rebuild(String why) {
        if (replica.hasOtherCopy()) {
            failed(new DamageException(why));
            touched();
        }
    }

    /** Completes {@code done} when the replica has applied the state and, if it is the leader, accepts appends. */
    void onMetadata(PartitionState state, NodeRegistry members, CompletableFuture<Void> done) {
        loop.assertInLoop();
        refuseStart(); // Newer metadata supersedes a pending start.
        starting = done;
        replica.onMetadata(state, members, loop.nowNanos());
        if (state.partitionEpoch() == replica.partitionEpoch()) { // An older state has an older ISR (P3).
            readers.inSync(state.isr().contains(nodeId));
        }
        boolean registered = members.brokerEpoch(nodeId)
                .equals(OptionalLong.of(runtime.node().brokerEpoch()));
        if (state.leader() != nodeId || !registered) {
            // A leader does not start until the metadata has this node's registration.
            starting = null;
            done.complete(null);
        } else {
            settleStart();
        }
        touched();
    }

    void onMessage(int fromNode, ReplicaMessage.ToFollower message, PeerReplies replies) {
        loop.assertInLoop();
        replica.onMessage(
                fromNode, message, answer -> loop.outbox().answer(replies, answer), loop.nowNanos(), loop.nowMillis());
        touched();
    }

    void onAnswer(int fromNode, ReplicaMessage.ToLeader message) {
        loop.assertInLoop();
        replica.onAnswer(fromNode, message, loop.nowNanos());
        if (message instanceof ReplicaMessage.Nack nack && nack.code() == NackCode.BUSY) {
            runtime.probe().busy();
        }
        touched();
    }

    void linkUp(int node) {
        replica.linkUp(node, loop.nowNanos());
        touched();
    }

    void linkDown(int node) {
        replica.linkDown(node, loop.nowNanos());
        touched();
    }

    void isolated(boolean isolated) {
        loop.assertInLoop();
        replica.isolated(isolated);
        readers.isolated(isolated);
        touched();
    }

    void cutOff(boolean now) {
        replica.cutOff(now);
        touched();
    }

    void configure(ReplicaSettings changed) {
        replica.configure(changed);
        LeaderTier tier = tiers.leader();
        if (tier != null && changed.tiering() != null) {
            tier.configure(changed.tiering());
        }
    }

    void diskFull(@Nullable DiskShortage shortage) {
        replica.diskFull(shortage);
        touched();
    }

    private void settleStart() {
        CompletableFuture<Void> waiting = starting;
        if (waiting == null || replica.role() == Role.STARTING) {
            return;
        }
        if (replica.role() == Role.LEADING) {
            starting = null;
            waiting.complete(null);
        } else {
            refuseStart();
        }
    }

    private void refuseStart() {
        CompletableFuture<Void> waiting = starting;
        starting = null;
        if (waiting != null) {
            waiting.completeExceptionally(new IllegalStateException("this node is not the leader of partition "
                    + partition.name() + ": " + replica.role() + " " + replica.detail()));
        }
    }

    void close(String why, CompletableFuture<Void> done) {
        if (replica.role() == Role.CLOSED) {
            done.complete(null);
            return;
        }
        loop.replicas().remove(this);
        boolean snapshotWorthwhile = replica.role() != Role.FAILED;
        replica.stop(why);
        refuseStart();
        tail.clear();
        publish();
        runtime.probe().closed(partition);
        if (snapshotWorthwhile) {
            takeSnapshot(done);
        } else {
            done.complete(null);
        }
        producers.keepOnly(null);
    }

    Readers readers() {
        return readers;
    }

    PartitionView view(PartitionStatus status) {
        loop.assertInLoop();
        Leader leader = replica.leader();
        if (leader != null) {
            loop.replicas().lastHeartbeats().forEach(leader::linkHeard);
        }
        return new PartitionView(
                status,
                leader == null ? List.of() : leader.isr(),
                leader == null ? List.of() : leader.followers(),
                leader == null ? List.of() : leader.rejoinWaits(loop.nowNanos()),
                loop.nowNanos());
    }

    private boolean checksProducers() {
        return replica.checksProducers();
    }

    // ---- retention and trims

    /** Expires idle producers and takes a producer snapshot, which shortens the next replay. Then it tidies the log and applies retention. */
    void maintain(Ages ages, long idleMillis, CompletableFuture<Long> start) {
        log.arrivals().note(ages, loop.nowMillis());
        replica.expireProducers(ages, idleMillis);
        touched(); // This lets a follower retry what its disk has refused.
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
        touched();
    }

    /** See {@link Partition#trimCopy}. */
    void trim(long offset, int linkEpoch, CompletableFuture<OffsetAnswer> answer) {
        OffsetAnswer.Refused refusal = readers.whyEndUnknown();
        if (refusal != null) {
            answer.complete(refusal);
            return;
        }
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
        touched();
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
                        touched();
                    }
                }));
    }

    // ---- producer snapshots

    /** See {@link Partition#addMissingSnapshot}. */
    CompletableFuture<Optional<MissingSnapshots.Added>> addMissingSnapshot(long fromOffset) {
        long nowMillis = loop.nowMillis();
        // Without a valid state, a truncation or a reset may be running, under which the replay would read.
        return isActive() && replica.producers().isPresent()
                ? snapshots.storeReplayed(
                        () -> MissingSnapshots.addFirst(log, producers, fromOffset, nowMillis),
                        Optional::empty,
                        log::change)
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

    /** See {@link ReplicaRepair#restoreProducers}. */
    CompletableFuture<Boolean> restoreProducers(ProducerSnapshot snapshot) {
        if (snapshot.endOffset() > replica.highWatermark() || replica.role() == Role.TRUNCATING) {
            return CompletableFuture.completedFuture(false);
        }
        return log.change(() -> {
            log.writeProducerSnapshot(snapshot.endOffset(), snapshot.state());
            return snapshot.endOffset() == log.logStartOffset();
        });
    }

    private boolean isActive() {
        return replica.role() == Role.LEADING || replica.role() == Role.FOLLOWING;
    }

    /** Takes a producer snapshot. {@code done} completes normally even if that fails. */
    private void takeSnapshot(CompletableFuture<Void> done) {
        if (replica.producers().isEmpty()) {
            done.complete(null);
            return;
        }
        var unused = snapshots
                .take(replica.producers().get(), log.stagedEndOffset())
                .whenComplete((none, failure) -> done.complete(null));
    }

    // ---- loop member

    private void touched() {
        loop.touched(this);
    }

    @Override
    void endOfTurn() {
        replica.endOfTurn(loop.nowNanos());
        settleProducers();
        publish();
        settleStart();
        if (replica.wantsTicks()) {
            loop.wantsTicks(this);
        }
        aborted.endOfTurn();
        if (snapshots.isDue() && isActive()) { // A replay stays short, however fast the batches arrive (H19).
            takeSnapshot(new CompletableFuture<>());
        }
        readers.pump();
        runtime.probe().turnEnded(partition);
    }

    /** P57: charges what the turn has added to the producer state. */
    private void settleProducers() {
        ProducerStates states =
                replica.role() == Role.CLOSED ? null : replica.producers().orElse(null);
        producers.keepOnly(states);
        if (states != null) {
            states.settle(replica.highWatermark(), loop.nowMillis());
        }
    }

    @Override
    boolean tick(long nowNanos) {
        replica.tick(nowNanos);
        touched();
        return replica.wantsTicks();
    }

    @Override
    void linkHeard(int node, long nanos) {
        replica.linkHeard(node, nanos);
    }

    @Override
    void failed(Throwable cause) {
        replica.fail(cause);
        producers.keepOnly(null);
        publish();
    }

    void publish() {
        Leader leader = replica.leader();
        int epoch = leader != null && leader.knowsLatestOffset() && !leader.mayBeDeposed() ? leader.leaderEpoch() : 0;
        if (epoch != epochOfKnownEnd) {
            epochOfKnownEnd = 0; // A thread must not attribute the offsets of one leader epoch to another.
        }

        logEndOffset = log.stagedEndOffset();
        if (highWatermark != replica.highWatermark()) {
            highWatermark = replica.highWatermark();
        }
        long stable = replica.lastStableOffset();
        if (lastStableOffset != stable) {
            lastStableOffset = stable;
        }
        Transactions transactions = replica.transactions();
        long oldest = transactions == null ? -1 : transactions.oldestStartMillis(replica.highWatermark());
        if (oldestTransactionMillis != oldest) {
            oldestTransactionMillis = oldest;
        }
        if (epoch != epochOfKnownEnd) {
            epochOfKnownEnd = epoch;
        }
        ReplicaStatus before = published;
        if (before.role() != replica.role()
                || before.leaderEpoch() != replica.leaderEpoch()
                || before.partitionEpoch() != replica.partitionEpoch()
                || !before.detail().equals(replica.detail())) {
            published = replica.status();
        }
    }

    private void reportLeadership(int epoch) {
        int before = ledEpoch;
        ledEpoch = epoch;
        if (epoch > 0 && epoch != before) {
            runtime.events().onLeading(partition, epoch);
        } else if (epoch == 0 && before > 0) {
            runtime.events().onLeadingEnded(partition, before);
        }
    }

    /** Routes the replica's effects to the loop and the node. */
    private final class Port implements ReplicaPort {
        @Override
        public long nearestMillis(long timestampMillis, long nowMillis) {
            return loop.clock().nearestMillis(timestampMillis);
        }

        @Override
        public long brokerEpoch() {
            return runtime.node().brokerEpoch();
        }

        @Override
        public long metadataIndex() {
            return runtime.node().metadataIndex();
        }

        @Override
        public long nextSession() {
            return runtime.node().nextSession();
        }

        @Override
        public NodePush push() {
            return loop.push();
        }

        @Override
        public void creditGranted() {
            post(runtime.probe()::waitedForCredit);
        }

        @Override
        public void send(int node, PeerStream stream, ReplicaMessage.ToFollower message) {
            loop.outbox().send(node, stream, message);
        }

        @Override
        public void propose(InSyncProposal proposal) {
            loop.outbox().propose(partition, proposal);
        }

        @Override
        public void metadataWanted(int leaderEpoch) {
            runtime.peers().metadataWanted(log.id(), leaderEpoch);
        }

        @Override
        public boolean hasConsumers(int node) {
            return readers.wereRedirectedTo(node);
        }

        @Override
        public void highWatermarkMoved(long moved) {
            touched();
        }

        @Override
        public void post(Runnable task) {
            loop.post(() -> {
                task.run();
                touched();
            });
        }

        @Override
        public void resign(Resignation resignation) {
            LOG.warn(
                    "partition {} epoch {}: the leader resigns: {}, {}",
                    partition.name(),
                    resignation.leaderEpoch(),
                    resignation.reason(),
                    resignation.detail());
            runtime.events().onResigned(partition, resignation);
        }

        @Override
        public void failed(InvariantException cause) {
            if (cause instanceof DamageException) {
                LOG.error(
                        "partition {} epoch {}: the replica is stopped until it can continue with its intact records, or is"
                                + " rebuilt from the leader: {}; run varve why on the partition if it stays stopped",
                        partition.name(),
                        replica.leaderEpoch(),
                        cause.getMessage());
                // The log is marked first, so that the report to the controller still holds after a crash.
                var unused = log.markDamaged(String.valueOf(cause.getMessage()))
                        .whenComplete((marked, failure) -> runtime.events().onFailed(partition, cause));
            } else {
                LOG.error(
                        "partition {} epoch {}: the replica is stopped and serves no reads or writes until the node restarts",
                        partition.name(),
                        replica.leaderEpoch(),
                        cause);
                runtime.events().onFailed(partition, cause);
            }
        }

        @Override
        public void openRemoteLog(
                PartitionState state, TierSettings tiering, boolean reconciles, LongConsumer onReconciled) {
            tiers.setLeader(null); // The previous epoch may have ended in this same event.
            LeaderTier tier = new LeaderTier(partition, readers, state, tiering, reconciles);
            tiers.setLeader(tier);
            if (reconciles) {
                var unused = tier.remote().reconcile().thenAccept(offset -> post(() -> onReconciled.accept(offset)));
            }
        }

        @Override
        public @Nullable ByteBuffer takeRemoteProducers() {
            LeaderTier tier = tiers.leader();
            return tier == null ? null : tier.remote().takeProducers();
        }

        @Override
        public void roleChanged(ReplicaStatus now) {
            readers.roleChanged(now);
            publish();
            LeaderTier tier = tiers.leader();
            boolean leads = now.role() == Role.LEADING || now.role() == Role.STARTING;
            if (tier != null && !(leads && tier.leaderEpoch() == now.leaderEpoch())) {
                tiers.setLeader(null);
            }
            reportLeadership(now.role() == Role.LEADING ? now.leaderEpoch() : 0);
        }
    }

    // ---- any thread

    ReplicaStatus published() {
        return published;
    }

    int publishedEpochOfKnownEnd() {
        return epochOfKnownEnd;
    }

    long publishedHighWatermark() {
        return highWatermark;
    }

    long publishedLastStableOffset() {
        return lastStableOffset;
    }

    long publishedOldestTransactionMillis() {
        return oldestTransactionMillis;
    }

    long publishedLogEndOffset() {
        return logEndOffset;
    }
}
