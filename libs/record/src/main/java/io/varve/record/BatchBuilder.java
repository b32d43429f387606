// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects records into one batch: each is written at once into one growing array behind room for the header, so that an uncompressed batch is never
 * copied again. Compression happens in {@link #build}; records that do not shrink are sent as they are, so that a batch is never larger than
 * {@link #estimatedSizeBytes}.
 *
 * <p>Offsets count from 0, and no leader epoch is set: the leader assigns both. Confined to one thread.
 */
public final class BatchBuilder {
    private static final int INITIAL_BYTES = 4096;
    private static final byte[] NO_BYTES = {};

    private final BatchCodec codec;
    private final int maxSizeBytes;
    private final ArraySource arrays;
    // Invariant: the first `size` bytes are the header's room and `count` whole records; size <= maxSizeBytes
    private byte[] bytes;
    private int size = BatchHeader.SIZE_BYTES;
    private int count;
    private long baseTimestamp;
    private long maxTimestamp;
    private boolean built;

    /** @param maxSizeBytes the batch's limit, header included, before compression */
    public BatchBuilder(BatchCodec codec, int maxSizeBytes) {
        this(codec, maxSizeBytes, INITIAL_BYTES);
    }

    /** @param initialBytes what to allocate at first; the expected size saves copies while growing */
    public BatchBuilder(BatchCodec codec, int maxSizeBytes, int initialBytes) {
        this(codec, maxSizeBytes, initialBytes, ArraySource.HEAP);
    }

    /** @param arrays gets back all its arrays except that of the built batch, which the caller may recycle */
    public BatchBuilder(BatchCodec codec, int maxSizeBytes, int initialBytes, ArraySource arrays) {
        if (maxSizeBytes < BatchHeader.SIZE_BYTES) {
            throw new IllegalArgumentException(
                    "the size limit of " + maxSizeBytes + " bytes is too small: a batch header needs " + size);
        }
        this.codec = codec;
        this.maxSizeBytes = maxSizeBytes;
        this.arrays = arrays;
        this.bytes = arrays.take(Math.max(size, Math.min(initialBytes, maxSizeBytes)));
    }

    /**
     * Adds a record, or changes nothing and returns false when the batch would exceed its limit, which may be so for the first record.
     *
     * @param timestampMs milliseconds since 1970
     */
    public boolean tryAppend(
            long timestampMs, byte @Nullable [] key, byte @Nullable [] value, List<RecordHeader> headers) {
        return tryAppend(timestampMs, key, value, headers, HeaderAccess.RECORD_HEADERS);
    }

    /** As above, with headers of any type. */
    public <H> boolean tryAppend(
            long timestampMs, byte @Nullable [] key, byte @Nullable [] value, List<H> headers, HeaderAccess<H> access) {
        return append(
                timestampMs,
                key == null ? NO_BYTES : key,
                0,
                key == null ? -1 : key.length,
                value == null ? NO_BYTES : value,
                0,
                value == null ? -1 : value.length,
                headers,
                access);
    }

    /** As above; positions are not moved. */
    public boolean tryAppend(
            long timestampMs, @Nullable ByteBuffer key, @Nullable ByteBuffer value, List<RecordHeader> headers) {
        return append(
                timestampMs,
                arrayOf(key),
                offsetOf(key),
                key == null ? -1 : key.remaining(),
                arrayOf(value),
                offsetOf(value),
                value == null ? -1 : value.remaining(),
                headers,
                HeaderAccess.RECORD_HEADERS);
    }

    /** Records so far. */
    public int count() {
        return count;
    }

    /** What {@link #build} gives at most: the exact size without compression. */
    public int estimatedSizeBytes() {
        return size;
    }

    /**
     * A size that a batch of this one record never exceeds, before compression. Saturates at {@link Integer#MAX_VALUE}.
     *
     * @param keyBytes 0 for null
     * @param valueBytes 0 for null
     */
    public static int sizeUpperBound(int keyBytes, int valueBytes, List<RecordHeader> headers) {
        return sizeUpperBound(keyBytes, valueBytes, headers, HeaderAccess.RECORD_HEADERS);
    }

    /** As above, with headers of any type. */
    public static <H> int sizeUpperBound(int keyBytes, int valueBytes, List<H> headers, HeaderAccess<H> access) {
        long bound = BatchHeader.SIZE_BYTES + 1L + Varints.LONG_BYTES_MAX + 5L * Varints.INT_BYTES_MAX;
        bound += (long) keyBytes + valueBytes;
        for (int i = 0; i < headers.size(); i++) {
            H header = headers.get(i);
            bound += 2L * Varints.INT_BYTES_MAX
                    + 3L * access.key(header).length()
                    + Math.max(0, access.valueLength(header));
        }
        return (int) Math.min(Integer.MAX_VALUE, bound);
    }

    /** The batch of a producer without idempotence. {@link BatchHeader#setProducer} can stamp it later. */
    public ByteBuffer build() {
        return build(BatchHeader.NO_PRODUCER_ID, BatchHeader.NO_PRODUCER_EPOCH, BatchHeader.NO_SEQUENCE);
    }

    /**
     * Compresses, fills in the header with its CRC, and gives the memory away: nothing can be added or built after that.
     *
     * @return a heap buffer from position 0 to limit, whose array may be longer
     */
    public ByteBuffer build(long producerId, short producerEpoch, int baseSequence) {
        if (built || count == 0) {
            throw new IllegalStateException(built ? "this batch has already been built" : "this batch has no records");
        }
        built = true;
        BatchCodec effective = compress();
        ByteBuffer b = ByteBuffer.wrap(bytes, 0, size);
        bytes = NO_BYTES;
        b.putLong(BatchHeader.BASE_OFFSET_AT, 0); // The array may have been used before.
        b.putInt(BatchHeader.LENGTH_AT, size - BatchHeader.PREFIX_BYTES);
        b.putInt(BatchHeader.LEADER_EPOCH_AT, BatchHeader.NO_LEADER_EPOCH);
        b.put(BatchHeader.MAGIC_AT, BatchHeader.MAGIC);
        b.putShort(BatchHeader.ATTRIBUTES_AT, (short) effective.id());
        b.putInt(BatchHeader.LAST_OFFSET_DELTA_AT, count - 1);
        b.putLong(BatchHeader.BASE_TIMESTAMP_AT, baseTimestamp);
        b.putLong(BatchHeader.MAX_TIMESTAMP_AT, maxTimestamp);
        b.putInt(BatchHeader.RECORD_COUNT_AT, count);
        BatchHeader.setProducer(b, 0, producerId, producerEpoch, baseSequence);
        return b;
    }

    private BatchCodec compress() {
        if (codec == BatchCodec.NONE) {
            return BatchCodec.NONE;
        }
        // Codecs ask for room for their worst case, which is a little more than the input.
        byte[] scratch = arrays.take(Math.max(size, size + size / 4));
        ByteSink sink = new ByteSink(scratch);
        sink.skip(BatchHeader.SIZE_BYTES);
        Compression.compress(codec, bytes, BatchHeader.SIZE_BYTES, size - BatchHeader.SIZE_BYTES, sink);
        boolean shrank = sink.size() < size;
        if (shrank) {
            size = sink.size();
            System.arraycopy(sink.array(), 0, bytes, 0, size);
        }
        arrays.recycle(scratch);
        return shrank ? codec : BatchCodec.NONE;
    }

    private <H> boolean append(
            long timestampMs,
            byte[] key,
            int keyAt,
            int keyLength,
            byte[] value,
            int valueAt,
            int valueLength,
            List<H> headers,
            HeaderAccess<H> access) {
        if (built) {
            throw new IllegalStateException("this batch has already been built");
        }
        long timestampDelta = count == 0 ? 0 : timestampMs - baseTimestamp;
        long body = 1L + Varints.sizeOf(timestampDelta) + Varints.sizeOf(count);
        body += Varints.sizeOf(keyLength) + Math.max(0, keyLength);
        body += (long) Varints.sizeOf(valueLength) + Math.max(0, valueLength);
        body += headersSize(headers, access);
        long newSize = size + Varints.sizeOf(body) + body;
        if (newSize > maxSizeBytes) {
            return false;
        }
        ensureCapacity((int) newSize);
        int at = Varints.put(bytes, size, body);
        bytes[at++] = 0; // attributes of a record are unused
        at = Varints.put(bytes, at, timestampDelta);
        at = Varints.put(bytes, at, count);
        at = putBytes(at, key, keyAt, keyLength);
        at = putBytes(at, value, valueAt, valueLength);
        at = putHeaders(at, headers, access);
        if (at != newSize) {
            throw new IllegalStateException("the record ends at byte " + at + ", but its computed end is " + newSize);
        }
        baseTimestamp = count == 0 ? timestampMs : baseTimestamp;
        maxTimestamp = count == 0 ? timestampMs : Math.max(maxTimestamp, timestampMs);
        size = at;
        count++;
        return true;
    }

    private void ensureCapacity(int needed) {
        if (needed > bytes.length) {
            long doubled = Math.max(needed, 2L * bytes.length);
            byte[] larger = arrays.take((int) Math.min(doubled, maxSizeBytes));
            System.arraycopy(bytes, 0, larger, 0, size);
            arrays.recycle(bytes);
            bytes = larger;
        }
    }

    private int putBytes(int at, byte[] source, int sourceAt, int length) {
        int target = Varints.put(bytes, at, length);
        if (length <= 0) {
            return target;
        }
        System.arraycopy(source, sourceAt, bytes, target, length);
        return target + length;
    }

    private <H> int putHeaders(int at, List<H> headers, HeaderAccess<H> access) {
        int target = Varints.put(bytes, at, headers.size());
        for (int i = 0; i < headers.size(); i++) {
            H header = headers.get(i);
            int valueLength = access.valueLength(header);
            target = Varints.put(bytes, putText(target, access.key(header)), valueLength);
            access.copyValue(header, bytes, target);
            target += Math.max(0, valueLength);
        }
        return target;
    }

    private int putText(int at, String text) {
        if (!isAscii(text)) {
            byte[] encoded = text.getBytes(StandardCharsets.UTF_8);
            return putBytes(at, encoded, 0, encoded.length);
        }
        int target = Varints.put(bytes, at, text.length());
        for (int i = 0; i < text.length(); i++) {
            bytes[target++] = (byte) text.charAt(i);
        }
        return target;
    }

    private static boolean isAscii(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) > 0x7f) {
                return false;
            }
        }
        return true;
    }

    private static <H> long headersSize(List<H> headers, HeaderAccess<H> access) {
        long total = Varints.sizeOf(headers.size());
        for (int i = 0; i < headers.size(); i++) {
            String key = access.key(headers.get(i));
            int keyLength = isAscii(key) ? key.length() : key.getBytes(StandardCharsets.UTF_8).length;
            int valueLength = access.valueLength(headers.get(i));
            total += (long) Varints.sizeOf(keyLength)
                    + keyLength
                    + Varints.sizeOf(valueLength)
                    + Math.max(0, valueLength);
        }
        return total;
    }

    private static byte[] arrayOf(@Nullable ByteBuffer buffer) {
        if (buffer == null) {
            return NO_BYTES;
        }
        if (buffer.hasArray()) {
            return buffer.array();
        }
        byte[] copy = new byte[buffer.remaining()];
        buffer.get(buffer.position(), copy);
        return copy;
    }

    private static int offsetOf(@Nullable ByteBuffer buffer) {
        return buffer != null && buffer.hasArray() ? buffer.arrayOffset() + buffer.position() : 0;
    }
}
