// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A compiled format string that splits the input of {@code produce} into records.
 *
 * <pre>
 * %k key  %v value  %p partition  %d timestamp in ms  %K %V length in bytes of the key or value that follows
 * %H number of the headers that follow  %h{...} how each of them is written, with %k %v %K %V
 * </pre>
 *
 * A field without a length ends at the literal that follows it, the last one at the end of the input. A length of -1 is
 * that of null. The line format {@code %v\n} is the default: a line is a record, a carriage return belongs to it, and what
 * follows the last line feed is a record too unless it is empty. Immutable.
 */
final class InputFormat {
    static final InputFormat LINES = parse("%v\\n");

    private static final String RECORD_FIELDS = "kvpdKVHh";
    private static final String HEADER_FIELDS = "kvKV";

    private final String text;
    private final List<FormatToken> tokens;
    private final List<byte[]> ends;
    private final boolean splitsText;
    private final @Nullable InputFormat header;

    /** @param outerEnds null for the format of a record; for that of a header, the terminators of the enclosing format */
    private InputFormat(String text, @Nullable List<byte[]> outerEnds) {
        this.text = text;
        this.tokens = FormatToken.parse(text);
        this.ends = new ArrayList<>(outerEnds == null ? List.of() : outerEnds);
        if (!tokens.isEmpty() && tokens.get(tokens.size() - 1) instanceof FormatToken.Literal end) {
            ends.add(end.bytes());
        }
        StringBuilder seen = new StringBuilder();
        InputFormat inner = null;
        boolean unsized = false;
        for (int i = 0; i < tokens.size(); i++) {
            if (!(tokens.get(i) instanceof FormatToken.Field field)) {
                continue;
            }
            check(field, outerEnds == null ? RECORD_FIELDS : HEADER_FIELDS);
            boolean sized = isSized(tokens, i);
            boolean last = i + 1 == tokens.size();
            if (field.letter() == 'h') {
                inner = new InputFormat(field.modifier(), ends);
            }
            if (!sized && (field.letter() == 'h' || (last ? outerEnds != null : isField(tokens.get(i + 1))))) {
                throw unterminated(text, field);
            }
            unsized |= !sized && (field.letter() == 'k' || field.letter() == 'v');
            seen.append(field.letter());
        }
        if (seen.indexOf("k") < 0 && seen.indexOf("v") < 0) {
            throw new InvalidFormatException("the format '" + text + "' reads neither %k nor %v");
        }
        if (seen.indexOf("H") >= 0 && inner == null) {
            throw new InvalidFormatException(
                    "the format '" + text + "' counts headers (%H) without reading them (%h{...})");
        }
        this.header = inner;
        this.splitsText = unsized && !ends.isEmpty();
    }

    /** @throws InvalidFormatException if the format is invalid */
    static InputFormat parse(String format) {
        return new InputFormat(format, null);
    }

    private static boolean isField(FormatToken token) {
        return token instanceof FormatToken.Field;
    }

    private static void check(FormatToken.Field field, String allowed) {
        if (allowed.indexOf(field.letter()) < 0) {
            throw new InvalidFormatException(
                    "unknown field " + field.text() + " in an input format: the valid fields are %k %v %p %d, %K %V,"
                            + " %H with %h{...} and %%, and inside the braces only %k %v %K %V");
        }
        if (field.letter() == 'h' && field.modifier().isEmpty()) {
            throw new InvalidFormatException(
                    "%h needs the format of a header in braces, for example %H %h{%K %V %k%v}");
        }
        if (field.letter() != 'h' && !field.modifier().isEmpty()) {
            throw new InvalidFormatException(field.text() + ": in an input format, only %h accepts braces");
        }
    }

    private static InvalidFormatException unterminated(String format, FormatToken.Field field) {
        String remedy = field.letter() == 'h'
                ? "the number of headers before it (%H)"
                : "a delimiter after it, or its length before it (%K, %V)";
        return new InvalidFormatException(
                "the format '" + format + "' does not say where " + field.text() + " ends: put " + remedy);
    }

    /** Returns whether the length of this field, or the number of headers, precedes it in the format. */
    static boolean isSized(List<FormatToken> tokens, int at) {
        char letter = ((FormatToken.Field) tokens.get(at)).letter();
        return Character.isLowerCase(letter)
                && tokens.subList(0, at).stream()
                        .anyMatch(before -> before instanceof FormatToken.Field length
                                && length.letter() == Character.toUpperCase(letter));
    }

    List<FormatToken> tokens() {
        return tokens;
    }

    /** Returns the format of a header, or null if this format reads no headers. */
    @Nullable
    InputFormat header() {
        return header;
    }

    /** Returns the terminators of the record and, in a header's format, of the header. A field without a length cannot contain them. */
    List<byte[]> ends() {
        return ends;
    }

    @Override
    public String toString() {
        return text;
    }

    /** @param notices receives warnings about the input */
    RecordSource read(InputStream in, Consumer<String> notices) {
        ByteScanner scanner = new ByteScanner(in);
        return new RecordSource() {
            private long count;

            @Override
            public @Nullable InputRecord next() throws IOException {
                if (count == 0 && splitsText) {
                    TextCheck.of(scanner, ends.get(0), notices);
                }
                return scanner.atEnd() ? null : new RecordParse(InputFormat.this, ++count, scanner).record();
            }
        };
    }
}
