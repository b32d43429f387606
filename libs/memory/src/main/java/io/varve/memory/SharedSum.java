// SPDX-License-Identifier: Apache-2.0
package io.varve.memory;

import java.util.concurrent.atomic.AtomicLong;

/**
 * One loop's part of a quantity that is limited for the whole node. Loops that check a limit at the same moment can each exceed it by one step.
 * <i>Confined to a loop</i>, except for {@link #newPart} and {@link #total}.
 */
public final class SharedSum {
    private final AtomicLong total;
    private long own;

    /** Creates the first part of a new sum. */
    public SharedSum() {
        this(new AtomicLong());
    }

    private SharedSum(AtomicLong total) {
        this.total = total;
    }

    /** Returns another part of the same sum, for another loop. */
    public SharedSum newPart() {
        return new SharedSum(total);
    }

    /** Replaces this part, and returns the total. */
    public long set(long value) {
        long change = value - own;
        own = value;
        return change == 0 ? total.get() : total.addAndGet(change);
    }

    public void add(long change) {
        set(own + change);
    }

    public long total() {
        return total.get();
    }
}
