// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.dead;

/**
 * The names of the headers that describe a dead letter (Q11). All values are UTF-8 text. They follow the original's own
 * headers, which may have the same names, so a reader takes the last header of each name.
 */
public final class DeadLetterHeaders {
    public static final String TOPIC = "varve.dlq.topic";
    public static final String TOPIC_ID = "varve.dlq.topic.id";
    public static final String PARTITION = "varve.dlq.partition";
    public static final String OFFSET = "varve.dlq.offset";

    /** The original's timestamp; absent if the original was not read. */
    public static final String TIMESTAMP = "varve.dlq.timestamp";

    /** The queue's name. */
    public static final String GROUP = "varve.dlq.group";

    /** The delivery count. */
    public static final String ATTEMPTS = "varve.dlq.attempts";

    /** Always {@code DeliveryFailed}. The client's own dead letters have the class of an exception here. */
    public static final String ERROR = "varve.dlq.error";

    /** Why the record is dead. */
    public static final String MESSAGE = "varve.dlq.message";

    /**
     * Why the original's key, value and headers are missing: {@code disabled}, {@code deleted} or {@code unreadable};
     * earlier releases also wrote {@code oversized}. It is absent if they were copied.
     */
    public static final String OMITTED = "varve.dlq.omitted";

    /** The prefix of the six headers that Kafka's share groups write. */
    static final String KAFKA_PREFIX = "__dlq.errors.";

    private DeadLetterHeaders() {}
}
