// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Answers the requests of one key. Called on the connection's event loop: it must not block. What it throws becomes the request's error answer.
 *
 * @param <Q> Kafka's class of the request
 */
@FunctionalInterface
public interface Handler<Q extends ApiMessage> {
    void handle(Call call, Q request);
}
