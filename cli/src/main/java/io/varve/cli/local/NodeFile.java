// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The configuration that a local node is started with. Written once: from then on it is the user's. Stateless. */
final class NodeFile {
    private static final Pattern CREATES_TOPICS =
            Pattern.compile("(?im)^auto\\.create\\.topics\\.enable:\\s*[\"']?(true|on|yes)\\b");

    private NodeFile() {}

    /** @param voters of the cluster; a node that is alone need not be told */
    static String text(LocalNode node, Path data, List<LocalNode> voters, boolean autoCreateTopics) {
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
                        kafka(addresses),
                        addresses.peerPort(),
                        addresses.raftPort(),
                        addresses.httpPort(),
                        autoCreateTopics);
        return voters.equals(List.of(node)) ? text : text + "quorum.voters: [" + voters(voters) + "]\n";
    }

    /** Whether this file turns the automatic creation of topics on. */
    static boolean createsTopics(Path file) throws IOException {
        return CREATES_TOPICS
                .matcher(Files.readString(file, StandardCharsets.ISO_8859_1))
                .find();
    }

    private static String kafka(NodeAddresses addresses) {
        return addresses.kafkaPort().isEmpty()
                ? ""
                : """
                  - name: kafka
                    protocol: kafka
                    bind: 127.0.0.1:%1$d
                    advertised: localhost:%1$d
                    optional: true
                """.formatted(addresses.kafkaPort().getAsInt());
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

    /** A double-quoted YAML scalar. */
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
