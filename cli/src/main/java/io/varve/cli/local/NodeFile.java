// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Generates and inspects a local node's node.yaml. The file is generated once, and the user may then edit it. Stateless. */
final class NodeFile {
    private static final Pattern CREATES_TOPICS =
            Pattern.compile("(?im)^auto\\.create\\.topics\\.enable:\\s*[\"']?(true|on|yes)\\b");

    private static final Pattern CONSOLE_ACTIONS =
            Pattern.compile("(?im)^console\\.actions:\\s*[\"']?(true|on|yes)\\b");

    private static final Pattern REMOTE_URL =
            Pattern.compile("(?m)^remote\\.url:|^remote:(?:.*\\R(?:[ \\t#].*\\R|\\R)*[ \\t]+|[^#\\r\\n]*\\b)url:");

    private NodeFile() {}

    /** @param voters the cluster's voters, which are omitted if this node is the only one */
    static String text(
            LocalNode node,
            Path data,
            List<LocalNode> voters,
            boolean autoCreateTopics,
            Set<OptionalListener> listeners) {
        NodeAddresses addresses = node.addresses();
        String text = """
                # Created by `varve local up`. You can edit this file; the command only updates its paths if the directory moves.
                node.id: %d
                storage.directories: [%s]
                listeners:
                  - name: local
                    bind: 127.0.0.1:%d
                    advertised: localhost:%d
                %speer.bind: 127.0.0.1:%d
                raft.bind: 127.0.0.1:%d
                http.bind: 127.0.0.1:%d
                auto.create.topics.enable: %s
                """.formatted(
                        node.id(),
                        quoted(data.toString()),
                        addresses.publicPort(),
                        addresses.publicPort(),
                        listeners.stream()
                                .sorted()
                                .map(listener -> entry(listener, addresses))
                                .collect(Collectors.joining()),
                        addresses.peerPort(),
                        addresses.raftPort(),
                        addresses.httpPort(),
                        autoCreateTopics);
        return voters.equals(List.of(node)) ? text : text + "quorum.voters: [" + voters(voters) + "]\n";
    }

    /** Returns whether this file turns the automatic creation of topics on. */
    static boolean createsTopics(Path file) throws IOException {
        return CREATES_TOPICS
                .matcher(Files.readString(file, StandardCharsets.ISO_8859_1))
                .find();
    }

    /**
     * Returns the console's settings for a new node. A new cluster has actions, and a node that joins follows the first node.
     *
     * @param first the file of the cluster's first node, which a new cluster does not have yet
     */
    static String consoleSettings(Path first) throws IOException {
        boolean hasActions = !Files.exists(first)
                || CONSOLE_ACTIONS
                        .matcher(Files.readString(first, StandardCharsets.ISO_8859_1))
                        .find();
        return hasActions ? "console.actions: true\n" : "";
    }

    /** Returns whether this text of a file sets {@code remote.url}, also as a nested key. */
    static boolean namesRemoteStore(String text) {
        return REMOTE_URL.matcher(text).find();
    }

    /** All nodes share one directory of source files. A source without credentials needs no file. */
    static String mirrorSettings(Path root) {
        return "mirror.sources.dir: " + quoted(root.resolve("mirror-sources").toString())
                + "\nmirror.allow.bootstrap: true\n";
    }

    /** Returns the listeners whose protocols this file names outside comments. */
    static Set<OptionalListener> listeners(Path file) throws IOException {
        String text = Files.readString(file, StandardCharsets.ISO_8859_1);
        Set<OptionalListener> found = EnumSet.allOf(OptionalListener.class);
        found.removeIf(
                listener -> !Pattern.compile("(?im)^[^#\n]*protocol:\\s*[\"']?" + listener.protocol + "(?![\\w-])")
                        .matcher(text)
                        .find());
        return found;
    }

    private static String entry(OptionalListener listener, NodeAddresses addresses) {
        if (addresses.port(listener).isEmpty()) {
            return "";
        }
        int port = addresses.port(listener).getAsInt();
        String advertised = listener == OptionalListener.KAFKA ? "    advertised: localhost:" + port + "\n" : "";
        return """
                  - name: %s
                    protocol: %s
                    bind: 127.0.0.1:%d
                %s    optional: true
                """.formatted(listener.listenerName(), listener.protocol, port, advertised);
    }

    private static String voters(List<LocalNode> voters) {
        return voters.stream()
                .map(voter -> quoted("%d@127.0.0.1:%d:%d"
                        .formatted(
                                voter.id(),
                                voter.addresses().raftPort(),
                                voter.addresses().peerPort())))
                .collect(Collectors.joining(", "));
    }

    /** Returns a double-quoted YAML scalar. */
    private static String quoted(String text) {
        return '"' + escaped(text) + '"';
    }

    static String escaped(String text) {
        return text.replace("\\", "\\\\").replace("\"", "\\\"");
    }

    static String unquoted(String escaped) {
        return escaped.replace("\\\"", "\"").replace("\\\\", "\\");
    }
}
