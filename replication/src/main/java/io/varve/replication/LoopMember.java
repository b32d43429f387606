// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

/** Something that lives on a {@link PartitionLoop} and acts once per turn, however many events the turn had for it. *Confined to the partition loop.* */
abstract class LoopMember {
    private boolean touched;

    /** True the first time in a turn. */
    final boolean touch() {
        boolean first = !touched;
        touched = true;
        return first;
    }

    final void turnEnds() {
        touched = false;
        endOfTurn();
    }

    /** The turn in which {@link PartitionLoop#touched} was called ends. */
    abstract void endOfTurn();

    /** About every {@link PartitionLoop#TICK_NANOS}; called until it answers false. */
    abstract boolean tick(long nowNanos);

    /** When a node gave a sign of life since the last tick; the next one follows. */
    abstract void linkHeard(int node, long nanos);

    /** One of the above has thrown. */
    abstract void failed(Throwable cause);
}
