// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** One node of a {@link VarveServer}, which guards it. */
final class ServerProcess {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int LOOK_MILLIS = 25;
    private static final int LINES_TOLD = 10;

    /** For a short life: the first compiler only, and the collector that starts fastest. */
    private static final List<String> OPTIONS = List.of(
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-XX:-UsePerfData",
            "-Xms128m",
            "-Xmx256m",
            "-XX:MaxDirectMemorySize=256m",
            "-XX:+ExitOnOutOfMemoryError",
            "-Djavax.net.ssl.trustStore=NONE", // else Ratis reads all authorities of the system, for no TLS
            "-Xlog:cds*=off",
            "--add-opens=java.base/java.nio=ALL-UNNAMED",
            "--enable-native-access=ALL-UNNAMED",
            "-Dsun.misc.unsafe.memory.access=allow",
            "-Dio.netty.leakDetection.level=disabled",
            "-Dorg.apache.ratis.thirdparty.io.netty.leakDetection.level=disabled");

    private final NodeJars jars;
    private final Path directory;
    private final int httpPort;
    private final boolean isFirst;
    private @Nullable Process process;

    ServerProcess(NodeJars jars, Path directory, Map<String, String> settings, int httpPort) throws IOException {
        this.jars = jars;
        this.directory = Files.createDirectories(directory);
        this.httpPort = httpPort;
        this.isFirst = "1".equals(settings.get("node.id"));
        Files.write(
                directory.resolve("node.yaml"),
                settings.entrySet().stream()
                        .map(setting ->
                                setting.getKey() + ": '" + setting.getValue().replace("'", "''") + "'")
                        .toList());
    }

    void launch() {
        List<String> command = new ArrayList<>(
                List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()));
        command.addAll(OPTIONS);
        if (Files.exists(jars.archive())) {
            command.add("-XX:SharedArchiveFile=" + jars.archive());
        } else if (isFirst
                && System.getProperty("java.vm.info", "").contains("sharing")) { // else Java refuses to start
            command.add("-XX:ArchiveClassesAtExit=classes.jsa");
        }
        command.addAll(List.of(
                "-Djava.io.tmpdir=" + directory,
                "-cp",
                jars.main().toString(),
                "io.varve.node.AttachedMain",
                "node.yaml"));
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        directory.resolve("node.log").toFile()));
        // They are meant for another node, and for the test's own Java.
        builder.environment().keySet().removeIf(name -> name.matches("VARVE_.*|.*JAVA_(TOOL_)?OPTIONS"));
        try {
            process = builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException(command.get(0) + " cannot be started", e);
        }
    }

    void awaitReady() {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        while (!isReady()) {
            if (hasEndedWithin(Duration.ofMillis(LOOK_MILLIS))) {
                throw failure("did not start");
            }
            if (System.nanoTime() - deadline > 0 || Thread.currentThread().isInterrupted()) {
                throw failure("did not become ready in time");
            }
        }
    }

    /** By a socket: Java's clients for HTTP take long to load, and follow the test's settings for proxies. */
    private boolean isReady() {
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(new InetSocketAddress(PortBlock.HOST, httpPort));
            socket.setSoTimeout(5_000);
            socket.getOutputStream().write("HEAD /health/ready HTTP/1.0\r\n\r\n".getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8).startsWith("HTTP/1.1 200");
        } catch (IOException notYet) {
            return false;
        }
    }

    private IllegalStateException failure(String what) {
        List<String> lines =
                log().lines().filter(line -> !line.contains(": setting ")).toList();
        return new IllegalStateException(directory.getFileName() + " " + what + ":\n"
                + String.join("\n", lines.subList(Math.max(0, lines.size() - LINES_TOLD), lines.size())));
    }

    URI http() {
        return URI.create("http://" + PortBlock.HOST + ":" + httpPort + "/");
    }

    String log() {
        try {
            return new String(Files.readAllBytes(directory.resolve("node.log")), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    boolean isAlive() {
        return process != null && process.isAlive();
    }

    void kill() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }

    void stop() {
        if (process != null) {
            process.toHandle().destroy(); // Process.destroy would close its input, too, which ends it at once
            if (!hasEndedWithin(PATIENCE)) {
                kill();
            }
        }
    }

    /** The first node that ends like this leaves the archive for all later ones. */
    void close() {
        try {
            if (process != null && isFirst && !Files.exists(jars.archive())) {
                process.getOutputStream().close();
                Path made = directory.resolve("classes.jsa");
                if (hasEndedWithin(PATIENCE) && process.exitValue() == 0 && Files.exists(made)) {
                    Path beside = Files.move(made, jars.archive().resolveSibling(UUID.randomUUID() + ".part"));
                    Files.move(beside, jars.archive(), StandardCopyOption.ATOMIC_MOVE);
                }
            }
        } catch (IOException e) {
            // Nodes start more slowly without it.
        } finally {
            kill();
        }
    }

    private boolean hasEndedWithin(Duration time) {
        try {
            return process == null || process.waitFor(time.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
