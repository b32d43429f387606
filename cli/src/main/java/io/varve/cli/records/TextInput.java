// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.cli.EncodingOption;
import io.varve.cli.InputFile;
import io.varve.cli.Units;
import io.varve.cli.records.RecordSource.InvalidInputException;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.SequenceInputStream;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import org.jspecify.annotations.Nullable;

/**
 * Decodes input for a parser, and bounds how much the parser reads for one record. Invalid bytes are refused instead of being read in another
 * encoding, because a stored record cannot be corrected. Confined to one thread.
 */
final class TextInput extends Reader {
    static final int MAX_RECORD_CHARS = 16_000_000;
    static final int CHUNK_CHARS = 8192;
    /** This noncharacter marks invalid bytes. A decoder that throws would lose the text before them, and with it the line number. */
    private static final char INVALID = '\uffff';

    private static final char MARK = '\ufeff';
    private static final char CTRL_Z = '\u001a';

    private final Charset charset;
    private final Reader decoded;
    private char previous = '\n';
    private long line = 1;
    /** What ended the text on the current line, if anything has. */
    private @Nullable String invalid;

    private long recordLine = 1;
    private int recordChars;

    TextInput(InputStream in, Charset declared) throws IOException {
        byte[] start = new DataInputStream(in).readNBytes(4);
        charset = InputFile.charset(start, "the input", declared);
        decoded = new InputStreamReader(
                new SequenceInputStream(new ByteArrayInputStream(start), in),
                charset.newDecoder()
                        .onMalformedInput(CodingErrorAction.REPLACE)
                        .onUnmappableCharacter(CodingErrorAction.REPLACE)
                        .replaceWith(String.valueOf(INVALID)));
    }

    void beginRecord(long firstLine) {
        recordLine = firstLine;
        recordChars = 0;
    }

    @Override
    public int read(char[] target, int offset, int length) throws IOException {
        if (invalid != null) {
            throw new InvalidInputException(
                    "the input is not %s text (line %d has %s)".formatted(charset, line, invalid), EncodingOption.HINT);
        }
        if (recordChars > MAX_RECORD_CHARS) {
            throw new InvalidInputException(
                    "line " + recordLine + " begins a record of more than " + Units.grouped(MAX_RECORD_CHARS)
                            + " characters",
                    "look there for a quote or a bracket that is not closed");
        }
        int read = decoded.read(target, offset, Math.min(length, CHUNK_CHARS));
        int end = offset;
        for (int i = offset; i < offset + read && invalid == null; ) {
            int plain = i;
            while (i < offset + read && target[i] > CTRL_Z && target[i] < MARK) {
                i++;
            }
            if (i > plain) {
                System.arraycopy(target, plain, target, end, i - plain);
                end += i - plain;
                previous = target[end - 1];
            } else if (accepts(target[i++])) {
                target[end++] = previous;
            }
        }
        recordChars += read;
        return read <= 0 ? read : end > offset ? end - offset : read(target, offset, length);
    }

    /** Checks a character that may end a line or the text, and returns whether it belongs to the text. */
    private boolean accepts(char next) {
        // UTF-16 without a mark is valid UTF-8, with a NUL beside each letter.
        invalid = next == INVALID ? "an invalid byte" : next == 0 ? "a NUL character" : null;
        // Concatenated files have a byte-order mark each, and DOS tools end a file with Ctrl-Z.
        if (invalid != null || ((next == MARK || next == CTRL_Z) && (previous == '\n' || previous == '\r'))) {
            return false;
        }
        line += next == '\r' || (next == '\n' && previous != '\r') ? 1 : 0;
        previous = next;
        return true;
    }

    @Override
    public void close() throws IOException {
        decoded.close();
    }
}
