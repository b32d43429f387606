// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.replica;

import io.varve.loop.Ages;
import io.varve.replication.DiskShortage;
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
import io.varve.storage.LogId;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Changes a replica's role as the metadata requires, and prepares its log for the role. It runs one step at a time, in the order: reopen,
 * truncate, replay the producers, open the remote log, lead. Each epoch in which the replica leads has its own {@link Leader}.
 * <i>Confined to the partition loop.</i>
 */
final class Roles {
    private static final String OFFLINE = "its log is offline until the node restarts";

    private final String name;
    private final ReplicaLog log;
    private final ReplicaPort port;
    private final KnownProducers producers;
    private final LeaderParts leaderParts;
    private final Follower follower; // responds to the messages of leaders in every role
    private final LogWork work;
    private final Truncation truncation;
    private final StartMoves startMoves;
    private final RemoteStart remoteStart;
    private final PendingResignation resignation;
    private final FoundDamage damage;
    private final LogFailures failures;
    private final RoleState current;
    private @Nullable NodeRegistry members;

    /** @param events runs a completion of the log as an event of the replica */
    Roles(
            String name,
            LogId id,
            RoleState current,
            long highWatermark,
            ReplicaLog log,
            ReplicaPort port,
            LeaderSettings leaderSettings,
            Consumer<Runnable> events) {
        this.name = name;
        this.current = current;
        this.log = log;
        this.port = port;
        this.producers = new KnownProducers(log.stagedEndOffset() == 0 && !log.failed());
        this.work = new LogWork(log, events);
        this.resignation = new PendingResignation(port);
        this.damage = new FoundDamage(name, current, log);
        this.leaderParts = new LeaderParts(
                name,
                id,
                log,
                port,
                new LeaderParts.Peers(new Links(), new IsrFlapTracker(leaderSettings.steadiness())),
                leaderSettings,
                events,
                this::damageFound);
        this.follower = new Follower(id, current.settings, highWatermark, log, producers, port);
        this.startMoves = new StartMoves(name, log, events, follower::logStartMoving, this::damageFound);
        this.failures =
                new LogFailures(name, log, damage, current, producers, follower, resignation, this::cancelTruncation);
        this.truncation = new Truncation(name, log, producers, follower, work, failures::onChangeFailed, this::advance);
        this.remoteStart = new RemoteStart(current, log, port, follower, events);
    }

    void configure(ReplicaSettings changed) {
        if (changed.durability() != current.settings.durability() || changed.nodeId() != current.settings.nodeId()) {
            throw new InvariantException("partition " + name + ": the durability and the node id cannot change");
        }
        current.settings = changed;
        follower.configure(changed);
        if (current.leader != null) {
            current.leader.configure(changed);
        }
    }

    // ---- metadata

    void onMetadata(PartitionState next, NodeRegistry registry) {
        PartitionState before = current.metadata;
        if (before != null && next.partitionEpoch() <= before.partitionEpoch()) { // P3
            onMembers(registry);
            return;
        }
        if (before != null && next.leaderEpoch() < before.leaderEpoch()) { // I8
            throw new InvariantException(
                    "partition " + name + ": partition epoch " + next.partitionEpoch() + " has leader epoch "
                            + next.leaderEpoch() + ", but the previous leader epoch was " + before.leaderEpoch());
        }
        members = registry;
        damage.onMembers(registry);
        follower.onMembers(registry);
        current.metadata = next;
        leaderParts.peers().flaps().onMetadata(next, registry, current.nowNanos);
        resignation.onMetadata(next);
        if (before == null || before.leaderEpoch() != next.leaderEpoch() || before.leader() != next.leader()) {
            changeRole(next);
            return;
        }
        follower.onMetadata(next);
        if (current.leader != null) {
            current.leader.onMetadata(next, registry, current.nowNanos);
        }
    }

