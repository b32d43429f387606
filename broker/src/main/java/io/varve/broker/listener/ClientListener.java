// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.listener;

/** A port on which the node serves clients. <i>Thread-safe.</i> */
public interface ClientListener extends AutoCloseable {
    /** The bound port. */
    int port();

    /** Stops accepting connections. Requests in flight continue. */
    void drain();

    /** Blocks until the requests in flight have ended, or for this long. */
    default void awaitIdle(long nanos) throws InterruptedException {}

    /** Closes all connections. */
    @Override
    void close() throws InterruptedException;
}
