// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

/**
 * An object on a {@link PartitionLoop} that acts once per turn, however many events the turn had for it.
 * <i>Confined to the partition loop.</i>
 */
abstract class LoopMember {
    private boolean touched;

    /** Marks the member for this turn. Returns true if it was not marked yet. */
    final boolean touch() {
        boolean first = !touched;
        touched = true;
        return first;
    }

    final void turnEnds() {
        touched = false;
        endOfTurn();
    }

    /** Called at the end of a turn in which {@link PartitionLoop#touched} was called for this member. */
    abstract void endOfTurn();

    /** Called about every {@link PartitionLoop#TICK_NANOS}, until it returns false. */
    abstract boolean tick(long nowNanos);

    /** Called directly before a tick, for each node that has answered a heartbeat since the previous tick. */
    abstract void linkHeard(int node, long nanos);

    /** Called when one of the other callbacks has thrown. */
    abstract void failed(Throwable cause);
}
