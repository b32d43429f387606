// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether the controller commits and this node applies the result. Callers share a probe, so polling adds at most one entry
 * per second to the metadata log. <i>Thread-safe.</i>
 */
final class CommitProbe {

    static final Duration TIMEOUT = Duration.ofSeconds(3);
    static final Duration INTERVAL = Duration.ofSeconds(1);

    private final Supplier<CompletableFuture<Boolean>> commit;
    private final LongSupplier nanoClock;
    private final Duration timeout;
    private @Nullable CompletableFuture<Boolean> latest; // guarded by this
    private long beganNanos; // guarded by this

    CommitProbe(Supplier<CompletableFuture<Boolean>> commit, LongSupplier nanoClock, Duration timeout) {
        this.commit = commit;
        this.nanoClock = nanoClock;
        this.timeout = timeout;
    }

    /** The future never fails, and completes within the timeout. */
    synchronized CompletableFuture<Boolean> confirm() {
        long nowNanos = nanoClock.getAsLong();
        if (latest == null || (latest.isDone() && nowNanos - beganNanos >= INTERVAL.toNanos())) {
            beganNanos = nowNanos;
            latest = commit.get()
                    .exceptionally(failure -> false)
                    .completeOnTimeout(false, timeout.toNanos(), TimeUnit.NANOSECONDS);
        }
        return latest.copy();
    }
}
