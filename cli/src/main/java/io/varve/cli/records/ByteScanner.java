// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.record.Sizes;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Splits a stream of bytes at delimiters or by length. Bytes are never decoded. Confined to one thread.
 */
final class ByteScanner {
    /** Exceeds the record size limit of any topic, and keeps a file without line feeds from filling the heap. */
    static final int MAX_FIELD_BYTES = 64 << 20;

    /** While the buffer doubles, the heap holds both arrays. */
    private static final long MAX_BUFFER_BYTES =
            Math.min(MAX_FIELD_BYTES, Long.highestOneBit(Runtime.getRuntime().maxMemory() / 3));

    private final InputStream in;
    // Invariant: 0 <= start <= end <= buffer.length; unread bytes are buffer[start, end).
    private byte[] buffer = new byte[128 << 10];
    private int start;
    private int end;
    // The index at which reaches() found the delimiter, or -1 if the stream ended first.
    private int found;
    private boolean sawDelimiter;

    ByteScanner(InputStream in) {
        this.in = in;
    }

    /** Returns whether the input is exhausted. Blocks until a byte arrives or the stream ends. */
    boolean atEnd() throws IOException {
        return start == end && !fill();
    }

    /** Returns the bytes before the delimiter, and consumes the delimiter too. Returns all remaining bytes if there is no delimiter. */
    byte[] until(byte[] delimiter) throws IOException {
        sawDelimiter = reaches(delimiter);
        return sawDelimiter ? take(found - start, delimiter.length) : take(end - start, 0);
    }

    /** Returns whether the remaining input contains the delimiter. Buffers the input until that is known, and consumes nothing. */
    boolean reaches(byte[] delimiter) throws IOException {
        int searched = 0;
        do {
            found = find(delimiter, start + searched);
            // The delimiter may have begun in the last bytes seen.
            searched = Math.max(0, end - start - delimiter.length + 1);
        } while (found < 0 && fill());
        return found >= 0;
    }

    /** Returns a view of the buffered, unconsumed bytes. The caller must not modify it, and it is valid only until the next call. */
    ByteBuffer ahead() {
        return ByteBuffer.wrap(buffer, start, end - start).slice();
    }

    /** Returns whether the last call of {@link #until} found the delimiter. */
    boolean sawDelimiter() {
        return sawDelimiter;
    }

    /** Reads everything up to the end of the stream. */
    byte[] rest() throws IOException {
        boolean more = true;
        while (more) {
            more = fill();
        }
        return take(end - start, 0);
    }

    /**
     * Reads exactly this many bytes.
     *
     * @throws EOFException if the stream ends first
     */
    byte[] exactly(int length) throws IOException {
        while (end - start < length) {
            if (!fill()) {
                throw new EOFException();
            }
        }
        return take(length, 0);
    }

    private byte[] take(int length, int skipped) {
        byte[] taken = Arrays.copyOfRange(buffer, start, start + length);
        start += length + skipped;
        return taken;
    }

    private int find(byte[] delimiter, int from) {
        byte first = delimiter[0];
        for (int i = from; i <= end - delimiter.length; i++) {
            if (buffer[i] == first
                    && (delimiter.length == 1
                            || Arrays.equals(buffer, i, i + delimiter.length, delimiter, 0, delimiter.length))) {
                return i;
            }
        }
        return -1;
    }

    /** Reads at least one more byte. Returns false at the end of the stream. */
    private boolean fill() throws IOException {
        if (start > 0) {
            System.arraycopy(buffer, start, buffer, 0, end - start);
            end -= start;
            start = 0;
        }
        if (end == buffer.length) {
            if (end >= MAX_BUFFER_BYTES) {
                throw new RecordSource.InvalidInputException(
                        "a record is longer than " + Sizes.of(MAX_BUFFER_BYTES)
                                + ", so the delimiter is probably wrong",
                        "see the formats in varve produce --help"
                                + (end < MAX_FIELD_BYTES
                                        ? "; for records of up to " + Sizes.of(MAX_FIELD_BYTES)
                                                + ", set VARVE_JAVA_OPTS=-Xmx512m"
                                        : ""));
            }
            buffer = Arrays.copyOf(buffer, buffer.length * 2);
        }
        int read = in.read(buffer, end, buffer.length - end);
        if (read <= 0) {
            return false;
        }
        end += read;
        return true;
    }
}
