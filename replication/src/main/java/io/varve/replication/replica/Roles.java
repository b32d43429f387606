// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.replica;

import io.varve.replication.DamageException;
import io.varve.replication.InvariantException;
import io.varve.replication.RejectReason;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.Role;
import io.varve.replication.follower.Follower;
import io.varve.replication.leader.IsrFlapTracker;
import io.varve.replication.leader.Leader;
import io.varve.replication.leader.LeaderParts;
import io.varve.replication.leader.LeaderSettings;
import io.varve.replication.leader.Links;
import io.varve.replication.port.ReplicaLog;
import io.varve.replication.port.ReplicaPort;
import io.varve.replication.producer.KnownProducers;
import io.varve.replication.protocol.NackCode;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PartitionState;
import io.varve.replication.protocol.ReplicaMessage;
import io.varve.storage.Durability;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Which role a replica has, and what its log must go through before it may have it: at most one change of the log at a time, in the order reopening,
 * truncation, replay, leading. Each epoch that it leads has a {@link Leader} of its own. *Confined to the loop.*
 */
final class Roles {
    private static final long REOPEN_AGAIN_NANOS = 1_000_000_000L;
    private static final String OFFLINE = "its log is offline until the node restarts";

    private final String name;
    private final ReplicaLog log;
    private final ReplicaPort port;
    private final KnownProducers producers;
    private final LeaderParts leaderParts;
    private final Follower follower; // answers the messages of leaders in every role
    private final LogWork work;
    private final Truncation truncation;
    private final StartMoves startMoves;
    private final PendingResignation resignation;
    private final FoundDamage damage;
    private ReplicaSettings settings;
    private Role role = Role.IDLE;
    private @Nullable Leader leader; // while LEADING
    private @Nullable PartitionState state;
    private @Nullable NodeRegistry members;
    private boolean logFailed;
    private boolean offline; // reopening was refused for good
    private String trouble = "";
    private long reopenAtNanos;
    private long nowNanos;

    /** @param events runs what a completion of the log brings */
    Roles(
            String name,
            LogId id,
            ReplicaSettings settings,
            long highWatermark,
            ReplicaLog log,
            ReplicaPort port,
            LeaderSettings leaderSettings,
            Consumer<Runnable> events) {
        this.name = name;
        this.settings = settings;
        this.log = log;
        this.port = port;
        this.logFailed = log.failed();
        this.producers = new KnownProducers(log.stagedEndOffset() == 0 && !logFailed);
        this.work = new LogWork(log, events);
        this.resignation = new PendingResignation(port);
        this.damage = new FoundDamage(name, settings.nodeId());
        this.leaderParts = new LeaderParts(
                name,
                id,
                log,
                port,
                new LeaderParts.Peers(new Links(), new IsrFlapTracker(leaderSettings.steadiness())),
                leaderSettings,
                events,
                this::damageFound);
        this.follower = new Follower(id, settings, highWatermark, log, producers, port);
        this.startMoves = new StartMoves(name, log, events, follower::startMoves, this::damageFound);
        this.truncation = new Truncation(name, log, producers, follower, work, this::unreadable, this::advance);
    }

    void configure(ReplicaSettings changed) {
        if (changed.durability() != settings.durability() || changed.nodeId() != settings.nodeId()) {
            throw new InvariantException("partition " + name + ": the durability and the node id cannot change");
        }
        settings = changed;
        follower.configure(changed);
        if (leader != null) {
            leader.configure(changed);
        }
    }

    /** Completions of the log carry no time: they happen at that of the last event. */
    void timeIs(long now) {
        if (now - nowNanos > 0) {
            nowNanos = now;
        }
    }

    // ---- metadata

