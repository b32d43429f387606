// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.listener;

/**
 * Receives the events of every listener's calls, for the node's metrics. Its methods are called on the thread that
 * handles the call, and must not block. {@code payloadBytes} is the size of the record batches in a message, and 0 for
 * a message without any. <i>Thread-safe.</i>
 */
public interface CallObserver {

    /** An observer that ignores all events. */
    CallObserver NONE = new CallObserver() {};

    /** Reports the start of a call. */
    default void started(String method) {}

    /** Reports one message from the client. */
    default void received(String method, int payloadBytes) {}

    /** Reports one message to the client. */
    default void sent(String method, int payloadBytes) {}

    /**
     * Reports the end of a call.
     *
     * @param status the name of the gRPC status code; CANCELLED also when the connection was lost
     */
    default void ended(String method, String status) {}
}
