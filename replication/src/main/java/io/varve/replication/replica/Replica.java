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
import io.varve.replication.RemoteLog;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.Role;
import io.varve.replication.StartMoved;
import io.varve.replication.TierSettings;
import io.varve.replication.WriteMode;
import io.varve.replication.follower.Follower;
import io.varve.replication.leader.IsrFlapTracker;
import io.varve.replication.leader.Leader;
import io.varve.replication.leader.LeaderParts;
import io.varve.replication.leader.LeaderSettings;
import io.varve.replication.leader.Links;
import io.varve.replication.port.ReplicaLog;
import io.varve.replication.port.ReplicaPort;
import io.varve.replication.port.ReplicaStatus;
import io.varve.replication.producer.KnownProducers;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.producer.Transactions;
import io.varve.replication.protocol.FollowerPosition;
import io.varve.replication.protocol.InSyncAnswer;
import io.varve.replication.protocol.NackCode;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PartitionState;
import io.varve.replication.protocol.PeerReplies;
import io.varve.replication.protocol.ReplicaMessage;
import io.varve.replication.replica.RoleState.Closed;
import io.varve.replication.replica.RoleState.Deposed;
import io.varve.replication.replica.RoleState.Failed;
import io.varve.replication.replica.RoleState.Following;
import io.varve.replication.replica.RoleState.Idle;
import io.varve.replication.replica.RoleState.Leading;
import io.varve.replication.replica.RoleState.Remote;
import io.varve.replication.replica.RoleState.Resigned;
import io.varve.replication.replica.RoleState.Starting;
import io.varve.replication.replica.RoleState.Stopped;
import io.varve.storage.Durability;
import io.varve.storage.EpochEntry;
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
 * <p>{@link RoleState} lists the states and their transitions, all of which pass {@link #enter}. After each event, {@link #advance} prepares
 * the log for the state, one step at a time and in this order: reopen, truncate, replay the producers, open the remote log, lead.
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
    private static final long REOPEN_RETRY_NANOS = 1_000_000_000L;
    private static final String OFFLINE = "its log is offline until the node restarts";
    private static final String RECONCILING =
            "after an unclean election, its leader must reach the object store before it starts";

    private final String name;
    private final LogId id;
    private final ReplicaLog log;
    private final ReplicaPort port;
    private final KnownProducers producers;
    private final LeaderParts leaderParts;
    private final Follower follower; // responds to the messages of leaders in every role
    private final LogWork work;
    private final Truncation truncation;
    private final StartMoves startMoves;
    private final PendingResignation resignation;
    private final FoundDamage damage;
    private final String lossAtStart; // empty unless committed records are missing
    private RoleState state = new Idle(); // assigned only by enter()
    private LogState logState;
    private ReplicaSettings settings;
    private @Nullable PartitionState metadata;
    private @Nullable NodeRegistry members;
    private long lastEventNanos; // also the time of the log's completions, which carry none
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
        this.settings = settings;
        this.logState = log.failed() ? new LogState.Broken("its log has failed", 0) : new LogState.Open();
        this.producers = new KnownProducers(end == 0 && !log.failed());
        this.work = new LogWork(log, this::event);
        this.resignation = new PendingResignation(port);
        this.damage = new FoundDamage(name, settings.nodeId(), log);
        var peers = new LeaderParts.Peers(new Links(), new IsrFlapTracker(leaderSettings.steadiness()));
        this.leaderParts = new LeaderParts(name, id, log, port, peers, leaderSettings, this::event);
        this.follower = new Follower(id, settings, checkpointed, log, producers, port);
        this.startMoves = new StartMoves(name, log, this::event, follower::logStartMoving);
        this.truncation = new Truncation(name, log, producers, follower, work, this::onChangeFailed, this::advance);
    }

    // ---- transitions

    /** Changes the state. It ends what belongs to the previous one, and checks what the next one promises. */
    private void enter(RoleState next) {
        RoleState previous = state;
        if (!previous.mayBecome(next)) {
            throw new InvariantException("partition " + name + ": " + previous + " cannot become " + next);
        }
        long committed = highWatermark();
        if (next instanceof Failed) {
            producers.lost(); // The failure may have come in the middle of a change to them.
        }
        if (next instanceof Stopped) {
            work.abandon();
        }
        if (previous instanceof Leading(Leader leader)) {
            // The pending appends fail first, because the next leader may give their offsets to other records (P5).
            endLeadership(leader, next);
            follower.takeOver(leader.highWatermark());
        }
        state = next;
        if (next instanceof Stopped stopped) { // Nothing is checked here, because this is where a failed check leads.
            follower.stop(nackCode(stopped), stopped.why());
            return;
        }
        if (next instanceof Resigned(RejectReason reason, String detail, boolean recordsLost)) {
            resignation.markResigned(leaderEpoch(), reason, detail, recordsLost);
        }
        if (!isConsistent() || highWatermark() != committed) {
            throw new InvariantException("partition " + name + ": the change from " + previous + " at high watermark "
                    + committed + " to " + next + " at " + highWatermark() + " does not agree with " + logState
                    + " or " + metadata);
        }
    }

    private void endLeadership(Leader leader, RoleState next) {
        switch (next) {
            case Resigned resigned -> leader.stop(resigned.reason(), resigned.detail());
            case Failed failed -> leader.stop(failed.reason(), failed.why());
            case Closed closed -> leader.stop(RejectReason.NETWORK_EXCEPTION, closed.why());
            case Deposed(int knownEpoch) ->
                leader.stop(
                        RejectReason.NOT_LEADER_OR_FOLLOWER,
                        "leader epoch " + leader.leaderEpoch() + " is stale; a follower already knows epoch "
                                + knownEpoch);
            case Idle _, Following _, Starting _, Leading _ ->
                leader.stop(RejectReason.NOT_LEADER_OR_FOLLOWER, whoLeads());
        }
    }

    /** Returns whether the metadata and the log are as the state that was just entered requires. */
    private boolean isConsistent() {
        return switch (state) {
            case Idle _ -> leaderId() == 0;
            case Following _ -> leaderId() != 0 && !isElected();
            case Starting _, Resigned _ -> isElected();
            case Deposed(int knownEpoch) -> isElected() && knownEpoch > leaderEpoch();
            case Leading(Leader leader) ->
                isElected()
                        && leader.leaderEpoch() == leaderEpoch()
                        && logState instanceof LogState.Open
                        && producers.areValid()
                        && !truncation.isDue()
                        && !work.isBusy();
            case Stopped _ -> true;
        };
    }

    /** Runs an event unless the replica has stopped, takes the steps that it has made due, and announces the result. */
    private void event(Runnable what) {
        if (state instanceof Stopped) {
            return;
        }
        try {
            if (!lossAtStart.isEmpty()) {
                throw new DamageException("partition " + name + ": " + lossAtStart);
            }
            what.run();
            advance();
        } catch (RuntimeException broken) {
            fail(broken);
        }
        announce();
    }

    private void asLeader(Consumer<Leader> what) {
        if (state instanceof Leading(Leader leader)) {
            what.accept(leader);
        }
    }

    private void announce() {
        Role role = role();
        if (role != announcedRole
                || announcedLeaderEpoch != leaderEpoch()
                || announcedPartitionEpoch != partitionEpoch()) {
            announcedRole = role;
            announcedLeaderEpoch = leaderEpoch();
            announcedPartitionEpoch = partitionEpoch();
            port.roleChanged(status());
        }
    }

    // ---- metadata

    /** Applies the partition's state, unless the replica has a newer one (P3). {@code registry} has the same metadata index. */
    public void onMetadata(PartitionState next, NodeRegistry registry, long nowNanos) {
        advanceTime(nowNanos);
        event(() -> apply(next, registry));
        if (state instanceof Failed failed) { // It failed earlier, or in this event.
            if (next.partitionEpoch() > partitionEpoch()) {
                setMetadata(next);
            }
            refuseToLead(failed);
            announce();
        }
    }

    /** Applies newer metadata in which this partition has not changed. */
    public void onMembers(NodeRegistry registry, long nowNanos) {
        advanceTime(nowNanos);
        event(() -> applyMembers(registry));
    }

    private void apply(PartitionState next, NodeRegistry registry) {
        if (next.partitionEpoch() <= partitionEpoch()) {
            applyMembers(registry); // A complete image repeats the partitions that have not changed (P3).
            return;
        }
        if (next.leaderEpoch() < leaderEpoch()) { // Two leaders could then append in the same epoch (I8).
            throw new InvariantException(
                    "partition " + name + ": partition epoch " + next.partitionEpoch() + " has leader epoch "
                            + next.leaderEpoch() + ", but the previous leader epoch was " + leaderEpoch());
        }
        boolean isNewRole = next.leaderEpoch() != leaderEpoch() || next.leader() != leaderId();
        setMembers(registry);
        setMetadata(next);
        leaderParts.peers().flaps().onMetadata(next, registry, lastEventNanos);
        if (isNewRole) {
            changeRole(next);
        } else {
            follower.onMetadata(next);
            asLeader(leader -> leader.onMetadata(next, registry, lastEventNanos));
        }
    }

    private void changeRole(PartitionState next) {
        enter(isElected() ? new Starting(Remote.UNOPENED) : next.leader() != 0 ? new Following() : new Idle());
        follower.onMetadata(next);
        truncation.cancel(); // Its session has ended.
        if (logState instanceof LogState.Offline && isElected()) {
            enter(resigned(RejectReason.KAFKA_STORAGE_ERROR, OFFLINE));
            reportResignation(false);
        } else if (logState instanceof LogState.Offline && state instanceof Following) {
            throw new InvariantException("partition " + name + ": " + OFFLINE);
        } else if (logState instanceof LogState.Open && state instanceof Idle) {
            reportResignation(true); // The partition may have no leader because this replica has resigned.
        }
    }

    private void applyMembers(NodeRegistry registry) {
        setMembers(registry);
        asLeader(leader -> leader.membersChanged(registry, lastEventNanos));
    }

    private void setMembers(NodeRegistry registry) {
        members = registry;
        damage.onMembers(registry);
        follower.onMembers(registry);
    }

    private void setMetadata(PartitionState next) {
        metadata = next;
        damage.onMetadata(next);
        resignation.onMetadata(next);
    }

    // ---- preparing the log for a role

    /** Starts the next step that is due, unless one is in progress. */
    private void advance() {
        damage.stopIfReplaceable();
        if (work.isBusy()) {
            return;
        }
        if (producers.areValid()) {
            damage.unblocked();
        }
        if (!(logState instanceof LogState.Open)) {
            if (logState instanceof LogState.Broken broken && lastEventNanos - broken.reopenAtNanos() >= 0) {
                work.reopen(_ -> onReopened(), this::onReopenFailed);
            }
        } else if (truncation.isDue()) {
            if (isWritten() && (truncation.skipsReplay() || damage.hasPaused(lastEventNanos))) {
                truncation.advance();
            }
        } else if (state instanceof Starting(Remote remote)) {
            prepareToLead(remote);
        } else if (state instanceof Following && damage.isBlocked() && damage.mayRetry(lastEventNanos)) {
            damage.unblocked();
            follower.restartSession();
        }
    }

    private void prepareToLead(Remote remote) {
        PartitionState now = metadata;
        NodeRegistry registry = members;
        if (now == null
                || registry == null
                || registry.brokerEpoch(settings.nodeId()).orElse(-1) != port.brokerEpoch()) {
            return; // Metadata from before this node's registration has elected its previous incarnation (P28).
        }
        TierSettings tiering = settings.tiering();
        if (!producers.areValid()) {
            if (isWritten() && damage.mayRetry(lastEventNanos)) {
                work.replayProducers(producers::replayed, this::onChangeFailed);
            }
        } else if (remote == Remote.UNOPENED && tiering != null) {
            if (isWritten() && !startMoves.isMoving()) { // The log must hold still while it is compared with the store.
                openRemoteLog(now, registry, tiering);
            }
        } else if (remote != Remote.RECONCILING) {
            lead(now, registry);
        }
    }

    /**
     * An unclean election may have chosen a log that lacks uploaded records, so its leader waits for the object store (O5). That wait is no
     * change of the log, and delays no later role.
     */
    private void openRemoteLog(PartitionState now, NodeRegistry registry, TierSettings tiering) {
        // A record from that epoch or a later one was written by a leader that had taken this step.
        boolean reconciles = log.spansStore()
                && now.lastUncleanEpoch() > EpochEntry.epochAt(log.epochChain(), log.stagedEndOffset() - 1);
        enter(new Starting(reconciles ? Remote.RECONCILING : Remote.READY));
        port.openRemoteLog(now, tiering, reconciles, offset -> event(() -> onReconciled(now.leaderEpoch(), offset)));
        if (!reconciles) {
            lead(now, registry);
        }
    }

    private void onReconciled(int epoch, long resetOffset) {
        if (isReconciling() && leaderEpoch() == epoch) {
            enter(new Starting(Remote.READY));
            if (resetOffset != RemoteLog.NO_RESET) { // The reset is a truncation, so it comes before the leadership.
                follower.requestReset(resetOffset, port.takeRemoteProducers());
            }
        }
    }

    private void lead(PartitionState now, NodeRegistry registry) {
        Leader leader = new Leader(
                leaderParts, settings, follower.highWatermark(), producers.states(), now, registry, lastEventNanos);
        leader.diskFull(follower.diskFull());
        enter(new Leading(leader));
        leader.onMetadata(now, registry, lastEventNanos);
    }

    private boolean isWritten() {
        return log.stagedBytes() == 0 && log.writtenEndOffset() == log.stagedEndOffset();
    }

    // ---- peers

    /** Handles a message from a node that considers itself the leader, and takes ownership of the chunks of an append. */
    public void onMessage(
            int fromNode, ReplicaMessage.ToFollower message, PeerReplies replies, long nowNanos, long nowMillis) {
        advanceTime(nowNanos);
        if (!(state instanceof Stopped stopped)) {
            event(() -> follower.onMessage(fromNode, message, replies, nowMillis));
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
                nackCode(stopped),
                FollowerPosition.withoutLog(leaderEpoch()),
                stopped.why()));
    }

    private static NackCode nackCode(Stopped stopped) {
        return stopped instanceof Closed ? NackCode.UNKNOWN_REPLICA : NackCode.STORAGE_ERROR;
    }

    /** Handles a follower's response. */
    public void onAnswer(int fromNode, ReplicaMessage.ToLeader message, long nowNanos) {
        advanceTime(nowNanos);
        int knownEpoch = message instanceof ReplicaMessage.Nack nack
                ? Math.max(nack.here().leaderEpoch(), nack.leaderEpoch())
                : message.leaderEpoch();
        event(() -> asLeader(leader -> {
            if (knownEpoch > leader.leaderEpoch()) {
                // This replica has missed an election. It stops serving, and waits for the metadata (P2).
                enter(new Deposed(knownEpoch));
                port.metadataWanted(knownEpoch);
            } else {
                leader.onAnswer(fromNode, message, lastEventNanos);
            }
        }));
    }

    public void linkUp(int node, long nowNanos) {
        advanceTime(nowNanos);
        event(() -> {
            leaderParts.peers().links().up(node);
            asLeader(leader -> leader.linkUp(node, nowNanos));
        });
    }

    /** Called when the link to a node is down, which ends all sessions on it. */
    public void linkDown(int node, long nowNanos) {
        advanceTime(nowNanos);
        event(() -> {
            leaderParts.peers().links().down(node);
            asLeader(leader -> leader.linkDown(node, nowNanos));
        });
    }

    /** Notes a heartbeat from a node (P23). */
    public void linkHeard(int node, long nowNanos) {
        advanceTime(nowNanos);
        event(() -> asLeader(leader -> leader.linkHeard(node, nowNanos)));
    }

    // ---- clients and controller

    /** Appends a batch, and takes ownership of the append's chunk reference. The completion is called exactly once. */
    public void append(Append append, long nowNanos, long nowMillis) {
        advanceTime(nowNanos);
        if (!(state instanceof Leading(Leader leader))) {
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
        advanceTime(nowNanos);
        if (!(state instanceof Leading(Leader leader))) {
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
        advanceTime(nowNanos);
        if (!(state instanceof Leading(Leader leader))) {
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
        advanceTime(nowNanos);
        if (!(state instanceof Leading(Leader leader))) {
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
        advanceTime(nowNanos);
        event(() -> asLeader(leader -> leader.onProposalAnswered(answer, nowNanos)));
    }

    /** Sets whether the node has not heard from a controller for 0.8 of its session timeout. */
    public void isolated(boolean isolated) {
        event(() -> {
            leaderParts.peers().links().isolated(isolated);
            asLeader(leader -> leader.isolated(isolated));
        });
    }

    /** Sets whether the node reaches no peer. Its leaders then send producers to other nodes, instead of letting them time out (P69). */
    public void cutOff(boolean now) {
        event(() -> {
            leaderParts.peers().links().cutOff(now);
            asLeader(Leader::failAppendsIfCutOff);
        });
    }

    /** Sets the shortage of the node's disk, or null if it has room. The replica takes no batches meanwhile, in any role (H14). */
    public void diskFull(@Nullable DiskShortage shortage) {
        event(() -> {
            String why = shortage == null || (settings.internal() && !shortage.stopsInternalTopics())
                    ? null
                    : shortage.why();
            follower.diskFull(why);
            asLeader(leader -> leader.diskFull(why));
        });
    }

    /** Applies changed topic settings. The durability and the node id never change. */
    public void configure(ReplicaSettings changed) {
        event(() -> {
            if (changed.durability() != settings.durability() || changed.nodeId() != settings.nodeId()) {
                throw new InvariantException("partition " + name + ": the durability and the node id cannot change");
            }
            settings = changed;
            follower.configure(changed);
            asLeader(leader -> leader.configure(changed));
        });
    }

    /**
     * Expires the producers that have been idle for {@code idleMillis}, which is far longer than any delivery timeout. A follower waits twice
     * as long, so that it never knows less than the leader that it may replace (P41).
     */
    public void expireProducers(Ages ages, long idleMillis) {
        event(() -> {
            if (producers.areValid() && (state instanceof Leading || state instanceof Following)) {
                producers.states().expire(ages.cutoff(state instanceof Leading ? idleMillis : 2 * idleMillis));
            }
        });
    }

    /** Deletes the records below the high watermark that are past the topic's retention. Only a leader does this. */
    public void retain(Ages ages, StartMoved moved) {
        if (!(state instanceof Leading(Leader leader))) {
            moved.refused(refusal(), refusalMessage());
        } else if (leader.mode() == WriteMode.MIRROR && !log.spansStore()) {
            // A mirror keeps what its source has (X12). Only a tiered one frees its disk, because the store keeps the
            // records (O20).
            moved.moved(log.logStartOffset());
        } else {
            event(() -> startMoves.retain(ages, leader.highWatermark(), moved));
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
        if (!(state instanceof Leading(Leader leader))) {
            moved.refused(refusal(), refusalMessage());
        } else if (leader.mayTrim(offset, linkEpoch, moved)) {
            event(() -> startMoves.trim(offset, leader.highWatermark(), leader.onceReplicated(moved)));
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
        advanceTime(nowNanos);
        event(() -> {
            asLeader(leader -> leader.logFailed(reason(kind), detail, writtenEndOffset, flushedEndOffset));
            onLogFailed(kind, detail);
        });
    }

    /**
     * Handles a failed truncation or replay. A full disk, an I/O error and a failed log lead to a reopening, damage waits for a repair (H8),
     * and anything else stops the replica.
     */
    private void onChangeFailed(String operation, LogException.Kind kind, String detail) {
        if (log.failed() || kind == LogException.Kind.DISK_FULL || kind == LogException.Kind.IO) {
            onLogFailed(kind, detail);
        } else if (kind == LogException.Kind.DAMAGED) {
            damage.blocked(lastEventNanos);
        } else {
            throw new InvariantException("partition " + name + ": " + operation + " failed: " + detail);
        }
    }

    /** A follower ends its session. A leader resigns, because its followers may have records that its own log has just lost (P36). */
    private void onLogFailed(LogException.Kind kind, String detail) {
        boolean hasSuccessor = metadata != null && metadata.replicas().size() > 1;
        if (!(logState instanceof LogState.Offline)) {
            long reopenAtNanos = switch (state) {
                case Leading _ when !hasSuccessor -> lastEventNanos; // The partition is offline until then.
                case Resigned _ when logState instanceof LogState.Broken broken -> broken.reopenAtNanos();
                case Resigned _, Deposed _ -> lastEventNanos;
                default -> lastEventNanos + REOPEN_RETRY_NANOS;
            };
            logState = new LogState.Broken("its log has failed: " + detail, reopenAtNanos);
        }
        producers.lost();
        follower.logFailed(detail);
        truncation.cancel();
        if (state instanceof Leading || state instanceof Starting) {
            enter(resigned(reason(kind), detail));
            if (hasSuccessor) { // A sole replica reports only after it has tried to reopen its log.
                reportResignation(false);
            }
        }
    }

    private void onReopened() {
        logState = new LogState.Open();
        producers.lost();
        follower.logReopened();
        if (state instanceof Resigned || state instanceof Idle) {
            reportResignation(true);
        }
    }

    private void onReopenFailed(String operation, LogException.Kind kind, String detail) {
        if (kind == LogException.Kind.DAMAGED) {
            throw new DamageException("partition " + name + ": its log cannot be reopened: " + detail);
        }
        if (state instanceof Starting) {
            enter(resigned(reason(kind), detail));
        }
        if (state instanceof Resigned) {
            reportResignation(false);
        }
        if (kind == LogException.Kind.DISK_FULL) {
            logState = new LogState.Broken(logState.problem(), lastEventNanos + REOPEN_RETRY_NANOS);
        } else if (state instanceof Following) {
            throw new InvariantException("partition " + name + ": its log is offline: " + detail);
        } else {
            logState = new LogState.Offline(logState.problem());
        }
    }

    /** An I/O error may have lost acknowledged records of a {@code written} topic, unless only a read has failed. */
    private Resigned resigned(RejectReason reason, String detail) {
        boolean recordsLost = reason == RejectReason.KAFKA_STORAGE_ERROR
                && settings.durability() == Durability.WRITTEN
                && log.failed();
        return new Resigned(reason, detail, recordsLost);
    }

    /** Tells the controller of the resignation, if there is one that no other leader has ended. */
    private void reportResignation(boolean reopened) {
        resignation.report(leaderEpoch(), reopened, lastEventNanos);
    }

    private static RejectReason reason(LogException.Kind kind) {
        return kind == LogException.Kind.DISK_FULL ? RejectReason.DISK_FULL : RejectReason.KAFKA_STORAGE_ERROR;
    }

    /** Called when the log has a new hole. {@link FoundDamage} decides whether the replica stops. */
    public void damageFound() {
        event(damage::stopIfReplaceable);
    }

    /** Returns whether another replica would take over if this one were found damaged. */
    public boolean hasOtherCopy() {
        return damage.hasOtherCopy();
    }

    /** See {@link FoundDamage#checksProducers}. */
    public boolean checksProducers() {
        return damage.checksProducers();
    }

    /** Returns whether this leader cannot start (H8), or has a hole that may keep its followers from committing (H7). */
    private boolean isStuck() {
        return state instanceof Leading(Leader leader)
                ? damage.hasHoleAbove(leader.highWatermark())
                : state instanceof Starting && damage.isBlocked();
    }

    // ---- time

    private void advanceTime(long nowNanos) {
        if (nowNanos - lastEventNanos > 0) {
            lastEventNanos = nowNanos;
        }
    }

    /** Handles timeouts. The caller sends a tick about every 10 ms while {@link #wantsTicks}, and then calls {@link #endOfTurn}. */
    public void tick(long nowNanos) {
        advanceTime(nowNanos);
        if (!(state instanceof Closed)) {
            resignation.tick(lastEventNanos);
        }
        if (damage.mustResign(isStuck(), lastEventNanos)) {
            String why = damage.orElse("its log is damaged");
            enter(new Resigned(RejectReason.KAFKA_STORAGE_ERROR, why, damage.isAloneInIsr()));
            reportResignation(false);
        }
        event(() -> asLeader(leader -> leader.tick(nowNanos)));
    }

    /** Returns whether a timeout is running, or the replica waits for a condition that may change without an event. */
    public boolean wantsTicks() {
        if (state instanceof Stopped) {
            return state instanceof Failed && resignation.isUnconfirmed();
        }
        return resignation.isUnconfirmed()
                || work.isBusy()
                || truncation.isDue()
                || logState instanceof LogState.Broken
                || state instanceof Starting
                || (state instanceof Following && damage.isBlocked())
                || (state instanceof Leading(Leader leader) && (isStuck() || leader.isWaiting()));
    }

    /** Sends the appends, acknowledgements and high watermarks that the events of a turn have made due. */
    public void endOfTurn(long nowNanos) {
        advanceTime(nowNanos);
        event(() -> {
            if (state instanceof Leading(Leader leader)) {
                leader.endOfTurn(lastEventNanos);
            }
            follower.endOfTurn();
            if (state instanceof Following && !truncation.isDue()) {
                startMoves.follow(follower, lastEventNanos);
            }
            if (checkpointed != highWatermark()) {
                checkpointed = highWatermark();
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
        if (!(state instanceof Closed)) {
            enter(new Closed(why));
            announce();
        }
    }

    /** Stops the replica permanently after a failure in it or in its shell. Other replicas keep running. */
    public void fail(Throwable cause) {
        if (state instanceof Stopped) {
            return;
        }
        // After damage, another replica takes over and determines the outcome of the pending appends.
        RejectReason reason =
                cause instanceof DamageException ? RejectReason.KAFKA_STORAGE_ERROR : RejectReason.UNKNOWN_SERVER_ERROR;
        Failed failed = new Failed(reason, "the replica is stopped: " + cause.getMessage());
        enter(failed);
        port.failed(
                cause instanceof InvariantException broken
                        ? broken
                        : new InvariantException("partition " + name + ": " + cause.getMessage(), cause));
        refuseToLead(failed);
        announce();
    }

    /** Resigns if the metadata names this stopped replica as the leader. */
    private void refuseToLead(Failed failed) {
        if (isElected()) {
            resignation.markResigned(
                    leaderEpoch(),
                    RejectReason.KAFKA_STORAGE_ERROR,
                    failed.why(),
                    settings.durability() == Durability.WRITTEN);
            reportResignation(false);
        }
    }

    // ---- state

    public Role role() {
        return state instanceof Following && truncation.isDue() ? Role.TRUNCATING : state.role();
    }

    public ReplicaStatus status() {
        return new ReplicaStatus(role(), detail(), leaderEpoch(), partitionEpoch());
    }

    /** Returns the error for an append or a read while this replica is not the leader. */
    public RejectReason refusal() {
        return switch (state) {
            case Starting _ -> RejectReason.LEADER_NOT_AVAILABLE;
            case Failed _ -> RejectReason.KAFKA_STORAGE_ERROR;
            case Closed _ -> RejectReason.NETWORK_EXCEPTION;
            case Idle _, Following _, Leading _, Deposed _, Resigned _ -> RejectReason.NOT_LEADER_OR_FOLLOWER;
        };
    }

    /** Returns the message for {@link #refusal}. */
    public String refusalMessage() {
        String why = state instanceof Starting && !isReconciling() ? "its leader is starting" : problem();
        return "partition " + name + ": " + (why.isEmpty() ? whoLeads() : why);
    }

    /** Returns why the replica is not healthy, or an empty string. */
    public String detail() {
        return state instanceof Stopped ? problem() : damage.orElse(problem());
    }

    private String problem() {
        return switch (state) {
            case Leading _, Deposed _ -> "";
            case Following _, Idle _, Starting _ -> isReconciling() ? RECONCILING : logState.problem();
            case Resigned resigned ->
                "the leader resigned from epoch " + leaderEpoch() + ": " + resigned.reason() + ", " + resigned.detail();
            case Stopped stopped -> stopped.why();
        };
    }

    private String whoLeads() {
        if (metadata == null) {
            return "this node is not the leader";
        }
        if (leaderId() == 0) {
            return "there is no leader in epoch " + leaderEpoch();
        }
        return isElected()
                ? "leader epoch " + leaderEpoch() + (state instanceof Deposed ? " has ended" : " is starting")
                : "node " + leaderId() + " is the leader in epoch " + leaderEpoch();
    }

    private boolean isReconciling() {
        return state instanceof Starting(Remote remote) && remote == Remote.RECONCILING;
    }

    /** Returns whether the metadata names this replica as the leader. */
    private boolean isElected() {
        return leaderId() == settings.nodeId();
    }

    private int leaderId() {
        return metadata == null ? 0 : metadata.leader();
    }

    public int leaderEpoch() {
        return metadata == null ? 0 : metadata.leaderEpoch();
    }

    public int partitionEpoch() {
        return metadata == null ? -1 : metadata.partitionEpoch();
    }

    public long highWatermark() {
        return state instanceof Leading(Leader leader) ? leader.highWatermark() : follower.highWatermark();
    }

    /** Returns null unless the role is LEADING. */
    public @Nullable Leader leader() {
        return state instanceof Leading(Leader leader) ? leader : null;
    }

    /** The offset below which every transaction is decided (T15). While the producer state is unknown, that is only the log start offset. */
    public long lastStableOffset() {
        Transactions transactions = transactions();
        if (transactions != null) {
            return Math.max(log.logStartOffset(), transactions.lastStableOffset(highWatermark()));
        }
        return producers.areValid() ? highWatermark() : log.logStartOffset();
    }

    /** Returns the live transaction state, or null if the log has never had a transaction or the producer state is unknown. */
    public @Nullable Transactions transactions() {
        return producers.areValid() ? producers.states().transactions() : null;
    }

    /** Returns the live producer state as of the staged end offset. It is empty until a pending replay has completed. */
    public Optional<ProducerStates> producers() {
        return producers.areValid() ? Optional.of(producers.states()) : Optional.empty();
    }
}