    void onMetadata(PartitionState next, NodeRegistry of) {
        PartitionState before = state;
        if (before != null && next.partitionEpoch() <= before.partitionEpoch()) { // P3
            onMembers(of);
            return;
        }
        if (before != null && next.leaderEpoch() < before.leaderEpoch()) { // I8
            throw new InvariantException(
                    "partition " + name + ": partition epoch " + next.partitionEpoch() + " has leader epoch "
                            + next.leaderEpoch() + ", but the previous leader epoch was " + before.leaderEpoch());
        }
        members = of;
        follower.metadataIndex(of.metadataIndex());
        state = next;
        leaderParts.peers().relapses().onMetadata(next, of, nowNanos);
        resignation.onMetadata(next);
        if (before == null || before.leaderEpoch() != next.leaderEpoch() || before.leader() != next.leader()) {
            changeRole(next);
            return;
        }
        follower.onMetadata(next);
        if (leader != null) {
            leader.onMetadata(next, of, nowNanos);
        }
    }

    private void changeRole(PartitionState next) {
        stepDown(why(next)); // P5, before anything else
        follower.onMetadata(next);
        truncation.drop(); // of a session that is over
        trouble = logFailed ? "its log has failed" : "";
        if (next.leader() == settings.nodeId()) {
            role = Role.STARTING;
            if (offline) {
                resigned(RejectReason.KAFKA_STORAGE_ERROR, OFFLINE);
                resignation.tell(next.leaderEpoch(), false, nowNanos);
            }
        } else if (next.leader() != 0) {
            role = Role.FOLLOWING;
            if (offline) {
                throw new InvariantException("partition " + name + ": " + OFFLINE);
            }
        } else if (resignation.isWanted() && !logFailed) {
            resignation.tell(next.leaderEpoch(), true, nowNanos);
        }
    }

    private void stepDown(String why) {
        endLeader(RejectReason.NOT_LEADER_OR_FOLLOWER, why);
        role = Role.IDLE;
    }

    private void endLeader(RejectReason reason, String why) {
        Leader ended = leader;
        if (ended != null) {
            ended.stop(reason, why);
            leader = null;
            follower.takeOver(ended.highWatermark());
        }
    }

    void onMembers(NodeRegistry of) {
        members = of;
        follower.metadataIndex(of.metadataIndex());
        if (leader != null) {
            leader.membersChanged(of, nowNanos);
        }
    }

    /** What an old image says about this node is about another process of it: that one's leadership is not ours (P28). */
    private boolean isRegistered() {
        NodeRegistry of = members;
        return of != null && of.brokerEpoch(settings.nodeId()).orElse(-1) == port.brokerEpoch();
    }

    /** A follower answered. */
    void onAnswer(int node, ReplicaMessage.ToLeader answer) {
        Leader current = leader;
        if (current == null) {
            return;
        }
        int known = answer instanceof ReplicaMessage.Nack nack
                ? Math.max(nack.here().leaderEpoch(), nack.leaderEpoch())
                : answer.leaderEpoch();
        if (known
                > current.leaderEpoch()) { // P2: neither acknowledges nor serves, and its role changes by metadata only
            endLeader(
                    RejectReason.NOT_LEADER_OR_FOLLOWER,
                    "leader epoch " + current.leaderEpoch() + " is stale; a follower already knows epoch " + known);
            role = Role.DEPOSED;
            port.metadataWanted(known);
        } else {
            current.onAnswer(node, answer, nowNanos);
        }
    }

    // ---- the way to a role

    /** Does the next thing that is due, if nothing is under way. */
    void advance() {
        damage.giveWay(state, members);
        if (work.isBusy()) {
            return;
        }
        if (logFailed) {
            if (!offline && nowNanos - reopenAtNanos >= 0) {
                work.reopen(end -> reopened(), this::notReopened);
            }
        } else if (truncation.isDue()) {
            if (isWritten()) {
                truncation.advance();
            }
        } else if (role == Role.STARTING && isRegistered()) {
            if (producers.areValid()) {
                lead();
            } else if (isWritten()) {
                work.replayProducers(producers::replayed, this::unreadable);
            }
        }
    }

    private void lead() {
        PartitionState now = state;
        NodeRegistry of = members;
        if (now == null || of == null) {
            throw new InvariantException(
                    "partition " + name + " is about to lead without metadata that makes it the leader");
        }
        Leader next =
                new Leader(leaderParts, settings, follower.highWatermark(), producers.states(), now, of, nowNanos);
        leader = next;
        role = Role.LEADING;
        next.onMetadata(now, of, nowNanos);
    }

