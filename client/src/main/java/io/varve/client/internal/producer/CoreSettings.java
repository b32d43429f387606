// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

/**
 * The settings of a {@link ProducerCore}. <i>Immutable.</i>
 *
 * @param acknowledged false for acks=0, where a batch is complete once it is on the stream
 * @param requestTimeoutNanos how long to wait for a response before the stream is reset
 * @param unknownTopicGraceNanos how long a topic may be missing from the metadata, as a newly created one can be
 */
public record CoreSettings(
        boolean idempotent,
        boolean acknowledged,
        int maxInFlight,
        long deliveryTimeoutNanos,
        long requestTimeoutNanos,
        long unknownTopicGraceNanos) {}
