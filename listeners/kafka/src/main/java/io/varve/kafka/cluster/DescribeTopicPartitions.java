// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.cluster;

import io.varve.broker.Broker;
import io.varve.broker.admin.MetadataQueries;
import io.varve.kafka.wire.AuthorizedOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.kafka.wire.Ids;
import io.varve.metadata.controller.TopicRequests;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.TopicRequest;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.Cursor;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponsePartition;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponseTopic;
import org.apache.kafka.common.protocol.Errors;

/** Describes partitions with all their metadata, page by page. */
public record DescribeTopicPartitions(Broker broker) implements Handler<DescribeTopicPartitionsRequestData> {
    private static final int PAGE_MAX = 2000;
    private static final int NO_LEADER = -1;

    @Override
    public void handle(Call call, DescribeTopicPartitionsRequestData request) {
        MetadataImage image = broker.image().get();
        Brokers brokers = Brokers.of(broker, image, call.caller().origin().listener());
        DescribeTopicPartitionsResponseData answer = new DescribeTopicPartitionsResponseData();
        DescribeTopicPartitionsRequestData.Cursor from = request.cursor();
        if (from != null && from.partitionIndex() < 0) {
            throw Errors.INVALID_REQUEST.exception(
                    "the cursor's partition is " + from.partitionIndex() + ", but must be 0 or more");
        }
        int room = Math.max(1, Math.min(PAGE_MAX, request.responsePartitionLimit()));
        for (String name : names(call, image, request)) {
            if (from != null && name.compareTo(from.topicName()) < 0) {
                continue; // An earlier page had this topic.
            }
            int first = from != null && name.equals(from.topicName()) ? from.partitionIndex() : 0;
            if (room == 0) {
                answer.setNextCursor(new Cursor().setTopicName(name).setPartitionIndex(first));
                break;
            }
            if (!MetadataQueries.mayDescribe(call.caller(), name)) {
                answer.topics()
                        .add(new DescribeTopicPartitionsResponseTopic()
                                .setName(name)
                                .setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code()));
                continue;
            }
            Optional<TopicImage> topic = image.topic(name);
            if (topic.isEmpty()) {
                answer.topics().add(unknown(name));
                continue;
            }
            List<PartitionImage> partitions = topic.get().partitions();
            int end = (int) Math.min(partitions.size(), (long) first + room);
            answer.topics().add(describe(topic.get(), partitions.subList(Math.min(first, end), end), brokers));
            room -= Math.max(0, end - first);
            if (end < partitions.size()) {
                answer.setNextCursor(new Cursor().setTopicName(name).setPartitionIndex(end));
                break;
            }
        }
        answer.topics()
                .forEach(topic -> topic.setTopicAuthorizedOperations(AuthorizedOperations.ofTopic(call, topic.name())));
        call.answer(answer);
    }

    /** The names are sorted, so that a page can begin where the previous one ended. */
    private static Collection<String> names(
            Call call, MetadataImage image, DescribeTopicPartitionsRequestData request) {
        Collection<String> names = new TreeSet<>();
        if (request.topics().isEmpty()) {
            MetadataQueries.visibleTopics(call.caller(), image)
                    .map(TopicImage::name)
                    .forEach(names::add);
        }
        request.topics().stream().map(TopicRequest::name).forEach(names::add);
        return names;
    }

    private static DescribeTopicPartitionsResponseTopic unknown(String name) {
        return new DescribeTopicPartitionsResponseTopic()
                .setName(name)
                .setErrorCode(Codes.of(TopicRequests.unknown(name).reason()).code());
    }

    private static DescribeTopicPartitionsResponseTopic describe(
            TopicImage topic, List<PartitionImage> partitions, Brokers brokers) {
        return new DescribeTopicPartitionsResponseTopic()
                .setName(topic.name())
                .setTopicId(Ids.kafka(topic.id()))
                .setIsInternal(topic.internal())
                .setPartitions(partitions.stream()
                        .map(partition -> describe(partition, brokers))
                        .toList());
    }

    private static DescribeTopicPartitionsResponsePartition describe(PartitionImage partition, Brokers brokers) {
        boolean led = partition.hasLeader() && brokers.has(partition.leader());
        return new DescribeTopicPartitionsResponsePartition()
                .setErrorCode((led ? Errors.NONE : Errors.LEADER_NOT_AVAILABLE).code())
                .setPartitionIndex(partition.partition())
                .setLeaderId(led ? partition.leader() : NO_LEADER)
                .setLeaderEpoch(partition.leaderEpoch())
                .setReplicaNodes(partition.replicas())
                .setIsrNodes(partition.isr())
                .setEligibleLeaderReplicas(partition.elr())
                .setLastKnownElr(partition.lastKnownElr())
                .setOfflineReplicas(partition.replicas().stream()
                        .filter(replica -> !brokers.has(replica))
                        .toList());
    }
}
