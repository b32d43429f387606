// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.dispatch;

/** Guards the {@link ShardFilters} that the dispatchers of all loops share. Each method runs its task within the call. */
public interface FilterLock {
    /** Runs a task beside others that only read. */
    void reading(Runnable task);

    /** Runs a task alone. */
    void writing(Runnable task);
}
