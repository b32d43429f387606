// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub;

import io.varve.broker.data.DataPlane;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The time for which a node repeats the steps of one call. <i>Confined to one step at a time.</i> */
final class Retries {
    /** Another node may have seen a new topic or partition first. Metadata reaches a healthy node within this time. */
    private static final long METADATA_LAG_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long MARGIN_MAX_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long PAUSE_MAX_MILLIS = 250;

    private final DataPlane plane;
    private final long startNanos = System.nanoTime();
    private final long endNanos;
    private long pauseMillis = 10;

    /** The time ends before the caller's deadline, so that the caller learns the cause and its retry policy can act. */
    Retries(DataPlane plane, Caller caller) {
        this.plane = plane;
        long leftNanos = caller.timeLeft().toNanos();
        leftNanos -= Math.min(leftNanos / 4, MARGIN_MAX_NANOS);
        this.endNanos = startNanos + Math.min(leftNanos, Caller.DEFAULT_TIMEOUT.toNanos());
    }

    Duration timeLeft() {
        return Duration.ofNanos(Math.max(0, endNanos - System.nanoTime()));
    }

    boolean mayContinue() {
        return timeLeft().toMillis() > 2 * pauseMillis && !plane.progress().isCutOff();
    }

    boolean mayLackMetadata() {
        return System.nanoTime() - startNanos < METADATA_LAG_NANOS;
    }

    /** Completes when the next attempt is due. */
    CompletableFuture<Void> pause() {
        long millis = pauseMillis;
        pauseMillis = Math.min(PAUSE_MAX_MILLIS, 2 * pauseMillis);
        return delay(millis);
    }

    /** Completes on an event loop after this time, or when the call's time ends. */
    CompletableFuture<Void> delay(long millis) {
        CompletableFuture<Void> due = new CompletableFuture<>();
        plane.resources()
                .schedule(() -> due.complete(null), Math.min(millis, timeLeft().toMillis()));
        return due;
    }

    /** P69: another node can serve the client. */
    static BrokerException cutOff(DataPlane plane, Outcome outcome) {
        return new BrokerException(ErrorReasons.error(
                ErrorReason.ERROR_REASON_NETWORK_EXCEPTION,
                "node " + plane.router().peers().self() + " is cut off from the cluster",
                "try again at another node",
                outcome,
                Map.of()));
    }

    /** Gives a temporary error one of the two status codes that callers retry: RESOURCE_EXHAUSTED or UNAVAILABLE. */
    static Error asRetriable(Error error) {
        String code = ErrorReasons.grpcCodeName(error.getReason());
        Error.Builder retriable = error.toBuilder().setRetriable(true);
        if (!code.equals("RESOURCE_EXHAUSTED")) {
            retriable.setHint("repeat the same request; if the error persists, run varve cluster health");
            if (!code.equals("UNAVAILABLE")) {
                retriable.setReason(ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE);
            }
        }
        return retriable.build();
    }
}
