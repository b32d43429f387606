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
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What is remembered of a local cluster. Immutable.
 *
 * @param clusterId that its nodes are formatted with; null in a directory of an earlier version, whose only node is
 *     formatted
 * @param nodes those that were ever started here and not wiped, by id from 1 on
 * @param firstNodes how many it was made with, which decides who keeps the metadata; null if no node has joined since
 * @param directory where this was when nodes were started last: it may have been moved or copied since; null in a
 *     directory of an earlier version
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

    /** A cluster that has not been started: the nth node's ports are those of the first + 100 * (n - 1). */
    static LocalState of(String clusterId, int count, int portBase) {
        List<LocalNode> nodes = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            nodes.add(LocalNode.stopped(i + 1, portBase + PORTS_BETWEEN_NODES * i));
        }
        return new LocalState(clusterId, nodes, null, null);
    }

    /** A UUID in URL-safe base64, as the node prints it. */
    static String newClusterId() {
        UUID id = UUID.randomUUID();
        byte[] bytes = ByteBuffer.allocate(16)
                .putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits())
                .array();
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    /** The last first port that leaves room for so many nodes. */
    static int lastPortBase(int count) {
        return NodeAddresses.LAST_PORT_BASE - PORTS_BETWEEN_NODES * (count - 1);
    }

    /** With nodes that are yet to be made, and have no vote. */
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
        return new LocalState(
                clusterId,
                nodes.stream()
                        .map(node -> node.id() == changed.id() ? changed : node)
                        .toList(),
                directory,
                firstNodes);
    }

    LocalState in(Path place) {
        return new LocalState(clusterId, nodes, place.toString(), firstNodes);
    }

    /** Takes those for stopped whose process is another one's. */
    LocalState withoutStrangers(Predicate<LocalNode> own) {
        return new LocalState(
                clusterId,
                nodes.stream()
                        .map(node -> node.isAlive() && !own.test(node)
                                ? LocalNode.stopped(node.id(), node.portBase())
                                : node)
                        .toList(),
                directory,
                firstNodes);
    }

    /** Nodes that keep the metadata: 1, 3 or 5 of them, the first ones. */
    List<LocalNode> voters() {
        int first = firstNodes == null ? nodes.size() : firstNodes;
        int count = first < 3 ? 1 : first < 5 ? 3 : 5;
        return nodes.subList(0, Math.min(count, nodes.size()));
    }

    List<LocalNode> dead() {
        return nodes.stream().filter(node -> !node.isAlive()).toList();
    }

    /** Public addresses for clients. */
    String bootstrap() {
        return nodes.stream().map(node -> node.addresses().bootstrap()).collect(Collectors.joining(","));
    }
}
