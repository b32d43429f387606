// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.client.Admin;
import io.varve.client.GroupListing;
import io.varve.client.TopicListing;
import io.varve.client.VarveClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Real nodes on loopback, with their data in a temporary directory. Each is a process of its own, which shares no library
 * with the test and ends with it at the latest. They are numbered from 1; of three or more, the first three vote.
 * <i>Thread-safe.</i>
 */
public final class VarveServer implements AutoCloseable {
    private final PortBlock ports;
    private final Path directory;
    private final List<ServerProcess> nodes = new ArrayList<>();
    private @Nullable VarveClient client; // guarded by this
    private boolean closed; // guarded by this

    private VarveServer(int brokers, Map<String, String> settings) throws IOException {
        NodeJars jars = NodeJars.unpacked();
        ports = PortBlock.reserve();
        directory = Files.createTempDirectory("varve-test-");
        String clusterId = Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(UUID.randomUUID().toString().substring(0, 16).getBytes(UTF_8));
        String voters = IntStream.rangeClosed(1, brokers < 3 ? 1 : 3)
                .mapToObj(id ->
                        id + "@" + ports.address(id, PortBlock.Use.RAFT) + ":" + ports.port(id, PortBlock.Use.PEER))
                .collect(Collectors.joining(","));
        for (int id = 1; id <= brokers; id++) {
            Path own = directory.resolve("node-" + id);
            Map<String, String> all = new TreeMap<>(Map.of(
                    "node.id",
                    Integer.toString(id),
                    "cluster.id",
                    clusterId,
                    "quorum.voters",
                    voters,
                    "storage.directories",
                    own.resolve("data").toString(),
                    "listeners",
                    "public=" + ports.address(id, PortBlock.Use.GRPC) + ",kafka:kafka="
                            + ports.address(id, PortBlock.Use.KAFKA),
                    "peer.bind",
                    ports.address(id, PortBlock.Use.PEER),
                    "raft.bind",
                    ports.address(id, PortBlock.Use.RAFT),
                    "http.bind",
                    ports.address(id, PortBlock.Use.HTTP),
                    "disk.watermark.soft.bytes",
                    "0",
                    "disk.watermark.hard.bytes",
                    "0"));
            all.putAll(settings);
            nodes.add(new ServerProcess(jars, own, all, ports.port(id, PortBlock.Use.HTTP)));
        }
    }

    /** One node, which takes requests when this returns. */
    public static VarveServer start() {
        return start(1, Map.of());
    }

    /**
     * So many nodes, with these settings each.
     *
     * @throws IllegalStateException with what a node said, if it does not start
     */
    public static VarveServer start(int brokers, Map<String, String> settings) {
        if (brokers < 1 || brokers > PortBlock.NODES) {
            throw new IllegalArgumentException("a test can have 1 to " + PortBlock.NODES + " nodes, not " + brokers);
        }
        for (String key : settings.keySet()) {
            if (key.matches("node[.]id|listeners|security|quorum[.]voters|storage[.]directories|.*[.]bind")) {
                throw new IllegalArgumentException(
                        "the test kit chooses the setting " + key + " by itself: leave it out");
            }
        }
        VarveServer server;
        try {
            server = new VarveServer(brokers, settings);
        } catch (IOException e) {
            throw new UncheckedIOException("nodes for the test cannot be set up: " + e, e);
        }
        try {
            server.restart();
            return server;
        } catch (RuntimeException e) {
            server.close();
            throw e;
        }
    }

    /** For {@link VarveClient.Builder#bootstrap}. */
    public String bootstrap() {
        return addresses(PortBlock.Use.GRPC);
    }

    /** For {@code bootstrap.servers} of Kafka's clients. */
    public String kafkaBootstrap() {
        return addresses(PortBlock.Use.KAFKA);
    }

    private String addresses(PortBlock.Use use) {
        return IntStream.rangeClosed(1, nodes.size())
                .mapToObj(id -> ports.address(id, use))
                .collect(Collectors.joining(","));
    }

    /** Of a node's console, health and metrics. */
    public URI http(int node) {
        return node(node).http();
    }

    /** What a node has logged so far. */
    public String log(int node) {
        return node(node).log();
    }

    /** The same client until {@link #empty} or {@link #close}, which close it with its producers and consumers. */
    public synchronized VarveClient client() {
        requireOpen();
        if (client == null) {
            client = VarveClient.builder()
                    .bootstrap(bootstrap())
                    .requestTimeout(Duration.ofSeconds(30))
                    .build();
        }
        return client;
    }

    /** Ends a node without warning, as {@code kill -9} does. */
    public synchronized void kill(int node) {
        node(node).kill();
    }

    /** Lets a node hand over what it leads, and waits for its end. */
    public synchronized void stop(int node) {
        node(node).stop();
    }

    /** Starts all nodes that do not run, with the data and addresses that they had, and waits until they take requests. */
    public synchronized void restart() {
        requireOpen();
        List<ServerProcess> down =
                nodes.stream().filter(node -> !node.isAlive()).toList();
        down.forEach(ServerProcess::launch);
        down.forEach(ServerProcess::awaitReady);
    }

    /** Starts nodes that do not run, and deletes all groups and topics. Users, rules and quotas stay. */
    public synchronized void empty() {
        restart();
        closeClient();
        Admin admin = client().admin();
        for (GroupListing group : admin.groups().list().join().all()) {
            admin.groups().removeAllMembers(group.group()).join();
            admin.groups().delete(group.group()).join();
        }
        for (TopicListing topic : admin.listTopics().join()) {
            admin.deleteTopic(topic.name()).join();
        }
    }

    /** Ends the nodes and deletes their data. */
    @Override
    public synchronized void close() {
        if (!closed) {
            closed = true;
            try (ports) {
                closeClient();
                nodes.forEach(ServerProcess::close);
                NodeJars.deleteTree(directory);
            } catch (IOException e) {
                throw new UncheckedIOException(directory + " cannot be deleted", e);
            }
        }
    }

    private void closeClient() {
        if (client != null) {
            try {
                client.close();
            } catch (RuntimeException e) {
                // Of a consumer that a test has left behind: nodes must be emptied or ended all the same.
            }
            client = null;
        }
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("these nodes were closed: start others");
        }
    }

    private ServerProcess node(int id) {
        if (id < 1 || id > nodes.size()) {
            throw new IllegalArgumentException(
                    "there is no node " + id + ": they are numbered from 1 to " + nodes.size());
        }
        return nodes.get(id - 1);
    }
}
