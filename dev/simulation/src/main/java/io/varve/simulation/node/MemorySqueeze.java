// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.simulation.engine.SimRandom;

/** Leaves a share of some processes almost no memory for a few seconds, so that its refusals meet the other faults (M11, Q9). */
final class MemorySqueeze {
    private static final long SECOND = 1_000_000_000L;

    private MemorySqueeze() {}

    /** Returns the pool of a new process. */
    static StateMemory pool(SimHost host, StateShare share) {
        StateMemory pool = new StateMemory(1L << 30);
        SimRandom random = host.random().stream("memory squeeze", (int) host.starts());
        if (random.chance(0.15)) {
            StateMemory.Account ballast = pool.open(share, "ballast");
            long overdraftBytes = random.nextBoolean() ? pool.limitBytes() / 16 : 0;
            long bytes = pool.freeBytes(share) + overdraftBytes - random.between(0, 8_000);
            long fromNanos = random.between(0, 10 * SECOND);
            host.process().after(fromNanos, "memory squeeze", null, () -> ballast.set(bytes));
            host.process()
                    .after(fromNanos + random.between(SECOND, 10 * SECOND), "memory squeeze", null, ballast::close);
        }
        return pool;
    }
}
