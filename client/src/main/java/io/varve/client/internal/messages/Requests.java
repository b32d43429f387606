// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import io.varve.client.TopicPartition;
import io.varve.proto.v1.AbortHangingTransactionRequest;
import io.varve.proto.v1.DescribeMirrorsRequest;
import io.varve.proto.v1.DescribeNodeConfigsRequest;
import io.varve.proto.v1.DescribePartitionRequest;
import io.varve.proto.v1.DescribeTopicConfigsRequest;
import io.varve.proto.v1.ListOpenTransactionsRequest;
import io.varve.proto.v1.ListQuotasRequest;
import io.varve.proto.v1.ListReassignmentsRequest;
import io.varve.proto.v1.ListRulesRequest;
import io.varve.proto.v1.NodeDuty;
import io.varve.proto.v1.PlanRecoveryRequest;
import io.varve.proto.v1.RemoveMembersRequest;
import io.varve.proto.v1.SetNodeDutyRequest;
import java.util.Collection;

/** Builds the requests that have several senders. */
public final class Requests {
    private Requests() {}

    public static ListRulesRequest listRules() {
        return ListRulesRequest.newBuilder()
                .setIncludeMqtt(true)
                .setIncludeSubjects(true)
                .build();
    }

    public static ListQuotasRequest listQuotas() {
        return ListQuotasRequest.newBuilder().setIncludeClientIds(true).build();
    }

    public static DescribePartitionRequest describePartition(TopicPartition partition) {
        return DescribePartitionRequest.newBuilder()
                .setTopic(partition.topic())
                .setPartition(partition.partition())
                .build();
    }

    public static PlanRecoveryRequest planRecovery(Collection<TopicPartition> partitions) {
        var request = PlanRecoveryRequest.newBuilder();
        partitions.forEach(
                one -> request.addPartitionsBuilder().setTopic(one.topic()).setPartition(one.partition()));
        return request.build();
    }

    public static DescribeTopicConfigsRequest describeTopicConfigs(Collection<String> topics) {
        return DescribeTopicConfigsRequest.newBuilder().addAllTopics(topics).build();
    }

    public static DescribeNodeConfigsRequest describeNodeConfigs(int nodeId) {
        return DescribeNodeConfigsRequest.newBuilder().setNodeId(nodeId).build();
    }

    /** @param members member ids or instance ids; empty for all members */
    public static RemoveMembersRequest removeMembers(String group, Collection<String> members) {
        return RemoveMembersRequest.newBuilder()
                .setGroup(group)
                .addAllMembers(members)
                .build();
    }

    /** @param name empty for all links */
    public static DescribeMirrorsRequest describeMirrors(String name, boolean includePartitions) {
        return DescribeMirrorsRequest.newBuilder()
                .setName(name)
                .setIncludePartitions(includePartitions)
                .build();
    }

    /** @param topics empty for all topics */
    public static ListReassignmentsRequest listReassignmentsAndPins(Collection<String> topics) {
        return ListReassignmentsRequest.newBuilder()
                .addAllTopics(topics)
                .setIncludePinned(true)
                .build();
    }

    public static SetNodeDutyRequest setNodeDuty(int nodeId, NodeDuty duty) {
        return SetNodeDutyRequest.newBuilder().setNodeId(nodeId).setDuty(duty).build();
    }

    public static ListOpenTransactionsRequest listOpenTransactions(TopicPartition partition) {
        return ListOpenTransactionsRequest.newBuilder()
                .setTopic(partition.topic())
                .setPartition(partition.partition())
                .build();
    }

    public static AbortHangingTransactionRequest abortHangingTransaction(
            TopicPartition partition, long producerId, int producerEpoch) {
        return AbortHangingTransactionRequest.newBuilder()
                .setTopic(partition.topic())
                .setPartition(partition.partition())
                .setProducerId(producerId)
                .setProducerEpoch(producerEpoch)
                .build();
    }
}
