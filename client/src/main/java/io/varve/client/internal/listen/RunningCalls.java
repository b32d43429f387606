// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.listen;

import io.varve.client.internal.position.PartitionPosition;
import java.util.concurrent.CompletableFuture;

/** The listener's calls for one partition during one assignment. <i>Thread-safe.</i> */
final class RunningCalls {
    final PartitionPosition position;
    private final CompletableFuture<Void> idle = new CompletableFuture<>();
    private int running; // guarded by this
    private volatile boolean abandoned; // volatile: read without the lock after each call

    RunningCalls(PartitionPosition position) {
        this.position = position;
    }

    /** Registers a listener call, or returns false if the partition has been abandoned. */
    synchronized boolean begin() {
        if (!abandoned) {
            running++;
        }
        return !abandoned;
    }

    /** Notes that a listener call has returned or thrown. */
    void end() {
        synchronized (this) {
            running--;
        }
        completeIfIdle();
    }

    /** Prevents further listener calls. The future completes when the running ones have ended. */
    CompletableFuture<Void> abandon() {
        synchronized (this) {
            abandoned = true;
        }
        completeIfIdle();
        return idle;
    }

    boolean isAbandoned() {
        return abandoned;
    }

    private void completeIfIdle() {
        if (abandoned && isIdle()) {
            idle.complete(null); // Dependent stages must not run under the lock.
        }
    }

    synchronized boolean isIdle() {
        return running == 0;
    }
}
