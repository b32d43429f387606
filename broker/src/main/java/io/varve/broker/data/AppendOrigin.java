// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import org.jspecify.annotations.Nullable;

/** Where a batch comes from. All differences in how {@link Appender} and {@link PartitionWriter} treat batches follow from it. */
public enum AppendOrigin {
    /** A Produce request. */
    KAFKA,
    /** A produce stream of a native client. */
    GRPC_STREAM,
    /** The records of a unary call, which this node has encoded. */
    GRPC_UNARY,
    /** An HTTP request, whose batches reach their leaders as those of a publisher. */
    HTTP,
    /** The records of a unary call that another node has received, and this leader has encoded. */
    FORWARDED,
    /** A batch that a node has encoded for a {@code Publish} call, under the producer id of a publisher. */
    PUBLISHER,
    /** The dead letters of a queue. */
    DEAD_LETTER,
    /** The messages that an MQTT shard has collected. */
    MQTT;

    /** A node's own encoder makes only valid records, so they are checked only for conditions. */
    boolean isEncodedByClient() {
        return this == KAFKA || this == GRPC_STREAM;
    }

    /** T39: in a dead letter or an MQTT message, the header of a condition is plain data. */
    boolean mayHaveConditions() {
        return this != DEAD_LETTER && this != MQTT;
    }

    /** A client with an internal id could never be evicted (P57), and with a publisher's id it could write as another principal (P70). */
    boolean mayUseReservedProducerId() {
        return this == PUBLISHER || this == DEAD_LETTER;
    }

    /** A call thread may compress, unlike an event loop. The next call then cannot overtake one that waits for no acknowledgement. */
    boolean convertsOnItsOwnThread() {
        return this == GRPC_UNARY || this == FORWARDED || this == PUBLISHER;
    }

    /** A record may be dead because it lacks a schema id, and its dead letter must still be stored. */
    boolean validatesSchemaIds() {
        return this != DEAD_LETTER;
    }

    /** A dead letter holds its original, which may come from a topic with a higher limit, and adds headers (Q11). */
    boolean mayExceedTopicLimit() {
        return this == DEAD_LETTER;
    }

    /** A shard fills a batch up to the size limit, and its publishers cannot send a smaller one if the topic's codec makes it grow. */
    boolean keepsUnconvertibleBatch() {
        return this == MQTT;
    }

    /** Returns the label under which this node counts refusals, or null if the node that knows the client counts them, or there is none. */
    RefusedBatches.@Nullable Path refusalLabel() {
        return switch (this) {
            case KAFKA -> RefusedBatches.Path.KAFKA;
            case GRPC_STREAM -> RefusedBatches.Path.GRPC_STREAM;
            case GRPC_UNARY -> RefusedBatches.Path.GRPC_UNARY;
            case HTTP -> RefusedBatches.Path.HTTP;
            case FORWARDED, PUBLISHER, DEAD_LETTER, MQTT -> null;
        };
    }
}
