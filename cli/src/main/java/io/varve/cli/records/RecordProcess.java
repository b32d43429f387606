// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.cli.CommandFailure;
import io.varve.cli.Units;
import io.varve.client.ConsumerRecord;
import io.varve.client.Delivery;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A shell command that processes one record in each run. The record reaches it through standard input and the environment, and never through the
 * command line. It shares the output streams of this process. Thread-safe.
 */
final class RecordProcess {
    /** How a shell reports a program that SIGPIPE has ended. */
    static final int BROKEN_PIPE_EXIT_CODE = 141;

    private static final String SHELL = "/bin/sh";
    private static final String PREFIX = "VARVE_RECORD_";

    /** Linux starts no program with a variable of more than 128 KiB. */
    private static final int MAX_KEY_BYTES = 64 << 10;

    /** How long a command has between SIGTERM and SIGKILL. */
    private static final Duration KILL_DELAY = Duration.ofSeconds(5);

    private final String command;
    private final Input input;
    private final @Nullable Duration timeout;
    /** The processes that were sent SIGTERM, by their shell. */
    private final Map<Process, List<ProcessHandle>> ending = new ConcurrentHashMap<>();

    private final AtomicLong runs = new AtomicLong();
    private final Set<Process> running = ConcurrentHashMap.newKeySet();

    /** Writes a record to a command's standard input. */
    interface Input {
        Input VALUE = (record, out) -> {
            byte[] value = record.record().value();
            if (value != null) {
                out.write(value);
            }
        };

        void write(ReadRecord record, OutputStream out) throws IOException;
    }

    RecordProcess(String command) {
        this(command, Input.VALUE, null);
    }

    /** @param timeout null if a run may take any time */
    RecordProcess(String command, Input input, @Nullable Duration timeout) {
        this.command = command;
        this.input = input;
        this.timeout = timeout;
    }

    /** Returns whether this is how a shell reports SIGINT or SIGTERM. */
    static boolean isStopSignal(int exitCode) {
        return exitCode == 130 || exitCode == 143;
    }

    /** Returns whether this is how a shell reports a program that is missing or not executable. */
    static boolean isShellFailure(int exitCode) {
        return exitCode == 126 || exitCode == 127;
    }

    /** Has the shell parse the command without running it, because a syntax error would fail every record. */
    void check() throws InterruptedException {
        try {
            // The command goes to standard input, because older versions of dash run that of -c in spite of -n.
            Process shell =
                    new ProcessBuilder(SHELL, "-n").redirectErrorStream(true).start();
            feed(shell, command.getBytes(StandardCharsets.UTF_8));
            String complaint = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (shell.waitFor() != 0) {
                throw CommandFailure.usage(
                        "the shell cannot parse the command of --exec: " + complaint.strip(),
                        "write it for " + SHELL + ", or put it into a script");
            }
        } catch (IOException e) {
            throw CommandFailure.usage(
                    "--exec cannot start a shell: " + e.getMessage(), "run the worker where " + SHELL + " exists");
        }
    }

    /**
     * Returns the exit code.
     *
     * @throws TimeoutException if the command took too long, and has been ended
     */
    int run(String queue, Delivery<byte[], byte[]> delivery)
            throws IOException, InterruptedException, TimeoutException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        input.write(ReadRecord.of(delivery, runs.getAndIncrement()), bytes);
        ProcessBuilder builder = new ProcessBuilder(SHELL, "-c", command)
                .redirectOutput(ProcessBuilder.Redirect.INHERIT)
                .redirectError(ProcessBuilder.Redirect.INHERIT);
        describe(queue, delivery, builder.environment());
        Process process = builder.start();
        running.add(process);
        // The timer runs on another thread, because a command that does not read its input blocks this one.
        CompletableFuture<Boolean> isInTime = new CompletableFuture<>();
        if (timeout != null) {
            var unused = isInTime.completeOnTimeout(false, timeout.toMillis(), TimeUnit.MILLISECONDS)
                    .thenRun(() -> terminate(process));
        }
        try {
            feed(process, bytes.toByteArray());
            int exitCode = process.waitFor();
            if (!isInTime.complete(true) && timeout != null && exitCode != 0) {
                throw new TimeoutException(
                        "the command ran for longer than the --job-timeout of " + Units.span(timeout.toMillis()));
            }
            return exitCode;
        } finally {
            isInTime.complete(true);
            running.remove(process);
            terminate(process);
            awaitEnded(process);
        }
    }

    /** Waits for terminated processes, because a job that outlives its shell must not overlap with the next delivery of its record. */
    private void awaitEnded(Process shell) {
        List<ProcessHandle> all = ending.remove(shell);
        if (all != null) {
            CompletableFuture.allOf(all.stream().map(ProcessHandle::onExit).toArray(CompletableFuture<?>[]::new))
                    .thenApply(ended -> true)
                    .completeOnTimeout(false, KILL_DELAY.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
            all.forEach(ProcessHandle::destroyForcibly);
        }
    }

    private static void feed(Process process, byte[] input) {
        try (OutputStream in = process.getOutputStream()) {
            in.write(input);
        } catch (IOException e) {
            // A process need not read its input; its exit code decides.
        }
    }

    /** Sends SIGTERM, and later SIGKILL, to the commands that are still running and to their children. */
    void terminateAll() {
        running.forEach(this::terminate);
    }

    private void terminate(Process process) {
        if (process.isAlive()) {
            // The shell ends first, or it would continue with its next command.
            List<ProcessHandle> all = Stream.concat(Stream.of(process.toHandle()), process.descendants())
                    .toList();
            ending.putIfAbsent(process, all);
            all.forEach(ProcessHandle::destroy);
            CompletableFuture.delayedExecutor(KILL_DELAY.toMillis(), TimeUnit.MILLISECONDS)
                    .execute(() -> all.forEach(ProcessHandle::destroyForcibly));
        }
    }

    private static void describe(String queue, Delivery<byte[], byte[]> delivery, Map<String, String> environment) {
        ConsumerRecord<byte[], byte[]> record = delivery.record();
        // This process may itself have been started by --exec, and the command must not inherit that record's key.
        environment.keySet().removeIf(name -> name.startsWith(PREFIX));
        environment.put(PREFIX + "QUEUE", queue);
        environment.put(PREFIX + "TOPIC", record.topic());
        environment.put(PREFIX + "PARTITION", Integer.toString(record.partition()));
        environment.put(PREFIX + "OFFSET", Long.toString(record.offset()));
        environment.put(PREFIX + "TIMESTAMP", Long.toString(record.timestampMs()));
        environment.put(PREFIX + "DELIVERY_COUNT", Integer.toString(delivery.deliveryCount()));
        byte[] key = record.key();
        if (key != null && key.length <= MAX_KEY_BYTES) {
            environment.put(PREFIX + "KEY_BASE64", Base64.getEncoder().encodeToString(key));
            String text = new String(key, StandardCharsets.UTF_8);
            if (text.indexOf('\0') < 0 && Arrays.equals(key, text.getBytes(StandardCharsets.UTF_8))) {
                environment.put(PREFIX + "KEY", text);
            }
        }
    }
}
