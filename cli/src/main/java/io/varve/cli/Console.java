// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;

/**
 * A command's standard streams and environment. Text is UTF-8 regardless of the locale. Commands write only to these streams, so that tests can run
 * them in-process. {@link #err()} is thread-safe, and {@link #out()} is confined to the thread of the command.
 *
 * @param terminals the numbers of the file descriptors that are terminals; the launcher passes them because a JVM cannot test a single descriptor
 */
public record Console(
        InputStream in, OutputStream out, PrintStream err, String terminals, Map<String, String> environment) {

    private static final int BUFFER_BYTES = 64 * 1024;

    /** Returns the streams of this process. Output is buffered: flush before waiting. */
    public static Console ofProcess() {
        return new Console(
                new FileInputStream(FileDescriptor.in),
                new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), BUFFER_BYTES),
                new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8),
                System.getProperty("varve.terminals", ""),
                System.getenv());
    }

    /** Writes text and a line feed to standard output and flushes. */
    public void println(String line) {
        print(line + "\n");
    }

    public void print(String text) {
        try {
            out.write(text.getBytes(StandardCharsets.UTF_8));
            out.flush();
        } catch (IOException e) {
            throw new OutputClosed(e);
        }
    }

    /** Replaces the last line of standard error, which must be a terminal. Empty text erases it. */
    public void redraw(String text) {
        err.print("\r\u001b[K" + text);
        err.flush();
    }

    /** Writes a line to standard error about something that the user may not expect. */
    public void note(String text) {
        err.println("note: " + text);
    }

    /** Returns whether the command can prompt the user. */
    public boolean canAsk() {
        return terminals.contains("0") && terminals.contains("2");
    }

    public boolean inputIsTerminal() {
        return terminals.contains("0");
    }

    /** Returns whether standard error is a terminal on which a progress line can overwrite itself. */
    public boolean showsProgress() {
        return terminals.contains("2") && !"dumb".equals(environment.get("TERM"));
    }

    /** Returns whether standard error may be coloured. NO_COLOR (no-color.org) disables colours. */
    public boolean takesColour() {
        String noColour = environment.get("NO_COLOR");
        return showsProgress() && (noColour == null || noColour.isEmpty());
    }

    /** Returns an environment variable. An empty value counts as absent. */
    public Optional<String> variable(String name) {
        return Optional.ofNullable(environment.get(name)).filter(value -> !value.isEmpty());
    }

    /** Thrown when standard output cannot be written. A closed pipe, as in {@code varve consume t | head -1}, is not reported as a failure. */
    public static final class OutputClosed extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public OutputClosed(IOException cause) {
            super(cause);
        }

        /** Returns whether the reading process closed the pipe. */
        boolean isBrokenPipe() {
            return why().contains("Broken pipe");
        }

        String why() {
            Throwable cause = getCause();
            return cause == null ? "" : String.valueOf(cause.getMessage());
        }
    }
}
