// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import com.google.common.net.HostAndPort;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Provides other commands with information about the nodes on this machine. Stateless. */
public final class LocalNodes {
    /** Matches the NUL-separated command line of a node, or of a command or launcher that may be starting one. */
    private static final Pattern NODE =
            Pattern.compile("io\\.varve\\.node\\.NodeMain\0|(VarveCommand|/varve)\0(node|local)\0");

    private LocalNodes() {}

    /** The default directory as a picocli expression: the one that an installation's launcher sets, or else one below the current directory. */
    public static final String DEFAULT = "${sys:varve.local:-.varve/local}";

    /** The resolved value of {@link #DEFAULT}. */
    public static final Path DEFAULT_DIRECTORY = Path.of(System.getProperty("varve.local", ".varve/local"));

    /** Returns the client addresses of the running nodes in this directory, or empty if none is running. */
    public static Optional<String> bootstrap(Path directory) {
        List<String> alive = new LocalDirectory(directory)
                .nodes().stream()
                        .filter(LocalNode::isAlive)
                        .map(node -> node.addresses().bootstrap())
                        .toList();
        return alive.isEmpty() ? Optional.empty() : Optional.of(String.join(",", alive));
    }

    /** Creates the state of a cluster in an empty directory and looks for its nodes, so that a start-up cache has the classes for that. */
    public static void train(Path directory) {
        new LocalDirectory(directory)
                .save(LocalState.of(LocalState.newClusterId(), 1, NodeAddresses.DEFAULT_PORT_BASE));
        bootstrap(directory);
    }

    /** Returns whether there is a local cluster in this directory of which no node runs. */
    public static boolean isStopped(Path directory) {
        List<LocalNode> nodes = new LocalDirectory(directory).nodes();
        return !nodes.isEmpty() && nodes.stream().noneMatch(LocalNode::isAlive);
    }

    /** Returns whether a node may be running or starting on this machine. */
    public static boolean anyProcess() {
        try (DirectoryStream<Path> processes = Files.newDirectoryStream(Path.of("/proc"), "[0-9]*")) {
            for (Path process : processes) {
                if (NODE.matcher(commandLine(process)).find()) {
                    return true;
                }
            }
            return false;
        } catch (IOException e) {
            return true; // Without /proc, a running node cannot be ruled out.
        }
    }

    private static String commandLine(Path process) {
        try {
            return Files.readString(process.resolve("cmdline"), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            return ""; // The process has just exited.
        }
    }

    /** Returns the processes of all running nodes of the local cluster in this directory, if one of them is at this address. */
    public static List<Long> pidsBehind(Path directory, String bootstrap) {
        String last = List.of(bootstrap.split(",", -1)).getLast();
        int port = HostAndPort.fromString(last.strip()).getPortOrDefault(0);
        List<LocalNode> running = new LocalDirectory(directory)
                .nodes().stream().filter(LocalNode::isAlive).toList();
        return running.stream().anyMatch(node -> node.portBase() == port)
                ? running.stream().map(LocalNode::pid).toList()
                : List.of();
    }
}
