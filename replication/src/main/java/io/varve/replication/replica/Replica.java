// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.replica;

import io.varve.loop.Ages;
import io.varve.record.CoordinatorPosition;
import io.varve.replication.Append;
import io.varve.replication.AppendCompletion;
import io.varve.replication.AppendResult;
import io.varve.replication.CopyAppend;
import io.varve.replication.DamageException;
import io.varve.replication.DiskShortage;
import io.varve.replication.InvariantException;
import io.varve.replication.RejectReason;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.Role;
import io.varve.replication.StartMoved;
import io.varve.replication.WriteMode;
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
 * One replica of one partition: its log, its high watermark, its producer state, and the role that the metadata assigns to it. Its methods
 * are its events. Any event may arrive in any role, and a request that the role cannot serve is rejected explicitly.
 *
 * <p>A violated invariant stops only this replica. It calls {@link ReplicaPort#failed}, and then rejects every append and message.
 *
 * <p>The creator must call {@link #linkUp} for each link that is already up, because the replica opens sessions only on links that it
 * knows.
 *
 * <p>A completion of the log arrives as a separate event, and is ignored once the replica has stopped.
 * <i>Confined to the partition loop.</i>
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
     * Creates a replica with the default leader settings.
     *
     * @param name the partition's name for messages, such as {@code orders-3}
     * @param highWatermark the checkpointed high watermark. A {@code flushed} log that ends below it is damaged, which stops the replica at
     *     its first event (P35). A {@code written} log has only lost its tail, and continues from its end; the controller knows of that
     *     risk, because the node registered without proof of a graceful shutdown (P28)
     */
    public Replica(
            String name, LogId id, ReplicaSettings settings, long highWatermark, ReplicaLog log, ReplicaPort port) {
        this(name, id, settings, highWatermark, log, port, LeaderSettings.DEFAULT);
    }

    /** Creates a replica with the given leader settings. */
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
        // The log start offset never passes the true high watermark (P37), but it may be ahead of an old checkpoint.
        this.checkpointed = Math.min(Math.max(highWatermark, log.logStartOffset()), end);
        this.current = new RoleState(settings);
        this.roles = new Roles(name, id, current, checkpointed, log, port, leaderSettings, this::event);
    }

    // ---- metadata

    /** Applies the partition's state, unless the replica has a newer one (P3). {@code members} has the same metadata index. */
    public void onMetadata(PartitionState state, NodeRegistry members, long nowNanos) {
        current.advanceTime(nowNanos);
        event(() -> roles.onMetadata(state, members));
        if (roles.role() == Role.FAILED) { // It failed earlier, or in this event.
            roles.recordMetadata(state);
            roles.refuseToLead();
            announce();
        }
    }

    /** Applies newer metadata in which this partition has not changed. */
    public void onMembers(NodeRegistry members, long nowNanos) {
        current.advanceTime(nowNanos);
        event(() -> roles.onMembers(members));
    }

    // ---- peers

    /** Handles a message from a node that considers itself the leader, and takes ownership of the chunks of an append. */
    public void onMessage(
            int fromNode, ReplicaMessage.ToFollower message, PeerReplies replies, long nowNanos, long nowMillis) {
        current.advanceTime(nowNanos);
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
                roles.problem()));
    }

    /** Handles a follower's response. */
    public void onAnswer(int fromNode, ReplicaMessage.ToLeader message, long nowNanos) {
        current.advanceTime(nowNanos);
        event(() -> roles.onAnswer(fromNode, message));
    }

    public void linkUp(int node, long nowNanos) {
        current.advanceTime(nowNanos);
        event(() -> {
            roles.links().up(node);
            asLeader(leader -> leader.linkUp(node, nowNanos));
        });
    }

    /** Called when the link to a node is down, which ends all sessions on it. */
    public void linkDown(int node, long nowNanos) {
        current.advanceTime(nowNanos);
        event(() -> {
            roles.links().down(node);
            asLeader(leader -> leader.linkDown(node, nowNanos));
        });
    }

    /** Notes a heartbeat from a node (P23). */
    public void linkHeard(int node, long nowNanos) {
        current.advanceTime(nowNanos);
        event(() -> asLeader(leader -> leader.linkHeard(node, nowNanos)));
    }

    // ---- clients and controller

    /** Appends a batch, and takes ownership of the append's chunk reference. The completion is called exactly once. */
    public void append(Append append, long nowNanos, long nowMillis) {
        current.advanceTime(nowNanos);
        Leader leader = current.leader;
        if (leader == null) {
            append.reject(refusal(), refusalMessage());
            return;
        }
        try {
            leader.append(append, nowNanos, nowMillis);
        } catch (RuntimeException broken) { // It was thrown before the completion was called or queued.
            failAppend(broken, append.completion());
        }
    }

    /** As {@link #append}, for the batches of one write of a coordinator: all are staged or none (T21). */
    public void appendAll(List<Append> appends, long nowNanos, long nowMillis) {
        current.advanceTime(nowNanos);
        Leader leader = current.leader;
        if (leader == null) {
            appends.forEach(append -> append.reject(refusal(), refusalMessage()));
            return;
        }
        long endBefore = log.stagedEndOffset();
        try {
            leader.appendAll(appends, nowNanos, nowMillis);
        } catch (RuntimeException broken) {
            long end = log.stagedEndOffset();
            fail(broken); // This completes the appends that were staged.
            for (Append append : appends) {
                if (endBefore >= end) {
                    append.completion()
                            .onResult(new AppendResult.Indeterminate(
                                    RejectReason.UNKNOWN_SERVER_ERROR, refusalMessage()));
                }
                endBefore += append.chunk().recordCount();
            }
        }
    }

    /** As {@link #append}, for a marker; see {@link Leader#appendMarker}. */
    public void appendMarker(Append append, @Nullable CoordinatorPosition decision, long nowNanos, long nowMillis) {
        current.advanceTime(nowNanos);
        Leader leader = current.leader;
        if (leader == null) {
            append.reject(refusal(), refusalMessage());
            return;
        }
        try {
            leader.appendMarker(append, decision, nowNanos, nowMillis);
        } catch (RuntimeException broken) {
            failAppend(broken, append.completion());
        }
    }

    /** As {@link #append}, for the batches that a link has copied (X5). */
    public void appendCopy(CopyAppend copy, long nowNanos, long nowMillis) {
        current.advanceTime(nowNanos);
        Leader leader = current.leader;
        if (leader == null) {
            copy.reject(new AppendResult.Rejected(refusal(), refusalMessage()));
            return;
        }
        try {
            leader.appendCopy(copy, nowNanos, nowMillis);
        } catch (RuntimeException broken) {
            failAppend(broken, copy.completion());
        }
    }

    private void failAppend(RuntimeException broken, AppendCompletion completion) {
        fail(broken);
        completion.onResult(new AppendResult.Indeterminate(RejectReason.UNKNOWN_SERVER_ERROR, refusalMessage()));
    }

    public void onProposalAnswered(InSyncAnswer answer, long nowNanos) {
        current.advanceTime(nowNanos);
        event(() -> asLeader(leader -> leader.onProposalAnswered(answer, nowNanos)));
    }

    /** Sets whether the node has not heard from a controller for 0.8 of its session timeout. */
    public void isolated(boolean isolated) {
        event(() -> {
            roles.links().isolated(isolated);
            asLeader(leader -> leader.isolated(isolated));
        });
    }

    public void cutOff(boolean now) { // P69
        event(() -> roles.cutOff(now));
    }

    /** Sets the shortage of the node's disk, or null if it has room. The replica takes no batches meanwhile, in any role (H14). */
    public void diskFull(@Nullable DiskShortage shortage) {
        event(() -> roles.diskFull(shortage));
    }

    /** Applies changed topic settings. The durability and the node id never change. */
    public void configure(ReplicaSettings changed) {
        event(() -> roles.configure(changed));
    }

    /** Expires the producers that have been idle for {@code idleMillis}, which is far longer than any delivery timeout (P41). */
    public void expireProducers(Ages ages, long idleMillis) {
        event(() -> roles.expireProducers(ages, idleMillis));
    }

    /** Deletes the records below the high watermark that are past the topic's retention. Only a leader does this. */
    public void retain(Ages ages, StartMoved moved) {
        if (current.leader != null && current.leader.mode() == WriteMode.MIRROR && !log.spansStore()) { // X12, O20
            moved.moved(log.logStartOffset());
        } else if (current.leader != null) {
            event(() -> roles.startMoves().retain(ages, roles.highWatermark(), moved));
        } else {
            moved.refused(refusal(), refusalMessage());
        }
    }

    /**
     * Deletes the records below {@code offset}, but never uncommitted ones (P37). A negative offset stands for the high watermark. Only a
     * leader trims, and it reports success when every electable replica has the new log start offset on disk (P45).
     */
    public void trim(long offset, StartMoved moved) {
        trim(offset, Append.ANY_EPOCH, moved);
    }

    /** As {@link #trim(long, StartMoved)}, for a link that acts for this leader epoch of a mirror (X12). */
    public void trim(long offset, int linkEpoch, StartMoved moved) {
        Leader leader = current.leader;
        if (leader == null) {
            moved.refused(refusal(), refusalMessage());
        } else if (leader.mayTrim(offset, linkEpoch, moved)) {
            event(() -> roles.startMoves().trim(offset, leader.highWatermark(), leader.onceReplicated(moved)));
        }
    }

    // ---- log events

    /** Called when the log has written or flushed more records. Both offsets are cumulative. */
    public void logProgressed(long writtenEndOffset, long flushedEndOffset) {
        event(() -> asLeader(leader -> leader.logProgressed(writtenEndOffset, flushedEndOffset)));
    }

    /** Called when a write or flush has failed. The records below both offsets were written or flushed. */
    public void logFailed(
            LogException.Kind kind, String detail, long writtenEndOffset, long flushedEndOffset, long nowNanos) {
        current.advanceTime(nowNanos);
        event(() -> roles.failures().onLogFailed(kind, detail, writtenEndOffset, flushedEndOffset));
    }

    /** Reports corruption in data that was durable. {@link FoundDamage} decides whether the replica stops. */
    public void damageFound(String detail) {
        event(() -> roles.damageFound(detail));
    }

    /** Returns whether another replica would take over if this one were found damaged. */
    public boolean hasOtherCopy() {
        return damage().hasOtherCopy();
    }

    public FoundDamage damage() {
        return roles.damage();
    }

    // ---- time

    /** Handles timeouts. The caller sends a tick about every 10 ms while {@link #wantsTicks}, and then calls {@link #endOfTurn}. */
    public void tick(long nowNanos) {
        current.advanceTime(nowNanos);
        if (roles.role() != Role.CLOSED) {
            roles.tick();
        }
        event(() -> asLeader(leader -> leader.tick(nowNanos)));
    }

    public boolean wantsTicks() {
        return roles.wantsTicks();
    }

    /** Sends the appends, acknowledgements and high watermarks that the events of a turn have made due. */
    public void endOfTurn(long nowNanos) {
        current.advanceTime(nowNanos);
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

    // ---- shutdown and failure

    /** Closes the replica, for a shutdown or a deletion. Pending appends are completed as indeterminate. Idempotent. */
    public void stop(String why) {
        if (roles.role() != Role.CLOSED) {
            roles.end(Role.CLOSED, RejectReason.NETWORK_EXCEPTION, why);
            announce();
        }
    }

    /** Stops the replica permanently after a failure in it or in its shell. Other replicas keep running. */
    public void fail(Throwable cause) {
        if (!current.isRunning()) {
            return;
        }
        roles.producers().lost();
        // After damage, another replica takes over and determines the outcome of the pending appends.
        RejectReason reason =
                cause instanceof DamageException ? RejectReason.KAFKA_STORAGE_ERROR : RejectReason.UNKNOWN_SERVER_ERROR;
        roles.end(Role.FAILED, reason, "the replica is stopped: " + cause.getMessage());
        port.failed(
                cause instanceof InvariantException broken
                        ? broken
                        : new InvariantException("partition " + name + ": " + cause.getMessage(), cause));
        roles.refuseToLead();
        announce();
    }

    private void asLeader(Consumer<Leader> what) {
        if (current.leader != null) {
            what.accept(current.leader);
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

    // ---- state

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

    /** Returns the error for an append or a read while this replica is not the leader. */
    public RejectReason refusal() {
        return current.refusal();
    }

    /** Returns the message for {@link #refusal}. */
    public String refusalMessage() {
        return "partition " + name + ": " + current.whyNotLeading();
    }

    /** Returns why the replica is not healthy, or an empty string. */
    public String detail() {
        return roles.problem();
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

    /** Returns null unless the role is LEADING. */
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

    /** Returns the live transaction state, or null if the log has never had a transaction or the producer state is unknown. */
    public @Nullable Transactions transactions() {
        return roles.producers().areValid() ? roles.producers().states().transactions() : null;
    }

    /** Returns the live producer state as of the staged end offset. It is empty until a pending replay has completed. */
    public Optional<ProducerStates> producers() {
        return roles.producers().areValid() ? Optional.of(roles.producers().states()) : Optional.empty();
    }
}
