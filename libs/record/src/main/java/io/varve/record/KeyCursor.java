// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the keys, headers and positions of one batch's records without an object for each, for compaction, queues and MQTT. Records come as they are
 * stored, so that they can be copied as they are.
 *
 * <p>Confined to one thread.
 */
public final class KeyCursor {
    /** The length of a key that is null. */
    public static final int NO_KEY = -1;

    /** A record has a length, attributes, two deltas, two field lengths and a header count, each of at least one byte. */
    private static final int RECORD_BYTES_MIN = 7;

    private final ByteBuffer records;
    private final int end;
    private final long baseOffset;
    private final long baseTimestamp;
    private final @Nullable Long logAppendTime;
    private final int lastOffsetDelta;
    private final int count;
    private int seen;
    private int nextAt;
    // the record that was read last
    private int recordAt;
    private int offsetDelta = -1;
    private int keyAt;
    private int keyLength;
    private int valueAt;
    private int valueLength;
    private int headerCount;
    private int headerValueAt;
    private int headerValueLength;

    KeyCursor(ByteBuffer batch, int at, ByteBuffer records, int from, int end, int count) {
        this.records = records;
        this.end = end;
        this.nextAt = from;
        baseOffset = BatchHeader.baseOffset(batch, at);
        baseTimestamp = BatchHeader.baseTimestamp(batch, at);
        logAppendTime = BatchHeader.timestampType(batch, at) == TimestampType.LOG_APPEND_TIME
                ? (Long) BatchHeader.maxTimestamp(batch, at)
                : null;
        lastOffsetDelta = BatchHeader.lastOffsetDelta(batch, at);
        this.count = count;
    }

    /**
     * Opens a batch that {@link BatchCheck} has found valid.
     *
     * @throws InvalidBatchException if its records cannot be decompressed into {@code maxDecompressedBytes}; likewise {@link #next}
     */
    public static KeyCursor of(ByteBuffer batch, int at, int maxDecompressedBytes) {
        BatchCodec codec = BatchHeader.codec(batch, at);
        int from = at + BatchHeader.SIZE_BYTES;
        int length = BatchHeader.sizeInBytes(batch, at) - BatchHeader.SIZE_BYTES;
        int count = BatchHeader.recordCount(batch, at);
        if (codec == null || codec == BatchCodec.NONE || length == 0) {
            return new KeyCursor(batch, at, batch, from, from + length, count);
        }
        ByteBuffer records = Compression.decompress(codec, batch, from, length, maxDecompressedBytes);
        return new KeyCursor(batch, at, records, 0, records.limit(), count);
    }

    /**
     * Returns the number of records, which is safe to size an array with. Must be called before {@link #next}.
     *
     * @throws InvalidBatchException if the batch declares more records than its bytes can hold
     */
    public int recordCount() {
        if (count < 0 || count > (end - nextAt) / RECORD_BYTES_MIN) {
            throw bad("the batch declares " + count + " records, but has only " + (end - nextAt) + " bytes for them");
        }
        return count;
    }

    /**
     * Checks every field of every record, so that the caller never acts on a part of a malformed batch. Must be called before {@link #next}.
     *
     * @return this cursor, still before its first record
     * @throws InvalidBatchException if a {@link BatchReader} could not read all records
     */
    public KeyCursor checked() {
        int from = nextAt;
        while (next()) {
            int recordEnd = nextAt;
            nextAt = valueAt;
            skipField(valueLength, recordEnd);
            int headers = varint(recordEnd);
            for (int i = 0; i < headers; i++) {
                int nameLength = varint(recordEnd);
                if (nameLength < 0) {
                    throw bad("a record header has no key");
                }
                skipField(nameLength, recordEnd);
                skipField(varint(recordEnd), recordEnd);
            }
            if (headers < 0 || nextAt != recordEnd) {
                throw bad("the fields of the record at offset " + offset() + " do not add up to its length");
            }
        }
        nextAt = from;
        seen = 0;
        offsetDelta = -1;
        return this;
    }

    /** Reads the next record; false after the last one. */
    public boolean next() {
        if (seen == count) {
            if (nextAt != end) {
                throw bad(
                        "the batch has " + (end - nextAt) + " extra bytes after the last of its " + count + " records");
            }
            return false;
        }
        recordAt = nextAt;
        int length = varint(end);
        if (length < 0 || length > end - nextAt) {
            throw bad("a record declares " + length + " bytes, but only " + (end - nextAt) + " remain");
        }
        int recordEnd = nextAt + length;
        nextAt++; // attributes
        skipVarlong(recordEnd);
        int delta = varint(recordEnd);
        if (delta <= offsetDelta || delta > lastOffsetDelta) {
            throw bad("offset delta " + delta + " cannot follow " + offsetDelta
                    + " in a batch whose last offset delta is " + lastOffsetDelta);
        }
        offsetDelta = delta;
        keyLength = varint(recordEnd);
        if (keyLength < NO_KEY || keyLength > recordEnd - nextAt) {
            throw bad("a key declares " + keyLength + " bytes, but its record has only " + length);
        }
        keyAt = nextAt;
        nextAt += Math.max(0, keyLength);
        valueLength = varint(recordEnd);
        valueAt = nextAt;
        nextAt = recordEnd;
        seen++;
        return true;
    }

