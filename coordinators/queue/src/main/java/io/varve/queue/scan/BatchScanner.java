// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.scan;

import io.varve.queue.core.BatchContents;
import io.varve.queue.core.QueueSettings;
import io.varve.record.BatchCheck;
import io.varve.record.BatchHeader;
import io.varve.record.BatchPart;
import io.varve.record.BatchTimes;
import io.varve.record.CodecMissingException;
import io.varve.record.InvalidBatchException;
import io.varve.record.KeyCursor;
import io.varve.record.RecordCheck;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Determines which records of a stored batch a queue delivers. It allocates nothing per record, and does not know which transactions were aborted.
 * <i>Thread-safe.</i>
 */
public final class BatchScanner {
    /** The header with a record's due time, in milliseconds since the Unix epoch, as text (Q14). */
    public static final String DELIVER_AT_HEADER = "varve.deliver.at";

    /** A scan holds this much of a batch at a time, so a batch with a larger record is unreadable. */
    public static final int MAX_DECOMPRESSED_BYTES = BatchCheck.READABLE_BYTES;

    /** A batch with more records is unreadable. This bounds the result of a scan at 20 MiB. */
    static final int MAX_RECORDS = BatchCheck.READABLE_RECORDS;

    private static final byte[] DELIVER_AT = DELIVER_AT_HEADER.getBytes(StandardCharsets.UTF_8);
    private static final long GOLDEN_RATIO = 0x9e3779b97f4a7c15L;

    private BatchScanner() {}

    /** Returns whether {@link #contents} parses the records. Otherwise it reads only the header, and may run on an event loop. */
    public static boolean needsScan(ByteBuffer batch, int at, QueueSettings.Mode mode) {
        return hasRecords(batch, at) && (mode.isOrdered() || mode.hasDelays() || hasGaps(batch, at));
    }

    /**
     * Describes a whole stored batch.
     *
     * @throws CodecMissingException if this process cannot use the codec; the batch is intact, so the read must fail and the records must not die
     */
    public static BatchContents contents(ByteBuffer batch, int at, QueueSettings.Mode mode) {
        if (!needsScan(batch, at, mode)) {
            return hasRecords(batch, at) ? BatchContents.Whole.ALL : BatchContents.Whole.NONE;
        }
        if (BatchHeader.codec(batch, at) == null || BatchHeader.recordCount(batch, at) > MAX_RECORDS) {
            return BatchContents.Whole.UNREADABLE;
        }
        try {
            return scan(batch, at, mode);
        } catch (InvalidBatchException malformed) {
            return BatchContents.Whole.UNREADABLE; // Q10
        }
    }

    private static boolean hasRecords(ByteBuffer batch, int at) {
        return !BatchHeader.isControl(batch, at) && BatchHeader.recordCount(batch, at) != 0; // Q17, Q19
    }

    /**
     * Checks the records of a batch that {@link #contents} describes by its header (Q10). A batch that is too large for this check, or whose codec is
     * missing, passes, because a worker may be able to read it.
     */
    public static boolean isMalformed(ByteBuffer batch, int at) {
        try {
            if (!passesProduceCheck(batch.slice(at, BatchHeader.sizeInBytes(batch, at)))) {
                KeyCursor.of(batch, at, BatchTimes.DECOMPRESSED_BYTES_MAX).checked();
            }
            return false;
        } catch (InvalidBatchException e) {
            return e.kind() != BatchCheck.Kind.TOO_LARGE;
        } catch (CodecMissingException e) {
            return false;
        }
    }

    /** This check decompresses into a reused block. It is stricter than Varve's own reader, so a batch that fails it may still be readable. */
    private static boolean passesProduceCheck(ByteBuffer batch) {
        if (BatchHeader.codec(batch, 0) == null) {
            return false;
        }
        try {
            RecordCheck.check(batch, false, BatchTimes.DECOMPRESSED_BYTES_MAX, BatchTimes.DECOMPRESSED_BYTES_MAX);
            return true;
        } catch (InvalidBatchException e) {
            return e.kind() == BatchCheck.Kind.TOO_LARGE; // A second attempt would reach the same limit.
        }
    }

