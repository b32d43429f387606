// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The process that listens on a local port, according to /proc. Immutable. */
record PortOwner(long pid, String command) {
    private static final Path PROC = Path.of("/proc");
    private static final String LISTENING = "0A";
    private static final int SHOWN_CHARACTERS = 120;

    static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket()) {
            // Connections of a node that has just stopped linger on the port and do no harm.
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns empty if no process listens on the port, or if this user may not inspect it. */
    static Optional<PortOwner> of(int port) {
        Set<String> sockets = listeningSockets(port);
        if (sockets.isEmpty()) {
            return Optional.empty();
        }
        return ProcessHandle.allProcesses()
                .map(ProcessHandle::pid)
                .filter(pid -> holdsOneOf(process(pid), sockets))
                .findFirst()
                .map(pid -> new PortOwner(pid, commandOf(process(pid))));
    }

    static boolean isListening(long pid, int port) {
        return holdsOneOf(process(pid), listeningSockets(port));
    }

    private static Path process(long pid) {
        return PROC.resolve(String.valueOf(pid));
    }

    private static Set<String> listeningSockets(int port) {
        Set<String> sockets = new HashSet<>();
        for (String table : List.of("net/tcp", "net/tcp6")) {
            collectListening(PROC.resolve(table), port, sockets);
        }
        return sockets;
    }

    String name() {
        return "process " + pid + " (" + command + ")";
    }

    /** Returns the directory of this process's local cluster, or empty if it is not a local node. */
    Optional<Path> localCluster() {
        try {
            Path node = process(pid).resolve("cwd").toRealPath();
            return Optional.ofNullable(node.getParent()).filter(path -> Files.exists(path.resolve("local.json")));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Lines are "sl local_address rem_address st tx:rx tr:when retrnsmt uid timeout inode ...". */
    private static void collectListening(Path table, int port, Set<String> sockets) {
        String suffix = ":%04X".formatted(port);
        try {
            for (String line : Files.readAllLines(table)) {
                String[] fields = line.strip().split("\\s+", -1);
                if (fields.length > 9 && fields[1].endsWith(suffix) && fields[3].equals(LISTENING)) {
                    sockets.add("socket:[" + fields[9] + "]");
                }
            }
        } catch (IOException e) {
            // The table is missing without IPv6 or /proc, and then contributes no sockets.
        }
    }

    private static boolean holdsOneOf(Path process, Set<String> sockets) {
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(process.resolve("fd"))) {
            for (Path descriptor : descriptors) {
                if (sockets.contains(targetOf(descriptor))) {
                    return true;
                }
            }
        } catch (IOException | java.nio.file.DirectoryIteratorException e) {
            // The process belongs to another user, or has just exited.
        }
        return false;
    }

    /** Returns empty for a descriptor that the process has closed since it was listed. */
    private static String targetOf(Path descriptor) {
        try {
            return Files.readSymbolicLink(descriptor).toString();
        } catch (IOException e) {
            return "";
        }
    }

    /** Returns the command line without JVM options. */
    private static String commandOf(Path process) {
        try {
            String line = Files.readString(process.resolve("cmdline"), StandardCharsets.UTF_8);
            return shortened(List.of(line.split("\0", -1)));
        } catch (IOException e) {
            return "unknown";
        }
    }

    static String shortened(List<String> words) {
        List<String> shown = new ArrayList<>(words);
        if (words.get(0).endsWith("java")) {
            int main = 1;
            while (main < words.size() && words.get(main).startsWith("-")) {
                main += words.get(main).matches("-cp|-classpath|--class-path") ? 2 : 1;
            }
            shown = new ArrayList<>(words.subList(Math.min(main, words.size()), words.size()));
            shown.add(0, "java");
        }
        String text = String.join(" ", shown).strip();
        return text.length() <= SHOWN_CHARACTERS ? text : text.substring(0, SHOWN_CHARACTERS) + "...";
    }
}
