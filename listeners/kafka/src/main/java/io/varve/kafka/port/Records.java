// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.port;

import io.varve.kafka.wire.KafkaConnection;
import io.varve.proto.v1.Error;
import io.varve.replication.AppendCompletion;
import io.varve.replication.Partition;
import io.varve.transport.ProduceBatch;
import java.net.InetAddress;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The partitions of this node, by the same door as for every other protocol. *Thread-safe*, never blocking. */
public interface Records extends KafkaConnection.Room {
    /** The partition, if a replica of it lives here. */
    @Nullable
    Partition find(UUID topicId, int partition);

    /**
     * Takes over the batch's buffer. Its result comes once, to one of both.
     *
     * @param refused hears why it did not come to its partition
     */
    void append(ProduceBatch batch, AppendOptions options, AppendCompletion completion, Consumer<Error> refused);

    /**
     * Counts and logs a batch that was not appended, wherever it was refused.
     *
     * @param reason the name of an error, such as INVALID_RECORD
     */
    void refused(String clientId, InetAddress host, String reason, String detail);

    /** Whether this node saw a topic of this name deleted after the producer got its id. */
    boolean wasDeletedAfter(String topic, long producerId);

    /** How long producers should wait before they send more: the disk fills. */
    int throttleMillis();

    /** An id that no other producer ever gets. */
    CompletableFuture<Long> newProducerId();
}
