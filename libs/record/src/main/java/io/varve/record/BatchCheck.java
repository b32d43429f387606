// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The verdict on a batch's header, size and CRC, without a look at the records, which {@link RecordCheck} reads.
 * A valid batch costs no allocation. <i>Immutable.</i>
 *
 * @param detail empty for a valid batch, else a sentence with both numbers
 */
public record BatchCheck(Kind kind, String detail) {
    /** What a check, or a reader, found. */
    public enum Kind {
        VALID,
        /** Fewer bytes than the header or than the batch's own length. */
        TOO_SHORT,
        /** More bytes than allowed: the batch itself, or its records once decompressed. */
        TOO_LARGE,
        /** The length field is smaller than a header. */
        BAD_LENGTH,
        BAD_MAGIC,
        BAD_CRC,
        /** Negative base offset, or one so high that the last offset overflows. */
        BAD_OFFSET,
        /** Record count and last offset delta do not fit each other, or a producer's bytes cannot hold that many records. */
        BAD_COUNT,
        BAD_CODEC,
        /** A producer sent a control batch, or a transactional batch without a producer id. */
        BAD_ATTRIBUTES,
        /** A producer id without an epoch or without a sequence. */
        BAD_PRODUCER,
        /** Bytes after the one batch that a producer sends. */
        NOT_ONE_BATCH,
        /** The compressed records cannot be decompressed. */
        BAD_COMPRESSION,
        /** The records contradict their own lengths or the header. */
        BAD_RECORD
    }

    private static final BatchCheck VALID = new BatchCheck(Kind.VALID, "");

    /** A record's length, attributes, two deltas, key length, value length and header count take a byte each. */
    private static final int RECORD_BYTES_MIN = 7;

    /** The most that a reader holds of one decompressed batch at a time, and so the most that a producer's batch may expand to. */
    public static final int READABLE_BYTES = 64 << 20;

    /** The most records that a queue keeps track of in one batch, and so the most that a producer's batch may have. */
    public static final int READABLE_RECORDS = 1 << 20;

    /** Links and release 0.6.0 store batches above {@link #READABLE_BYTES}. Readers take those in parts, up to this ratio. */
    private static final long LARGE_RATIO_MAX = 128;

    public boolean isValid() {
        return kind == Kind.VALID;
    }

    /**
     * Checks the stored or received batch that begins at {@code at}.
     *
     * @param availableBytes bytes from {@code at} on that belong to the caller; more than the batch is fine
     * @param maxBatchBytes largest batch allowed, header included
     */
    public static BatchCheck check(ByteBuffer b, int at, int availableBytes, int maxBatchBytes) {
        if (availableBytes < BatchHeader.SIZE_BYTES) {
            return failed(
                    Kind.TOO_SHORT,
                    "only " + availableBytes + " bytes are present, but a batch header needs "
                            + BatchHeader.SIZE_BYTES);
        }
        byte magic = BatchHeader.magic(b, at);
        if (magic != BatchHeader.MAGIC) {
            return failed(
                    Kind.BAD_MAGIC,
                    "the batch has format version " + magic + ", but only version " + BatchHeader.MAGIC
                            + " is supported");
        }
        // as long: the sum of a damaged length and the prefix may overflow
        long sizeBytes = (long) b.getInt(at + BatchHeader.LENGTH_AT) + BatchHeader.PREFIX_BYTES;
        if (sizeBytes < BatchHeader.SIZE_BYTES) {
            return failed(
                    Kind.BAD_LENGTH,
                    "the batch declares " + sizeBytes + " bytes, but its header alone needs " + BatchHeader.SIZE_BYTES);
        }
        if (sizeBytes > maxBatchBytes) {
            return failed(
                    Kind.TOO_LARGE,
                    "the batch has " + Sizes.of(sizeBytes, maxBatchBytes) + ", but the limit is "
                            + Sizes.of(maxBatchBytes, sizeBytes));
        }
        if (sizeBytes > availableBytes) {
            return failed(
                    Kind.TOO_SHORT,
                    "the batch declares " + sizeBytes + " bytes, but only " + availableBytes + " are present");
        }
        int crc = BatchHeader.computeCrc(b, at);
        if (crc != BatchHeader.crc(b, at)) {
            return failed(
                    Kind.BAD_CRC,
                    "the computed CRC32C is " + Integer.toHexString(crc) + ", but the header has "
                            + Integer.toHexString(BatchHeader.crc(b, at)));
        }
        return checkFields(b, at);
    }