    private static boolean hasGaps(ByteBuffer batch, int at) {
        return BatchHeader.recordCount(batch, at) != BatchHeader.lastOffsetDelta(batch, at) + 1L; // Q17
    }

    private static BatchContents scan(ByteBuffer batch, int at, QueueSettings.Mode mode) {
        Scan scan = new Scan(BatchHeader.baseOffset(batch, at), mode);
        BatchPart.read(batch, at, 0, MAX_DECOMPRESSED_BYTES, scan::add);
        if (scan.hasTooLargeRecord) {
            return BatchContents.Whole.UNREADABLE; // Without its key and due time, Q14 and Q15 cannot be kept.
        }
        return scan.isPlain && !hasGaps(batch, at)
                ? BatchContents.Whole.ALL
                : new BatchContents.Scanned(scan.offsetDeltas, scan.keyHashes, scan.dueMillis);
    }

    /** What the parts of one batch have shown so far. */
    private static final class Scan {
        private final long baseOffset;
        private final QueueSettings.Mode mode;
        private int[] offsetDeltas = {};
        private long[] keyHashes = {};
        private long[] dueMillis = {};
        private boolean isPlain = true;
        private boolean hasTooLargeRecord;

        Scan(long baseOffset, QueueSettings.Mode mode) {
            this.baseOffset = baseOffset;
            this.mode = mode;
        }

        /** Returns whether the scan continues. */
        boolean add(BatchPart part) {
            KeyCursor records = part.keys().checked();
            int first = offsetDeltas.length;
            int count = first + records.recordCount();
            offsetDeltas = Arrays.copyOf(offsetDeltas, count);
            keyHashes = Arrays.copyOf(keyHashes, count);
            dueMillis = Arrays.copyOf(dueMillis, count);
            for (int i = first; records.next(); i++) {
                offsetDeltas[i] = (int) (records.offset() - baseOffset);
                if (mode.isOrdered() && records.keyLength() != KeyCursor.NO_KEY) { // Q15
                    keyHashes[i] = hash(records.memory(), records.keyAt(), records.keyLength());
                }
                if (mode.hasDelays() && records.findHeader(DELIVER_AT)) { // Q14
                    dueMillis[i] = parseMillis(records.memory(), records.headerValueAt(), records.headerValueLength());
                }
                isPlain &= keyHashes[i] == 0 && dueMillis[i] == 0;
            }
            hasTooLargeRecord = part.isTooLarge();
            return !hasTooLargeRecord;
        }
    }

    /** Never 0, which stands for no key. The hash is not stored, and two keys with the same hash merely wait for each other. */
    private static long hash(ByteBuffer bytes, int from, int length) {
        long hash = mix(length);
        int end = from + length;
        int at = from;
        for (; end - at >= Long.BYTES; at += Long.BYTES) {
            hash = mix(hash ^ bytes.getLong(at));
        }
        long rest = 0;
        for (; at < end; at++) {
            rest = rest << Byte.SIZE | (bytes.get(at) & 0xff);
        }
        hash = mix(hash ^ rest);
        return hash == 0 ? 1 : hash;
    }

    /** One step of SplitMix64: a bijection in which every input bit affects every output bit. */
    private static long mix(long value) {
        long mixed = value + GOLDEN_RATIO;
        mixed = (mixed ^ mixed >>> 30) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ mixed >>> 27) * 0x94d049bb133111ebL;
        return mixed ^ mixed >>> 31;
    }

    /** Returns 0 unless the text is a decimal number that fits into a long, with or without white space around it. */
    private static long parseMillis(ByteBuffer text, int from, int length) {
        int at = from;
        int end = from + length;
        while (at < end && Character.isWhitespace(text.get(at))) {
            at++;
        }
        while (at < end && Character.isWhitespace(text.get(end - 1))) {
            end--;
        }
        long millis = 0;
        for (; at < end; at++) {
            int digit = text.get(at) - '0';
            if (digit < 0 || digit > 9 || millis > (Long.MAX_VALUE - digit) / 10) {
                return 0;
            }
            millis = millis * 10 + digit;
        }
        return millis;
    }
}
