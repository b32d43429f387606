// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.replica;

import io.varve.record.CoordinatorPosition;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.DamageException;
import io.varve.replication.InvariantException;
import io.varve.replication.RejectReason;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.Role;
import io.varve.replication.StartMoved;
import io.varve.replication.leader.Leader;
import io.varve.replication.leader.LeaderSettings;
import io.varve.replication.port.ReplicaLog;
import io.varve.replication.port.ReplicaPort;
import io.varve.replication.port.ReplicaStatus;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.producer.Transactions;
import io.varve.replication.protocol.FollowerPosition;
import io.varve.replication.protocol.InSyncAnswer;
import io.varve.replication.protocol.NackCode;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PartitionState;
import io.varve.replication.protocol.PeerReplies;
import io.varve.replication.protocol.ReplicaMessage;
import io.varve.storage.Durability;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One replica of one partition: its log, its high watermark, its producers, and the role that the metadata gives it. Its methods are its events; each may
 * come at any time, in any role, and what the role has no use for is refused aloud.
 *
 * <p>An invariant that breaks stops this replica and only this one: {@link ReplicaPort#failed}, and from then on every append and message is refused.
 *
 * <p>Whoever makes one while links are up tells it of each of them with {@link #linkUp}: it hears of changes only, and opens sessions over nothing else.
 *
 * <p>What the log does later comes back as an event of its own; one that comes after the replica stopped does nothing. *Confined to the loop.*
 */
public final class Replica {
    private final String name;
    private final LogId id;
    private final ReplicaLog log;
    private final ReplicaPort port;
    private final RoleState current;
    private final Roles roles;
    private final String lossAtStart; // empty unless committed records are missing
    private Role announcedRole = Role.IDLE;
    private int announcedLeaderEpoch;
    private int announcedPartitionEpoch = -1;
    private long checkpointed;

    /**
     * @param name as people know it, {@code orders-3}
     * @param highWatermark the one that was checkpointed. More than a {@code flushed} log has is damage, and stops the replica at its first event (P35);
     *     a {@code written} one has lost its tail, and begins where its log ends: without the proof of a clean stop its registration has told the controller
     *     so (P28)
     */
    public Replica(
            String name, LogId id, ReplicaSettings settings, long highWatermark, ReplicaLog log, ReplicaPort port) {
        this(name, id, settings, highWatermark, log, port, LeaderSettings.DEFAULT);
    }

    /** With other bounds, while it leads, than a node's. */
    public Replica(
            String name,
            LogId id,
            ReplicaSettings settings,
            long highWatermark,
            ReplicaLog log,
            ReplicaPort port,
            LeaderSettings leaderSettings) {
        this.name = name;
        this.id = id;
        this.log = log;
        this.port = port;
        long end = log.stagedEndOffset();
        this.lossAtStart = highWatermark > end && settings.durability() == Durability.FLUSHED
                ? "the log ends at offset " + end + ", but records up to offset " + highWatermark + " were committed"
                : "";
        // Retention never went above the true one (P37), so the start may be ahead of an old checkpoint.
        this.checkpointed = Math.min(Math.max(highWatermark, log.logStartOffset()), end);
        this.current = new RoleState(settings);
        this.roles = new Roles(name, id, current, checkpointed, log, port, leaderSettings, this::event);
    }

    // ---- metadata

    /** What the metadata says about this partition; older news than it has is ignored (P3). {@code members} is of the same index. */
    public void onMetadata(PartitionState state, NodeRegistry members, long nowNanos) {
        current.timeIs(nowNanos);
        event(() -> roles.onMetadata(state, members));
        if (roles.role() == Role.FAILED) { // before, or by this
            roles.note(state);
            roles.refuseToLead();
            announce();
        }
    }

    /** The metadata moved on without a change of this partition. */
    public void onMembers(NodeRegistry members, long nowNanos) {
        current.timeIs(nowNanos);
        event(() -> roles.onMembers(members));
    }

    // ---- peers

    /** A message of a peer that leads, or thinks so; takes over the chunks of an append. */
    public void onMessage(
            int fromNode, ReplicaMessage.ToFollower message, PeerReplies replies, long nowNanos, long nowMillis) {
        current.timeIs(nowNanos);
        if (current.isRunning()) {
            event(() -> roles.follower().onMessage(fromNode, message, replies, nowMillis));
            return;
        }
        if (message instanceof ReplicaMessage.Append append) {
            append.release();
        }
        replies.reply(new ReplicaMessage.Nack(
                id,
                message.leaderEpoch(),
                message.session(),
                port.brokerEpoch(),
                roles.role() == Role.CLOSED ? NackCode.UNKNOWN_REPLICA : NackCode.STORAGE_ERROR,
                FollowerPosition.withoutLog(current.leaderEpoch()),
                roles.trouble()));
    }

    /** An answer of a peer that follows. */
    public void onAnswer(int fromNode, ReplicaMessage.ToLeader message, long nowNanos) {
        current.timeIs(nowNanos);
        event(() -> roles.onAnswer(fromNode, message));
    }

    /** The link to a node is up. */
    public void linkUp(int node, long nowNanos) {
        current.timeIs(nowNanos);
        event(() -> {
            roles.links().up(node);
            asLeader(leader -> leader.linkUp(node, nowNanos));
        });
    }

    /** The link to a node is down, and every session on it void. */
    public void linkDown(int node, long nowNanos) {
        current.timeIs(nowNanos);
        event(() -> {
            roles.links().down(node);
            asLeader(leader -> leader.linkDown(node, nowNanos));
        });
    }

    /** A sign of life from a node (P23). */
    public void linkHeard(int node, long nowNanos) {
        current.timeIs(nowNanos);
        event(() -> asLeader(leader -> leader.linkHeard(node, nowNanos)));
    }

    // ---- clients and controller

    /** Takes over the append's reference of its chunk; its completion is called exactly once. */
    public void append(Append append, long nowNanos, long nowMillis) {
        current.timeIs(nowNanos);
        Leader leader = current.leader;
        if (leader == null) {
            append.reject(refusal(), sentence());
            return;
        }
        try {
            leader.append(append, nowNanos, nowMillis);
        } catch (RuntimeException broken) { // thrown before the completion was answered or parked
            fail(broken);
            append.completion().onResult(new AppendResult.Indeterminate(RejectReason.UNKNOWN_SERVER_ERROR, sentence()));
        }
    }

    /** As {@link #append}, for the batches of one write of a coordinator: all are staged or none (T21). */
    public void appendAll(List<Append> appends, long nowNanos, long nowMillis) {
        current.timeIs(nowNanos);
        Leader leader = current.leader;
        if (leader == null) {
            appends.forEach(append -> append.reject(refusal(), sentence()));
            return;
        }
        long endBefore = log.stagedEndOffset();
        try {
            leader.appendAll(appends, nowNanos, nowMillis);
        } catch (RuntimeException broken) {
            long end = log.stagedEndOffset();
            fail(broken); // It answers those that were staged.
            for (Append append : appends) {
                if (endBefore >= end) {
                    append.completion()
                            .onResult(new AppendResult.Indeterminate(RejectReason.UNKNOWN_SERVER_ERROR, sentence()));
                }
                endBefore += append.chunk().recordCount();
            }
        }
    }

    /** As {@link #append}, for a marker; see {@link Leader#appendMarker}. */
    public void appendMarker(Append append, @Nullable CoordinatorPosition decision, long nowNanos, long nowMillis) {
        current.timeIs(nowNanos);
        Leader leader = current.leader;
        if (leader == null) {
            append.reject(refusal(), sentence());
            return;
        }
        try {
            leader.appendMarker(append, decision, nowNanos, nowMillis);
        } catch (RuntimeException broken) {
            fail(broken);
            append.completion().onResult(new AppendResult.Indeterminate(RejectReason.UNKNOWN_SERVER_ERROR, sentence()));
        }
    }

    public void onProposalAnswered(InSyncAnswer answer, long nowNanos) {
        current.timeIs(nowNanos);
        event(() -> asLeader(leader -> leader.onProposalAnswered(answer, nowNanos)));
    }

    /** Whether this node has not heard a controller for 0.8 of a session. */
    public void isolated(boolean isolated) {
        event(() -> {
            roles.links().isolated(isolated);
            asLeader(leader -> leader.isolated(isolated));
        });
    }

    /** Why the node's disk takes no more, in one sentence; null: it does. A follower refuses appends meanwhile; a leader's are refused before they come here. */
    public void diskFull(@Nullable String why) {
        event(() -> roles.follower().diskFull(why));
    }

    /** The topic's settings changed; durability and node never do. */
    public void configure(ReplicaSettings changed) {
        event(() -> roles.configure(changed));
    }

    /**
     * Forgets producers that were silent for {@code silentMillis}, far longer than any delivery timeout (P41). A follower waits twice as long, or it would
     * know less than the leader that it may have to replace.
     */
    public void expireProducers(long nowMillis, long silentMillis) {
        event(() -> roles.expireProducers(nowMillis, silentMillis));
    }

    /** As leader, drops what retention says below the high watermark. */
    public void retain(long nowMillis, StartMoved moved) {
        if (current.leader != null) {
            event(() -> roles.startMoves().retain(nowMillis, roles.highWatermark(), moved));
        } else {
            moved.refused(refusal(), sentence());
        }
    }

    /**
     * As leader, drops what lies below {@code offset}; everything committed if that is negative, and never more (P37). Succeeds when every replica that may
     * be elected has the new start on disk (P45).
     */
    public void trim(long offset, StartMoved moved) {
        Leader leader = current.leader;
        if (leader == null) {
            moved.refused(refusal(), sentence());
        } else if (!leader.knowsLatestOffset() && (offset < 0 || offset > leader.highWatermark())) { // P17
            moved.refused(
                    RejectReason.LEADER_NOT_AVAILABLE,
                    "partition " + name + ": the new leader has not established its high watermark yet");
        } else {
            event(() -> roles.startMoves().trim(offset, leader.highWatermark(), leader.onceReplicated(moved)));
        }
    }

    // ---- the log

    /** Both ends are cumulative. */
    public void logProgressed(long writtenEndOffset, long flushedEndOffset) {
        event(() -> asLeader(leader -> leader.logProgressed(writtenEndOffset, flushedEndOffset)));
    }

    /** A write or flush failed; both ends are certain. */
    public void logFailed(
            LogException.Kind kind, String detail, long writtenEndOffset, long flushedEndOffset, long nowNanos) {
        current.timeIs(nowNanos);
        event(() -> roles.failures().onLogFailed(kind, detail, writtenEndOffset, flushedEndOffset));
    }

    /**
     * Bytes of the log were found wrong that were once durable (P34). Stops the replica, unless it has the only copy: then it goes on, and stops when the
     * metadata has another one.
     */
    public void damageFound(String detail) {
        event(() -> roles.damageFound(detail));
    }

    /** Whether another replica takes over when this one is found to be damaged. */
    public boolean givesWayWhenDamaged() {
        return roles.anotherHasEverything();
    }

    // ---- time

    /** Time passed: an event like others, which {@link #endOfTurn} follows. Due every 10 ms or so while {@link #wantsTicks}, harmless otherwise. */
    public void tick(long nowNanos) {
        current.timeIs(nowNanos);
        if (roles.role() != Role.CLOSED) {
            roles.tick();
        }
        event(() -> asLeader(leader -> leader.tick(nowNanos)));
    }

    public boolean wantsTicks() {
        return roles.wantsTicks();
    }

    /** After the events of a turn: pushes, acknowledges, and tells followers the high watermark, once for all of them. */
    public void endOfTurn(long nowNanos) {
        current.timeIs(nowNanos);
        event(() -> {
            roles.endOfTurn();
            if (checkpointed != roles.highWatermark()) {
                checkpointed = roles.highWatermark();
                log.checkpointHighWatermark(checkpointed);
            }
            Transactions transactions = transactions();
            if (transactions != null) {
                transactions.committedUpTo(checkpointed);
            }
        });
    }

    // ---- the end

    /** Takes and gives nothing more: the node shuts down or the topic is deleted. What waits is INDETERMINATE. Idempotent. */
    public void stop(String why) {
        if (roles.role() != Role.CLOSED) {
            roles.end(Role.CLOSED, RejectReason.NETWORK_EXCEPTION, why);
            announce();
        }
    }

    /** Stopped for good by what is broken, here or in whoever carries it: others go on. */
    public void fail(Throwable cause) {
        if (!current.isRunning()) {
            return;
        }
        roles.producers().lost();
        RejectReason reason = cause instanceof DamageException
                ? RejectReason.KAFKA_STORAGE_ERROR // another copy takes over, and knows what became of what waits
                : RejectReason.UNKNOWN_SERVER_ERROR;
        roles.end(Role.FAILED, reason, "the replica is stopped: " + cause.getMessage());
        port.failed(
                cause instanceof InvariantException broken
                        ? broken
                        : new InvariantException("partition " + name + ": " + cause.getMessage(), cause));
        roles.refuseToLead();
        announce();
    }

    private void asLeader(Consumer<Leader> what) {
        Leader leader = current.leader;
        if (leader != null) {
            what.accept(leader);
        }
    }

    private void event(Runnable what) {
        if (!current.isRunning()) {
            return;
        }
        try {
            if (!lossAtStart.isEmpty()) {
                throw new DamageException("partition " + name + ": " + lossAtStart);
            }
            what.run();
            roles.advance();
        } catch (RuntimeException broken) {
            fail(broken);
        }
        announce();
    }

    private void announce() {
        Role role = role();
        if (role != announcedRole
                || announcedLeaderEpoch != current.leaderEpoch()
                || announcedPartitionEpoch != current.partitionEpoch()) {
            announcedRole = role;
            announcedLeaderEpoch = current.leaderEpoch();
            announcedPartitionEpoch = current.partitionEpoch();
            port.roleChanged(status());
        }
    }

    // ---- what it knows

    public Role role() {
        return roles.role();
    }

    public ReplicaStatus status() {
        return new ReplicaStatus(
                role(),
                detail(),
                current.leaderEpoch(),
                current.partitionEpoch(),
                highWatermark(),
                new ReplicaStatus.Ends(
                        log.logStartOffset(), log.stagedEndOffset(), log.writtenEndOffset(), log.flushedEndOffset()));
    }

    /** What an append or a reader is told while it does not lead. */
    public RejectReason refusal() {
        return switch (role()) {
            case STARTING -> RejectReason.LEADER_NOT_AVAILABLE;
            case FAILED -> RejectReason.KAFKA_STORAGE_ERROR;
            case CLOSED -> RejectReason.NETWORK_EXCEPTION;
            default -> RejectReason.NOT_LEADER_OR_FOLLOWER;
        };
    }

    /** The words to {@link #refusal}. */
    public String sentence() {
        return "partition " + name + ": " + current.whyNotLeading();
    }

    /** Why it is not healthy, empty if it is. */
    public String detail() {
        return roles.trouble();
    }

    public int leaderEpoch() {
        return current.leaderEpoch();
    }

    public int partitionEpoch() {
        return current.partitionEpoch();
    }

    public long highWatermark() {
        return roles.highWatermark();
    }

    /** Null unless the role is LEADING. */
    public @Nullable Leader leader() {
        return current.leader;
    }

    /** The offset below which every transaction is decided (T15). While the producer state is unknown, that is only the log start offset. */
    public long lastStableOffset() {
        Transactions transactions = transactions();
        if (transactions != null) {
            return Math.max(log.logStartOffset(), transactions.lastStableOffset(highWatermark()));
        }
        return roles.producers().areValid() ? highWatermark() : log.logStartOffset();
    }

    /** Null if the log has never had a transaction, and while the producer state is unknown. Borrowed: events change it. */
    public @Nullable Transactions transactions() {
        return roles.producers().areValid() ? roles.producers().states().transactions() : null;
    }

    /** The producers as of the log's staged end; empty while nobody knows, before a replay. Borrowed: events change it. */
    public Optional<ProducerStates> producers() {
        return roles.producers().areValid() ? Optional.of(roles.producers().states()) : Optional.empty();
    }
}
