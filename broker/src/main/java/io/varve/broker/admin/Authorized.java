// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.BrokerException;
import java.util.concurrent.CompletableFuture;

/**
 * An operation whose permission the broker has already checked, so that a listener can reject a client before it
 * decodes the request. An instance is valid only for the request in which it was obtained.
 *
 * @param <Q> the type of the request
 * @param <A> the type of the response
 */
@FunctionalInterface
public interface Authorized<Q, A> {

    /**
     * Starts the operation. This method may be called on an event loop: it never blocks or throws.
     *
     * @return a future that completes on any thread, or fails with a {@link BrokerException}
     */
    CompletableFuture<A> submit(Q request);
}
