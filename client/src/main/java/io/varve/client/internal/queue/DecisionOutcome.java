// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.queue;

import io.varve.client.ErrorDetails;
import io.varve.client.internal.Exceptions;
import io.varve.proto.v1.AckAction;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of one decision. It has a future only if the application asks for one, so that most confirmations need no
 * change of threads. <i>Guarded by the worker's lock.</i>
 */
final class DecisionOutcome {
    final AckAction action;
    private @Nullable CompletableFuture<Void> future;
    private boolean isComplete;
    private @Nullable ErrorDetails error;

    DecisionOutcome(AckAction action) {
        this.action = action;
    }

    CompletableFuture<Void> future() {
        if (future == null) {
            future = new CompletableFuture<>();
            if (isComplete) {
                complete(future, error);
            }
        }
        return future;
    }

    /** Notes the outcome, and returns the future that the caller must complete, if there is one. */
    @Nullable
    CompletableFuture<Void> note(@Nullable ErrorDetails outcome) {
        isComplete = true;
        error = outcome;
        return future;
    }

    static void complete(CompletableFuture<Void> future, @Nullable ErrorDetails error) {
        if (error == null) {
            future.complete(null);
        } else {
            future.completeExceptionally(Exceptions.of(error));
        }
    }
}
