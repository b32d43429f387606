// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.cluster;

import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import io.varve.kafka.wire.Ids;
import io.varve.kafka.wire.Rights;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicNames;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Nodes, topics, and who leads what. Topics are never made by asking for them. */
public final class Metadata implements Handler<MetadataRequestData> {
    private static final int NOBODY = -1;

    private final KafkaNode node;
    private final String listener;

    /** @param listener whose addresses are told */
    public Metadata(KafkaNode node, String listener) {
        this.node = node;
        this.listener = listener;
    }

    @Override
    public void handle(Call call, MetadataRequestData request) {
        MetadataImage image = node.image().get();
        Brokers brokers = Brokers.of(image, listener);
        MetadataResponseData answer = new MetadataResponseData()
                .setClusterId(Ids.kafka(node.clusterId()).toString())
                .setControllerId(node.id()); // every node passes on what only the controller decides
        brokers.byId()
                .forEach((id, endpoint) -> answer.brokers()
                        .add(new MetadataResponseBroker()
                                .setNodeId(id)
                                .setHost(endpoint.host())
                                .setPort(endpoint.port())
                                .setRack(rack(image, id))));
        List<MetadataRequestTopic> asked = request.topics();
        if (asked == null || (asked.isEmpty() && call.version() == 0)) {
            image.topics().all().stream()
                    .filter(topic -> sees(call, topic.name()))
                    .sorted(Comparator.comparing(TopicImage::name))
                    .forEach(topic -> answer.topics().add(topic(topic, brokers, call.version())));
        } else {
            asked.stream().distinct().forEach(one -> answer.topics().add(topic(call, image, one, brokers)));
        }
        if (request.includeTopicAuthorizedOperations()) {
            answer.topics().stream()
                    .filter(topic -> topic.errorCode() == Errors.NONE.code())
                    .forEach(topic -> topic.setTopicAuthorizedOperations(Rights.ofTopic(call, topic.name())));
        }
        if (request.includeClusterAuthorizedOperations()) {
            answer.setClusterAuthorizedOperations(Rights.ofCluster(call));
        }
        call.answer(answer);
    }

    private static boolean sees(Call call, String topic) {
        return call.permissions().sees(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, topic);
    }

    private static @Nullable String rack(MetadataImage image, int node) {
        return image.broker(node)
                .map(broker -> broker.rack())
                .filter(rack -> !rack.isEmpty())
                .orElse(null);
    }

    private static MetadataResponseTopic topic(
            Call call, MetadataImage image, MetadataRequestTopic asked, Brokers brokers) {
        short version = call.version();
        String name = asked.name() == null ? "" : asked.name();
        boolean byId = !asked.topicId().equals(Uuid.ZERO_UUID); // Java's clients send an empty name with it
        Optional<TopicImage> found = byId ? image.topic(Ids.ours(asked.topicId())) : image.topic(name);
        String told = found.map(TopicImage::name).orElse(name);
        if (!told.isEmpty() && !call.permissions().may(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, told)) {
            return new MetadataResponseTopic()
                    .setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code())
                    .setName(byId && version >= 12 ? null : name)
                    .setTopicId(byId ? asked.topicId() : Uuid.ZERO_UUID);
        }
        if (found.isPresent()) {
            return topic(found.get(), brokers, version);
        }
        Errors why = byId
                ? Errors.UNKNOWN_TOPIC_ID
                : TopicNames.problem(name, true).isPresent()
                        ? Errors.INVALID_TOPIC_EXCEPTION
                        : Errors.UNKNOWN_TOPIC_OR_PARTITION;
        return new MetadataResponseTopic()
                .setErrorCode(why.code())
                .setName(byId && version >= 12 ? null : name)
                .setTopicId(byId ? asked.topicId() : Uuid.ZERO_UUID);
    }

    private static MetadataResponseTopic topic(TopicImage topic, Brokers brokers, short version) {
        MetadataResponseTopic answer = new MetadataResponseTopic()
                .setName(topic.name())
                .setTopicId(Ids.kafka(topic.id()))
                .setIsInternal(topic.internal());
        for (PartitionImage partition : topic.partitions()) {
            boolean led = partition.hasLeader() && brokers.has(partition.leader());
            answer.partitions()
                    .add(new MetadataResponsePartition()
                            .setErrorCode((led ? Errors.NONE : Errors.LEADER_NOT_AVAILABLE).code())
                            .setPartitionIndex(partition.partition())
                            .setLeaderId(led ? partition.leader() : NOBODY)
                            .setLeaderEpoch(partition.leaderEpoch())
                            .setReplicaNodes(partition.replicas())
                            .setIsrNodes(partition.isr())
                            .setOfflineReplicas(
                                    version < 5
                                            ? List.of()
                                            : partition.replicas().stream()
                                                    .filter(replica -> !brokers.has(replica))
                                                    .toList()));
        }
        return answer;
    }
}
