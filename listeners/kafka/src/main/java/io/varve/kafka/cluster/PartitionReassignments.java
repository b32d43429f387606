// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.cluster;

import io.varve.broker.Broker;
import io.varve.kafka.wire.Apis;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.PartitionImage.Move;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.AlterReassignmentsRequest;
import io.varve.proto.v1.PartitionReassignment;
import io.varve.proto.v1.ReassignmentResult;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignablePartitionResponse;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignableTopicResponse;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData.ListPartitionReassignmentsTopics;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingPartitionReassignment;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingTopicReassignment;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** AlterPartitionReassignments and ListPartitionReassignments. */
public record PartitionReassignments(Broker broker) {

    public void serve(Apis apis) {
        apis.serve(ApiKeys.ALTER_PARTITION_REASSIGNMENTS, 0, 1, this::alter)
                .serve(ApiKeys.LIST_PARTITION_REASSIGNMENTS, 0, 0, this::list);
    }

    private void alter(Call call, AlterPartitionReassignmentsRequestData request) {
        var alter = broker.admin()
                .configs()
                .withKafkaThrottles(call.caller(), broker.admin().placement().reassignments(call.caller()));
        AlterReassignmentsRequest.Builder wanted = AlterReassignmentsRequest.newBuilder();
        Map<String, List<ReassignablePartitionResponse>> answers = new LinkedHashMap<>();
        request.topics().forEach(topic -> {
            List<ReassignablePartitionResponse> refused = new ArrayList<>();
            answers.put(topic.name(), refused);
            for (ReassignablePartition one : topic.partitions()) {
                Optional<ReassignablePartitionResponse> refusal =
                        refusal(topic.name(), one, request.allowReplicationFactorChange());
                refusal.ifPresentOrElse(refused::add, () -> {
                    PartitionReassignment.Builder partition =
                            wanted.addPartitionsBuilder().setTopic(topic.name()).setPartition(one.partitionIndex());
                    if (one.replicas() != null) { // null cancels the reassignment
                        partition.addAllReplicas(one.replicas());
                    }
                });
            }
        });
        if (wanted.getPartitionsCount() == 0) {
            call.answer(answer(answers));
            return;
        }
        call.answer(alter.submit(wanted.build()).thenApply(done -> {
            done.getResultsList()
                    .forEach(result -> answers.computeIfAbsent(result.getTopic(), name -> new ArrayList<>())
                            .add(answer(result)));
            return answer(answers);
        }));
    }

    /** Checks what only Kafka's protocol can express. */
    private Optional<ReassignablePartitionResponse> refusal(
            String topic, ReassignablePartition one, boolean mayChangeFactor) {
        List<Integer> replicas = one.replicas();
        if (replicas == null) {
            return Optional.empty();
        }
        if (replicas.isEmpty()) {
            return Optional.of(
                    refused(one, Errors.INVALID_REPLICA_ASSIGNMENT, "a partition needs at least one replica"));
        }
        int now = broker.image()
                .get()
                .topic(topic)
                .flatMap(t -> t.partition(one.partitionIndex()))
                .map(p -> p.move().map(Move::from).orElse(p.replicas()).size())
                .orElse(replicas.size());
        return mayChangeFactor || now == replicas.size()
                ? Optional.empty()
                : Optional.of(refused(
                        one,
                        Errors.INVALID_REPLICATION_FACTOR,
                        "the partition has " + now + " replicas, not " + replicas.size()
                                + ", and the request does not allow a change of the replication factor"));
    }

    private static ReassignablePartitionResponse refused(ReassignablePartition one, Errors error, String message) {
        return new ReassignablePartitionResponse()
                .setPartitionIndex(one.partitionIndex())
                .setErrorCode(error.code())
                .setErrorMessage(message);
    }

    private static ReassignablePartitionResponse answer(ReassignmentResult result) {
        return new ReassignablePartitionResponse()
                .setPartitionIndex(result.getPartition())
                .setErrorCode(Codes.code(result.getError()))
                .setErrorMessage(Codes.message(result.getError()));
    }

    private static AlterPartitionReassignmentsResponseData answer(
            Map<String, List<ReassignablePartitionResponse>> answers) {
        return new AlterPartitionReassignmentsResponseData()
                .setErrorMessage(null)
                .setResponses(answers.entrySet().stream()
                        .map(topic -> new ReassignableTopicResponse()
                                .setName(topic.getKey())
                                .setPartitions(topic.getValue()))
                        .toList());
    }

    private void list(Call call, ListPartitionReassignmentsRequestData request) {
        List<ListPartitionReassignmentsTopics> asked = request.topics();
        List<OngoingTopicReassignment> moving = new ArrayList<>();
        for (TopicImage topic : broker.admin().placement().reassigningTopics(call.caller())) {
            Predicate<PartitionImage> wanted = p -> asked == null
                    || asked.stream()
                            .anyMatch(one -> one.name().equals(topic.name())
                                    && one.partitionIndexes().contains(p.partition()));
            List<OngoingPartitionReassignment> partitions = topic.partitions().stream()
                    .filter(p -> p.move().isPresent())
                    .filter(wanted)
                    .map(PartitionReassignments::moving)
                    .toList();
            if (!partitions.isEmpty()) {
                moving.add(new OngoingTopicReassignment().setName(topic.name()).setPartitions(partitions));
            }
        }
        call.answer(new ListPartitionReassignmentsResponseData()
                .setErrorMessage(null)
                .setTopics(moving));
    }

    /** As in Kafka, the target replicas come first, because tools derive the target's preferred leader from this order. */
    private static OngoingPartitionReassignment moving(PartitionImage p) {
        Move move = p.move().orElseThrow();
        return new OngoingPartitionReassignment()
                .setPartitionIndex(p.partition())
                .setReplicas(Stream.concat(move.to().stream(), move.removed().stream())
                        .toList())
                .setAddingReplicas(move.added())
                .setRemovingReplicas(move.removed());
    }
}
