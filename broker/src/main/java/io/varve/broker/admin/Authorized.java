// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.BrokerException;
import java.util.concurrent.CompletableFuture;

/**
 * An operation whose permission the broker has already checked, so that a listener can refuse a client before it decodes the request.
 * It is valid for the one request in which it was obtained.
 */
@FunctionalInterface
public interface Authorized<Q, A> {

    /** Runs the operation on a call thread. Never blocks or throws; the future fails with a {@link BrokerException}. */
    CompletableFuture<A> submit(Q request);
}
