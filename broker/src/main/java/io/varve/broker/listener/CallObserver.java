// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.listener;

/**
 * Counts the calls of every listener. It is called on the thread that handles the call, and must not block. Payload bytes are those of
 * record batches, and 0 for other messages. <i>Thread-safe.</i>
 */
public interface CallObserver {

    /** Counts nothing. */
    CallObserver NONE = new CallObserver() {};

    default void started(String method) {}

    default void received(String method, int payloadBytes) {}

    default void sent(String method, int payloadBytes) {}

    /** @param status the gRPC status code's name; CANCELLED also when the connection was lost */
    default void ended(String method, String status) {}
}
