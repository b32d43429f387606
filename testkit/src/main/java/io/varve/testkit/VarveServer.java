// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.client.Admin;
import io.varve.client.AdminQueues;
import io.varve.client.DeleteRecordsResult;
import io.varve.client.GroupListing;
import io.varve.client.GroupState;
import io.varve.client.Listed;
import io.varve.client.MirrorLink;
import io.varve.client.QueueListing;
import io.varve.client.Start;
import io.varve.client.TopicConfigChange;
import io.varve.client.TopicListing;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.client.errors.GroupIdNotFoundException;
import io.varve.client.errors.GroupNotEmptyException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A real cluster for tests, which listens on the loopback interface and stores its data in a temporary directory. Each
 * node is a separate process that shares no libraries with the test and exits when the test's JVM does, if not before.
 *
 * <p>Node ids start at 1. In a cluster of three or more nodes, nodes 1 to 3 are the voters; otherwise node 1 is the
 * only voter. Methods that accept a node id throw {@link IllegalArgumentException} for an unknown id.
 * <i>Thread-safe.</i>
 */
public final class VarveServer implements AutoCloseable {
    private static final Duration WORKERS_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration DELETE_PAUSE = Duration.ofMillis(50);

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
                            + ports.address(id, PortBlock.Use.KAFKA) + ",mqtt:mqtt="
                            + ports.address(id, PortBlock.Use.MQTT) + ",schemas:schema-registry="
                            + ports.address(id, PortBlock.Use.SCHEMAS) + ",http-api:http="
                            + ports.address(id, PortBlock.Use.HTTP_API),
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

    /** Starts a single node and waits until it is ready. */
    public static VarveServer start() {
        return start(1, Map.of());
    }

    /**
     * Starts a cluster and waits until all nodes are ready.
     *
     * @param brokers the number of nodes, from 1 to 5
     * @param settings node settings that apply to every node
     * @throws IllegalArgumentException if the number is out of range, or a setting is one that the test kit manages:
     *     {@code node.id}, {@code listeners}, {@code security}, {@code quorum.voters}, {@code storage.directories} or a
     *     bind address
     * @throws IllegalStateException if a node does not start; the message includes the end of its log
     */
    public static VarveServer start(int brokers, Map<String, String> settings) {
        if (brokers < 1 || brokers > PortBlock.NODES) {
            throw new IllegalArgumentException("a test can have 1 to " + PortBlock.NODES + " nodes, not " + brokers);
        }
        for (String key : settings.keySet()) {
            if (key.matches("node[.]id|listeners|security|quorum[.]voters|storage[.]directories|.*[.]bind")) {
                throw new IllegalArgumentException("the test kit manages the setting " + key + ": remove it");
            }
        }
        VarveServer server;
        try {
            server = new VarveServer(brokers, settings);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot set up the nodes for the test: " + e, e);
        }
        try {
            server.restart();
            return server;
        } catch (RuntimeException e) {
            server.close();
            throw e;
        }
    }

    /** Returns the addresses of the gRPC listeners, for {@link VarveClient.Builder#bootstrap}. */
    public String bootstrap() {
        return addresses(PortBlock.Use.GRPC);
    }

    /** Returns the addresses of the Kafka listeners, for the {@code bootstrap.servers} setting of Kafka clients. */
    public String kafkaBootstrap() {
        return addresses(PortBlock.Use.KAFKA);
    }

    /** Returns the address of node 1's MQTT listener, as {@code HOST:PORT}. */
    public String mqttAddress() {
        return mqttAddress(1);
    }

    /** Returns the address of a node's MQTT listener, as {@code HOST:PORT}. */
    public String mqttAddress(int node) {
        var unused = node(node);
        return ports.address(node, PortBlock.Use.MQTT);
    }

    /** Returns the URL of node 1's schema registry, for the {@code schema.registry.url} setting of serializers. */
    public String schemaRegistryUrl() {
        return "http://" + ports.address(1, PortBlock.Use.SCHEMAS);
    }

    /** Returns the URL of node 1's HTTP API, without a path. */
    public String httpUrl() {
        return httpUrl(1);
    }

    /** Returns the URL of a node's HTTP API, without a path. */
    public String httpUrl(int node) {
        var unused = node(node);
        return "http://" + ports.address(node, PortBlock.Use.HTTP_API);
    }

    private String addresses(PortBlock.Use use) {
        return IntStream.rangeClosed(1, nodes.size())
                .mapToObj(id -> ports.address(id, use))
                .collect(Collectors.joining(","));
    }

    /** Returns the base URI of a node's HTTP server, which serves the console, health checks and metrics. */
    public URI http(int node) {
        return node(node).http();
    }

    /** Returns everything that a node has logged so far. */
    public String log(int node) {
        return node(node).log();
    }

    /**
     * Returns a client with a request timeout of 30 seconds. The same instance is returned until {@link #empty} or
     * {@link #close} closes it, together with its producers and consumers.
     */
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

    /** Kills a node, as {@code kill -9} does. */
    public synchronized void kill(int node) {
        node(node).kill();
    }

    /** Shuts a node down gracefully, so that it transfers its leaderships, and waits until it has exited. */
    public synchronized void stop(int node) {
        node(node).stop();
    }

    /**
     * Starts all nodes that are not running, with their previous data and addresses, and waits until they are ready.
     */
    public synchronized void restart() {
        requireOpen();
        List<ServerProcess> down =
                nodes.stream().filter(node -> !node.isAlive()).toList();
        down.forEach(ServerProcess::launch);
        down.forEach(ServerProcess::awaitReady);
    }

