// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The end of a transaction in one partition, which is stored as Kafka's control batch (T12). <i>Immutable.</i> */
public record TransactionMarker(long producerId, short producerEpoch, boolean commit, int coordinatorEpoch) {
    /** The size of the control batch. */
    public static final int SIZE_BYTES = 78;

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
