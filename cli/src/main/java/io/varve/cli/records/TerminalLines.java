// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/**
 * Reads input from a terminal. The kernel silently truncates a terminal line to 4,095 bytes, so a line of exactly that length is refused.
 * Confined to one thread.
 */
final class TerminalLines extends FilterInputStream {
    private static final int MAX_LINE_BYTES = 4_095;

    private int lineBytes;

    TerminalLines(InputStream terminal) {
        super(terminal);
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        int read = super.read(target, offset, length);
        for (int i = offset; i < offset + read; i++) {
            if (target[i] == '\n' && lineBytes == MAX_LINE_BYTES) {
                throw new RecordSource.InvalidInputException(
                        "a line reached the terminal's limit of 4,095 bytes, and the terminal discards anything beyond it",
                        "write the records to a file, and use --from-file FILE");
            }
            lineBytes = target[i] == '\n' ? 0 : lineBytes + 1;
        }
        return read;
    }
}