    /**
     * Starts all nodes that are not running, closes the {@link #client}, and deletes all queues, consumer groups,
     * topics, schemas and mirror links. It waits up to 60 seconds for the workers of a queue to go. Users, ACLs and quotas are kept.
     *
     * <p>If MQTT was used, it also deletes all routes, sessions and retained messages, and leaves an empty topic
     * {@code mqtt} with the default route.
     *
     * <p>While another client in this JVM has an open subscription to these nodes, as in a cached Spring context, its
     * application still needs what it has set up. The topics, schemas, queues and the groups with members then remain,
     * and this method {@linkplain #deleteRecords deletes their records}, so that the application receives those of the
     * next test.
     */
    public synchronized void empty() {
        var unused = reset();
    }

    /** Implements {@link #empty}, and returns false if a running application has kept its topics. */
    synchronized boolean reset() {
        restart();
        closeClient();
        Admin admin = client().admin();
        boolean usedMqtt = MqttReset.exists(admin.mqtt());
        if (usedMqtt) {
            MqttReset.delete(admin.mqtt());
        }
        List<MirrorLink> links = admin.mirrors().list().join();
        links.forEach(
                link -> admin.mirrors().pause(link.name(), List.of()).join()); // It would create its topics again.
        boolean inUse = RunningListeners.exist(admin);
        if (!inUse) {
            deleteQueues(admin.queues());
        }
        for (GroupListing group : admin.groups().list().join().all()) {
            if (!inUse || !RunningListeners.isInUse(group)) {
                admin.groups().removeAllMembers(group.group()).join();
                admin.groups().delete(group.group()).join();
            }
        }
        for (TopicListing topic : admin.listTopics().join()) {
            if (!inUse || isMirror(topic.name(), links)) {
                if (holdsSchemas(admin, topic)) { // Nodes refuse to delete it while it is the registry.
                    admin.configs()
                            .alterTopicConfigs(
                                    TopicConfigChange.of(topic.name()).set("schema.registry", "none"))
                            .join();
                }
                admin.deleteTopic(topic.name()).join();
            }
        }
        links.forEach(link -> admin.mirrors().delete(link.name()).join());
        if (inUse) {
            deleteRecords();
        }
        if (usedMqtt) {
            MqttReset.restoreDefaultRoute(admin);
        }
        return !inUse;
    }

    private static boolean holdsSchemas(Admin admin, TopicListing topic) {
        return admin.describeTopic(topic.name()).join().configs().stream()
                .anyMatch(config -> config.name().equals("schema.registry") && !config.isDefault());
    }

    /** A link cannot be deleted before its mirror topics. */
    private static boolean isMirror(String name, List<MirrorLink> links) {
        return links.stream()
                .flatMap(link -> link.topics().stream())
                .anyMatch(topic -> topic.name().equals(name) && topic.state() != MirrorLink.TopicState.PROMOTED);
    }

    /**
     * Deletes the records of all topics except the schema registry's, and keeps everything else. Offsets continue where
     * they were, and groups without members move past the deleted records. A listener still processes the records that it has already
     * fetched.
     *
     * @throws VarveException if a partition has no leader, or is a mirror
     */
    public synchronized void deleteRecords() {
        Admin admin = client().admin();
        Map<TopicPartition, Long> ends = new HashMap<>();
        for (TopicListing topic : admin.listTopics().join()) {
            boolean holdsSchemas = holdsSchemas(admin, topic);
            for (int partition = 0; partition < topic.partitions() && !holdsSchemas; partition++) {
                ends.put(TopicPartition.of(topic.name(), partition), Long.MAX_VALUE);
            }
        }
        if (!ends.isEmpty()) {
            for (DeleteRecordsResult result : admin.deleteRecords(ends).join()) {
                if (result.error().isPresent()) {
                    throw result.error().get();
                }
            }
        }
        // Otherwise the next consumer of such a group would fail behind the log start.
        for (GroupListing group : admin.groups().list().join().found()) {
            Map<TopicPartition, Start> starts = new HashMap<>();
            admin.groups().listOffsets(group.group()).join().keySet().stream()
                    .filter(ends::containsKey)
                    .forEach(partition -> starts.put(partition, Start.EARLIEST));
            if (group.state() == GroupState.EMPTY && !starts.isEmpty()) {
                var unused = admin.groups()
                        .resetOffsets(group.group(), starts)
                        .exceptionally(joined -> List.of())
                        .join();
            }
        }
    }

    /** A node takes a moment to notice a closed worker, and a session timeout to notice a dead share consumer. */
    private static void deleteQueues(AdminQueues queues) {
        long start = System.nanoTime();
        while (true) {
            Listed<QueueListing> listed = queues.list().join();
            List<VarveException> errors = new ArrayList<>(listed.errors());
            List<String> names = listed.found().stream().map(QueueListing::name).toList();
            if (!names.isEmpty()) {
                queues.delete(names).join().forEach(result -> result.error().ifPresent(errors::add));
            }
            errors.removeIf(error -> error instanceof GroupIdNotFoundException);
            if (errors.isEmpty()) {
                return;
            }
            for (VarveException error : errors) {
                boolean mayPass = error.isRetriable() || error instanceof GroupNotEmptyException;
                if (!mayPass || System.nanoTime() - start > WORKERS_TIMEOUT.toNanos()) {
                    throw error;
                }
            }
            LockSupport.parkNanos(DELETE_PAUSE.toNanos());
        }
    }

    /** Terminates the nodes and deletes their data. */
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
            throw new IllegalStateException("this VarveServer is closed: start a new one");
        }
    }

    private ServerProcess node(int id) {
        if (id < 1 || id > nodes.size()) {
            throw new IllegalArgumentException(
                    "there is no node " + id + ": the nodes are numbered from 1 to " + nodes.size());
        }
        return nodes.get(id - 1);
    }
}
