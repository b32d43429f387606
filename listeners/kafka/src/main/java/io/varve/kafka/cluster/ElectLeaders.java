// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.cluster;

import io.varve.broker.Broker;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.proto.v1.ElectionResult;
import io.varve.proto.v1.PartitionElection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.message.ElectLeadersResponseData.ReplicaElectionResult;
import org.apache.kafka.common.protocol.Errors;

/** Elects the preferred leaders of partitions. */
public record ElectLeaders(Broker broker) implements Handler<ElectLeadersRequestData> {
    private static final String UNCLEAN =
            "only preferred leaders are elected on demand: unclean.leader.election.enable of the topic decides about others";

    @Override
    public void handle(Call call, ElectLeadersRequestData request) {
        var elect = broker.admin().placement().preferredElections(call.caller());
        if (request.electionType() != ElectionType.PREFERRED.value) {
            boolean unclean = request.electionType() == ElectionType.UNCLEAN.value;
            call.answer(new ElectLeadersResponseData()
                    .setErrorCode((unclean ? Errors.NONE : Errors.INVALID_REQUEST).code())
                    .setReplicaElectionResults(refused(request)));
            return;
        }
        List<PartitionElection> wanted = new ArrayList<>();
        if (request.topicPartitions() != null) { // null means all partitions
            request.topicPartitions()
                    .forEach(topic -> topic.partitions()
                            .forEach(partition -> wanted.add(PartitionElection.newBuilder()
                                    .setTopic(topic.topic())
                                    .setPartition(partition)
                                    .build())));
            if (wanted.isEmpty()) {
                call.answer(new ElectLeadersResponseData());
                return;
            }
        }
        call.answer(elect.submit(wanted)
                .thenApply(done -> new ElectLeadersResponseData().setReplicaElectionResults(byTopic(done))));
    }

    /** Kafka's tools look for the reason in each partition. A request for all partitions fails as a whole. */
    private static List<ReplicaElectionResult> refused(ElectLeadersRequestData request) {
        if (request.topicPartitions() == null) {
            throw Errors.INVALID_REQUEST.exception(UNCLEAN);
        }
        return request.topicPartitions().stream()
                .map(topic -> new ReplicaElectionResult()
                        .setTopic(topic.topic())
                        .setPartitionResult(topic.partitions().stream()
                                .map(partition -> new PartitionResult()
                                        .setPartitionId(partition)
                                        .setErrorCode(Errors.INVALID_REQUEST.code())
                                        .setErrorMessage(UNCLEAN))
                                .toList()))
                .toList();
    }

    private static List<ReplicaElectionResult> byTopic(List<ElectionResult> results) {
        Map<String, List<PartitionResult>> topics = new TreeMap<>();
        for (ElectionResult result : results) {
            PartitionResult answer = new PartitionResult()
                    .setPartitionId(result.getPartition())
                    .setErrorCode(Codes.code(result.getError()))
                    .setErrorMessage(Codes.message(result.getError()));
            topics.computeIfAbsent(result.getTopic(), topic -> new ArrayList<>())
                    .add(answer);
        }
        return topics.entrySet().stream()
                .map(topic ->
                        new ReplicaElectionResult().setTopic(topic.getKey()).setPartitionResult(topic.getValue()))
                .toList();
    }
}
