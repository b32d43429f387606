// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Refusals;
import io.varve.broker.schema.SchemaIds;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.SchemaConfigs;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.BatchCheck;
import io.varve.record.BatchTimes;
import io.varve.record.CodecMissingException;
import io.varve.record.InvalidBatchException;
import io.varve.record.KeyCursor;
import java.nio.ByteBuffer;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the keys or values of a batch begin with registered schema ids. It allocates nothing per record. <i>Immutable.</i>
 *
 * @param keySubject null if keys are not validated
 * @param valueSubject null if values are not validated
 */
record SchemaIdCheck(
        String topic, @Nullable String keySubject, @Nullable String valueSubject) {
    private static final int PREFIX_BYTES = 1 + Integer.BYTES;
    private static final long NO_ID = Long.MIN_VALUE;

    /** @param isUnknownId whether the batch may pass when this node has caught up with the registry */
    record Failure(Error error, boolean isUnknownId) {}

    /** Returns null if the topic validates nothing. */
    static @Nullable SchemaIdCheck of(TopicImage topic) {
        String key = SchemaConfigs.validatesKeys(topic.configs()) ? topic.name() + "-key" : null;
        String value = SchemaConfigs.validatesValues(topic.configs()) ? topic.name() + "-value" : null;
        return key == null && value == null ? null : new SchemaIdCheck(topic.name(), key, value);
    }

    /** Returns the first failure in a batch that {@link BatchCheck} has found valid, or null if it passes. */
    @Nullable
    Failure scan(ByteBuffer batch, int maxBatchBytes, SchemaIds ids) {
        try {
            return scan(KeyCursor.of(batch, 0, Math.max(maxBatchBytes, BatchTimes.DECOMPRESSED_BYTES_MAX)), ids);
        } catch (InvalidBatchException e) {
            // Not CORRUPT_MESSAGE: the checksum was right, so a retry would not help.
            return unreadable(
                    e.kind() == BatchCheck.Kind.TOO_LARGE
                            ? ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE
                            : ErrorReason.ERROR_REASON_INVALID_RECORD,
                    e);
        } catch (CodecMissingException e) {
            return unreadable(ErrorReason.ERROR_REASON_UNSUPPORTED_COMPRESSION_TYPE, e);
        }
    }

    private @Nullable Failure scan(KeyCursor records, SchemaIds ids) {
        int count = records.recordCount();
        // Most batches have one id, which then costs one lookup.
        long keyId = NO_ID;
        long valueId = NO_ID;
        for (int index = 0; records.next(); index++) {
            if (keySubject != null && records.keyLength() >= 0) {
                long id = id(records.memory(), records.keyAt(), records.keyLength());
                if (id == NO_ID || (id != keyId && !ids.contains(keySubject, (int) id))) {
                    return invalid("key", keySubject, id, index, count);
                }
                keyId = id;
            }
            if (valueSubject != null && records.valueLength() >= 0) {
                long id = id(records.memory(), records.valueAt(), records.valueLength());
                if (id == NO_ID || (id != valueId && !ids.contains(valueSubject, (int) id))) {
                    return invalid("value", valueSubject, id, index, count);
                }
                valueId = id;
            }
        }
        return null;
    }

    private static long id(ByteBuffer memory, int at, int length) {
        return length >= PREFIX_BYTES && memory.get(at) == 0 ? memory.getInt(at + 1) : NO_ID;
    }

    private Failure invalid(String part, String subject, long id, int index, int count) {
        String problem = id == NO_ID
                ? "does not begin with a zero byte and a schema id of"
                : "has the schema id " + id + ", which is not registered under";
        Error error = Refusals.of(
                ErrorReason.ERROR_REASON_INVALID_RECORD,
                "topic %s: the %s of record %d of %d in the batch %s subject %s"
                        .formatted(topic, part, index + 1, count, problem, subject),
                id == NO_ID ? "write it with a schema registry serializer" : "register its schema under that subject",
                Map.of("topic", topic, "subject", subject, RecordAppends.RECORD, Integer.toString(index)));
        return new Failure(error, id != NO_ID);
    }

    private Failure unreadable(ErrorReason reason, RuntimeException cause) {
        String message = "topic " + topic + " validates schema ids, but cannot read the batch: " + cause.getMessage();
        return new Failure(Refusals.of(reason, message, "", Map.of("topic", topic)), false);
    }

    /** Every client retries NOT_ENOUGH_REPLICAS in order, and knows from it that nothing was stored. */
    Failure unavailable(Throwable cause) {
        String message = "topic " + topic + ": a schema id cannot be validated now: "
                + BrokerException.errorOf(cause).getMessage();
        return new Failure(
                Refusals.of(
                        ErrorReason.ERROR_REASON_NOT_ENOUGH_REPLICAS,
                        message,
                        "try again, and check varve cluster health",
                        Map.of("topic", topic)),
                false);
    }
}
