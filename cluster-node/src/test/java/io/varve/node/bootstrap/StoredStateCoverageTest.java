// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.state.ConfigState;
import io.varve.metadata.image.ClusterConfigCatalog;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataRecord;
import io.varve.node.feature.Feature;
import io.varve.proto.coordinator.v1.MqttRecordKey;
import io.varve.proto.coordinator.v1.QueueRecord;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.coordinator.group.generated.CoordinatorRecordType;
import org.junit.jupiter.api.Test;

/** C1: everything that a cluster stores is either copied, or local for a stated reason. */
class StoredStateCoverageTest {
    static final Map<String, String> BY_KIND = Map.of(
            "access", "UserRecord UserRemovedRecord RuleRecord RuleRemovedRecord RevocationRecord entity:ROLE",
            "configs",
                    "QuotaRecord GroupConfigRecord EntityConfigRecord entity:CLUSTER entity:CLIENT_QUOTA entity:TOPIC_PREFIX entity:GROUP",
            "schemas", "",
            "mqtt-routes", "MqttRouteRecord MqttRouteRemovedRecord MqttRoutesVersionRecord",
            "mqtt-retained", "mqtt:retained",
            "mqtt-sessions", "MqttFeature mqtt:connection mqtt:subscriptions mqtt:subscription_page mqtt:delivery");

    private static final String BY_CHECKPOINTS =
            "TopicRecord GroupsFeature group:OFFSET_COMMIT group:LEGACY_OFFSET_COMMIT QueuesFeature queue:head queue:page";

    private static final Map<String, String> LOCAL_BY_REASON = Map.ofEntries(
            Map.entry(
                    "It describes this cluster's nodes.",
                    "ControllerRecord FeatureRecord BrokerRecord BrokerRemovedRecord RequestRecord"),
            Map.entry(
                    "It describes this cluster's replicas.",
                    "PartitionRecord UncleanElectionRecord DataLossRecord DataLossRemovedRecord AbandonedRangeRecord mqtt:positions"),
            Map.entry("Loading a queue's state marks its topics (Q31).", "QueueTopicRecord"),
            Map.entry("A copy never deletes a topic (X14).", "TopicRemovedRecord"),
            Map.entry(
                    "Producers begin again, and open transactions are aborted.",
                    "ProducerIdsRecord TransactionsFeature"),
            Map.entry(
                    "Each cluster has its own objects in the store.",
                    "TopicRemoteRecord RemoteStoreRecord RemovedPrefixRecord PrefixPurgedRecord"),
            Map.entry(
                    "A link needs its source's credentials (X2).",
                    "LinkRecord LinkRemovedRecord PromotedTopicRecord PromotedGroupRecord CopiedRecord TopicModeRecord"),
            Map.entry("It has a secret, and a change could lock clients out (C5).", "AccessModeRecord"),
            Map.entry("It decides what leaves the cluster (C3).", "backup.enable topic.default.remote.storage.enable"),
            Map.entry(
                    "It is set for one investigation or reassignment.",
                    "log.level leader.replication.throttled.rate follower.replication.throttled.rate"),
            Map.entry(
                    "Clients create it again when they connect.",
                    "mqtt:will group:GROUP_METADATA group:CONSUMER_GROUP group:SHARE_GROUP group:STREAMS_GROUP"));

    @Test
    void shouldCopyEveryKindOfStoredStateOrListItAsLocal() throws Exception {
        Set<String> stored = new TreeSet<>(featuresWithTopics());
        records(MetadataRecord.class).forEach(stored::add);
        Stream.of(EntityType.values()).forEach(type -> stored.add("entity:" + type));
        ClusterConfigCatalog.all().keySet().stream()
                .filter(name -> !ConfigState.isCopied(name))
                .forEach(stored::add);
        MqttRecordKey.getDescriptor().getFields().forEach(key -> stored.add("mqtt:" + key.getName()));
        QueueRecord.getDescriptor()
                .getOneofs()
                .get(0)
                .getFields()
                .forEach(value -> stored.add("queue:" + value.getName()));
        Stream.of(CoordinatorRecordType.values())
                .forEach(type -> stored.add("group:" + type.name().replaceFirst("_GROUP_.*", "_GROUP")));

        assertThat(Stream.of(BY_KIND.values(), List.of(BY_CHECKPOINTS), LOCAL_BY_REASON.values())
                        .flatMap(Collection::stream)
                        .flatMap(names -> Stream.of(names.split(" ")))
                        .filter(name -> !name.isEmpty()))
                .as("copy new state with a StateKind, or list it as local; see docs/internals/cluster-state.md")
                .containsExactlyInAnyOrderElementsOf(stored);
    }

    private static Stream<String> records(Class<?> type) {
        return type.isSealed()
                ? Stream.of(type.getPermittedSubclasses()).flatMap(StoredStateCoverageTest::records)
                : Stream.of(type.getSimpleName());
    }

    private static List<String> featuresWithTopics() throws Exception {
        Path sources = Path.of("src/main/java");
        List<String> names = new ArrayList<>();
        try (Stream<Path> files = Files.walk(sources)) {
            for (Path file : files.filter(each -> each.toString().endsWith("Feature.java"))
                    .toList()) {
                String name =
                        sources.relativize(file).toString().replace(".java", "").replace('/', '.');
                Class<?> type = Class.forName(name, false, Feature.class.getClassLoader());
                if (Feature.WithTopic.class.isAssignableFrom(type)) {
                    names.add(type.getSimpleName());
                }
            }
        }
        return names;
    }
}
