// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The end of a transaction in one partition, which is stored as Kafka's control batch (T12). <i>Immutable.</i> */
public record TransactionMarker(long producerId, short producerEpoch, boolean commit, int coordinatorEpoch) {
    /** The size of the control batch as it is appended. */
    public static final int SIZE_BYTES = 78;

    /** The size of the control batch with a delete horizon, at most. */
    public static final int SIZE_BYTES_MAX = SIZE_BYTES + Varints.LONG_BYTES_MAX - 1;

    /** The result of {@link #deleteHorizonMillis} for a marker without one. */
    public static final long NO_DELETE_HORIZON = -1;

    private static final short VERSION = 0;
    private static final short ABORT = 0;
    private static final short COMMIT = 1;
    private static final int KEY_BYTES = 2 * Short.BYTES;
    private static final int VALUE_BYTES = Short.BYTES + Integer.BYTES;
    private static final int BATCH_BYTES_MAX = 1024;

    /** Returns a heap buffer with the control batch, which has no offset yet. */
    public ByteBuffer encode(long timestampMillis) {
        byte[] key = ByteBuffer.allocate(KEY_BYTES)
                .putShort(VERSION)
                .putShort(commit ? COMMIT : ABORT)
                .array();
        byte[] value = ByteBuffer.allocate(VALUE_BYTES)
                .putShort(VERSION)
                .putInt(coordinatorEpoch)
                .array();
        BatchBuilder builder = new BatchBuilder(
                BatchCodec.NONE, BATCH_BYTES_MAX, BatchBuilder.sizeUpperBound(KEY_BYTES, VALUE_BYTES, List.of()));
        builder.tryAppend(timestampMillis, key, value, List.of());
        ByteBuffer batch = builder.build();
        batch.putShort(BatchHeader.ATTRIBUTES_AT, (short) (BatchHeader.TRANSACTIONAL_BIT | BatchHeader.CONTROL_BIT));
        BatchHeader.setProducer(batch, 0, producerId, producerEpoch, BatchHeader.NO_SEQUENCE);
        return batch;
    }

    /**
     * Reads the marker in the whole batch that begins at index {@code at}. It does not check the CRC.
     *
     * @return null if the batch is not a control batch, or if compaction has removed its record
     * @throws InvalidBatchException if the control record is not a marker
     */
    public static @Nullable TransactionMarker decode(ByteBuffer b, int at) {
        if (!BatchHeader.isControl(b, at) || BatchHeader.recordCount(b, at) == 0) {
            return null;
        }
        ByteBuffer record =
                b.slice(at + BatchHeader.SIZE_BYTES, BatchHeader.sizeInBytes(b, at) - BatchHeader.SIZE_BYTES);
        try {
            skipVarint(record); // length
            record.get(); // attributes
            skipVarint(record); // timestamp delta
            skipVarint(record); // offset delta
            boolean hasKey =
                    record.get() == 2 * KEY_BYTES && record.getShort() == VERSION; // Lengths are zigzag-encoded.
            short type = record.getShort();
            boolean hasValue = record.get() == 2 * VALUE_BYTES && record.getShort() == VERSION;
            if (hasKey && hasValue && (type == ABORT || type == COMMIT)) {
                return new TransactionMarker(
                        BatchHeader.producerId(b, at),
                        BatchHeader.producerEpoch(b, at),
                        type == COMMIT,
                        record.getInt());
            }
        } catch (BufferUnderflowException e) {
            throw notAMarker(b, at);
        }
        throw notAMarker(b, at);
    }

    /** Returns the outcome that the key of a control record of any version states, or null if the record is not a marker (X8). */
    static @Nullable Boolean isCommit(@Nullable ByteBuffer key) {
        if (key == null || key.remaining() < KEY_BYTES) {
            return null;
        }
        short type = key.getShort(key.position() + Short.BYTES);
        return type == ABORT || type == COMMIT ? Boolean.valueOf(type == COMMIT) : null;
    }

    /** Returns the coordinator epoch in the value of a marker of any version, or -1 if the value has none. */
    static int coordinatorEpochOf(@Nullable ByteBuffer value) {
        return value == null || value.remaining() < VALUE_BYTES ? -1 : value.getInt(value.position() + Short.BYTES);
    }

    /** Returns the time from which compaction may remove the marker at index {@code at}, or {@link #NO_DELETE_HORIZON}. Reads only the header. */
    public static long deleteHorizonMillis(ByteBuffer b, int at) {
        int both = BatchHeader.CONTROL_BIT | BatchHeader.DELETE_HORIZON_BIT;
        return (BatchHeader.attributes(b, at) & both) == both ? BatchHeader.baseTimestamp(b, at) : NO_DELETE_HORIZON;
    }

    /**
     * Returns a heap buffer with a copy of the marker at index {@code at} that has a delete horizon (T20). As in Kafka, the horizon replaces the base
     * timestamp, and the record's delta preserves its timestamp.
     */
    public static ByteBuffer withDeleteHorizon(ByteBuffer b, int at, long horizonMillis) {
        ByteBuffer rest = b.slice(at + BatchHeader.SIZE_BYTES, BatchHeader.sizeInBytes(b, at) - BatchHeader.SIZE_BYTES);
        skipVarint(rest); // length
        byte attributes = rest.get();
        skipVarint(rest); // timestamp delta
        long delta = BatchHeader.maxTimestamp(b, at) - horizonMillis;
        int length = 1 + Varints.sizeOf(delta) + rest.remaining();
        byte[] bytes = new byte[BatchHeader.SIZE_BYTES + Varints.sizeOf(length) + length];
        int next = Varints.put(bytes, BatchHeader.SIZE_BYTES, length);
        bytes[next] = attributes;
        rest.get(bytes, Varints.put(bytes, next + 1, delta), rest.remaining());

        ByteBuffer copy = ByteBuffer.wrap(bytes).put(0, b, at, BatchHeader.SIZE_BYTES);
        copy.putInt(BatchHeader.LENGTH_AT, bytes.length - BatchHeader.PREFIX_BYTES);
        copy.putShort(
                BatchHeader.ATTRIBUTES_AT, (short) (BatchHeader.attributes(b, at) | BatchHeader.DELETE_HORIZON_BIT));
        copy.putLong(BatchHeader.BASE_TIMESTAMP_AT, horizonMillis);
        return copy.putInt(BatchHeader.CRC_AT, BatchHeader.computeCrc(copy, 0));
    }

    private static void skipVarint(ByteBuffer record) {
        byte last;
        do {
            last = record.get();
        } while (last < 0);
    }

    private static InvalidBatchException notAMarker(ByteBuffer b, int at) {
        return new InvalidBatchException(
                BatchCheck.Kind.BAD_RECORD,
                "the control batch at offset " + BatchHeader.baseOffset(b, at) + " is not a transaction marker");
    }
}
