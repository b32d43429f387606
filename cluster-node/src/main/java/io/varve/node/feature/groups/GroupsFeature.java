// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.groups;

import io.grpc.ServiceDescriptor;
import io.varve.broker.Broker;
import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.broker.diagnostics.TopicPurpose;
import io.varve.broker.group.GroupLagSampler;
import io.varve.broker.group.LocalGroups;
import io.varve.broker.transaction.WriteAdmissions;
import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.node.config.FeatureSettings;
import io.varve.node.config.SettingKey;
import io.varve.node.config.SettingValues;
import io.varve.node.feature.Feature;
import io.varve.node.feature.FeatureContext;
import io.varve.node.inspection.InspectionServices;
import io.varve.proto.HealthReason;
import io.varve.proto.internal.v1.GroupForwardServiceGrpc;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The coordinator of consumer groups and share groups. */
public final class GroupsFeature implements Feature.WithTopic {
    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(10);
    private static final Duration EVICTION_REPORTED = Duration.ofDays(7);

    private static final SettingKey<Integer> GROUP_SESSION = SettingKey.millis(
            "group.consumer.session.timeout.ms",
            15_000,
            1000,
            3_600_000,
            "How long the coordinator waits for a member's heartbeat before it removes the member and"
                    + " reassigns its partitions. Members that use Kafka's classic group protocol set their own"
                    + " timeout. Lower it to detect failed consumers sooner, or raise it for consumers that pause.");
    private static final SettingKey<Integer> GROUP_HEARTBEAT = SettingKey.millis(
            "group.consumer.heartbeat.interval.ms",
            1000,
            100,
            60_000,
            "How often the members of a consumer group send a heartbeat, unless they use Kafka's classic"
                    + " group protocol. It must be at most half of group.consumer.session.timeout.ms. Raise it when"
                    + " there are many thousands of members.");
    private static final SettingKey<Integer> GROUP_MEMBERS = SettingKey.whole(
            "group.consumer.max.size",
            10_000,
            1,
            1_000_000,
            "members",
            "The maximum number of members in one consumer group. The coordinator refuses further"
                    + " members. Raise it for larger groups.");
    private static final SettingKey<Integer> CLASSIC_MIN_SESSION = SettingKey.millis(
            "group.min.session.timeout.ms",
            6000,
            1,
            SettingKey.MAX_MS,
            "The shortest session.timeout.ms that a member of Kafka's classic group protocol may choose. Lower it to"
                    + " detect failed consumers sooner, as in tests. Use the same value on every node.");
    private static final SettingKey<Integer> CLASSIC_MAX_SESSION = SettingKey.millis(
            "group.max.session.timeout.ms",
            1_800_000,
            1,
            SettingKey.MAX_MS,
            "The longest session.timeout.ms that a member of Kafka's classic group protocol may choose. Raise it for"
                    + " static members that keep their partitions during a long restart. Use the same value on every node.");
    private static final SettingKey<Integer> CLASSIC_INITIAL_DELAY = SettingKey.millis(
            "group.initial.rebalance.delay.ms",
            3000,
            0,
            SettingKey.MAX_MS,
            "How long an empty group of Kafka's classic protocol waits for further members before its first"
                    + " assignment. Set it to 0 in tests, so that a single consumer starts at once.");
    private static final SettingKey<Integer> OFFSETS_RETENTION = SettingKey.whole(
            "offsets.retention.minutes",
            0,
            0,
            10 * 366 * 24 * 60,
            "minutes",
            "How long committed offsets are kept after a group has lost its last member, or for a topic"
                    + " that no member subscribes to. With 0, an offset stays while its topic exists. Set it if"
                    + " applications leave many groups behind, and use the same value on every node.");
    private static final SettingKey<Integer> OFFSETS_CHECK = SettingKey.millis(
            "offsets.retention.check.interval.ms",
            600_000,
            100,
            SettingKey.MAX_MS,
            "How often the coordinator deletes expired committed offsets and the empty groups that they"
                    + " leave. Lower it to remove them sooner.");
    private static final SettingKey<Integer> MIN_IDLE = SettingKey.millis(
            "group.min.idle.ms",
            604_800_000,
            1000,
            SettingKey.MAX_MS,
            "How long a group must have had no members and no commits before a node that is short of memory evicts"
                    + " it with its offsets. Lower it if new groups matter more than stopped ones.");

    public static final FeatureSettings SETTINGS = new FeatureSettings(
            "Consumer groups",
            "Producers",
            List.of(
                    GROUP_SESSION,
                    GROUP_HEARTBEAT,
                    GROUP_MEMBERS,
                    CLASSIC_MIN_SESSION,
                    CLASSIC_MAX_SESSION,
                    CLASSIC_INITIAL_DELAY,
                    OFFSETS_RETENTION,
                    OFFSETS_CHECK,
                    MIN_IDLE),
            (values, storage, memory) -> read(values));

