// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.node.bootstrap.StartFailure.Reason;

/**
 * Tells an operator how much memory a node needs for state that it already stores, before loading that state ends in an {@link OutOfMemoryError}. State
 * above {@code state.memory.bytes} is loaded as long as the heap can hold it.
 */
final class StoredStateCheck {
    private static final long MIB = 1 << 20;

    /** The heap that a loading node needs besides stored state. The garbage collector needs an eighth of the heap as well. */
    private static final long FIXED_BYTES = 28 * MIB;

    private StoredStateCheck() {}

    /** Returns the most stored state that this process can load. */
    static long ceilingBytes() {
        return Runtime.getRuntime().maxMemory() / 8 * 7 - FIXED_BYTES;
    }

    static void require(int nodeId, long storedBytes) throws StartFailure {
        if (storedBytes > ceilingBytes()) {
            throw failure(nodeId, storedBytes, Runtime.getRuntime().maxMemory());
        }
    }

    /** Recommends the heap whose default {@code state.memory.bytes} is a tenth more than the state, and the memory from which the launcher derives it. */
    static StartFailure failure(int nodeId, long storedBytes, long heapBytes) {
        long neededMib = (((storedBytes / 10 * 11 / MIB + 48) * 8 / 7) / 64 + 1) * 64;
        return new StartFailure(
                Reason.NOT_ENOUGH_MEMORY,
                "node %d needs a heap of %d MiB for about %d MiB of stored partitions, groups and other state, but has %d MiB"
                        .formatted(nodeId, neededMib, storedBytes / MIB, heapBytes / MIB),
                "start it with VARVE_MEMORY=%dm or more, or with -Xmx%dm if its Java options set the heap"
                        .formatted(2 * neededMib + 256, neededMib));
    }
}
