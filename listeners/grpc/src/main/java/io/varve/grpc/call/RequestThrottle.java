// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.call;

import io.varve.broker.quota.QuotaType;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.Error;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Applies the request quota to one call. The equivalent of Kafka's muted connection is that the call's next message is read only after the
 * throttle time. A client can open more calls meanwhile, so a call with a single request is refused if that wait has left too much debt.
 * <i>Thread-safe.</i>
 */
final class RequestThrottle {

    private final Caller caller;
    private final boolean isExempt;

    // Volatile: a response may be sent on any thread, and is not charged twice if that is the thread of the handler.
    private volatile @Nullable Thread handling;

    RequestThrottle(Caller caller, boolean isExempt) {
        this.caller = caller;
        this.isExempt = isExempt;
    }

    boolean isMetered() {
        return !isExempt && caller.quota(QuotaType.REQUEST) != null;
    }

    /** Runs {@code read} after the throttle time, on any thread. */
    void whenDue(Runnable read) {
        int waitMillis = caller.worked(0);
        if (waitMillis == 0) {
            read.run();
        } else {
            CompletableFuture.delayedExecutor(waitMillis, TimeUnit.MILLISECONDS, Runnable::run)
                    .execute(read);
        }
    }

    /** Returns the error for a single request that must not start, or null. */
    @Nullable
    Error refusal() {
        int waitMillis = caller.worked(0);
        return waitMillis < QuotaType.REQUEST.throttleMillisMax()
                ? null
                : caller.quotaExceeded(QuotaType.REQUEST, waitMillis);
    }

    /** Runs and charges a callback of the call's listener. gRPC runs those one at a time. */
    void handle(Runnable callback, long overheadNanos) {
        long startNanos = System.nanoTime();
        handling = Thread.currentThread();
        try {
            callback.run();
        } finally {
            handling = null;
            caller.worked(System.nanoTime() - startNanos + overheadNanos);
        }
    }

    /** Runs and charges the encoding of a response. */
    void send(Runnable encode) {
        long startNanos = System.nanoTime();
        encode.run();
        if (!Thread.currentThread().equals(handling)) {
            caller.worked(System.nanoTime() - startNanos);
        }
    }
}
