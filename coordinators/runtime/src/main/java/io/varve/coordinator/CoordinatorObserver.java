// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator;

import io.varve.coordinator.core.ShardCore;

/** Watches a coordinator without influencing it. No method may block. */
public interface CoordinatorObserver {
    CoordinatorObserver NONE = new CoordinatorObserver() {};

    /** Returns the task to run in place of an operation that is being submitted to the loop. Any thread. */
    default Runnable onQueued(Runnable operation) {
        return operation;
    }

    /** Reports on the shard's loop that a shard has changed its state. Every shard begins as FOLLOWING. */
    default void onShardChanged(int shard, ShardCore.Role from, ShardCore.Role to) {}
}