    private void changeRole(PartitionState next) {
        stepDown(current.why(next)); // P5, before anything else
        follower.onMetadata(next);
        truncation.cancel(); // Its session has ended.
        current.problem = failures.isLogFailed() ? "its log has failed" : "";
        if (next.leader() == current.settings.nodeId()) {
            current.role = Role.STARTING;
            if (failures.isOffline()) {
                failures.resign(RejectReason.KAFKA_STORAGE_ERROR, OFFLINE);
                resignation.report(next.leaderEpoch(), false, current.nowNanos);
            }
        } else if (next.leader() != 0) {
            current.role = Role.FOLLOWING;
            if (failures.isOffline()) {
                throw new InvariantException("partition " + name + ": " + OFFLINE);
            }
        } else if (resignation.hasResigned() && !failures.isLogFailed()) {
            resignation.report(next.leaderEpoch(), true, current.nowNanos);
        }
    }

    private void stepDown(String why) {
        current.endLeader(follower, RejectReason.NOT_LEADER_OR_FOLLOWER, why);
        current.role = Role.IDLE;
    }

    void onMembers(NodeRegistry registry) {
        members = registry;
        damage.onMembers(registry);
        follower.onMembers(registry);
        if (current.leader != null) {
            current.leader.membersChanged(registry, current.nowNanos);
        }
    }

    /** Returns whether the metadata has this process's node epoch. Older metadata assigns leadership to a previous incarnation (P28). */
    private boolean isRegistered() {
        NodeRegistry registry = members;
        return registry != null
                && registry.brokerEpoch(current.settings.nodeId()).orElse(-1) == port.brokerEpoch();
    }

    /** Passes a follower's response to the leader, or deposes the leader if the response reports a higher epoch. */
    void onAnswer(int node, ReplicaMessage.ToLeader answer) {
        Leader leading = current.leader;
        if (leading == null) {
            return;
        }
        int known = answer instanceof ReplicaMessage.Nack nack
                ? Math.max(nack.here().leaderEpoch(), nack.leaderEpoch())
                : answer.leaderEpoch();
        if (known > leading.leaderEpoch()) {
            // P2: the replica stops acknowledging and serving, and gets its next role from the metadata.
            current.endLeader(
                    follower,
                    RejectReason.NOT_LEADER_OR_FOLLOWER,
                    "leader epoch " + leading.leaderEpoch() + " is stale; a follower already knows epoch " + known);
            current.role = Role.DEPOSED;
            port.metadataWanted(known);
        } else {
            leading.onAnswer(node, answer, current.nowNanos);
        }
    }

    // ---- preparing the log for a role

    /** Starts the next step that is due, unless one is in progress. */
    void advance() {
        damage.stopIfReplaceable();
        if (work.isBusy()) {
            return;
        }
        if (producers.areValid()) {
            damage.unblocked();
        }
        if (failures.isLogFailed()) {
            failures.reopenIfDue(work);
        } else if (truncation.isDue()) {
            if (isWritten() && (truncation.skipsReplay() || damage.hasPaused())) {
                truncation.advance();
            }
        } else if (current.role == Role.STARTING && isRegistered()) {
            if (producers.areValid()) {
                lead();
            } else if (isWritten() && damage.mayRetry()) {
                work.replayProducers(producers::replayed, failures::onChangeFailed);
            }
        } else if (current.role == Role.FOLLOWING && damage.isBlocked() && damage.mayRetry()) {
            damage.unblocked();
            follower.restartSession();
        }
    }

    private void lead() {
        if (!remoteStart.advance(isWritten() && !startMoves.isMoving())) { // O5
            return;
        }
        PartitionState now = current.metadata;
        NodeRegistry registry = members;
        if (now == null || registry == null) {
            throw new InvariantException(
                    "partition " + name + " is about to lead without metadata that makes it the leader");
        }
        Leader next = new Leader(
                leaderParts,
                current.settings,
                follower.highWatermark(),
                producers.states(),
                now,
                registry,
                current.nowNanos);
        next.diskFull(follower.diskFull());
        current.leader = next;
        current.role = Role.LEADING;
        next.onMetadata(now, registry, current.nowNanos);
    }

    private void cancelTruncation() {
        truncation.cancel();
    }

    private boolean isWritten() {
        return log.stagedBytes() == 0 && log.writtenEndOffset() == log.stagedEndOffset();
    }

