// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/** Consoles without input or environment variables. */
public final class Consoles {
    private Consoles() {}

    public static Console silent() {
        return writingTo(OutputStream.nullOutputStream(), OutputStream.nullOutputStream());
    }

    public static Console withErrorsTo(OutputStream err) {
        return writingTo(OutputStream.nullOutputStream(), err);
    }

    public static Console writingTo(OutputStream out, OutputStream err) {
        return new Console(
                InputStream.nullInputStream(), out, new PrintStream(err, true, StandardCharsets.UTF_8), "", Map.of());
    }
}
