// SPDX-License-Identifier: Apache-2.0
package io.varve.suites;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import kafka.server.ControllerServer;
import kafka.server.KafkaBroker;
import kafka.server.KafkaConfig;
import org.apache.kafka.clients.consumer.GroupProtocol;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.test.ClusterInstance;
import org.apache.kafka.common.test.api.ClusterConfig;
import org.apache.kafka.common.test.api.Type;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.server.fault.FaultHandlerException;

/** The cluster of a test with the annotation {@code ClusterTest} or {@code ClusterTemplate}. */
final class AnnotatedCluster implements ClusterInstance {
    private static final int CONTROLLER_ID = 3000;

    private final ClusterConfig config;
    private final Map<Integer, KafkaBroker> brokers = new TreeMap<>();

    AnnotatedCluster(ClusterConfig config) {
        this.config = config;
    }

    @Override
    public void start() {
        if (started()) {
            return;
        }
        if (config.brokerSecurityProtocol() != SecurityProtocol.PLAINTEXT) {
            throw Case.skip("needs authentication");
        }
        if (config.metadataVersion().isLessThan(MetadataVersion.latestProduction())
                || config.features().entrySet().stream()
                        .anyMatch(level -> level.getValue() < level.getKey().latestProduction())) {
            throw Case.skip("needs an older feature level of Kafka");
        }
        if (config.perServerOverrideProperties().containsKey(CONTROLLER_ID)) {
            throw Case.skip("configures a separate controller");
        }
        List<Map<String, String>> all = new ArrayList<>();
        for (int id = 0; id < config.numBrokers(); id++) {
            Map<String, String> settings = new HashMap<>(config.serverProperties());
            settings.putAll(config.perServerOverrideProperties().getOrDefault(id, Map.of()));
            all.add(settings);
        }
        Case.current().startCluster(all);
        all.forEach(settings -> brokers.put(brokers.size(), StandIns.broker(brokerConfig(brokers.size(), settings))));
    }

    private KafkaConfig brokerConfig(int id, Map<String, String> ofTest) {
        Map<String, String> settings = new HashMap<>(ofTest);
        String listener = clientListener().value();
        settings.putAll(Map.of(
                "node.id",
                String.valueOf(id),
                "process.roles",
                "broker",
                "listeners",
                listener + "://localhost:" + Case.cluster().port(id),
                "inter.broker.listener.name",
                listener,
                "listener.security.protocol.map",
                listener + ":PLAINTEXT,CONTROLLER:PLAINTEXT",
                "controller.listener.names",
                "CONTROLLER",
                "controller.quorum.voters",
                CONTROLLER_ID + "@localhost:0"));
        return new KafkaConfig(settings, false);
    }

    @Override
    public boolean started() {
        return !brokers.isEmpty();
    }

    @Override
    public void stop() {
        throw Case.skip("stops its whole cluster");
    }

    @Override
    public boolean stopped() {
        return false;
    }

    @Override
    public void shutdownBroker(int broker) {
        Case.cluster().stop(broker);
    }

    @Override
    public void startBroker(int broker) {
        Case.cluster().start(broker);
    }

    @Override
    public void restartBroker(int broker, Map<String, Object> settings) {
        throw Case.skip("restarts a broker with other settings");
    }

    @Override
    public void restartBrokersWithSwappedClientListenerPorts(int one, int other) {
        throw Case.skip("restarts a broker with other settings");
    }

    @Override
    public Map<String, Object> setClientSslConfig(Map<String, Object> settings) {
        return settings;
    }

    @Override
    public void waitForReadyBrokers() {
        Case.cluster().awaitBrokers();
    }

    @Override
    public void createTopic(String topic, int partitions, short replicas, Map<String, String> configs)
            throws InterruptedException {
        switch (topic) {
            case Topic.GROUP_METADATA_TOPIC_NAME -> Case.cluster().awaitCoordinator(CoordinatorType.GROUP);
            case Topic.TRANSACTION_STATE_TOPIC_NAME -> Case.cluster().awaitCoordinator(CoordinatorType.TRANSACTION);
            default -> ClusterInstance.super.createTopic(topic, partitions, replicas, configs);
        }
    }

    @Override
    public void waitTopicDeletion(String topic) {
        Case.cluster().awaitDeletion(topic);
    }

    @Override
    public void ensureConsistentMetadata(
            Collection<KafkaBroker> ofBrokers, Collection<ControllerServer> ofControllers) {
        Case.cluster().awaitEqualMetadata();
    }

    @Override
    public Set<GroupProtocol> supportedGroupProtocols() {
        return Set.of(GroupProtocol.CLASSIC, GroupProtocol.CONSUMER);
    }

    @Override
    public Type type() {
        return Type.KRAFT;
    }

    @Override
    public ClusterConfig config() {
        return config;
    }

    @Override
    public Map<Integer, KafkaBroker> brokers() {
        return new TreeMap<>(brokers);
    }

    @Override
    public Map<Integer, ControllerServer> controllers() {
        return Map.of(CONTROLLER_ID, StandIns.controller());
    }

    @Override
    public Set<Integer> controllerIds() {
        return Set.of(CONTROLLER_ID);
    }

    @Override
    public String clusterId() {
        return Case.cluster().id;
    }

    @Override
    public ListenerName clientListener() {
        return config.brokerListenerName();
    }

    @Override
    public ListenerName controllerListenerName() {
        return config.controllerListenerName();
    }

    @Override
    public String bootstrapServers() {
        return Case.cluster().bootstrapServers();
    }

    @Override
    public String bootstrapControllers() {
        throw Case.skip("connects to a controller");
    }

    @Override
    public Optional<FaultHandlerException> firstFatalException() {
        throw Case.skip("reads a server's faults");
    }

    @Override
    public Optional<FaultHandlerException> firstNonFatalException() {
        return firstFatalException();
    }
}