    void endOfTurn() {
        if (current.leader != null) {
            current.leader.endOfTurn(current.nowNanos);
        }
        follower.endOfTurn();
        if (current.role == Role.FOLLOWING && !truncation.isDue()) {
            startMoves.follow(follower, current.nowNanos);
        }
    }

    /** Called when a read or the scrub has found corruption in data that was durable (P34). */
    void damageFound(String detail) {
        damage.found(detail);
        damage.stopIfReplaceable();
    }

    void diskFull(@Nullable DiskShortage shortage) { // H14
        boolean hasRoom = shortage == null || (current.settings.internal() && !shortage.stopsInternalTopics());
        follower.diskFull(shortage == null || hasRoom ? null : shortage.why());
        if (current.leader != null) {
            current.leader.diskFull(follower.diskFull());
        }
    }

    void cutOff(boolean now) {
        links().cutOff(now);
        if (current.leader != null) {
            current.leader.failAppendsIfCutOff();
        }
    }

    FoundDamage damage() {
        return damage;
    }

    // ---- shutdown and failure

    /**
     * Stops the replica permanently. Later completions of the log are ignored.
     *
     * @param how FAILED or CLOSED
     */
    void end(Role how, RejectReason reason, String why) {
        work.abandon();
        current.endLeader(follower, reason, why);
        follower.stop(how == Role.CLOSED ? NackCode.UNKNOWN_REPLICA : NackCode.STORAGE_ERROR, why);
        current.role = how;
        current.problem = why;
    }

    /** Resigns if the metadata names this stopped replica as the leader. */
    void refuseToLead() {
        PartitionState now = current.metadata;
        if (now != null && now.leader() == current.settings.nodeId()) {
            resignation.markResigned(
                    now.leaderEpoch(),
                    RejectReason.KAFKA_STORAGE_ERROR,
                    current.problem,
                    current.settings.durability() == Durability.WRITTEN);
            resignation.report(now.leaderEpoch(), false, current.nowNanos);
        }
    }

    /** Records newer metadata in a stopped replica, which still needs it to resign. */
    void recordMetadata(PartitionState next) {
        if (current.metadata == null || next.partitionEpoch() > current.metadata.partitionEpoch()) {
            current.metadata = next;
            resignation.onMetadata(next);
        }
    }

    void tick() {
        resignation.tick(current.nowNanos);
        if (damage.mustResign()) { // H7, H8
            String why = damage.orElse("its log is damaged");
            current.endLeader(follower, RejectReason.KAFKA_STORAGE_ERROR, why);
            failures.resignForDamage(why);
        }
    }

    // ---- state

    Follower follower() {
        return follower;
    }

    Links links() {
        return leaderParts.peers().links();
    }

    KnownProducers producers() {
        return producers;
    }

    LogFailures failures() {
        return failures;
    }

    StartMoves startMoves() {
        return startMoves;
    }

    Role role() {
        return current.role == Role.FOLLOWING && truncation.isDue() ? Role.TRUNCATING : current.role;
    }

    /** Returns whether a timeout is running, or the replica waits for a condition that may change without an event. */
    boolean wantsTicks() {
        if (!current.isRunning()) {
            return current.role == Role.FAILED && resignation.isUnconfirmed();
        }
        return resignation.isUnconfirmed()
                || work.isBusy()
                || truncation.isDue()
                || (failures.isLogFailed() && !failures.isOffline())
                || current.role == Role.STARTING
                || (current.role == Role.FOLLOWING && damage.isBlocked())
                || damage.isStuck()
                || (current.leader != null && current.leader.isWaiting());
    }

    /** A follower waits twice as long, so that it never knows less than the leader that it may replace (P41). */
    void expireProducers(Ages ages, long idleMillis) {
        if (producers.areValid() && (current.leader != null || current.role == Role.FOLLOWING)) {
            producers.states().expire(ages.cutoff(current.leader != null ? idleMillis : 2 * idleMillis));
        }
    }

    /** Returns why the replica is not healthy, or an empty string. */
    String problem() {
        return current.isRunning() ? damage.orElse(current.problem) : current.problem;
    }

    long highWatermark() {
        return current.leader != null ? current.leader.highWatermark() : follower.highWatermark();
    }
}
