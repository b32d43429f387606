// SPDX-License-Identifier: Apache-2.0
package io.varve.suites;

import static java.util.Map.entry;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Selects those of a test's broker settings that Varve has a counterpart for. Kafka gets only these too, so both systems have the same set-up. */
final class BrokerSettings {
    private static final Set<String> SAME_NAME = Set.of(
            "auto.create.topics.enable",
            "group.consumer.heartbeat.interval.ms",
            "group.consumer.max.size",
            "group.consumer.session.timeout.ms",
            "group.initial.rebalance.delay.ms",
            "group.max.session.timeout.ms",
            "group.min.session.timeout.ms",
            "offsets.retention.check.interval.ms",
            "offsets.retention.minutes",
            "transaction.max.timeout.ms");
    private static final Map<String, String> RENAMED = Map.ofEntries(
            entry("broker.rack", "node.rack"),
            entry("compression.type", "topic.default.compression.type"),
            entry("group.share.max.size", "group.consumer.max.size"),
            entry("group.streams.heartbeat.interval.ms", "group.consumer.heartbeat.interval.ms"),
            entry("group.streams.initial.rebalance.delay.ms", "group.initial.rebalance.delay.ms"),
            entry("group.streams.session.timeout.ms", "group.consumer.session.timeout.ms"),
            entry("log.cleanup.policy", "topic.default.cleanup.policy"),
            entry("log.message.timestamp.type", "topic.default.message.timestamp.type"),
            entry("log.retention.check.interval.ms", "retention.check.interval.ms"),
            entry("log.retention.ms", "topic.default.retention.ms"),
            entry("log.segment.bytes", "topic.default.segment.bytes"),
            entry("message.max.bytes", "topic.default.max.message.bytes"),
            entry("min.insync.replicas", "topic.default.min.insync.replicas"));
    private static final Map<String, Integer> MINIMUMS =
            Map.of("group.min.session.timeout.ms", 1, "group.consumer.session.timeout.ms", 1000);
    private static final String SELECTOR = "replica.selector.class";
    private static final Set<String> CLUSTER_CONFIGS = Set.of(
            "num.partitions", "default.replication.factor", "delete.topic.enable", "unclean.leader.election.enable");
    private static final Set<String> GROUP_CONFIGS = Set.of(
            "group.share.assignment.interval.ms",
            "group.share.delivery.count.limit",
            "group.share.heartbeat.interval.ms",
            "group.share.partition.max.record.locks",
            "group.share.record.lock.duration.ms",
            "group.share.session.timeout.ms");
    /** Kafka checks the settings above against these bounds. Varve's are fixed, and wider. */
    private static final String BOUND = "group[.](consumer|share|streams)[.](min|max)[.].*[.](ms|locks|limit)";

    /** These tests compare responses with the timing that Kafka has by default. */
    private static final String ASSERTS_TIMING =
            ".*((ConsumerProtocolMigration|(Share|Streams)GroupHeartbeatRequest)Test"
                    + "|AlterAndDescribeGroupConfigs|ConfigCommandIntegrationTest#.*Group).*";

    private BrokerSettings() {}

    /** Returns whether a setting names a plugin, such as an authorizer, an assignor or a policy. Varve has the function of two built in. */
    static boolean loadsClass(Map<String, ?> ofTest) {
        return ofTest.values().stream()
                .map(value -> value instanceof Class<?> type ? type.getName() : value.toString())
                .anyMatch(value -> value.matches("(org[.]apache[.])?kafka[.].*")
                        && !value.matches(".*[.](DefaultStatePersister|RackAwareReplicaSelector)"));
    }

    /** Returns the settings that both systems get, with Kafka's defaults for the creation of topics. */
    static Map<String, String> select(String test, Map<String, ?> ofTest) {
        Map<String, String> selected =
                new TreeMap<>(Map.of("auto.create.topics.enable", "true", "default.replication.factor", "1"));
        if (test.matches(ASSERTS_TIMING)) {
            selected.putAll(Map.of(
                    "group.consumer.heartbeat.interval.ms",
                    "5000",
                    "group.consumer.session.timeout.ms",
                    "45000",
                    "group.share.assignment.interval.ms",
                    "1000"));
        }
        ofTest.forEach((name, value) -> {
            if (List.of(SAME_NAME, RENAMED.keySet(), CLUSTER_CONFIGS, GROUP_CONFIGS).stream()
                            .anyMatch(names -> names.contains(name))
                    || name.matches(BOUND)
                    || (name.equals(SELECTOR) && value.toString().endsWith(".RackAwareReplicaSelector"))) {
                selected.put(name, value.toString());
            }
        });
        return selected;
    }

    static Map<String, String> ofNode(Map<String, String> selected) {
        Map<String, String> settings = only(SAME_NAME, selected);
        only(RENAMED.keySet(), selected).forEach((name, value) -> settings.put(RENAMED.get(name), value));
        MINIMUMS.forEach((name, least) ->
                settings.computeIfPresent(name, (_, value) -> "" + Math.max(least, Integer.parseInt(value))));
        if (selected.containsKey(SELECTOR)) {
            settings.put("replica.selector", "rack");
        }
        return settings;
    }

    /** Returns the cluster configs whose values differ from Varve's defaults. */
    static Map<String, String> ofCluster(Map<String, String> selected, int brokers) {
        Map<String, String> configs = only(CLUSTER_CONFIGS, selected);
        configs.remove("num.partitions", "1");
        configs.remove("default.replication.factor", String.valueOf(Math.min(3, brokers)));
        configs.remove("delete.topic.enable", "true");
        return configs;
    }

    static Map<String, String> ofShareGroup(Map<String, String> selected) {
        Map<String, String> configs = new HashMap<>();
        only(GROUP_CONFIGS, selected).forEach((name, value) -> configs.put(name.substring("group.".length()), value));
        return configs;
    }

    /** Adds the settings that replicate Kafka's internal topics as Varve does. Few partitions let them start quickly. */
    static Map<String, String> ofKafka(Map<String, String> selected, int brokers) {
        Map<String, String> settings = new HashMap<>(selected);
        settings.remove("broker.rack");
        settings.put("group.consumer.assignment.interval.ms", "0"); // Varve assigns at once.
        settings.put("group.streams.assignment.interval.ms", "0");
        for (String topic : List.of("offsets.topic", "transaction.state.log", "share.coordinator.state.topic")) {
            settings.put(topic + ".replication.factor", String.valueOf(Math.min(3, brokers)));
            settings.put(topic + ".num.partitions", "3");
            settings.put(topic + ".min.isr", "1");
        }
        return settings;
    }

    private static Map<String, String> only(Set<String> names, Map<String, String> settings) {
        Map<String, String> subset = new HashMap<>(settings);
        subset.keySet().retainAll(names);
        return subset;
    }
}
