// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Handles the requests of one Kafka API key. It is called on the connection's event loop and must not block. It responds through the {@link Call}, at once
 * or later. An exception that it throws becomes the request's error response.
 *
 * @param <Q> Kafka's class of the request
 */
@FunctionalInterface
public interface Handler<Q extends ApiMessage> {
    void handle(Call call, Q request);
}
