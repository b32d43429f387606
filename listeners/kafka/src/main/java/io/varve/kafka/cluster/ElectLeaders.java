// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.cluster;

import io.varve.broker.Broker;
import io.varve.broker.admin.AdminErrors;
import io.varve.broker.admin.Authorized;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.PartitionElection;
import io.varve.proto.v1.PartitionRecovery;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.message.ElectLeadersResponseData.ReplicaElectionResult;
import org.apache.kafka.common.protocol.Errors;

/** Elects preferred leaders, or from version 1 on, unclean leaders for partitions that have none. */
public record ElectLeaders(Broker broker) implements Handler<ElectLeadersRequestData> {

    private record Outcome(String topic, int partition, Error error) {}

    @Override
    public void handle(Call call, ElectLeadersRequestData request) {
        if (request.electionType() == ElectionType.UNCLEAN.value) {
            elect(
                    call,
                    request,
                    broker.admin().recovery().uncleanElections(call.caller()),
                    (topic, partition) -> PartitionRecovery.newBuilder()
                            .setTopic(topic)
                            .setPartition(partition)
                            .build(),
                    result -> new Outcome(result.getTopic(), result.getPartition(), result.getError()));
            return;
        }
        var preferred = broker.admin().placement().preferredElections(call.caller());
        if (request.electionType() != ElectionType.PREFERRED.value) {
            call.answer(unknownType(request));
            return;
        }
        elect(
                call,
                request,
                preferred,
                (topic, partition) -> PartitionElection.newBuilder()
                        .setTopic(topic)
                        .setPartition(partition)
                        .build(),
                result -> new Outcome(result.getTopic(), result.getPartition(), result.getError()));
    }

    private static <I, R> void elect(
            Call call,
            ElectLeadersRequestData request,
            Authorized<List<I>, List<R>> elections,
            BiFunction<String, Integer, I> item,
            Function<R, Outcome> outcome) {
        List<I> wanted = named(request, item);
        boolean all = request.topicPartitions() == null;
        if (wanted.isEmpty() && !all) {
            call.answer(new ElectLeadersResponseData());
            return;
        }
        // As in Kafka, the response to a request for all partitions omits those that needed no election.
        call.answer(elections
                .submit(wanted)
                .thenApply(results -> response(
                        request,
                        results.stream()
                                .map(outcome)
                                .filter(one -> !all || Codes.code(one.error()) != Errors.ELECTION_NOT_NEEDED.code())
                                .toList())));
    }

    private static <I> List<I> named(ElectLeadersRequestData request, BiFunction<String, Integer, I> item) {
        List<I> items = new ArrayList<>();
        if (request.topicPartitions() != null) {
            request.topicPartitions()
                    .forEach(topic ->
                            topic.partitions().forEach(partition -> items.add(item.apply(topic.topic(), partition))));
        }
        return items;
    }

    /** Kafka's tools look for the reason in each partition. */
    private static ElectLeadersResponseData unknownType(ElectLeadersRequestData request) {
        Error error = AdminErrors.invalid("the election type is %d, but must be 0 (preferred) or 1 (unclean)"
                        .formatted(request.electionType()))
                .error();
        return response(request, named(request, (topic, partition) -> new Outcome(topic, partition, error)))
                .setErrorCode(Errors.INVALID_REQUEST.code());
    }

    private static ElectLeadersResponseData response(ElectLeadersRequestData request, List<Outcome> outcomes) {
        Map<String, List<PartitionResult>> topics = new TreeMap<>();
        for (Outcome outcome : outcomes) {
            short code = Codes.code(outcome.error());
            if (code == Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE.code()
                    && request.electionType() == ElectionType.PREFERRED.value) {
                code = Errors.PREFERRED_LEADER_NOT_AVAILABLE.code();
            }
            PartitionResult answer = new PartitionResult()
                    .setPartitionId(outcome.partition())
                    .setErrorCode(code)
                    .setErrorMessage(Codes.message(outcome.error()));
            topics.computeIfAbsent(outcome.topic(), topic -> new ArrayList<>()).add(answer);
        }
        return new ElectLeadersResponseData()
                .setReplicaElectionResults(topics.entrySet().stream()
                        .map(topic -> new ReplicaElectionResult()
                                .setTopic(topic.getKey())
                                .setPartitionResult(topic.getValue()))
                        .toList());
    }
}
