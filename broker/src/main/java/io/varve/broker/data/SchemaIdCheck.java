// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Refusals;
import io.varve.broker.schema.SchemaIds;
import io.varve.broker.schema.SchemaRef;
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
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the keys or values of a batch name registered schemas. It allocates nothing for a record that names the same as the one before. <i>Immutable.</i>
 *
 * @param keySubject null if keys are not validated
 * @param valueSubject null if values are not validated
 */
record SchemaIdCheck(
        String topic, @Nullable String keySubject, @Nullable String valueSubject) {
    private static final byte[] KEY_HEADER = SchemaRef.KEY_HEADER.getBytes(StandardCharsets.UTF_8);
    private static final byte[] VALUE_HEADER = SchemaRef.VALUE_HEADER.getBytes(StandardCharsets.UTF_8);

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
        // Most batches have one schema, which then costs one lookup.
        SchemaRef key = null;
        SchemaRef value = null;
        for (int index = 0; records.next(); index++) {
            if (keySubject != null && records.keyLength() >= 0) {
                SchemaRef named = named(records, KEY_HEADER, records.keyAt(), records.keyLength(), key);
                if (named == null || (!named.equals(key) && !ids.contains(keySubject, named))) {
                    return invalid("key", keySubject, named, index, count);
                }
                key = named;
            }
            if (valueSubject != null && records.valueLength() >= 0) {
                SchemaRef named = named(records, VALUE_HEADER, records.valueAt(), records.valueLength(), value);
                if (named == null || (!named.equals(value) && !ids.contains(valueSubject, named))) {
                    return invalid("value", valueSubject, named, index, count);
                }
                value = named;
            }
        }
        return null;
    }

    /** The header takes precedence, as it does for deserializers. */
    private static @Nullable SchemaRef named(
            KeyCursor record, byte[] header, int contentAt, int contentLength, @Nullable SchemaRef previous) {
        ByteBuffer memory = record.memory();
        boolean hasHeader = record.findHeader(header);
        int at = hasHeader ? record.headerValueAt() : contentAt;
        int length = hasHeader ? record.headerValueLength() : Math.min(contentLength, SchemaRef.ID_BYTES);
        return previous != null && previous.isAt(memory, at, length) ? previous : SchemaRef.read(memory, at, length);
    }

    private Failure invalid(String part, String subject, @Nullable SchemaRef id, int index, int count) {
        String problem = id == null
                ? "does not begin with a zero byte and a schema id of"
                : "has the schema id " + id + ", which is not registered under";
        Error error = Refusals.of(
                ErrorReason.ERROR_REASON_INVALID_RECORD,
                "topic %s: the %s of record %d of %d in the batch %s subject %s"
                        .formatted(topic, part, index + 1, count, problem, subject),
                id == null ? "write it with a schema registry serializer" : "register its schema under that subject",
                Map.of("topic", topic, "subject", subject, RecordAppends.RECORD, Integer.toString(index)));
        return new Failure(error, id != null);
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
