// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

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

    private final Charset charset;
    private final Reader decoded;
    private char previous = '\n';
    private long line = 1;
    private boolean invalid;
    private long recordLine = 1;
    private int recordChars;

    /** @param declared the encoding of input without a byte-order mark, or null to detect a form of Unicode */
    TextInput(InputStream in, @Nullable Charset declared) throws IOException {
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
        if (invalid) {
            throw new InvalidInputException(
                    "line " + line + " is not valid " + charset,
                    "name the encoding with --encoding; Excel's is windows-1252 in Western Europe and the Americas");
        }
        if (recordChars > MAX_RECORD_CHARS) {
            throw new InvalidInputException(
                    "line " + recordLine + " begins a record of more than " + Units.grouped(MAX_RECORD_CHARS)
                            + " characters",
                    "look there for a quote or a bracket that is not closed");
        }
        int read = decoded.read(target, offset, Math.min(length, CHUNK_CHARS));
        int end = offset;
        for (int i = offset; i < offset + read && !invalid; i++) {
            char next = target[i];
            invalid = next == INVALID;
            // Concatenated files have a byte-order mark each, and DOS tools end a file with Ctrl-Z.
            boolean mark = (next == '\ufeff' || next == '\u001a') && (previous == '\n' || previous == '\r');
            if (!invalid && !mark) {
                line += next == '\r' || (next == '\n' && previous != '\r') ? 1 : 0;
                target[end++] = next;
                previous = next;
            }
        }
        recordChars += read;
        return read <= 0 ? read : end > offset ? end - offset : read(target, offset, length);
    }

    @Override
    public void close() throws IOException {
        decoded.close();
    }
}