    private final FeatureContext node;
    private @Nullable GroupCoordinator coordinator;
    private @Nullable InternalTopic topic;
    private @Nullable InternalTopicCreator creator;
    private @Nullable LocalGroups local;
    private @Nullable GroupLagSampler sampler;

    // Confined to the periodic task.
    private long evicted;
    private long evictedNanos;

    public GroupsFeature(FeatureContext node) {
        this.node = node;
    }

    private static GroupSettings read(SettingValues values) {
        int retentionMinutes = values.take(OFFSETS_RETENTION);
        var groups = new GroupSettings(
                values.millis(GROUP_SESSION),
                values.millis(GROUP_HEARTBEAT),
                retentionMinutes == 0 ? GroupSettings.FOREVER : Duration.ofMinutes(retentionMinutes),
                values.millis(OFFSETS_CHECK),
                values.millis(MIN_IDLE),
                values.take(GROUP_MEMBERS),
                readClassic(values));
        if (groups.heartbeatInterval().multipliedBy(2).compareTo(groups.sessionTimeout()) > 0) {
            values.problem(
                    "group.consumer.session.timeout.ms (%d) must be at least twice group.consumer.heartbeat.interval.ms (%d)"
                            .formatted(
                                    groups.sessionTimeout().toMillis(),
                                    groups.heartbeatInterval().toMillis()));
        }
        return groups;
    }

    private static GroupSettings.Classic readClassic(SettingValues values) {
        Duration min = values.millis(CLASSIC_MIN_SESSION);
        Duration max = values.millis(CLASSIC_MAX_SESSION);
        if (min.compareTo(max) > 0) {
            values.problem("group.min.session.timeout.ms (%d) must be at most group.max.session.timeout.ms (%d)"
                    .formatted(min.toMillis(), max.toMillis()));
        }
        return new GroupSettings.Classic(min, max, values.millis(CLASSIC_INITIAL_DELAY));
    }

    @Override
    public String name() {
        return "groups";
    }

    @Override
    public List<ServiceDescriptor> peerServices() {
        return List.of(GroupForwardServiceGrpc.getServiceDescriptor());
    }

    @Override
    public void start() {
        coordinator = new GroupCoordinator(
                node.config().feature(GroupSettings.class), node.memory(), node.loops(), FeatureContext::failed);
        topic = node.topic(coordinator.runtime());
        creator = node.creator(GroupSettings.TOPIC);
    }

    @Override
    public TopicPurpose purpose() {
        return new TopicPurpose(
                GroupCoordinator.TOPIC, HealthReason.OFFSETS_TOPIC_FEW_REPLICAS, "consumer groups", "offsets");
    }

    @Override
    public InternalTopic topic() {
        return Objects.requireNonNull(topic);
    }

    public GroupCoordinator coordinator() {
        return Objects.requireNonNull(coordinator);
    }

    public InternalTopicCreator creator() {
        return Objects.requireNonNull(creator);
    }

    /** Connects the groups to the transactions in which they commit offsets. */
    public LocalGroups connect(WriteAdmissions admissions) {
        local = new LocalGroups(coordinator(), topic(), admissions);
        return local;
    }

    @Override
    public void serve(Broker broker) {
        LocalGroups groups = Objects.requireNonNull(local);
        GroupLagSampler started = new GroupLagSampler(groups, broker.data().queries());
        sampler = started;
        node.every("sampling consumer group lag", SAMPLE_INTERVAL, () -> {
            reportEvictions();
            var sampling = started.sample();
        });
        node.metrics().collect(new GroupMetrics(started::latest, coordinator()::evictedGroups));
        node.serve(InspectionServices.ofGroups(groups, broker.authentication(), node.calls()));
    }

    private void reportEvictions() {
        long count = coordinator().evictedGroups();
        if (count > evicted) {
            evicted = count;
            evictedNanos = System.nanoTime();
            node.health()
                    .warn(
                            "groups",
                            HealthReason.GROUPS_EVICTED,
                            "memory for groups was short, so the longest-idle groups were evicted with their offsets: "
                                    + count + " since the node started");
        } else if (count > 0 && System.nanoTime() - evictedNanos > EVICTION_REPORTED.toNanos()) {
            node.health().clear("groups");
        }
    }

    public GroupLagSampler sampler() {
        return Objects.requireNonNull(sampler);
    }

    @Override
    public void stop() {
        if (coordinator != null) {
            coordinator.close();
        }
    }
}