    private boolean isWritten() {
        return log.stagedBytes() == 0 && log.writtenEndOffset() == log.stagedEndOffset();
    }

    /** What may pass, and a log that has failed meanwhile, is waited for; damage no replica survives. */
    private void unreadable(String doing, LogException.Kind kind, String detail) {
        if (log.failed() || kind == LogException.Kind.DISK_FULL || kind == LogException.Kind.IO) {
            onLogFailed(kind, detail);
        } else {
            String why = "partition " + name + ": " + doing + " failed: " + detail;
            throw kind == LogException.Kind.DAMAGED ? new DamageException(why) : new InvariantException(why);
        }
    }

    /** After the events of a turn. */
    void endOfTurn() {
        if (leader != null) {
            leader.endOfTurn(nowNanos);
        }
        follower.endOfTurn();
        if (role == Role.FOLLOWING && !truncation.isDue()) {
            startMoves.follow(follower, nowNanos);
        }
    }

    /** A read or the scrub found bytes wrong that were once durable (P34). */
    void damageFound(String detail) {
        damage.found(detail);
        damage.giveWay(state, members);
    }

    boolean anotherHasEverything() {
        return damage.isElsewhere(state, members);
    }

    // ---- failures of the log (P36)

    void onLogFailed(LogException.Kind kind, String detail, long writtenEndOffset, long flushedEndOffset) {
        logFailed = true; // before the controller is told of the resignation
        if (leader != null || role == Role.DEPOSED) {
            reopenAtNanos = nowNanos;
        }
        if (leader != null) {
            leader.logFailed(reason(kind), detail, writtenEndOffset, flushedEndOffset);
            endLeader(reason(kind), detail);
            resigned(reason(kind), detail);
        }
        onLogFailed(kind, detail);
    }

    private void onLogFailed(LogException.Kind kind, String detail) {
        logFailed = true;
        producers.lost();
        follower.logFailed(detail);
        truncation.drop();
        if (role != Role.DEPOSED && role != Role.RESIGNED) {
            reopenAtNanos = nowNanos + REOPEN_AGAIN_NANOS;
        }
        if (role == Role.STARTING) {
            resigned(reason(kind), detail);
        } else if (role == Role.FOLLOWING) {
            trouble = "its log has failed: " + detail;
        }
    }

    /** Gives up the epoch. The sole replica comes back by itself, and says so only when it can or cannot. */
    private void resigned(RejectReason reason, String detail) {
        PartitionState now = state;
        gaveUp(reason, detail);
        if (now != null && now.replicas().size() > 1) {
            reopenAtNanos = nowNanos + REOPEN_AGAIN_NANOS;
            resignation.tell(now.leaderEpoch(), false, nowNanos);
        }
    }

    private void gaveUp(RejectReason reason, String detail) {
        role = Role.RESIGNED;
        trouble = "the leader resigned from epoch " + leaderEpoch() + ": " + reason + ", " + detail;
        resignation.gaveUp(
                leaderEpoch(),
                reason,
                detail,
                reason == RejectReason.KAFKA_STORAGE_ERROR
                        && settings.durability() == Durability.WRITTEN
                        && log.failed()); // a read that failed takes nothing away
    }

    private void reopened() {
        logFailed = false;
        producers.lost();
        follower.logReopened();
        PartitionState now = state;
        if (role == Role.FOLLOWING) {
            trouble = "";
        } else if (now != null && resignation.isWanted() && (role == Role.RESIGNED || now.leader() == 0)) {
            resignation.tell(now.leaderEpoch(), true, nowNanos);
        }
    }

    private void notReopened(String doing, LogException.Kind kind, String detail) {
        if (kind == LogException.Kind.DAMAGED) {
            throw new DamageException("partition " + name + ": its log cannot be reopened: " + detail);
        }
        PartitionState now = state;
        if (role == Role.STARTING) {
            gaveUp(reason(kind), detail);
        }
        if (now != null && role == Role.RESIGNED) {
            resignation.tell(now.leaderEpoch(), false, nowNanos);
        }
        if (kind == LogException.Kind.DISK_FULL) {
            reopenAtNanos = nowNanos + REOPEN_AGAIN_NANOS;
        } else if (role == Role.FOLLOWING) {
            throw new InvariantException("partition " + name + ": its log is offline: " + detail);
        } else {
            offline = true;
        }
    }

