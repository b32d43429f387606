// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.varve.cli.Console;
import io.varve.cli.VarveCommand;
import io.varve.it.process.Commands;
import io.varve.it.process.NodeProcess;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Runs the launcher script of this checkout. Immutable. */
final class Varve {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final Path script;
    private final Path workDirectory;
    private final Map<String, String> environment;
    private final boolean inProcess;

    /**
     * What a command wrote and how it ended.
     *
     * @param err without the words on what it waits for, which come on a busy machine only
     */
    record Ended(int exitCode, byte[] out, String err, Duration took) {
        String text() {
            return new String(out, StandardCharsets.UTF_8);
        }
    }

    private Varve(Path script, Path workDirectory, Map<String, String> environment, boolean inProcess) {
        this.script = script;
        this.workDirectory = workDirectory;
        this.environment = environment;
        this.inProcess = inProcess;
    }

    /** Commands with this directory as their current one. */
    static Varve in(Path workDirectory) {
        // The build that runs this test has just made the jars: a build inside it would fight with it.
        return new Varve(
                launcher(),
                workDirectory,
                Map.of(
                        "VARVE_BUILD",
                        "never",
                        "VARVE_JAVA_OPTS",
                        NodeProcess.C1_ONLY,
                        "XDG_CONFIG_HOME",
                        workDirectory.resolve("config").toString()),
                false);
    }

    static Path launcher() {
        return Path.of(System.getProperty("varve.sources"), "varve");
    }

    Varve with(String variable, String value) {
        Map<String, String> more = new LinkedHashMap<>(environment);
        more.put(variable, value);
        return new Varve(script, workDirectory, more, inProcess);
    }

    /**
     * Runs the commands in the test's JVM, which saves each of them two CPU seconds. This does not suit a command that uses
     * relative paths, starts a process or is run by the node's jar, nor a test of the real standard streams.
     */
    Varve inProcess() {
        return new Varve(script, workDirectory, environment, true);
    }

    /** The same through another path to the script. */
    Varve through(Path link) {
        return new Varve(link, workDirectory, environment, false);
    }

    Ended run(String... arguments) throws IOException {
        return feed(new byte[0], arguments);
    }

    /** Runs a command that must succeed; returns what it wrote to standard output. */
    byte[] ok(String... arguments) throws IOException {
        Ended ended = run(arguments);
        if (ended.exitCode() != 0) {
            throw new IOException(List.of(arguments) + " ended with " + ended.exitCode() + ": " + ended.err());
        }
        return ended.out();
    }

    /** Runs a command that must succeed; returns its standard output as text. */
    String text(String... arguments) throws IOException {
        return new String(ok(arguments), StandardCharsets.UTF_8);
    }

    /** Runs a command with these bytes as its standard input. */
    Ended feed(byte[] input, String... arguments) throws IOException {
        return inProcess ? call(input, arguments) : launch(input, arguments);
    }

    private Ended call(byte[] input, String... arguments) {
        long began = System.nanoTime();
        var out = new ByteArrayOutputStream();
        var err = new ByteArrayOutputStream();
        var console = new Console(
                new ByteArrayInputStream(input),
                out,
                new PrintStream(err, true, StandardCharsets.UTF_8),
                "",
                environment);
        int exitCode = assertTimeoutPreemptively(TIMEOUT, () -> VarveCommand.run(console, arguments));
        return ended(exitCode, out.toByteArray(), err.toByteArray(), began);
    }

    private Ended launch(byte[] input, String... arguments) throws IOException {
        long began = System.nanoTime();
        Process process = start(arguments);
        CompletableFuture<byte[]> out = Commands.drain(process.getInputStream());
        CompletableFuture<byte[]> err = Commands.drain(process.getErrorStream());
        try (OutputStream in = process.getOutputStream()) {
            in.write(input);
        } catch (IOException e) {
            // It ended without reading: its exit code says whether that was right.
        }
        if (!Commands.endsWithin(process, TIMEOUT)) {
            throw new IOException(List.of(arguments) + " takes more than " + TIMEOUT);
        }

        return ended(process.exitValue(), out.join(), err.join(), began);
    }

    private static Ended ended(int exitCode, byte[] out, byte[] err, long beganNanos) {
        Duration took = Duration.ofNanos(System.nanoTime() - beganNanos);
        String told = new String(err, StandardCharsets.UTF_8).replaceAll("(?m)^waiting for .*\\R", "");
        return new Ended(exitCode, out, told, took);
    }

    Process start(String... arguments) throws IOException {
        List<String> command = new ArrayList<>();
        command.add(script.toString());
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command).directory(workDirectory.toFile());
        builder.environment().putAll(environment);
        return builder.start();
    }
}
