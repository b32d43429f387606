// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.group.QueueConfigs;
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

    private final Supplier<QueueConfigs> configs;
    /** Every heartbeat asks, and Kafka's class is expensive to create. */
    private final Map<QueueConfigs.Timing, GroupConfig> cached = new HashMap<>();

    KafkaGroupConfigs(GroupCoordinatorConfig node, ShareGroupConfig shares, Supplier<QueueConfigs> configs) {
        super(node, shares);
        this.configs = configs;
    }

    @Override
    public Optional<GroupConfig> groupConfig(String group) {
        if (cached.size() > CACHED_MAX) {
            cached.clear();
        }
        return configs.get().timing(group).map(timing -> cached.computeIfAbsent(timing, KafkaGroupConfigs::config));
    }

    private static GroupConfig config(QueueConfigs.Timing timing) {
        return new GroupConfig(Map.of(
                GroupConfig.SHARE_SESSION_TIMEOUT_MS_CONFIG, timing.sessionMillis(),
                GroupConfig.SHARE_HEARTBEAT_INTERVAL_MS_CONFIG, timing.heartbeatMillis(),
                GroupConfig.SHARE_ASSIGNMENT_INTERVAL_MS_CONFIG, timing.assignmentIntervalMillis()));
    }
}
