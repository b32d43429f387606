// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.broker.error.BrokerException;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.Uuids;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.BatchHeader;
import io.varve.record.BatchKeys;
import io.varve.record.KeyCondition;
import io.varve.replication.AckLevel;
import io.varve.replication.Partition;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Reads the keys and conditions of the batches for a topic with {@code key.conditions}. <i>Immutable.</i> */
record KeyCheck(String topic, String topicId, int partitionCount) {
    /** Returns null if the topic lacks the config. */
    static @Nullable KeyCheck of(TopicImage topic) {
        return TopicConfigCatalog.hasKeyConditions(topic.configs())
                ? new KeyCheck(
                        topic.name(),
                        Uuids.toText(topic.id()),
                        topic.partitions().size())
                : null;
    }

    static BrokerException notEnabled(String topic) {
        return new BrokerException(
                ErrorReason.ERROR_REASON_INVALID_RECORD,
                KeyCondition.notEnabled(topic),
                "enable conditions with varve topic alter " + topic + " --set key.conditions=true");
    }

    /** @throws BrokerException if the topic refuses a key or a condition */
    BatchKeys read(Partition partition, ByteBuffer batch, AckLevel acks, AppendOrigin origin) {
        BatchKeys keys;
        try {
            keys = BatchKeys.of(
                    batch, new BatchKeys.Target(topic, topicId, partition.id().partition(), partitionCount));
        } catch (IllegalArgumentException e) {
            throw refused(partition, e.getMessage());
        }
        if (keys.conditions().isEmpty()) {
            return keys;
        }
        if (acks != AckLevel.ALL) { // T37
            throw refused(partition, "a record with a condition needs acks=all, not " + acks);
        }
        if (BatchHeader.isTransactional(batch, 0)) {
            throw refused(
                    partition,
                    "a record with a condition cannot be part of a transaction; use a producer without a transactional id");
        }
        if (origin.isEncodedByClient() && BatchHeader.producerId(batch, 0) < 0) {
            throw refused(
                    partition,
                    "a record with a condition needs an idempotent producer, or its retry could conflict with itself; set enable.idempotence=true");
        }
        return keys;
    }

    private static BrokerException refused(Partition partition, @Nullable String problem) {
        return new BrokerException(
                ErrorReason.ERROR_REASON_INVALID_RECORD, "partition " + partition.name() + ": " + problem);
    }
}