    private static RejectReason reason(LogException.Kind kind) {
        return kind == LogException.Kind.DISK_FULL ? RejectReason.DISK_FULL : RejectReason.KAFKA_STORAGE_ERROR;
    }

    // ---- the end

    /**
     * The replica is stopped for good: no completion reaches it any more.
     *
     * @param how FAILED or CLOSED
     */
    void end(Role how, RejectReason reason, String why) {
        work.abandon();
        endLeader(reason, why);
        follower.stop(how == Role.CLOSED ? NackCode.UNKNOWN_REPLICA : NackCode.STORAGE_ERROR, why);
        role = how;
        trouble = why;
    }

    /** As a stopped replica: leads nothing, and says so when the metadata thinks otherwise. */
    void refuseToLead() {
        PartitionState now = state;
        if (now != null && now.leader() == settings.nodeId()) {
            resignation.gaveUp(
                    now.leaderEpoch(),
                    RejectReason.KAFKA_STORAGE_ERROR,
                    trouble,
                    settings.durability() == Durability.WRITTEN);
            resignation.tell(now.leaderEpoch(), false, nowNanos);
        }
    }

    /** What a stopped replica still takes up. */
    void note(PartitionState next) {
        if (state == null || next.partitionEpoch() > state.partitionEpoch()) {
            state = next;
            resignation.onMetadata(next);
        }
    }

    void tick() {
        resignation.tick(nowNanos);
    }

    // ---- what it knows

    @Nullable
    Leader leader() {
        return leader;
    }

    Follower follower() {
        return follower;
    }

    Links links() {
        return leaderParts.peers().links();
    }

    KnownProducers producers() {
        return producers;
    }

    StartMoves startMoves() {
        return startMoves;
    }

    boolean isRunning() {
        return role != Role.FAILED && role != Role.CLOSED;
    }

    Role role() {
        return role == Role.FOLLOWING && truncation.isDue() ? Role.TRUNCATING : role;
    }

    /** Whether something is due at a time, or waits for what may come without an event. */
    boolean wantsTicks() {
        if (!isRunning()) {
            return role == Role.FAILED && resignation.isUnheard();
        }
        return resignation.isUnheard()
                || work.isBusy()
                || truncation.isDue()
                || (logFailed && !offline)
                || role == Role.STARTING
                || (leader != null && leader.isWaiting());
    }

    void expireProducers(long nowMillis, long silentMillis) {
        if (producers.areValid() && (leader != null || role == Role.FOLLOWING)) {
            producers.states().expire(nowMillis - (leader != null ? silentMillis : 2 * silentMillis));
        }
    }

    /** Why it does not lead, for whom it does not serve. */
    String whyNotLeading() {
        if (role == Role.STARTING) {
            return "its leader is starting";
        }
        if (!trouble.isEmpty()) {
            return trouble;
        }
        return state == null ? "this node is not the leader" : why(state);
    }

    private String why(PartitionState now) {
        if (now.leader() == 0) {
            return "there is no leader in epoch " + now.leaderEpoch();
        }
        return now.leader() == settings.nodeId()
                ? "leader epoch " + now.leaderEpoch() + (role == Role.DEPOSED ? " has ended" : " is starting")
                : "node " + now.leader() + " is the leader in epoch " + now.leaderEpoch();
    }

    /** Why it is not healthy, empty if it is. */
    String trouble() {
        return isRunning() ? damage.orElse(trouble) : trouble;
    }

    long highWatermark() {
        return leader != null ? leader.highWatermark() : follower.highWatermark();
    }

    int leaderEpoch() {
        PartitionState now = state;
        return now == null ? 0 : now.leaderEpoch();
    }

    int partitionEpoch() {
        PartitionState now = state;
        return now == null ? -1 : now.partitionEpoch();
    }
}
