// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.cluster;

import io.varve.broker.Broker;
import io.varve.broker.admin.MetadataQueries;
import io.varve.broker.error.Futures;
import io.varve.kafka.wire.AuthorizedOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.kafka.wire.Ids;
import io.varve.kafka.wire.RefusedPartitions;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicNames;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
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
public record Metadata(Broker broker) implements Handler<MetadataRequestData> {
    private static final int NO_LEADER = -1;

    /** Later responses of the connection wait behind this one, so a slow creation is reported as LEADER_NOT_AVAILABLE. */
    private static final long CREATION_WAIT_SECONDS = 3;

    /** The time that a client gets to read its last response before a cut-off node closes the connection. */
    private static final long CLOSE_MILLIS = 100;

    @Override
    public void handle(Call call, MetadataRequestData request) {
        Map<String, CompletableFuture<ErrorReason>> created = createMissing(call, request);
        if (created.isEmpty()) {
            call.answer(describe(call, request, created));
            return;
        }
        call.answer(Futures.all(List.copyOf(created.values()))
                .completeOnTimeout(null, CREATION_WAIT_SECONDS, TimeUnit.SECONDS)
                .thenApplyAsync(none -> describe(call, request, created), call.connection()::execute));
    }

    private Map<String, CompletableFuture<ErrorReason>> createMissing(Call call, MetadataRequestData request) {
        if (!request.allowAutoTopicCreation() || request.topics() == null) {
            return Map.of();
        }
        List<String> names = request.topics().stream()
                .filter(topic -> topic.name() != null && topic.topicId().equals(Uuid.ZERO_UUID))
                .map(MetadataRequestTopic::name)
                .toList();
        return broker.admin().autoCreator().createMissing(call.caller(), names);
    }

    private MetadataResponseData describe(
            Call call, MetadataRequestData request, Map<String, CompletableFuture<ErrorReason>> created) {
        MetadataImage image = broker.image().get();
        Brokers brokers = Brokers.of(broker, image, call.caller().origin().listener());
        MetadataResponseData answer = new MetadataResponseData()
                .setClusterId(Ids.kafka(broker.node().clusterId()).toString())
                .setControllerId(brokers.controller());
        brokers.byId()
                .forEach((id, endpoint) -> answer.brokers()
                        .add(new MetadataResponseBroker()
                                .setNodeId(id)
                                .setHost(endpoint.host())
                                .setPort(endpoint.port())
                                .setRack(rack(image, id))));
        List<MetadataRequestTopic> asked = request.topics();
        if (asked == null || (asked.isEmpty() && call.version() == 0)) {
            MetadataQueries.visibleTopics(call.caller(), image)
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
        sendAway(call, image, brokers, answer);
        return answer;
    }

    /**
     * P69: Kafka's clients ask their least loaded connection for metadata, which is that of a node that refuses everything. Such a node therefore
     * names another replica as the leader of what it has refused to this client, and disconnects a client that it has nothing left to serve. The
     * leader epoch stays, so a client that knows the real successor ignores the guess.
     */
    private void sendAway(Call call, MetadataImage image, Brokers brokers, MetadataResponseData answer) {
        RefusedPartitions refused = call.connection().refusedPartitions();
        if (refused == null || answer.topics().isEmpty()) {
            return;
        }
        int self = broker.node().id();
        boolean servesAny = false;
        for (MetadataResponseTopic topic : answer.topics()) {
            UUID id = Ids.ours(topic.topicId());
            for (MetadataResponsePartition partition : topic.partitions()) {
                int index = partition.partitionIndex();
                if (partition.leaderId() == self && refused.contains(call.caller(), id, index)) {
                    partition.setLeaderId(
                            brokers.guessSuccessor(image.partition(id, index).orElseThrow()));
                }
                servesAny |= partition.leaderId() == self;
            }
        }
        if (!servesAny) {
            call.connection().closeUnlessUsed(CLOSE_MILLIS);
        }
    }

    private static @Nullable String rack(MetadataImage image, int node) {
        return image.broker(node)
                .map(BrokerImage::rack)
                .filter(rack -> !rack.isEmpty())
                .orElse(null);
    }

    private static MetadataResponseTopic topic(
            Call call,
            MetadataImage image,
            MetadataRequestTopic asked,
            Brokers brokers,
            Map<String, CompletableFuture<ErrorReason>> created) {
        short version = call.version();
        String name = asked.name() == null ? "" : asked.name();
        boolean byId = !asked.topicId().equals(Uuid.ZERO_UUID); // Java's clients send an empty name with it
        Optional<TopicImage> found = byId ? image.topic(Ids.ours(asked.topicId())) : image.topic(name);
        String resolved = found.map(TopicImage::name).orElse(name);
        CompletableFuture<ErrorReason> creation = byId ? null : created.get(name);
        Errors why;
        if (!resolved.isEmpty() && !MetadataQueries.mayDescribe(call.caller(), resolved)) {
            why = Errors.TOPIC_AUTHORIZATION_FAILED;
        } else if (found.isPresent()) {
            return topic(found.get(), brokers, version);
        } else if (creation != null) {
            why = Codes.of(creation.getNow(ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE));
        } else {
            why = byId
                    ? Errors.UNKNOWN_TOPIC_ID
                    : TopicNames.problem(name, true).isPresent()
                            ? Errors.INVALID_TOPIC_EXCEPTION
                            : Errors.UNKNOWN_TOPIC_OR_PARTITION;
        }
        return new MetadataResponseTopic()
                .setErrorCode(why.code())
                .setName(byId && version >= 12 ? null : name)
                .setTopicId(asked.topicId());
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
                            .setLeaderId(led ? partition.leader() : NO_LEADER)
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
