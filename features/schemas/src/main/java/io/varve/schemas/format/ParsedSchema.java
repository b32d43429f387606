// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.format;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.SchemaTextFormat;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A valid schema. Whatever the input, a method stays within {@link SchemaLimits} and throws only {@link FormatException}. It may take
 * milliseconds, so it must not run on an event loop (R11). <i>Thread-safe.</i>
 */
public interface ParsedSchema {
    /**
     * Returns the text to store and to compare. It does not depend on white space, line ends, a byte order mark or comments, and parsing and
     * printing it again gives the same text.
     *
     * @param normalize whether to sort everything whose order has no meaning
     */
    String print(boolean normalize);

    /**
     * Returns a text that is equal for two schemas that a serializer cannot tell apart, such as a stored version and the form in which a generated
     * class sends it. It is never stored.
     */
    default String fingerprint() {
        return print(true);
    }

    /** Returns the text in this form, or null if the form does not apply to the language. */
    @Nullable
    String format(SchemaTextFormat format);

    /**
     * Returns why a reader with this schema cannot read all that a writer may write; empty if it can. Each clause names a field by its path, and
     * calls the two schemas by the given names, such as "the new schema" and "version 3".
     *
     * @param writer a schema of the same language
     */
    List<String> problemsReading(ParsedSchema writer, String readerName, String writerName);

    /**
     * Returns the changes that {@link #problemsReading} accepts, as Confluent's registry does, although the reader then gets a wrong value or fails.
     * The clauses have the same form.
     */
    default List<String> warningsReading(ParsedSchema writer, String readerName, String writerName) {
        return List.of();
    }

    /**
     * Converts what follows the id in a key or value to JSON on one line.
     *
     * @param warning receives a clause that says why the result may differ from what the producer meant
     */
    String decode(ByteString payload, Consumer<String> warning);

    default String decode(ByteString payload) {
        return decode(payload, warning -> {});
    }

    /**
     * Converts JSON to what follows the id in a key or value.
     *
     * @param messageType the name of a Protobuf message; empty for the first one
     */
    ByteString encode(String json, String messageType);

    /** Estimates the heap that the schema takes beyond its text; 0 if that is proportional to the text. */
    default int heapBytes() {
        return 0;
    }
}
