// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.cluster;

import io.varve.group.GroupCoordinator;
import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.wire.AuthorizedOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import io.varve.kafka.wire.Ids;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicNames;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Describes nodes, topics and leaders. With {@code auto.create.topics.enable}, it first creates the missing topics that a request names. */
public final class Metadata implements Handler<MetadataRequestData> {
    private static final int NOBODY = -1;

    /** Later responses of the connection wait behind this one, so a slow creation is reported as LEADER_NOT_AVAILABLE. */
    private static final long CREATION_WAIT_SECONDS = 3;

    private final KafkaNode node;
    private final AutoTopicCreator creator;
    private final String listener;

    /** @param listener whose addresses are told */
    public Metadata(KafkaNode node, String listener, AutoTopicCreator creator) {
        this.node = node;
        this.creator = creator;
        this.listener = listener;
    }

    @Override
    public void handle(Call call, MetadataRequestData request) {
        Map<String, CompletableFuture<Errors>> created = createMissing(call, request);
        if (created.isEmpty()) {
            call.answer(describe(call, request, created));
            return;
        }
        call.answer(CompletableFuture.allOf(created.values().toArray(CompletableFuture[]::new))
                .completeOnTimeout(null, CREATION_WAIT_SECONDS, TimeUnit.SECONDS)
                .thenApplyAsync(none -> describe(call, request, created), call.connection()::execute));
    }

    /** As in Kafka, the client needs DESCRIBE on the topic, and CREATE on the topic or on the cluster. */
    private Map<String, CompletableFuture<Errors>> createMissing(Call call, MetadataRequestData request) {
        if (!creator.isEnabled() || !request.allowAutoTopicCreation() || request.topics() == null) {
            return Map.of();
        }
        MetadataImage image = node.image().get();
        Map<String, CompletableFuture<Errors>> outcomes = new HashMap<>();
        Set<String> allowed = new LinkedHashSet<>();
        for (MetadataRequestTopic asked : request.topics()) {
            String name = asked.name();
            if (name == null
                    || !asked.topicId().equals(Uuid.ZERO_UUID)
                    || image.topic(name).isPresent()
                    || TopicNames.problem(name, true).isPresent()
                    || !sees(call, name)) {
                continue;
            }
            boolean isOffsetsTopic = name.equals(GroupCoordinator.TOPIC);
            if (!isOffsetsTopic
                    && TopicNames.problemAt(image.featureLevel(), name).isPresent()) {
                outcomes.put(name, CompletableFuture.completedFuture(Errors.INVALID_TOPIC_EXCEPTION));
            } else if (!call.caller().may(Operation.OPERATION_CREATE, Resource.RESOURCE_TOPIC, name)) {
                outcomes.put(name, CompletableFuture.completedFuture(Errors.TOPIC_AUTHORIZATION_FAILED));
            } else if (isOffsetsTopic) {
                outcomes.put(name, node.groupsReady().get().handle((none, failure) -> Errors.LEADER_NOT_AVAILABLE));
            } else {
                allowed.add(name);
            }
        }
        if (!allowed.isEmpty()) {
            outcomes.putAll(creator.create(
                    allowed,
                    image.brokers().size(),
                    !image.topics().all().isEmpty(),
                    node.administration().by(call.caller())::createTopics));
        }
        return outcomes;
    }

    private MetadataResponseData describe(
            Call call, MetadataRequestData request, Map<String, CompletableFuture<Errors>> created) {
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
            asked.stream().distinct().forEach(one -> answer.topics().add(topic(call, image, one, brokers, created)));
        }
        if (request.includeTopicAuthorizedOperations()) {
            answer.topics().stream()
                    .filter(topic -> topic.errorCode() == Errors.NONE.code())
                    .forEach(topic ->
                            topic.setTopicAuthorizedOperations(AuthorizedOperations.ofTopic(call, topic.name())));
        }
        if (request.includeClusterAuthorizedOperations()) {
            answer.setClusterAuthorizedOperations(AuthorizedOperations.ofCluster(call));
        }
        return answer;
    }

    private static boolean sees(Call call, String topic) {
        return call.caller().sees(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, topic);
    }

    private static @Nullable String rack(MetadataImage image, int node) {
        return image.broker(node)
                .map(broker -> broker.rack())
                .filter(rack -> !rack.isEmpty())
                .orElse(null);
    }

    private static MetadataResponseTopic topic(
            Call call,
            MetadataImage image,
            MetadataRequestTopic asked,
            Brokers brokers,
            Map<String, CompletableFuture<Errors>> created) {
        short version = call.version();
        String name = asked.name() == null ? "" : asked.name();
        boolean byId = !asked.topicId().equals(Uuid.ZERO_UUID); // Java's clients send an empty name with it
        Optional<TopicImage> found = byId ? image.topic(Ids.ours(asked.topicId())) : image.topic(name);
        String told = found.map(TopicImage::name).orElse(name);
        if (!told.isEmpty() && !call.caller().may(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, told)) {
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
        CompletableFuture<Errors> creation = byId ? null : created.get(name);
        if (creation != null) {
            why = creation.getNow(Errors.LEADER_NOT_AVAILABLE);
        }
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
