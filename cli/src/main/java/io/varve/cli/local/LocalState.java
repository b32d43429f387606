// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import static io.varve.cli.local.NodeAddresses.PORTS_BETWEEN_NODES;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The contents of {@code local.json}. Immutable.
 *
 * @param clusterId the cluster id; null if an earlier version created the directory, whose only node is then already formatted
 * @param nodes all nodes, ordered by id from 1
 * @param firstNodes the initial number of nodes, which determines the voters; null if no node has been added
 * @param directory the directory's path at the last start, to detect a move or a copy; null if an earlier version wrote the file
 */
@JsonIgnoreProperties(ignoreUnknown = true)
record LocalState(
        @JsonProperty("clusterId") @Nullable String clusterId,
        @JsonProperty("nodes") List<LocalNode> nodes,
        @JsonProperty("directory") @Nullable String directory,
        @JsonProperty("firstNodes") @Nullable Integer firstNodes) {

    LocalState {
        nodes = List.copyOf(nodes);
    }

    /** Returns a cluster that has not been started: the nth node's ports are those of the first + 100 * (n - 1). */
    static LocalState of(String clusterId, int count, int portBase) {
        List<LocalNode> nodes = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            nodes.add(LocalNode.stopped(i + 1, portBase + PORTS_BETWEEN_NODES * i));
        }
        return new LocalState(clusterId, nodes, null, null);
    }

    /** Returns a random UUID in URL-safe base64, as the node prints it. */
    static String newClusterId() {
        UUID id = UUID.randomUUID();
        byte[] bytes = ByteBuffer.allocate(16)
                .putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits())
                .array();
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    /** Returns the highest port base that leaves room for this many nodes. */
    static int lastPortBase(int count) {
        return NodeAddresses.LAST_PORT_BASE - PORTS_BETWEEN_NODES * (count - 1);
    }

    /** Returns a copy that is extended to this many nodes. The new nodes are stopped and are not voters. */
    LocalState grownTo(int count) {
        List<LocalNode> all = new ArrayList<>(nodes);
        int portBase = nodes.get(0).portBase();
        for (int i = nodes.size(); i < count; i++) {
            all.add(LocalNode.stopped(i + 1, portBase + PORTS_BETWEEN_NODES * i));
        }
        return new LocalState(
                clusterId, all, directory, firstNodes == null ? Integer.valueOf(nodes.size()) : firstNodes);
    }

    LocalState with(LocalNode changed) {
        return map(node -> node.id() == changed.id() ? changed : node);
    }

    LocalState stopped() {
        return map(LocalNode::stopped);
    }

    private LocalState map(UnaryOperator<LocalNode> change) {
        return new LocalState(clusterId, nodes.stream().map(change).toList(), directory, firstNodes);
    }

    LocalState in(Path path) {
        return new LocalState(clusterId, nodes, path.toString(), firstNodes);
    }

    /** Returns a copy in which nodes count as stopped if their process belongs to another directory. */
    LocalState withoutForeignProcesses(Predicate<LocalNode> own) {
        return map(node -> node.isAlive() && !own.test(node) ? node.stopped() : node);
    }

    /** Returns the voters of the metadata quorum: the first 1, 3 or 5 nodes. */
    List<LocalNode> voters() {
        int first = firstNodes == null ? nodes.size() : firstNodes;
        int count = first < 3 ? 1 : first < 5 ? 3 : 5;
        return nodes.subList(0, Math.min(count, nodes.size()));
    }

    List<LocalNode> dead() {
        return nodes.stream().filter(node -> !node.isAlive()).toList();
    }

    /** Returns the client addresses of all nodes. */
    String bootstrap() {
        return nodes.stream().map(node -> node.addresses().bootstrap()).collect(Collectors.joining(","));
    }
}
