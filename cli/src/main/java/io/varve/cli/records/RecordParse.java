// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import com.google.common.primitives.Bytes;
import io.varve.client.Header;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses one record, or one of its headers, according to an input format. Confined to one call. */
final class RecordParse {
    private static final int NULL = -1;
    private static final int UNKNOWN = -2;
    /** Far above what fits into a record. */
    private static final int MAX_HEADERS = 1 << 20;

    private final InputFormat format;
    private final long number;
    private final ByteScanner scanner;

    private byte @Nullable [] key;
    private byte @Nullable [] value;
    private @Nullable Integer partition;
    private @Nullable Long timestampMillis;
    private int keyLength = UNKNOWN;
    private int valueLength = UNKNOWN;
    private int headerCount;
    private final List<Header> headers = new ArrayList<>();

    /** @param number the record's number in the input, starting at 1 */
    RecordParse(InputFormat format, long number, ByteScanner scanner) {
        this.format = format;
        this.number = number;
        this.scanner = scanner;
    }

    RecordSource.InputRecord record() throws IOException {
        read(true);
        return new RecordSource.InputRecord(key, value, partition, timestampMillis, headers, 0);
    }

    private Header header() throws IOException {
        read(false);
        if (key == null) {
            throw invalid("a header has no name");
        }
        try {
            return RecordSource.header(
                    StandardCharsets.UTF_8
                            .newDecoder()
                            .decode(ByteBuffer.wrap(key))
                            .toString(),
                    value);
        } catch (CharacterCodingException e) {
            throw invalid("the name of a header is not UTF-8");
        }
    }

    /** @param whole whether the end of the input may stand for the last delimiter */
    private void read(boolean whole) throws IOException {
        List<FormatToken> tokens = format.tokens();
        for (int i = 0; i < tokens.size(); i++) {
            boolean last = i + 1 == tokens.size();
            if (tokens.get(i) instanceof FormatToken.Literal literal) {
                skip(literal, whole && last);
                continue;
            }
            FormatToken.Field field = (FormatToken.Field) tokens.get(i);
            int length = field.letter() == 'k' ? keyLength : field.letter() == 'v' ? valueLength : UNKNOWN;
            if (field.letter() == 'h') {
                readHeaders();
            } else if (length != UNKNOWN) {
                set(field, length == NULL ? null : exactly(length, field));
            } else if (last) {
                set(field, scanner.rest());
            } else {
                set(
                        field,
                        upTo(
                                ((FormatToken.Literal) tokens.get(i + 1)).bytes(),
                                field,
                                whole && i + 2 == tokens.size()));
                i++;
            }
        }
    }

    private void readHeaders() throws IOException {
        InputFormat each = format.header();
        for (int i = 0; i < headerCount && each != null; i++) {
            headers.add(new RecordParse(each, number, scanner).header());
        }
    }

    private byte[] upTo(byte[] delimiter, FormatToken.Field field, boolean orEnd) throws IOException {
        byte[] content = scanner.until(delimiter);
        if (!orEnd && (!scanner.sawDelimiter() || containsTerminator(content))) {
            throw invalid("the record ends before the delimiter after " + field.text());
        }
        return content;
    }

    /** Detects a terminator in a field, so that a line without its delimiter does not swallow the next. Such keys need a length (%K). */
    private boolean containsTerminator(byte[] content) {
        return format.ends().stream().anyMatch(end -> Bytes.indexOf(content, end) >= 0);
    }

    private void set(FormatToken.Field field, byte @Nullable [] content) throws IOException {
        switch (field.letter()) {
            case 'k' -> key = content;
            case 'v' -> value = content;
            case 'K' -> keyLength = (int) number(field, content, NULL, ByteScanner.MAX_FIELD_BYTES);
            case 'V' -> valueLength = (int) number(field, content, NULL, ByteScanner.MAX_FIELD_BYTES);
            case 'H' -> headerCount = (int) number(field, content, 0, MAX_HEADERS);
            case 'p' -> partition = (int) number(field, content, 0, Integer.MAX_VALUE);
            case 'd' -> timestampMillis = number(field, content, 0, Long.MAX_VALUE);
            default -> throw new IllegalStateException(field.text());
        }
    }

    private long number(FormatToken.Field field, byte @Nullable [] content, long min, long max) throws IOException {
        String digits = content == null ? "" : new String(content, StandardCharsets.ISO_8859_1).strip();
        try {
            long parsed = Long.parseLong(digits);
            if (parsed >= min && parsed <= max) {
                return parsed;
            }
        } catch (NumberFormatException e) {
            // The exception below covers this case too.
        }
        throw invalid("'" + digits + "' is not a number for " + field.text() + " (" + min + " to " + max + ")");
    }

    private byte[] exactly(int length, FormatToken.Field field) throws IOException {
        try {
            return scanner.exactly(length);
        } catch (EOFException e) {
            throw invalid("the input ends within the " + length + " bytes of " + field.text());
        }
    }

    /** Consumes a literal that begins the format or follows a sized field. With {@code orEnd}, the input may end instead. */
    private void skip(FormatToken.Literal literal, boolean orEnd) throws IOException {
        if (orEnd && scanner.atEnd()) {
            return;
        }
        byte[] found;
        try {
            found = scanner.exactly(literal.bytes().length);
        } catch (EOFException e) {
            throw invalid("the input ends within a delimiter");
        }
        if (!Arrays.equals(found, literal.bytes())) {
            throw invalid("a delimiter is missing at the position that the lengths indicate");
        }
    }

    private RecordSource.InvalidInputException invalid(String what) {
        return new RecordSource.InvalidInputException(
                "record " + number + " does not match the format '" + format + "': " + what);
    }
}