    /** {@link #check} for what a producer sends: exactly one batch of at least one record, dense offsets, and not a control batch. */
    public static BatchCheck checkProduced(ByteBuffer b, int at, int availableBytes, int maxBatchBytes) {
        BatchCheck check = check(b, at, availableBytes, maxBatchBytes);
        if (!check.isValid()) {
            return check;
        }
        int sizeBytes = BatchHeader.sizeInBytes(b, at);
        if (sizeBytes != availableBytes) {
            return failed(
                    Kind.NOT_ONE_BATCH,
                    "the batch has " + sizeBytes + " bytes, but the field that contains it has " + availableBytes);
        }
        if (BatchHeader.isControl(b, at)) {
            return failed(Kind.BAD_ATTRIBUTES, "the batch is a control batch, which only the cluster may write");
        }
        if (BatchHeader.isTransactional(b, at) && BatchHeader.producerId(b, at) < 0) {
            return failed(
                    Kind.BAD_ATTRIBUTES,
                    "the batch is transactional but has no producer id: initialize transactions before sending");
        }
        int count = BatchHeader.recordCount(b, at);
        int lastOffsetDelta = BatchHeader.lastOffsetDelta(b, at);
        if (count != lastOffsetDelta + 1) {
            return failed(
                    Kind.BAD_COUNT,
                    "the batch declares " + count + " records, but its last offset delta is " + lastOffsetDelta);
        }
        long countMax = recordBytesMax(BatchHeader.codec(b, at), sizeBytes - BatchHeader.SIZE_BYTES) / RECORD_BYTES_MIN;
        if (count > countMax) {
            return failed(
                    Kind.BAD_COUNT,
                    "the batch declares " + count + " records, but its " + sizeBytes + " bytes can hold at most "
                            + countMax);
        }
        if (count > READABLE_RECORDS) {
            return failed(
                    Kind.BAD_COUNT,
                    "the batch has " + count + " records, but the limit is " + READABLE_RECORDS
                            + "; send smaller batches");
        }
        return checkProducer(b, at);
    }

    /** Returns the most that a producer's records can occupy when they are decompressed. Each factor is the highest ratio of its format. */
    private static long recordBytesMax(@Nullable BatchCodec codec, long storedBytes) {
        return switch (Objects.requireNonNull(codec)) {
            case NONE -> storedBytes;
            case SNAPPY -> storedBytes * 22; // 3 bytes copy 64.
            case LZ4 -> storedBytes * 255; // Each further byte lengthens a match by 255.
            case GZIP -> storedBytes * 1_032; // 2 bits copy 258 bytes.
            case ZSTD -> storedBytes * 32_768; // 4 bytes fill a block of 128 KiB.
        };
    }

    /** Returns how many bytes the compressed records of a stored batch may expand to. */
    static long expandedBytesMax(long storedBytes) {
        return Math.max(READABLE_BYTES, storedBytes * LARGE_RATIO_MAX);
    }

    private static BatchCheck checkFields(ByteBuffer b, int at) {
        int count = BatchHeader.recordCount(b, at);
        int lastOffsetDelta = BatchHeader.lastOffsetDelta(b, at);
        // Integer.MAX_VALUE would overflow the count of a dense batch
        if (lastOffsetDelta < 0 || lastOffsetDelta == Integer.MAX_VALUE) {
            return failed(Kind.BAD_COUNT, "the last offset delta " + lastOffsetDelta + " is invalid");
        }
        if (count < 0 || count > lastOffsetDelta + 1) {
            return failed(
                    Kind.BAD_COUNT,
                    "the batch declares " + count + " records, but its last offset delta is " + lastOffsetDelta);
        }
        long baseOffset = BatchHeader.baseOffset(b, at);
        if (baseOffset < 0 || baseOffset >= Long.MAX_VALUE - lastOffsetDelta) {
            return failed(Kind.BAD_OFFSET, "the base offset " + baseOffset + " is invalid");
        }
        if (BatchHeader.codec(b, at) == null) {
            return failed(
                    Kind.BAD_CODEC,
                    "compression codec " + (BatchHeader.attributes(b, at) & BatchHeader.CODEC_MASK) + " is unknown");
        }
        return VALID;
    }

    private static BatchCheck checkProducer(ByteBuffer b, int at) {
        long id = BatchHeader.producerId(b, at);
        short epoch = BatchHeader.producerEpoch(b, at);
        int sequence = BatchHeader.baseSequence(b, at);
        // Without a producer id, epoch and sequence mean nothing.
        return id < 0 || (epoch >= 0 && sequence >= 0)
                ? VALID
                : failed(
                        Kind.BAD_PRODUCER,
                        "the batch has producer id " + id + " with epoch " + epoch + " and sequence " + sequence
                                + ": an idempotent producer must set both to 0 or more");
    }

    private static BatchCheck failed(Kind kind, String detail) {
        return new BatchCheck(kind, detail);
    }
}