    public long offset() {
        return baseOffset + offsetDelta;
    }

    /** What {@link #keyAt} and {@link #recordAt} count in: the batch's memory, or that of its decompressed records. */
    public ByteBuffer memory() {
        return records;
    }

    public int keyAt() {
        return keyAt;
    }

    /** {@link #NO_KEY} if it has none. */
    public int keyLength() {
        return keyLength;
    }

    public boolean hasKey(byte[] key) {
        return keyLength == key.length && matches(keyAt, key);
    }

    public int valueAt() {
        return valueAt;
    }

    /**
     * Returns the length of the value, or -1 if it is null.
     *
     * @throws InvalidBatchException if the value does not fit into its record
     */
    public int valueLength() {
        if (valueLength < -1 || valueLength > nextAt - valueAt) {
            throw bad("a value declares " + valueLength + " bytes, but only " + (nextAt - valueAt)
                    + " remain in the record");
        }
        return valueLength;
    }

    /** Whether the record has no value: it says that its key is deleted. */
    public boolean isTombstone() {
        return valueLength == -1;
    }

    /**
     * Looks for the record's last header with this name, whose value {@link #headerValueAt} and {@link #headerValueLength} then describe.
     *
     * @param name in UTF-8
     * @return false if there is no such header, or its value is null
     * @throws InvalidBatchException if the value or the headers are malformed
     */
    public boolean findHeader(byte[] name) {
        int recordEnd = nextAt;
        headerValueLength = -1;
        try {
            nextAt = valueAt;
            skipField(valueLength, recordEnd);
            int headers = varint(recordEnd);
            if (headers < 0) {
                throw bad("a record declares " + headers + " headers");
            }
            headerCount = headers;
            for (int i = 0; i < headers; i++) {
                int nameLength = varint(recordEnd);
                int nameAt = skipField(nameLength, recordEnd);
                int length = varint(recordEnd);
                int at = skipField(length, recordEnd);
                if (nameLength == name.length && matches(nameAt, name)) {
                    headerValueAt = at;
                    headerValueLength = length;
                }
            }
        } finally {
            nextAt = recordEnd;
        }
        return headerValueLength >= 0;
    }

    /** Returns the number of the record's headers, after {@link #findHeader}. */
    public int headerCount() {
        return headerCount;
    }

    public int headerValueAt() {
        return headerValueAt;
    }

    public int headerValueLength() {
        return headerValueLength;
    }

    /** Where the record begins, its length field included. */
    public int recordAt() {
        return recordAt;
    }

    public int recordEnd() {
        return nextAt;
    }

    /**
     * Decodes a whole record without moving the cursor.
     *
     * @param at a position that {@link #recordAt} has returned
     * @throws InvalidBatchException if the record is malformed
     */
    public LogRecord record(int at) {
        return new RecordCursor(records, at, end).read(baseOffset, 0, lastOffsetDelta, baseTimestamp, logAppendTime);
    }

    /** Steps over a field of this length, where -1 means null, and returns where it begins. */
    private int skipField(int length, int limit) {
        int at = nextAt;
        if (length < -1 || length > limit - at) {
            throw bad("a field declares " + length + " bytes, but only " + (limit - at) + " remain in the record");
        }
        nextAt += Math.max(0, length);
        return at;
    }

    private boolean matches(int at, byte[] name) {
        for (int i = 0; i < name.length; i++) {
            if (records.get(at + i) != name[i]) {
                return false;
            }
        }
        return true;
    }

    private int varint(int limit) {
        long raw = raw(Varints.INT_BYTES_MAX, limit);
        if (raw >>> Integer.SIZE != 0) {
            throw bad("a varint has more than 32 bits");
        }
        return (int) Varints.unzigzag(raw);
    }

    private void skipVarlong(int limit) {
        raw(Varints.LONG_BYTES_MAX, limit);
    }

    private long raw(int maxBytes, int limit) {
        long raw = 0;
        for (int i = 0; i < maxBytes; i++) {
            if (nextAt >= limit) {
                throw bad("a record ends in the middle of a varint");
            }
            byte b = records.get(nextAt++);
            raw |= (b & 0x7fL) << 7 * i;
            if (b >= 0) {
                return raw;
            }
        }
        throw bad("a varint has more than " + maxBytes + " bytes");
    }

    private static InvalidBatchException bad(String detail) {
        return new InvalidBatchException(BatchCheck.Kind.BAD_RECORD, detail);
    }
}
