// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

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
import io.varve.storage.Damage;
import io.varve.storage.LogException;
import io.varve.storage.LogTail;
import io.varve.storage.PartitionLog;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Connects a {@link Replica} to its log, its readers and its loop. <i>Confined to the partition loop</i>, except for the volatile fields. */
final class ReplicaShell extends LoopMember {
    /** The replica's status as other threads see it. */
    record Published(Role state, String detail, int leaderEpoch, int partitionEpoch) {}

    private final Partition partition;
    private final PartitionLoop loop;
    private final PartitionRuntime runtime;
    private final PartitionLog log;
    private final LogTail tail;
    private final ProducerSnapshotter snapshots;
    final ProducerOwner producers;
    final Replica replica;
    final Tiers tiers;
    private final LogUpkeep upkeep;
    private final int nodeId;
    private final Readers readers;
    private final AbortedIndex aborted;
    private final ReplicaFailures failures;
    private @Nullable CompletableFuture<Void> starting; // completes when the replica leads
    private int ledEpoch; // the epoch that onLeading last reported, or 0

    // volatile: written by the loop, read by any thread that asks for the status
    private volatile Published published = new Published(Role.IDLE, "", 0, -1);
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
        this.failures = new ReplicaFailures(partition, log, runtime.events());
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
        this.upkeep = new LogUpkeep(replica, tiers, loop, snapshots, this::touched);
        this.aborted = new AbortedIndex(producers, log, replica, loop, snapshots);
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
        failures.reportHoles();
        replica.tick(loop.nowNanos());
        touched();
    }

    // ---- events

    void logFailed(LogException cause, long writtenEndOffset, long flushedEndOffset) {
        loop.assertInLoop();
        tail.truncateTo(writtenEndOffset);
        runtime.probe().cut(log.id(), writtenEndOffset);
        replica.logFailed(
                cause.kind(), String.valueOf(cause.getMessage()), writtenEndOffset, flushedEndOffset, loop.nowNanos());
        touched();
    }

    void damageFound(Damage damage) {
        loop.assertInLoop();
        replica.damageFound(damage.detail());
        upkeep.holeFound(); // H8
        failures.reportHoles();
        touched();
    }

    /** Completes {@code done} when the replica has applied the state and, if it is the leader, accepts appends. */
    void onMetadata(PartitionState state, NodeRegistry members, CompletableFuture<Void> done) {
        loop.assertInLoop();
        refuseStart(); // Newer metadata supersedes a pending start.
        starting = done;
        replica.onMetadata(state, members, loop.nowNanos());
        if (state.partitionEpoch() == replica.partitionEpoch()) { // P3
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
            upkeep.takeSnapshot(done);
        } else {
            done.complete(null);
        }
        producers.keepOnly(null);
    }

    Readers readers() {
        return readers;
    }

    LogUpkeep upkeep() {
        return upkeep;
    }

    void trim(long offset, int linkEpoch, CompletableFuture<OffsetAnswer> answer) {
        OffsetAnswer.Refused refused = readers.whyEndUnknown();
        if (refused != null) {
            answer.complete(refused);
        } else {
            upkeep.trim(offset, linkEpoch, answer);
        }
    }

    PartitionView view(PartitionStatus status) {
        loop.assertInLoop();
        Leader leader = replica.leader();
        if (leader != null) {
            loop.replicas().lastHeartbeats().forEach(leader::linkHeard);
        }
        return new PartitionView(
                status,
                log.writtenEndOffset(),
                leader == null ? List.of() : leader.isr(),
                leader == null ? List.of() : leader.maximalIsr(),
                leader == null ? List.of() : leader.followers(),
                leader == null ? List.of() : leader.rejoinWaits(loop.nowNanos()),
                loop.nowNanos());
    }

    private boolean checksProducers() {
        return replica.damage().checksProducers();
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
        upkeep.endOfTurn();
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
        Published before = published;
        Role state = replica.role();
        if (before.state() != state
                || before.leaderEpoch() != replica.leaderEpoch()
                || before.partitionEpoch() != replica.partitionEpoch()
                || !before.detail().equals(replica.detail())) {
            published = new Published(state, replica.detail(), replica.leaderEpoch(), replica.partitionEpoch());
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
            failures.resigned(resignation);
        }

        @Override
        public void failed(InvariantException cause) {
            failures.stopped(replica.leaderEpoch(), cause);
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

    Published published() {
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
