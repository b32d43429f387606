// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.security.AccessControl;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.metadata.topic.TopicLimits;
import io.varve.metadata.topic.TopicNames;
import io.varve.proto.Uuids;
import io.varve.proto.v1.ClusterMetadata;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.GetMetadataRequest;
import io.varve.proto.v1.GetMetadataResponse;
import io.varve.proto.v1.GetServerInfoRequest;
import io.varve.proto.v1.GetServerInfoResponse;
import io.varve.proto.v1.Limits;
import io.varve.proto.v1.NodeMetadata;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.PartitionMetadata;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.TopicMetadata;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Tells a client where partitions are, and which topics it may know of. {@link AdminOperations} states the contract. */
public final class MetadataQueries {

    private static final int PROTOCOL_VERSION = 1;
    private static final List<String> FEATURES = List.of("idempotent-producer", "watch-metadata", "durability");

    /** The unacknowledged batches of an idempotent producer per partition, as in Kafka. */
    private static final int MAX_IN_FLIGHT_BATCHES = 5;

    private final AdminContext context;

    MetadataQueries(AdminContext context) {
        this.context = context;
    }

    /** Needs no permission. */
    public GetServerInfoResponse getServerInfo(Caller caller, GetServerInfoRequest request) {
        NodeProfile node = context.node();
        return GetServerInfoResponse.newBuilder()
                .setVersion(node.version())
                .setMinProtocolVersion(PROTOCOL_VERSION)
                .setMaxProtocolVersion(PROTOCOL_VERSION)
                .setFeatureLevel(context.image().get().featureLevel())
                .addAllFeatures(FEATURES)
                .setClusterId(Uuids.toText(node.clusterId()))
                .setNodeId(node.id())
                .setLimits(Limits.newBuilder()
                        .setMaxBatchBytes(
                                BatchLimit.smallest(context.image().get(), node).bytes())
                        .setMaxInFlightBatches(MAX_IN_FLIGHT_BATCHES)
                        .setMaxTopicNameLength(TopicNames.MAX_LENGTH)
                        .setMaxPartitions(TopicLimits.MAX_PARTITIONS))
                .build();
    }

    public GetMetadataResponse getMetadata(Caller caller, GetMetadataRequest request) {
        return GetMetadataResponse.newBuilder()
                .setMetadata(describe(caller, request.getTopicsList(), request.getAllTopics()))
                .build();
    }

    /** The response has the addresses of the caller's listener, and omits the nodes that lack this listener. */
    ClusterMetadata describe(Caller caller, List<String> names, boolean allTopics) {
        MetadataImage image = context.image().get();
        var metadata = ClusterMetadata.newBuilder()
                .setClusterId(Uuids.toText(context.node().clusterId()))
                .setControllerId(image.controller().nodeId())
                .setMetadataIndex(image.index());
        for (BrokerImage broker : image.brokers().values()) {
            broker.endpoint(caller.origin().listener())
                    .ifPresent(endpoint -> metadata.addNodes(NodeMetadata.newBuilder()
                            .setId(broker.id())
                            .setHost(endpoint.host())
                            .setPort(endpoint.port())
                            .setRack(broker.rack())
                            .setFenced(broker.fenced() || broker.isStalled())));
        }
        if (allTopics) {
            visibleTopics(caller, image).forEach(topic -> metadata.addTopics(topic(topic)));
        } else {
            names.stream().distinct().forEach(name -> metadata.addTopics(topic(image, name, caller)));
        }
        return metadata.build();
    }

    /** The topics that the caller may describe, sorted by name. */
    public static Stream<TopicImage> visibleTopics(Caller caller, MetadataImage image) {
        return image.topics().all().stream()
                .filter(topic -> caller.seesTopic(topic.name()))
                .sorted(Comparator.comparing(TopicImage::name));
    }

    /** Whether a response may mention a topic that the request did not name. Nothing is audited. */
    public static boolean isVisible(Caller caller, String topic) {
        return caller.seesTopic(topic);
    }

    /** Whether the caller may describe a topic that the request names. A denial is audited. */
    public static boolean mayDescribe(Caller caller, String topic) {
        return caller.may(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, topic);
    }

    /** Whether to report this operation among the caller's permissions. The name of the cluster is ignored, and nothing is audited. */
    public static boolean isPermitted(Caller caller, Operation operation, Resource resource, String name) {
        return caller.sees(operation, resource, resource == Resource.RESOURCE_CLUSTER ? AccessControl.CLUSTER : name);
    }

    private static TopicMetadata topic(MetadataImage image, String name, Caller caller) {
        Error refusal = caller.denial(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, name);
        if (refusal != null) {
            return TopicMetadata.newBuilder().setName(name).setError(refusal).build();
        }
        return image.topic(name)
                .map(MetadataQueries::topic)
                .orElseGet(() -> TopicMetadata.newBuilder()
                        .setName(name)
                        .setError(AdminErrors.unknownTopic(name))
                        .build());
    }

    private static TopicMetadata topic(TopicImage topic) {
        var answer = TopicMetadata.newBuilder()
                .setName(topic.name())
                .setTopicId(Uuids.toBytes(topic.id()))
                .setMaxMessageBytes((int) TopicConfigCatalog.number(topic, TopicConfigCatalog.MAX_MESSAGE_BYTES))
                .setCompacted(TopicConfigCatalog.isCompacted(topic))
                .setKeyConditions(TopicConfigCatalog.hasKeyConditions(topic.configs()))
                .setDelayedDelivery(topic.delayedDelivery());
        if (TopicConfigCatalog.hasDeletePolicy(topic)) {
            answer.setRetentionMs(Math.max(0, TopicConfigCatalog.number(topic, TopicConfigCatalog.RETENTION_MS)));
            long retentionBytes = TopicConfigCatalog.number(topic, TopicConfigCatalog.RETENTION_BYTES);
            if (retentionBytes >= 0) {
                answer.setRetentionBytes(retentionBytes);
            }
        }
        if (answer.getCompacted()) {
            answer.setDeleteRetentionMs(TopicConfigCatalog.number(topic, TopicConfigCatalog.DELETE_RETENTION_MS));
        }
        topic.partitions()
                .forEach(p -> answer.addPartitions(PartitionMetadata.newBuilder()
                        .setPartition(p.partition())
                        .setLeader(p.leader())
                        .setLeaderEpoch(p.leaderEpoch())
                        .addAllReplicas(p.replicas())
                        .addAllIsr(p.isr())));
        return answer.build();
    }
}
