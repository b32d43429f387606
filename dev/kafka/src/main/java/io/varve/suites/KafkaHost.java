// SPDX-License-Identifier: Apache-2.0
package io.varve.suites;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import kafka.server.BrokerServer;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.test.KafkaClusterTestKit;
import org.apache.kafka.common.test.TestKitNodes;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.server.common.Feature;
import org.apache.kafka.server.common.MetadataVersion;
import org.jspecify.annotations.Nullable;

/** Runs Kafka's brokers, and one separate controller. */
final class KafkaHost implements Host {
    private @Nullable KafkaClusterTestKit cluster;

    @Override
    public List<String> create(List<Map<String, String>> brokers) throws Exception {
        Map<Integer, Map<String, String>> settings = new HashMap<>();
        for (Map<String, String> broker : brokers) {
            settings.put(settings.size(), broker);
        }
        MetadataVersion version = MetadataVersion.latestProduction();
        Map<String, Short> features = new HashMap<>(Map.of(MetadataVersion.FEATURE_NAME, version.featureLevel()));
        Feature.PRODUCTION_FEATURES.forEach(
                feature -> features.put(feature.featureName(), feature.defaultLevel(version)));
        var builder = new KafkaClusterTestKit.Builder(new TestKitNodes.Builder()
                .setBootstrapMetadata(BootstrapMetadata.fromVersions(version, features, "harness"))
                .setNumBrokerNodes(brokers.size())
                .setNumControllerNodes(1)
                .setPerServerProperties(settings)
                .build());
        // The controller applies the defaults of topics, and checks group configs.
        BrokerSettings.ofKafka(brokers.get(0), brokers.size()).forEach(builder::setConfigProp);
        KafkaClusterTestKit created = builder.build();
        cluster = created;
        created.format();
        created.startup();
        created.waitForReadyBrokers();
        List<String> result = new ArrayList<>(List.of(created.nodes().clusterId()));
        for (int i = 0; i < brokers.size(); i++) {
            result.add(String.valueOf(broker(i).boundPort(ListenerName.normalised("EXTERNAL"))));
        }
        return result;
    }

    @Override
    public void stop(int broker) {
        broker(broker).shutdown();
    }

    @Override
    public void start(int broker) {
        broker(broker).startup();
    }

    @Override
    public void delete() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
        cluster = null;
    }

    private BrokerServer broker(int id) {
        return Objects.requireNonNull(Objects.requireNonNull(cluster).brokers().get(id));
    }
}
