// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * Converts one message of format 0 or 1 into a batch with the same offsets, keys, values, timestamps and codec (X8). Kafka still serves these
 * formats from old segments. All integers are big-endian.
 *
 * <pre>
 * offset int64 | length int32 | CRC32 of the rest uint32 | magic int8 | attributes int8 | timestamp int64, only in format 1
 * | key length int32 | key | value length int32 | value
 * </pre>
 *
 * A compressed message wraps further messages in its value, and has the offset of the last one. Their offsets are absolute in format 0, and relative
 * in format 1. <i>Confined to one thread.</i>
 */
final class LegacyBatch {
    private static final int CRC_AT = BatchHeader.PREFIX_BYTES;
    private static final int ATTRIBUTES_AT = BatchHeader.MAGIC_AT + 1;
    private static final int TIMESTAMP_AT = ATTRIBUTES_AT + 1;

    /** A null key or value has the length -1. */
    private record Message(
            long offset,
            byte magic,
            byte attributes,
            long timestamp,
            int keyAt,
            int keyLength,
            int valueLength,
            int end) {
        int valueAt() {
            return end - Math.max(0, valueLength);
        }
    }

    private final long offset; // of the outer message
    private final ByteSink records;
    private int count;
    private long baseOffset;
    private long lastOffset;
    private long baseTimestamp;
    private long maxTimestamp = BatchTimes.NO_TIMESTAMP;

    private LegacyBatch(ByteBuffer message) {
        offset = BatchHeader.baseOffset(message, 0);
        records = new ByteSink(message.limit(), Integer.MAX_VALUE);
    }

    /**
     * Returns a heap buffer with the records from {@code fromOffset} on, or null if there are none. Compaction moves both ends of such a message, so two
     * replicas of the source may disagree about where it begins.
     *
     * @param message one whole message, from index 0 to the limit
     */
    static @Nullable ByteBuffer convert(ByteBuffer message, long fromOffset, int maxBatchBytes) {
        return new LegacyBatch(message).read(message, fromOffset, maxBatchBytes);
    }

    private @Nullable ByteBuffer read(ByteBuffer bytes, long fromOffset, int maxBatchBytes) {
        Message outer = parse(bytes, 0);
        CRC32 crc = new CRC32();
        crc.update(bytes.duplicate().position(BatchHeader.MAGIC_AT));
        if ((int) crc.getValue() != bytes.getInt(CRC_AT)) {
            throw unusable(BatchCheck.Kind.BAD_CRC, "its CRC32 does not match");
        }
        BatchCodec codec = BatchCodec.byId(outer.attributes() & BatchHeader.CODEC_MASK);
        if (codec == null || codec == BatchCodec.ZSTD) {
            throw unusable(
                    BatchCheck.Kind.BAD_CODEC,
                    "format " + outer.magic() + " has no codec " + (outer.attributes() & BatchHeader.CODEC_MASK));
        }
        if (offset < 0) {
            throw unusable(BatchCheck.Kind.BAD_OFFSET, "its offset is negative");
        }
        if (offset < fromOffset) {
            return null;
        }
        if (codec == BatchCodec.NONE) {
            add(bytes, outer, offset);
        } else {
            addWrapped(decompress(codec, bytes, outer, maxBatchBytes), outer, fromOffset);
        }
        return count == 0 ? null : build(codec, outer);
    }

    private ByteBuffer decompress(BatchCodec codec, ByteBuffer bytes, Message outer, int maxBatchBytes) {
        byte[] value = new byte[Math.max(0, outer.valueLength())];
        bytes.get(outer.valueAt(), value);
        if (codec == BatchCodec.LZ4 && outer.magic() == 0) {
            Lz4Frame.repairHeaderChecksum(value);
        }
        int limit = Math.max(maxBatchBytes, BatchTimes.DECOMPRESSED_BYTES_MAX);
        try {
            return Compression.decompress(codec, ByteBuffer.wrap(value), 0, value.length, limit);
        } catch (InvalidBatchException e) {
            throw unusable(e.kind(), "it cannot be decompressed (" + e.getMessage() + ")");
        }
    }

    private void addWrapped(ByteBuffer inner, Message outer, long fromOffset) {
        long lastInnerOffset = 0;
        for (int at = 0; at < inner.limit(); ) {
            Message message = parse(inner, at);
            lastInnerOffset = message.offset();
            at = message.end();
        }
        long shift = outer.magic() == 0 ? 0 : offset - lastInnerOffset;
        for (int at = 0; at < inner.limit(); ) {
            Message message = parse(inner, at);
            if ((message.attributes() & BatchHeader.CODEC_MASK) != 0) {
                throw unusable(BatchCheck.Kind.BAD_CODEC, "it wraps a message that is compressed again");
            }
            if (message.offset() + shift >= fromOffset) {
                add(inner, message, message.offset() + shift);
            }
            at = message.end();
        }
    }

