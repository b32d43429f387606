// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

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
import io.varve.metadata.image.FeatureRange;
import io.varve.node.inspection.InspectionServices;
import io.varve.node.metrics.GroupMetrics;
import io.varve.proto.internal.v1.GroupForwardServiceGrpc;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The coordinator of consumer groups and share groups. */
final class GroupsFeature implements Feature.WithTopic {
    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(10);

    private final FeatureContext node;
    private @Nullable GroupCoordinator coordinator;
    private @Nullable InternalTopic topic;
    private @Nullable InternalTopicCreator creator;
    private @Nullable LocalGroups local;
    private @Nullable GroupLagSampler sampler;

    GroupsFeature(FeatureContext node) {
        this.node = node;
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
        coordinator = new GroupCoordinator(node.config().groups(), node.memory(), node.loops(), FeatureContext::failed);
        topic = node.topic(coordinator.runtime());
        creator = node.creator(GroupSettings.TOPIC, FeatureRange.GROUPS);
    }

    @Override
    public TopicPurpose purpose() {
        return new TopicPurpose(GroupCoordinator.TOPIC, "OFFSETS_TOPIC_FEW_REPLICAS", "consumer groups", "offsets");
    }

    @Override
    public InternalTopic topic() {
        return Objects.requireNonNull(topic);
    }

    GroupCoordinator coordinator() {
        return Objects.requireNonNull(coordinator);
    }

    InternalTopicCreator creator() {
        return Objects.requireNonNull(creator);
    }

    /** Connects the groups to the transactions in which they commit offsets. */
    LocalGroups connect(WriteAdmissions admissions) {
        local = new LocalGroups(coordinator(), topic(), admissions);
        return local;
    }

    @Override
    public void serve(Broker broker) {
        LocalGroups groups = Objects.requireNonNull(local);
        GroupLagSampler started = new GroupLagSampler(groups, broker.data().queries());
        sampler = started;
        node.every("sampling consumer group lag", SAMPLE_INTERVAL, () -> {
            var sampling = started.sample();
        });
        node.metrics().collect(new GroupMetrics(started::latest));
        node.serve(InspectionServices.ofGroups(groups, broker.authentication(), node.calls()));
    }

    GroupLagSampler sampler() {
        return Objects.requireNonNull(sampler);
    }

    @Override
    public void stop() {
        if (coordinator != null) {
            coordinator.close();
        }
    }
}
