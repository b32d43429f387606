// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.replica;

import io.varve.replication.RejectReason;
import io.varve.replication.Role;
import io.varve.replication.leader.Leader;

/**
 * The state of a replica, with the data that exists only in that state. {@link Replica} makes every transition in one method.
 *
 * <pre>
 * from                to             when
 * any running state   Idle           the metadata has a new leader epoch without a leader
 *                     Following      it has one with another leader
 *                     Starting       it has one with this replica as the leader
 * Starting            Starting       it takes the next step with the remote log of a tiered partition
 *                     Leading        the log is open and truncated, and its producer state is known
 * Leading             Deposed        a follower reports a higher leader epoch
 * Starting, Leading   Resigned       the log has failed, or a hole has blocked the leader for too long
 * any running state   Failed         an invariant is violated, or the log is damaged and must be replaced
 * any other state     Closed         the node shuts down, or the replica is deleted
 * </pre>
 *
 * <p>Only new metadata ends Deposed and Resigned, so a replica never leads twice in one epoch.
 */
sealed interface RoleState {
    /** The partition has no leader, or no metadata has arrived yet. */
    record Idle() implements RoleState {}

    /** Another node is the leader. */
    record Following() implements RoleState {}

    /** The metadata names this replica as the leader, and it prepares its log. */
    record Starting(Remote remote) implements RoleState {}

    /** How far a starting leader is with its remote log. */
    enum Remote {
        /** The remote log is not open yet, or the partition has none. */
        UNOPENED,
        /** After an unclean election, the leader waits to learn whether the object store has records that its log lacks (O5). */
        RECONCILING,
        /** The leader may start, after the reset of its log if the object store has called for one. */
        READY
    }

    /** The replica accepts appends. Each leader epoch has its own {@link Leader}. */
    record Leading(Leader leader) implements RoleState {}

    /** A follower knows a higher leader epoch, which has not reached this node yet. */
    record Deposed(int knownEpoch) implements RoleState {}

    /**
     * The replica has given up its leader epoch.
     *
     * @param recordsLost whether the controller must assume that it lacks acknowledged records
     */
    record Resigned(RejectReason reason, String detail, boolean recordsLost) implements RoleState {}

    /** A state in which the replica ignores the completions of its log, and rejects every append and message. */
    sealed interface Stopped extends RoleState {
        String why();
    }

    /** The replica is broken. It still follows the metadata, to resign from every epoch that it is elected for. */
    record Failed(RejectReason reason, String why) implements Stopped {}

    record Closed(String why) implements Stopped {}

    /** Returns whether the table above has this transition. */
    default boolean mayBecome(RoleState next) {
        return switch (next) {
            case Idle _, Following _, Failed _ -> !(this instanceof Stopped);
            case Starting(Remote step) ->
                step == Remote.UNOPENED
                        ? !(this instanceof Stopped)
                        : this instanceof Starting(Remote before) && before.compareTo(step) < 0;
            case Leading _ -> this instanceof Starting(Remote step) && step != Remote.RECONCILING;
            case Deposed _ -> this instanceof Leading;
            case Resigned _ -> this instanceof Starting || this instanceof Leading;
            case Closed _ -> !(this instanceof Closed);
        };
    }

    /** Returns the name of this state outside the replica. */
    default Role role() {
        return switch (this) {
            case Leading _ -> Role.LEADING;
            case Following _ -> Role.FOLLOWING;
            case Idle _ -> Role.IDLE;
            case Starting _ -> Role.STARTING;
            case Deposed _ -> Role.DEPOSED;
            case Resigned _ -> Role.RESIGNED;
            case Failed _ -> Role.FAILED;
            case Closed _ -> Role.CLOSED;
        };
    }
}
