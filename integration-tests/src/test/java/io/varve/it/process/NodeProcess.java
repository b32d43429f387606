// SPDX-License-Identifier: Apache-2.0
package io.varve.it.process;

import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.varve.node.NodeMain;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import picocli.CommandLine;

/**
 * A node in a process of its own, started as a user's launcher starts it, but small and quick. Confined to one thread.
 */
public final class NodeProcess implements AutoCloseable {
    /** For short-lived processes: C2 would take a third of their CPU time, and they end before that pays off. */
    public static final String C1_ONLY = "-XX:TieredStopAtLevel=1";

    /** Three starts at once on a busy machine take most of a minute. */
    private static final Duration READY_TIMEOUT = Duration.ofSeconds(120);

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration POLL = Duration.ofMillis(25);
    private static final int LOG_LINES_SHOWN = 60;
    private static final int LINES_OF_AN_ERROR = 6;

    /** The checkout whose launcher runs nodes: its archive of their classes halves the work of each start. Empty outside of Maven's build. */
    private static final String SOURCES = System.getProperty("varve.sources", "");

    // The launcher's first run creates the start-up caches, which must not count against a node's deadlines.
    static {
        if (!SOURCES.isEmpty()) {
            try {
                Commands.run(
                        List.of(Path.of(SOURCES, "varve").toString(), "version"),
                        Map.of("VARVE_BUILD", "never", "JAVA_HOME", System.getProperty("java.home")));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private static final String MAIN = "io.varve.node.NodeMain";

    private static final List<String> SMALL_AND_QUICK = List.of(
            "-Xmx128m",
            "-XX:MaxDirectMemorySize=160m",
            "-XX:+UseSerialGC",
            C1_ONLY,
            "--enable-native-access=ALL-UNNAMED",
            "-Dsun.misc.unsafe.memory.access=allow",
            "-XX:-UsePerfData",
            "-XX:+ExitOnOutOfMemoryError");

    private static final List<String> FULL_SIZE = List.of("-Xms64m", "-Xmx256m", "-XX:MaxDirectMemorySize=256m");

    private final NodeFiles files;
    private final Process process;
    private final HttpClient http =
            HttpClient.newBuilder().sslContext(trustingAll()).build();

    private NodeProcess(NodeFiles files, Process process) {
        this.files = files;
        this.process = process;
    }

    /** Prepares the directories of a node that is alone, once. */
    public static void format(NodeFiles files) throws IOException {
        format(files, List.of("--standalone"));
    }

    /** Runs {@code node format} with these options, in this process. */
    public static void format(NodeFiles files, List<String> options) throws IOException {
        List<String> arguments = new ArrayList<>(
                List.of("format", "--config", files.writeConfiguration().toString()));
        arguments.addAll(options);
        StringWriter output = new StringWriter();
        int exitCode = new CommandLine(NodeMain.class)
                .setOut(new PrintWriter(output))
                .setErr(new PrintWriter(output))
                .execute(arguments.toArray(String[]::new));
        if (exitCode != 0) {
            throw new IOException(arguments + " ended with " + exitCode + ": " + output);
        }
    }

    /** Starts the process and returns at once. */
    public static NodeProcess launch(NodeFiles files) throws IOException {
        return launch(files, MAIN);
    }

    /** The same with another entry point, which takes the arguments of the node's own. */
    public static NodeProcess launch(NodeFiles files, String mainClass) throws IOException {
        return launch(files, mainClass, List.of());
    }

    /** As {@link #launch(NodeFiles)}, with the memory that the launcher gives a node. */
    public static NodeProcess launchAtFullSize(NodeFiles files) throws IOException {
        return launch(files, MAIN, FULL_SIZE);
    }

    /** As {@link #launch(NodeFiles)}, with the limits that the launcher derives from this {@code VARVE_MEMORY}. */
    static NodeProcess launchWithMemory(NodeFiles files, int memoryMib) throws IOException {
        String half = (memoryMib - 256) / 2 + "m";
        return launch(files, MAIN, List.of("-Xms64m", "-Xmx" + half, "-XX:MaxDirectMemorySize=" + half));
    }

    /** A file named hosts in the node's work directory replaces the system's name service for that node. */
    private static NodeProcess launch(NodeFiles files, String mainClass, List<String> jvmOptions) throws IOException {
        List<String> options = new ArrayList<>(jvmOptions);
        Path hosts = files.workDirectory().resolve("hosts");
        if (Files.exists(hosts)) {
            options.add("-Djdk.net.hosts.file=" + hosts);
        }
        List<String> command = command(mainClass, options);
        return launch(files, command, environment(options));
    }

    /** Starts the node through a launcher with 768 MiB, and with the JVM options of production instead of the quick ones. */
    static NodeProcess launchInstalled(NodeFiles files, Path launcher) throws IOException {
        return launch(
                files,
                List.of(launcher.toString(), "node"),
                Map.of("VARVE_MEMORY", "768m", "VARVE_BUILD", "never", "JAVA_HOME", System.getProperty("java.home")));
    }

    private static NodeProcess launch(NodeFiles files, List<String> program, Map<String, String> environment)
            throws IOException {
        List<String> command = new ArrayList<>(program);
        command.addAll(List.of("run", "--config", files.writeConfiguration().toString()));
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log(files).toFile()));
        builder.environment().putAll(environment);
        return new NodeProcess(files, builder.start());
    }

    /** Starts the process and returns when it takes requests. */
    public static NodeProcess start(NodeFiles files) throws IOException {
        NodeProcess node = launch(files);
        node.awaitReady();
        return node;
    }

    /** Returns when health says ready; fails when the process ends or two minutes are over. */
    public void awaitReady() throws IOException {
        if (!Pauses.until(READY_TIMEOUT, POLL, () -> isReady() || !process.isAlive()) || !process.isAlive()) {
            String why = process.isAlive() ? "not ready after " + READY_TIMEOUT : "ended with " + process.exitValue();
            kill();
            throw new IOException("the node is " + why + "; it said:\n" + logTail());
        }
    }

    public boolean isReady() {
        try {
            return get("/health/ready").statusCode() == 200;
        } catch (IOException e) {
            return false;
        }
    }

    /** What an operator's browser would get from the HTTP port. */
    public HttpResponse<String> get(String path, String... headers) throws IOException {
        String scheme = "on".equals(files.settings().get("security")) ? "https" : "http";
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create(scheme + "://127.0.0.1:" + files.httpPort() + path));
        if (headers.length > 0) {
            request.headers(headers);
        }
        try {
            return http.send(
                    request.timeout(Duration.ofSeconds(scheme.equals("https") ? 20 : 2))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    /** Authorities come and go while it runs. */
    private static SSLContext trustingAll() {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    public long pid() {
        return process.pid();
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /**
     * SIGSTOP; returns when no thread of the process executes its code. Those that are inside a call of the kernel finish it,
     * but do not see its result before {@link #thaw}.
     */
    public void freeze() throws IOException {
        if (!process.isAlive()) {
            throw new IOException(
                    "the node had ended by itself with " + process.exitValue() + "; it said:\n" + logTail());
        }
        Commands.run(List.of("kill", "-STOP", Long.toString(pid())));
        if (!Pauses.until(STOP_TIMEOUT, POLL, this::isFrozen)) {
            throw new IOException("process " + pid() + " still runs " + STOP_TIMEOUT + " after SIGSTOP");
        }
    }

    /** SIGCONT: it goes on as if no time had passed. */
    public void thaw() throws IOException {
        Commands.run(List.of("kill", "-CONT", Long.toString(pid())));
    }

    /** kill -9; returns when the process is gone. */
    public void kill() {
        process.destroyForcibly();
        process.onExit().join();
    }

    /** SIGTERM; returns at once. */
    public void terminate() {
        process.destroy();
    }

    /**
     * SIGTERM; returns the exit code.
     *
     * @throws IOException when it does not end in time
     */
    public int stop() throws IOException {
        process.destroy();
        if (!Commands.endsWithin(process, STOP_TIMEOUT)) {
            throw new IOException("the node ran on " + STOP_TIMEOUT + " after SIGTERM; it said:\n" + logTail());
        }
        return process.exitValue();
    }

    /** Returns the exit code when the process has ended by itself; fails when it runs on for two minutes. */
    public int awaitEnd() throws IOException {
        if (!Pauses.until(READY_TIMEOUT, POLL, () -> !process.isAlive())) {
            throw new IOException(
                    "process " + pid() + " still runs after " + READY_TIMEOUT + "; it said:\n" + logTail());
        }
        return process.exitValue();
    }

    /** Resident memory in KiB, as the kernel counts it. */
    public long residentKib() throws IOException {
        return Files.readAllLines(Path.of("/proc/" + pid() + "/status")).stream()
                .filter(line -> line.startsWith("VmRSS:"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .findFirst()
                .orElseThrow(() -> new IOException("process " + pid() + " has no VmRSS"));
    }

    /** What all processes with these files have said so far that an operator would have to act on, with the lines below. */
    public static List<String> errorLines(NodeFiles files) throws IOException {
        List<String> lines = Files.readAllLines(log(files));
        List<String> found = new ArrayList<>();
        for (int i = 0; i < lines.size(); i++) {
            if (lines.get(i).contains(" ERROR ") || lines.get(i).contains("LEAK:")) {
                found.add(String.join("\n", lines.subList(i, Math.min(lines.size(), i + LINES_OF_AN_ERROR))));
            }
        }
        return found;
    }

    @Override
    public void close() {
        if (process.isAlive()) {
            kill();
        }
    }

    /** Every thread is stopped (T), or waits for the disk inside the kernel (D). */
    private boolean isFrozen() {
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/" + pid() + "/task"))) {
            for (Path thread : threads) {
                String stat = Files.readString(thread.resolve("stat"));
                // The name before it is in parentheses, and may contain anything.
                char state = stat.charAt(stat.lastIndexOf(')') + 2);
                if (state != 'T' && state != 'D') {
                    return false;
                }
            }
            return true;
        } catch (IOException e) {
            return false; // a thread ended while we looked
        }
    }

    private String logTail() throws IOException {
        List<String> lines = Files.readAllLines(log(files));
        return String.join("\n", lines.subList(Math.max(0, lines.size() - LOG_LINES_SHOWN), lines.size()));
    }

    static Path log(NodeFiles files) {
        return files.workDirectory().resolve("node.log");
    }

    private static List<String> command(String mainClass, List<String> options) {
        if (mainClass.equals(MAIN) && !SOURCES.isEmpty()) {
            return new ArrayList<>(List.of(Path.of(SOURCES, "varve").toString(), "node"));
        }
        List<String> command = new ArrayList<>();
        command.add(Commands.JAVA);
        command.addAll(SMALL_AND_QUICK);
        command.addAll(options);
        command.add(mainClass);
        return command;
    }

    /** The class path is ours; as a variable it does not fill every message. The rest is for the launcher. */
    private static Map<String, String> environment(List<String> options) {
        return Map.of(
                "CLASSPATH",
                System.getProperty("java.class.path"),
                "JAVA_HOME",
                System.getProperty("java.home"),
                "VARVE_BUILD",
                "never",
                "VARVE_JAVA_OPTS",
                String.join(" ", SMALL_AND_QUICK) + " " + String.join(" ", options));
    }
}
