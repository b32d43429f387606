// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Refusals;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.BatchCheck;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.record.BatchTimes;
import io.varve.record.CodecMissingException;
import io.varve.record.InvalidBatchException;
import io.varve.record.ProducedHeader;
import io.varve.record.RecordCheck;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Applies a topic's {@code record.validation} to a batch, and normalizes its header with the result of the same pass. <i>Immutable.</i>
 *
 * @param isOff whether the methods do nothing, so that the caller must normalize the header
 * @param decompressedBytesMax the limit of one record in a compressed batch
 */
record RecordValidation(boolean isOff, boolean requiresKeys, int decompressedBytesMax) {
    static final RecordValidation NONE = new RecordValidation(true, false, Integer.MAX_VALUE);
    static final RecordValidation STRUCTURE = new RecordValidation(false, false, Integer.MAX_VALUE);

    /** The slowest codec expands this much in a few milliseconds. */
    private static final int QUICK_BYTES = 1 << 20;

    static RecordValidation of(TopicImage topic) {
        String level = TopicConfigCatalog.value(topic, TopicConfigCatalog.RECORD_VALIDATION);
        return new RecordValidation(
                level.equals("none"), level.equals("strict") && TopicConfigCatalog.isCompacted(topic), (int)
                        TopicConfigCatalog.number(topic, TopicConfigCatalog.MAX_DECOMPRESSED_BYTES));
    }

    private RecordCheck.Rules rules(ByteBuffer batch, @Nullable String withoutConditions) {
        boolean isCompressed = BatchHeader.codec(batch, 0) != BatchCodec.NONE;
        return new RecordCheck.Rules(
                requiresKeys, withoutConditions, isCompressed ? decompressedBytesMax : Integer.MAX_VALUE);
    }

    /** Checks a batch on an event loop. After false, {@link #check} must decide. */
    boolean passesQuickly(ByteBuffer batch, long nowMillis, boolean verifiesMax, @Nullable String withoutConditions) {
        if (isOff) {
            return true;
        }
        try {
            long newest = RecordCheck.check(batch, rules(batch, withoutConditions), QUICK_BYTES, QUICK_BYTES);
            ProducedHeader.normalize(batch, 0, nowMillis, verifiesMax, newest);
            return true;
        } catch (InvalidBatchException
                | CodecMissingException
                | RecordCheck.ConditionFound
                | RecordCheck.RecordTooLarge
                | OutOfMemoryError undecided) {
            return false;
        }
    }

    /**
     * Checks a batch on a codec thread.
     *
     * @param withoutConditions the topic's name, if it must refuse conditions
     * @param keepsRecords whether the caller reads the records next
     * @return the batch, or an uncompressed copy that saves the caller a second decompression
     * @throws BrokerException if the batch is refused
     */
    ByteBuffer check(
            ByteBuffer batch,
            long nowMillis,
            boolean verifiesMax,
            @Nullable String withoutConditions,
            boolean keepsRecords,
            int maxBatchBytes,
            String partition) {
        if (isOff) {
            return batch;
        }
        int memoryBytes = Math.max(maxBatchBytes, BatchTimes.DECOMPRESSED_BYTES_MAX);

        try {
            ByteBuffer read = keepsRecords ? RecordCheck.uncompressed(batch, memoryBytes) : batch;
            long newest =
                    RecordCheck.check(read, rules(batch, withoutConditions), memoryBytes, BatchCheck.READABLE_BYTES);
            ProducedHeader.normalize(batch, 0, nowMillis, verifiesMax, newest);
            if (keepsRecords) {
                ProducedHeader.normalize(read, 0, nowMillis, verifiesMax, newest);
            }
            return read;
        } catch (RecordCheck.ConditionFound e) {
            throw KeyCheck.notEnabled(Objects.requireNonNull(withoutConditions));
        } catch (RecordCheck.RecordTooLarge e) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_RECORD,
                    "partition " + partition + ": " + e.getMessage(),
                    "send smaller records, or raise " + TopicConfigCatalog.MAX_DECOMPRESSED_BYTES + " of the topic");
        } catch (CodecMissingException e) {
            // The node has a health problem for this. Refusing would stop every producer that uses the codec.
            ProducedHeader.normalize(batch, 0, nowMillis, verifiesMax);
            return batch;
        } catch (InvalidBatchException e) {
            // Not CORRUPT_MESSAGE: the checksum was right, so a retry would not help.
            boolean isTooLarge = e.kind() == BatchCheck.Kind.TOO_LARGE;
            throw new BrokerException(Refusals.of(
                    isTooLarge ? ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE : ErrorReason.ERROR_REASON_INVALID_RECORD,
                    "partition " + partition + ": the batch fails record.validation: " + e.detail(),
                    isTooLarge
                            ? "send smaller batches and records; for one large record, raise max.message.bytes of the topic to its uncompressed size"
                            : "correct the producer, or upgrade its client library"));
        }
    }
}
