// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import com.yammer.metrics.core.MetricsRegistry;
import io.varve.coordinator.core.CoordinatorMemory;
import io.varve.coordinator.core.Timers;
import io.varve.group.GroupConfigs;
import io.varve.group.GroupSettings;
import io.varve.record.CoordinatorPosition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.coordinator.group.GroupConfigManager;
import org.apache.kafka.coordinator.group.GroupCoordinatorConfig;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.apache.kafka.coordinator.group.metrics.GroupCoordinatorMetrics;
import org.apache.kafka.coordinator.group.modern.share.ShareGroupConfig;

/** Makes Kafka's state machines for one loop, with the settings that they share. */
public final class KafkaMachines {
    /** The most members that Kafka's state machine allows in a share group. */
    private static final int SHARE_MEMBERS_MAX = 1000;

    /** How long after a lost initialization of a share group's partitions a heartbeat asks for it again. */
    private static final int INITIALIZE_RETRY_MILLIS = 1000;

    private final CoordinatorMemory memory;
    private final IdleGroups.OnLoop idle;
    private final Consumer<String> onGroupChanged;
    private volatile GroupConfigs configs = GroupConfigs.NONE; // volatile: set by the thread that starts the node
    private final GroupCoordinatorConfig config;
    private final GroupConfigManager groupConfigs;
    /** By shard and producer id; see {@link OffsetProducers}. Confined to the coordinator's loop. */
    private final Map<Integer, Map<Long, CoordinatorPosition>> admitted = new HashMap<>();
    // Wanted by the state machine, which counts into it; nobody reads it.
    private final GroupCoordinatorMetrics metrics = new GroupCoordinatorMetrics(new MetricsRegistry(), new Metrics());

    /** @param onGroupChanged receives, on the coordinator's loop, each group whose assignments a committed record may have changed */
    public KafkaMachines(
            GroupSettings settings, CoordinatorMemory memory, IdleGroups.OnLoop idle, Consumer<String> onGroupChanged) {
        this.memory = memory;
        this.idle = idle;
        this.onGroupChanged = onGroupChanged;
        Map<String, Object> properties = properties(settings);
        AbstractConfig all = new AbstractConfig(
                Utils.mergeConfigs(List.of(GroupCoordinatorConfig.CONFIG_DEF, ShareGroupConfig.CONFIG_DEF)),
                properties,
                false);
        this.config = new GroupCoordinatorConfig(all);
        this.groupConfigs = new KafkaGroupConfigs(config, new ShareGroupConfig(all), () -> configs);
    }

    public void readConfigsFrom(GroupConfigs source) {
        configs = source;
    }

    private static Map<String, Object> properties(GroupSettings settings) {
        Map<String, Object> p = new HashMap<>();
        for (String type : List.of("group.consumer.", "group.share.", "group.streams.")) {
            for (String bound : List.of("", "min.", "max.")) {
                p.put(type + bound + "session.timeout.ms", (int)
                        settings.sessionTimeout().toMillis());
                p.put(type + bound + "heartbeat.interval.ms", (int)
                        settings.heartbeatInterval().toMillis());
            }
            p.put(type + "max.size", settings.membersMax());
            // An assignment is made at once, and by the operation that asks for it.
            p.put(type + "assignment.interval.ms", 0);
            p.put(type + "assignor.offload.enable", false);
        }
        int delay = (int) settings.classic().initialRebalanceDelay().toMillis();
        p.put(GroupCoordinatorConfig.GROUP_INITIAL_REBALANCE_DELAY_MS_CONFIG, delay);
        p.put(GroupCoordinatorConfig.STREAMS_GROUP_INITIAL_REBALANCE_DELAY_MS_CONFIG, delay);
        p.put(GroupCoordinatorConfig.GROUP_MAX_SIZE_CONFIG, settings.membersMax());
        p.put(
                GroupCoordinatorConfig.CONSUMER_GROUP_ASSIGNORS_CONFIG,
                List.of(ShrinkSafeUniformAssignor.class.getName(), "range"));
        p.put(GroupCoordinatorConfig.OFFSETS_RETENTION_MINUTES_CONFIG, (int)
                Math.max(1, settings.offsetsRetention().toMinutes()));
        p.put(
                GroupCoordinatorConfig.OFFSETS_RETENTION_CHECK_INTERVAL_MS_CONFIG,
                settings.expiryCheck().toMillis());
        p.put(GroupCoordinatorConfig.SHARE_GROUP_MAX_SIZE_CONFIG, Math.min(SHARE_MEMBERS_MAX, settings.membersMax()));
        p.put(GroupCoordinatorConfig.SHARE_GROUP_INITIALIZE_RETRY_INTERVAL_MS_CONFIG, INITIALIZE_RETRY_MILLIS);
        // Only Kafka's own runtime uses this timeout, but it is also the least retry interval.
        p.put(GroupCoordinatorConfig.OFFSET_COMMIT_TIMEOUT_MS_CONFIG, INITIALIZE_RETRY_MILLIS);
        return p;
    }

    /** An empty state. */
    public KafkaGroups machine(int partition, Timers shardTimers) {
        TopicPartition of = new TopicPartition(Topic.GROUP_METADATA_TOPIC_NAME, partition);
        return new KafkaGroups(
                of.toString(),
                snapshots -> timers -> ((GroupCoordinatorShard.Builder)
                                new GroupCoordinatorShard.Builder(config, groupConfigs)
                                        .withLogContext(new LogContext("[" + of + "] "))
                                        .withSnapshotRegistry(snapshots)
                                        .withTime(timers.forOffsetRetention(config.offsetsRetentionMs()))
                                        .withTimer(timers)
                                        .withExecutor(timers)
                                        .withCoordinatorMetrics(metrics)
                                        .withTopicPartition(of))
                        .withAuthorizerPlugin(Optional.empty())
                        .build(),
                shardTimers,
                onGroupChanged,
                admitted.computeIfAbsent(partition, absent -> new HashMap<>()),
                () -> configs,
                memory,
                idle);
    }
}
