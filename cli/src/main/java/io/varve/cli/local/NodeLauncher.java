// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.ProcessStat;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Starts nodes and helper commands through the launcher script that started this command. Thread-safe. */
final class NodeLauncher {
    private static final Pattern ERROR = Pattern.compile("^error: ([A-Z_]+): (.*)$", Pattern.MULTILINE);
    private static final Pattern HINT = Pattern.compile("^hint: (.*)$", Pattern.MULTILINE);
    private static final String NODE_MEMORY = "768m";

    private final String launcher;
    private final ChildProcesses children = new ChildProcesses();

    private NodeLauncher(String launcher) {
        this.launcher = launcher;
    }

    static NodeLauncher ofThisCommand() {
        String launcher = System.getProperty("varve.launcher");
        if (launcher == null) {
            throw new CommandFailure(
                    ExitStatus.FAILURE,
                    "NO_LAUNCHER",
                    "this command was not started by the launcher script, so it cannot start nodes",
                    "use ./varve local up");
        }
        return new NodeLauncher(launcher);
    }

    /** A process that formats a node's storage directory. */
    record Formatting(LocalNode node, Process process, Path log, long loggedBefore) {
        void await() {
            try {
                int code = process.waitFor();
                if (code != 0) {
                    throw NodeLauncher.failure(
                            "cannot format the directory of node " + node.id(), log, loggedBefore, code);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new CommandFailure(ExitStatus.FAILURE, "INTERRUPTED", "interrupted while formatting", "");
            }
        }
    }

    /** Begins to format the node's directory; its voters are those of the configuration. */
    Formatting format(LocalNode node, Path config, String clusterId, Path log) {
        if (ProcessStat.of(ProcessHandle.current().pid()).isEmpty()) {
            throw CommandFailure.usage(
                    "a local cluster needs Linux, whose /proc shows which nodes are running",
                    "start a cluster with docker compose up -d instead");
        }
        try {
            long logged = Files.exists(log) ? Files.size(log) : 0;
            List<String> command =
                    List.of(launcher, "node", "format", "--config", config.toString(), "--cluster-id", clusterId);
            return new Formatting(node, children.start(processBuilder(command, node, config, log)), log, logged);
        } catch (IOException e) {
            throw CommandFailure.ioError("cannot run " + launcher + ": " + e, "");
        }
    }

    /** A node process that was started, with the length of its log at that moment. */
    record Started(LocalNode node, Process process, Path log, long loggedBefore) {
        CommandFailure failure() {
            return NodeLauncher.failure(
                    "node " + node.id() + " stopped while starting", log, loggedBefore, process.exitValue());
        }
    }

    /** Starts a node that outlives this command, its terminal and a Ctrl-C typed there. */
    Started run(LocalNode node, LocalDirectory local) {
        Path config = local.config(node.id());
        Path log = local.log(node.id());
        try {
            long logged = Files.exists(log) ? Files.size(log) : 0;
            List<String> command = new ArrayList<>();
            // Start a new session. The script and setsid both exec, so the pid is that of the node.
            setsid().ifPresent(command::add);
            command.addAll(List.of(launcher, "node", "run", "--config", config.toString()));
            ProcessBuilder builder = processBuilder(command, node, config, log);
            if (!NodeFile.namesRemoteStore(Files.readString(config))) {
                // A variable also serves files that an older release wrote, and follows a directory that is moved.
                builder.environment()
                        .put(
                                "VARVE_NODE_REMOTE_URL",
                                local.remoteStore().toUri().toString());
            }
            Process process = children.start(builder);
            ProcessStat stat = ProcessStat.of(process.pid())
                    .orElseThrow(() -> failure("node " + node.id() + " did not start", log, logged, 1));
            return new Started(node.startedAs(stat), process, log, logged);
        } catch (IOException e) {
            throw CommandFailure.ioError("cannot run " + launcher + ": " + e, "");
        }
    }

    /** Starts a {@code varve} command whose standard output the caller reads. */
    Process print(List<String> arguments, Path errors) throws IOException {
        List<String> command = new ArrayList<>(List.of(launcher));
        command.addAll(arguments);
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectInput(new File("/dev/null"))
                .redirectError(ProcessBuilder.Redirect.appendTo(errors.toFile()));
        builder.environment().put("VARVE_BUILD", "never");
        return children.start(builder);
    }

    /** Kills everything that this launcher has started. It starts nothing afterwards. */
    void killAll(Duration timeout) {
        children.killAll(timeout);
    }

    private static ProcessBuilder processBuilder(List<String> command, LocalNode node, Path config, Path log)
            throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(log.resolveSibling(".").toFile())
                .redirectInput(new File("/dev/null"))
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .redirectErrorStream(true);
        // The launcher has already checked the build for this command.
        builder.environment().put("VARVE_BUILD", "never");
        // The launcher's default would give each of these nodes a quarter of the machine.
        builder.environment().merge("VARVE_MEMORY", NODE_MEMORY, (set, fallback) -> set.isEmpty() ? fallback : set);
        // Variables that were exported for another node would override this node's file.
        builder.environment()
                .keySet()
                .removeIf(name -> name.startsWith("VARVE_NODE_") && !name.equals("VARVE_NODE_LOG_LEVEL"));
        if (!Files.readString(config).contains("peer.bind")) {
            // Older files lack peer.bind, whose default would be the same for all local clusters.
            builder.environment()
                    .putIfAbsent(
                            "VARVE_NODE_PEER_BIND",
                            "127.0.0.1:" + node.addresses().peerPort());
        }
        return builder;
    }

    private static java.util.Optional<String> setsid() {
        return java.util.Arrays.stream(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                .map(directory -> new File(directory, "setsid"))
                .filter(File::canExecute)
                .map(File::getPath)
                .findFirst();
    }

    /** Returns the errors that the node logged or, if there are none, a failure that points to its log. */
    private static CommandFailure failure(String what, Path log, long loggedBefore, int exitCode) {
        String output = tail(log, loggedBefore);
        Matcher error = ERROR.matcher(output);
        ExitStatus status = statusOf(exitCode);
        if (!error.find()) {
            return new CommandFailure(
                    status, "NODE_FAILED", what + " (exit code " + exitCode + ")", "see the node's log, " + log);
        }
        String reason = error.group(1);
        StringBuilder sentences = new StringBuilder(error.group(2));
        while (error.find()) {
            sentences.append("; ").append(error.group(2));
        }
        Matcher hint = HINT.matcher(output);
        return new CommandFailure(
                status, reason, sentences.toString(), hint.find() ? hint.group(1) : "see the node's log, " + log);
    }

    private static ExitStatus statusOf(int exitCode) {
        for (ExitStatus status : ExitStatus.values()) {
            if (status.code() == exitCode && status != ExitStatus.OK) {
                return status;
            }
        }
        return ExitStatus.FAILURE;
    }

    private static String tail(Path log, long from) {
        try {
            byte[] all = Files.readAllBytes(log);
            int start = (int) Math.min(from, all.length);
            return new String(all, start, all.length - start, StandardCharsets.UTF_8);
        } catch (IOException e) {
            return "";
        }
    }
}
