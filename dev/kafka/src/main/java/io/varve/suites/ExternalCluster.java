// SPDX-License-Identifier: Apache-2.0
package io.varve.suites;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toSet;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.requests.IncrementalAlterConfigsRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.utils.Utils;

/** The cluster of one test, as its clients see it. It sends plain requests, so that it can ask each broker for its own view. */
final class ExternalCluster {
    private static final long TIMEOUT_SECONDS = 60;

    final String id;
    private final HostProcess host;
    private final List<Integer> ports;
    private final Set<Integer> running = new ConcurrentSkipListSet<>();
    private final Map<String, String> shareGroupConfigs;
    private final Set<String> shareGroups = ConcurrentHashMap.newKeySet();

    /** Returns when every broker knows all others. The settings are those of {@link BrokerSettings#select}. */
    ExternalCluster(
            HostProcess host, String test, Map<String, String> clusterConfigs, List<Map<String, String>> brokers) {
        this.host = host;
        List<String> command = new ArrayList<>(List.of("create", test));
        for (Map<String, String> settings : brokers) {
            running.add(running.size());
            command.add(settings.entrySet().stream().map(Object::toString).collect(joining(" ")));
        }
        List<String> created = host.call(command.toArray(String[]::new));
        id = created.get(0);
        ports = created.stream().skip(1).map(Integer::valueOf).toList();
        shareGroupConfigs = host.isVarve ? BrokerSettings.ofShareGroup(brokers.get(0)) : Map.of();
        awaitBrokers();
        if (host.isVarve) {
            Map<String, String> configs = BrokerSettings.ofCluster(brokers.get(0), ports.size());
            configs.putAll(clusterConfigs);
            configure(new ConfigResource(ConfigResource.Type.BROKER, ""), configs);
        }
    }

    /** Returns how many of Varve's first nodes are voters. */
    static int voters(int brokers) {
        return brokers < 3 ? 1 : brokers < 5 ? 3 : 5;
    }

    int port(int broker) {
        return ports.get(broker);
    }

    String bootstrapServers() {
        return ports.stream().map(port -> "localhost:" + port).collect(joining(","));
    }

    boolean isRunning(int broker) {
        return running.contains(broker);
    }

    void stop(int broker) {
        int voters = voters(ports.size());
        if (running.size() > 1
                && running.stream()
                                .filter(other -> other != broker && other < voters)
                                .count()
                        <= voters / 2) {
            throw Case.skip("needs a controller while most voters are stopped");
        }
        if (isRunning(broker)) {
            allowOneOfTwoReplicas(broker);
            running.remove(broker);
            host.call("stop", String.valueOf(broker));
            await(
                    "miss broker " + broker,
                    () -> running.stream()
                            .noneMatch(other -> metadata(other).brokersById().containsKey(broker)));
        }
    }

    /** Does what Varve's warning advises for a topic with two replicas, because the tests rely on Kafka's default min.insync.replicas. */
    private void allowOneOfTwoReplicas(int broker) {
        for (var topic : metadata(broker).data().topics()) {
            if (host.isVarve
                    && topic.partitions().stream()
                            .anyMatch(partition -> partition.replicaNodes().size() == 2)) {
                setDefaults(
                        new ConfigResource(ConfigResource.Type.TOPIC, topic.name()),
                        Map.of("min.insync.replicas", "1"));
            }
        }
    }

    void start(int broker) {
        if (!isRunning(broker)) {
            host.call("start", String.valueOf(broker));
            running.add(broker);
        }
    }

    void delete() {
        running.clear();
        host.call("delete");
    }

    /** Returns the metadata of all topics as this broker knows it, or as another one does if it is stopped. */
    MetadataResponse metadata(int broker) {
        return (MetadataResponse) send(broker, MetadataRequest.Builder.allTopics());
    }

    void awaitBrokers() {
        await(
                "list all running brokers",
                () -> running.stream()
                        .allMatch(broker ->
                                metadata(broker).brokersById().keySet().containsAll(running)));
    }

