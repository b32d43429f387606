// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import io.varve.proto.v1.Error;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Acknowledgements for one partition. Each one applies to all its offsets or to none.
 *
 * @param holder if not null, the acknowledgements have no receipts and must not overlap, and one refusal refuses them all, as in Kafka
 * @param isUrgent whether the caller is blocked until the reply, so that the state is written at once (Q3)
 * @param reply called once on the queue loop, when the others are stored, with the errors by index in {@code acks}; an empty map confirms all (Q5)
 */
public record AckRequest(
        List<Ack> acks, @Nullable Worker holder, boolean isUrgent, Consumer<Map<Integer, Error>> reply) {}
