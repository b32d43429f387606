// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.listener;

/**
 * A port on which the node serves clients over one protocol. For a graceful shutdown, the node calls {@link #drain},
 * {@link #awaitIdle} and {@link #close}, in that order. <i>Thread-safe.</i>
 */
public interface ClientListener extends AutoCloseable {
    /** Returns the port that the listener is bound to. */
    int port();

    /** Ends the connections whose clients should use another node, because this one has become cut off (P69). It must not block. */
    default void sendClientsAway() {}

    /** Stops accepting connections. Requests in flight continue. */
    void drain();

    /** Blocks until the requests in flight have ended, or until {@code nanos} nanoseconds have passed. */
    default void awaitIdle(long nanos) throws InterruptedException {}

    /** Closes all connections. */
    @Override
    void close() throws InterruptedException;
}
