// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.cluster;

import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.proto.v1.ElectLeadersRequest;
import io.varve.proto.v1.ElectionResult;
import io.varve.proto.v1.ElectionType;
import io.varve.proto.v1.PartitionElection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.message.ElectLeadersResponseData.ReplicaElectionResult;
import org.apache.kafka.common.protocol.Errors;

/** Makes the first replicas leaders again. */
public final class ElectLeaders implements Handler<ElectLeadersRequestData> {
    private static final String UNCLEAN =
            "only preferred leaders are elected on demand: unclean.leader.election.enable of the topic decides about others";

    private final KafkaNode node;

    public ElectLeaders(KafkaNode node) {
        this.node = node;
    }

    @Override
    public void handle(Call call, ElectLeadersRequestData request) {
        if (request.electionType() != org.apache.kafka.common.ElectionType.PREFERRED.value) {
            boolean unclean = request.electionType() == org.apache.kafka.common.ElectionType.UNCLEAN.value;
            call.answer(new ElectLeadersResponseData()
                    .setErrorCode((unclean ? Errors.NONE : Errors.INVALID_REQUEST).code())
                    .setReplicaElectionResults(refused(request)));
            return;
        }
        ElectLeadersRequest.Builder wanted =
                ElectLeadersRequest.newBuilder().setType(ElectionType.ELECTION_TYPE_PREFERRED);
        if (request.topicPartitions() != null) { // else all of them
            request.topicPartitions()
                    .forEach(topic -> topic.partitions()
                            .forEach(partition -> wanted.addPartitions(PartitionElection.newBuilder()
                                    .setTopic(topic.topic())
                                    .setPartition(partition))));
            if (wanted.getPartitionsCount() == 0) {
                call.answer(new ElectLeadersResponseData());
                return;
            }
        }
        call.answer(node.administration()
                .by(call.caller())
                .electLeaders(wanted.build())
                .thenApply(done ->
                        new ElectLeadersResponseData().setReplicaElectionResults(byTopic(done.getResultsList()))));
    }

    /** Each partition for itself, which is where Kafka's tools look for the reason; none where all were asked for. */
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
            PartitionResult answer =
                    new PartitionResult().setPartitionId(result.getPartition()).setErrorMessage(null);
            if (result.hasError()) {
                answer.setErrorCode(Codes.of(result.getError()).code())
                        .setErrorMessage(Codes.sentence(result.getError()));
            }
            topics.computeIfAbsent(result.getTopic(), topic -> new ArrayList<>())
                    .add(answer);
        }
        return topics.entrySet().stream()
                .map(topic ->
                        new ReplicaElectionResult().setTopic(topic.getKey()).setPartitionResult(topic.getValue()))
                .toList();
    }
}
