// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import java.util.concurrent.CompletableFuture;

/** Lets the {@code varve} command give a queue's record back. This is not public API. */
public interface ReturnableDelivery {
    /** Ends the lock without counting a failure. The future completes when the leader has confirmed that. */
    CompletableFuture<Void> giveBack();
}