    private Message parse(ByteBuffer b, int at) {
        require(at, TIMESTAMP_AT, b.limit());
        int length = b.getInt(at + BatchHeader.LENGTH_AT);
        require(at + BatchHeader.PREFIX_BYTES, length, b.limit());
        int end = at + BatchHeader.PREFIX_BYTES + length;
        byte magic = BatchHeader.magic(b, at);
        if (magic != 0 && magic != 1) {
            throw unusable(BatchCheck.Kind.BAD_MAGIC, "it wraps a message of format " + magic);
        }
        int keyAt = at + TIMESTAMP_AT + (magic == 0 ? 0 : Long.BYTES) + Integer.BYTES;
        require(keyAt, 0, end);
        int keyLength = Math.max(-1, b.getInt(keyAt - Integer.BYTES));
        require(keyAt + Integer.BYTES, Math.max(0, keyLength), end);
        int valueAt = keyAt + Math.max(0, keyLength) + Integer.BYTES;
        int valueLength = Math.max(-1, b.getInt(valueAt - Integer.BYTES));
        if (Math.max(0, valueLength) != end - valueAt) {
            throw unusable(
                    BatchCheck.Kind.BAD_RECORD,
                    "a value declares " + valueLength + " bytes, but its message has " + (end - valueAt) + " left");
        }
        long timestamp = magic == 0 ? BatchTimes.NO_TIMESTAMP : b.getLong(at + TIMESTAMP_AT);
        return new Message(
                b.getLong(at), magic, b.get(at + ATTRIBUTES_AT), timestamp, keyAt, keyLength, valueLength, end);
    }

    private void require(int at, int length, int end) {
        if (length < 0 || length > end - at) {
            throw unusable(BatchCheck.Kind.BAD_RECORD, "a message is shorter than its fields");
        }
    }

    private void add(ByteBuffer from, Message message, long recordOffset) {
        if (count == 0) {
            baseOffset = recordOffset;
            baseTimestamp = message.timestamp();
        } else if (recordOffset <= lastOffset || recordOffset - baseOffset >= Integer.MAX_VALUE - 1) {
            throw unusable(BatchCheck.Kind.BAD_RECORD, "its offset " + recordOffset + " cannot follow " + lastOffset);
        }
        long timestampDelta = message.timestamp() - baseTimestamp;
        long offsetDelta = recordOffset - baseOffset;
        int length = 2 // the attributes and the number of headers, which are both 0
                + Varints.sizeOf(timestampDelta)
                + Varints.sizeOf(offsetDelta)
                + Varints.sizeOf(message.keyLength())
                + Math.max(0, message.keyLength())
                + Varints.sizeOf(message.valueLength())
                + Math.max(0, message.valueLength());
        int at = records.size();
        records.skip(Varints.sizeOf(length) + length);
        byte[] to = records.array();
        at = Varints.put(to, at, length) + 1;
        at = Varints.put(to, Varints.put(to, at, timestampDelta), offsetDelta);
        at = putField(to, at, from, message.keyAt(), message.keyLength());
        putField(to, at, from, message.valueAt(), message.valueLength());
        lastOffset = recordOffset;
        maxTimestamp = Math.max(maxTimestamp, message.timestamp());
        count++;
    }

    private static int putField(byte[] to, int at, ByteBuffer from, int fromAt, int length) {
        int next = Varints.put(to, at, length);
        from.get(fromAt, to, next, Math.max(0, length));
        return next + Math.max(0, length);
    }

    private ByteBuffer build(BatchCodec codec, Message outer) {
        // With LogAppendTime, the outer message has the time of all records.
        int timestampType = outer.magic() == 0 ? 0 : outer.attributes() & BatchHeader.TIMESTAMP_TYPE_BIT;
        long newest = timestampType == 0 ? maxTimestamp : outer.timestamp();
        ByteSink sink = new ByteSink(BatchHeader.SIZE_BYTES + records.size() / 2, Integer.MAX_VALUE);
        ByteBuffer header = BatchFilter.empty(baseOffset, lastOffset + 1, BatchHeader.NO_LEADER_EPOCH, newest);
        sink.write(header.array(), 0, BatchHeader.SIZE_BYTES);
        Compression.compress(codec, records.array(), 0, records.size(), sink);
        ByteBuffer batch = ByteBuffer.wrap(Arrays.copyOf(sink.array(), sink.size())); // The sink may be far larger.
        batch.putShort(BatchHeader.ATTRIBUTES_AT, (short) (codec.id() | timestampType));
        batch.putLong(BatchHeader.BASE_TIMESTAMP_AT, baseTimestamp);
        return BatchFilter.finished(batch, count);
    }

    private InvalidBatchException unusable(BatchCheck.Kind kind, String why) {
        return BatchCopy.unusable(kind, offset, why);
    }
}