    void awaitEqualMetadata() {
        await(
                "have the same metadata",
                () -> running.stream()
                                .map(broker -> Set.copyOf(metadata(broker).topicMetadata().stream()
                                        .map(Object::toString)
                                        .toList()))
                                .distinct()
                                .count()
                        <= 1);
    }

    void awaitDeletion(String topic) {
        await(
                "forget " + topic,
                () -> running.stream()
                        .allMatch(broker -> metadata(broker).data().topics().find(topic) == null));
    }

    /** Makes the cluster create an internal topic, which a test would otherwise create itself. */
    void awaitCoordinator(CoordinatorType type) {
        var request = new FindCoordinatorRequest.Builder(
                new FindCoordinatorRequestData().setKeyType(type.id()).setCoordinatorKeys(List.of("any")));
        await("find a coordinator", () -> running.stream().allMatch(broker -> succeeded(send(broker, request))));
    }

    /** Turns the test's broker settings for share groups into configs of this group. */
    void configureShareGroup(String group) {
        if (shareGroupConfigs.isEmpty()) {
            return;
        }
        synchronized (shareGroups) {
            if (shareGroups.add(group)) {
                setDefaults(new ConfigResource(ConfigResource.Type.GROUP, group), shareGroupConfigs);
            }
        }
    }

    /** Sets those of the configs that the test has not set for this resource. */
    private void setDefaults(ConfigResource resource, Map<String, String> defaults) {
        var asked = new DescribeConfigsRequestData.DescribeConfigsResource()
                .setResourceType(resource.type().id())
                .setResourceName(resource.name())
                .setConfigurationKeys(null);
        var described = (DescribeConfigsResponse) send(
                0, new DescribeConfigsRequest.Builder(new DescribeConfigsRequestData().setResources(List.of(asked))));
        Map<String, String> configs = new HashMap<>(defaults);
        described.data().results().get(0).configs().stream()
                .filter(config -> config.configSource() != DescribeConfigsResponse.ConfigSource.DEFAULT_CONFIG.id())
                .forEach(config -> configs.remove(config.name()));
        configure(resource, configs);
    }

    private void configure(ConfigResource resource, Map<String, String> configs) {
        if (configs.isEmpty()) {
            return;
        }
        Set<AlterConfigOp> changes = configs.entrySet().stream()
                .map(config -> new AlterConfigOp(
                        new ConfigEntry(config.getKey(), config.getValue()), AlterConfigOp.OpType.SET))
                .collect(toSet());
        // Each node answers when it has applied the change.
        for (int broker : running) {
            AbstractResponse response = send(
                    broker,
                    new IncrementalAlterConfigsRequest.Builder(List.of(resource), Map.of(resource, changes), false));
            if (!succeeded(response)) {
                throw Case.skip("needs settings that Varve refuses: " + configs);
            }
        }
    }

    private static boolean succeeded(AbstractResponse response) {
        return Set.of(Errors.NONE).containsAll(response.errorCounts().keySet());
    }

    private AbstractResponse send(int broker, AbstractRequest.Builder<?> builder) {
        AbstractRequest request = builder.build();
        var header = new RequestHeader(request.apiKey(), request.version(), "harness", 0);
        int target = isRunning(broker)
                ? broker
                : running.stream().findFirst().orElseThrow(() -> Case.skip("reads the metadata of a stopped cluster"));
        try (var socket = new Socket("localhost", port(target))) {
            socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(TIMEOUT_SECONDS));
            byte[] bytes = Utils.toArray(request.serializeWithHeader(header));
            socket.getOutputStream()
                    .write(ByteBuffer.allocate(4 + bytes.length)
                            .putInt(bytes.length)
                            .put(bytes)
                            .array());
            var input = new DataInputStream(socket.getInputStream());
            return AbstractResponse.parseResponse(ByteBuffer.wrap(input.readNBytes(input.readInt())), header);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void await(String action, BooleanSupplier condition) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError("the brokers did not " + action + " within " + TIMEOUT_SECONDS + " s");
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
        }
    }
}
