// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.group.GroupConfigs;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.coordinator.group.GroupConfigManager;
import org.apache.kafka.coordinator.group.GroupCoordinatorConfig;
import org.apache.kafka.coordinator.group.modern.share.ShareGroupConfig;

/** Answers the state machine's questions about a group's configs from the node's current metadata. Confined to the coordinator's loop. */
final class KafkaGroupConfigs extends GroupConfigManager {
    private static final int CACHED_MAX = 1000;

    private final Supplier<GroupConfigs> configs;
    /** Every heartbeat asks, and Kafka's class is expensive to create. */
    private final Map<Map<String, String>, GroupConfig> cached = new HashMap<>();

    KafkaGroupConfigs(GroupCoordinatorConfig node, ShareGroupConfig shares, Supplier<GroupConfigs> configs) {
        super(node, shares);
        this.configs = configs;
    }

    @Override
    public Optional<GroupConfig> groupConfig(String group) {
        if (cached.size() > CACHED_MAX) {
            cached.clear();
        }
        Map<String, String> values = configs.get().of(group);
        return values.isEmpty() ? Optional.empty() : Optional.of(cached.computeIfAbsent(values, GroupConfig::new));
    }
}
