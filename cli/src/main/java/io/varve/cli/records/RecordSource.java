// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.client.Header;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Supplies the records to produce. Confined to one thread. */
interface RecordSource extends AutoCloseable {
    /** Returns the next record, or null when there are no more. */
    @Nullable
    InputRecord next() throws IOException;

    /** Releases what the source has created, which excludes its input. */
    @Override
    default void close() {}

    /**
     * A record read from input; the arrays belong to the caller.
     *
     * @param partition null where the input names none
     * @param timestampMillis null where the input names none
     * @param line the line on which the record begins, or 0 where the format does not count lines
     */
    record InputRecord(
            byte @Nullable [] key,
            byte @Nullable [] value,
            @Nullable Integer partition,
            @Nullable Long timestampMillis,
            List<Header> headers,
            long line) {
        static InputRecord ofLine(long line, byte @Nullable [] key, byte[] value) {
            return new InputRecord(key, value, null, null, List.of(), line);
        }
    }

    /** Creates a header. NullAway cannot see from the compiled class that the value may be null. */
    @SuppressWarnings("NullAway")
    static Header header(String name, byte @Nullable [] value) {
        return new Header(name, value);
    }

    /** Thrown when the input does not match its format. The message is for the user and names the record. */
    final class InvalidInputException extends IOException {
        private static final long serialVersionUID = 1L;

        private final String hint;

        InvalidInputException(String message) {
            this(message, "see the formats in varve produce --help");
        }

        /** @param hint the remedy to suggest to the user */
        InvalidInputException(String message, String hint) {
            super(message);
            this.hint = hint;
        }

        String hint() {
            return hint;
        }
    }
}
