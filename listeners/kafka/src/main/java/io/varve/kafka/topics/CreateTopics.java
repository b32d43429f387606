// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import io.varve.broker.Broker;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.DuplicateNames;
import io.varve.kafka.wire.Handler;
import io.varve.kafka.wire.Ids;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.proto.Uuids;
import io.varve.proto.v1.CreateTopicResult;
import io.varve.proto.v1.NewTopic;
import io.varve.proto.v1.ReplicaAssignment;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicConfigs;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.jspecify.annotations.Nullable;

/** Creates topics. */
public record CreateTopics(Broker broker) implements Handler<CreateTopicsRequestData> {
    private static final int DEFAULT = -1; // requests the default partition count or replication factor
    static final int DEFAULT_PARTITIONS = 1;

    @Override
    public void handle(Call call, CreateTopicsRequestData request) {
        call.answer(create(call.caller(), request));
    }

    /** Each topic has its own result. */
    public CompletableFuture<CreateTopicsResponseData> create(Caller caller, CreateTopicsRequestData request) {
        CreateTopicsResponseData answer = new CreateTopicsResponseData();
        var batch = broker.admin().topics().createEach(caller, request.validateOnly());
        Set<String> twice = DuplicateNames.of(request.topics().stream().map(CreatableTopic::name));
        twice.forEach(name ->
                answer.topics().add(refused(name, Errors.INVALID_REQUEST, "topic " + name + " is named twice")));
        Map<String, NewTopic> submitted = new HashMap<>();
        for (CreatableTopic topic : request.topics()) {
            if (twice.contains(topic.name())) {
                continue;
            }
            try {
                batch.forTopic(topic.name()).accept(submitted.computeIfAbsent(topic.name(), name -> translate(topic)));
            } catch (ApiException | BrokerException e) {
                ApiError error = ApiError.fromThrowable(Codes.toKafka(e));
                answer.topics().add(refused(topic.name(), error.error(), error.message()));
            }
        }
        return batch.submit().thenApply(results -> {
            results.forEach(result ->
                    answer.topics().add(result(result, Objects.requireNonNull(submitted.get(result.getName())))));
            return answer;
        });
    }

    private NewTopic translate(CreatableTopic topic) {
        ConfigDialect dialect = new ConfigDialect(broker.image().get().featureLevel());
        Map<String, String> configs = new TreeMap<>();
        topic.configs().forEach(config -> dialect.put(config.name(), config.value(), configs));
        NewTopic.Builder wanted = NewTopic.newBuilder().setName(topic.name()).putAllConfigs(configs);
        if (!topic.assignments().isEmpty()) {
            return wanted.addAllAssignments(assignments(topic)).build();
        }
        if (topic.replicationFactor() == 0) { // The broker would take 0 for the default.
            throw Errors.INVALID_REPLICATION_FACTOR.exception("topic " + topic.name()
                    + ": the replication factor is 0, but must be 1 or more, or -1 for the default");
        }
        return wanted.setPartitions(topic.numPartitions() == DEFAULT ? DEFAULT_PARTITIONS : topic.numPartitions())
                .setPreferClusterPartitions(topic.numPartitions() == DEFAULT)
                .setReplicationFactor(topic.replicationFactor() == DEFAULT ? 0 : topic.replicationFactor())
                .build();
    }

    private static List<ReplicaAssignment> assignments(CreatableTopic topic) {
        if (topic.numPartitions() != DEFAULT || topic.replicationFactor() != DEFAULT) {
            throw Errors.INVALID_REQUEST.exception("topic " + topic.name()
                    + ": with a replica assignment, the partition count and the replication factor must both be -1");
        }
        List<CreatableReplicaAssignment> ordered = topic.assignments().stream()
                .sorted(Comparator.comparingInt(CreatableReplicaAssignment::partitionIndex))
                .toList();
        for (int i = 0; i < ordered.size(); i++) {
            if (ordered.get(i).partitionIndex() != i) {
                throw Errors.INVALID_REPLICA_ASSIGNMENT.exception(
                        "topic %s: the assignment has %d partitions, but does not name partition %d exactly once"
                                .formatted(topic.name(), ordered.size(), i));
            }
        }
        for (CreatableReplicaAssignment one : ordered) {
            List<Integer> nodes = one.brokerIds();
            if (nodes.isEmpty() || Set.copyOf(nodes).size() < nodes.size()) {
                throw Errors.INVALID_REPLICA_ASSIGNMENT.exception(
                        "topic %s, partition %d: the replicas %s must be one or more distinct nodes"
                                .formatted(topic.name(), one.partitionIndex(), nodes));
            }
        }
        return ordered.stream()
                .map(one -> ReplicaAssignment.newBuilder()
                        .addAllReplicas(one.brokerIds())
                        .build())
                .toList();
    }

    private CreatableTopicResult result(CreateTopicResult result, NewTopic wanted) {
        if (result.hasError()) {
            return refused(result.getName(), Codes.of(result.getError()), Codes.describe(result.getError()));
        }
        CreatableTopicResult answer = new CreatableTopicResult()
                .setName(result.getName())
                .setErrorMessage(result.getWarning().isEmpty() ? null : result.getWarning())
                .setNumPartitions(result.getPartitions())
                .setReplicationFactor((short) result.getReplicationFactor());
        if (!result.getTopicId().isEmpty()) { // A dry run has no id.
            answer.setTopicId(Ids.kafka(Uuids.fromBytes(result.getTopicId())));
        }
        Map<String, String> configs = ClusterConfigs.of(broker.image().get())
                .withBackup(broker.admin().topics().withDefaults(wanted).configs());
        TopicConfigValues.of(configs, result.getReplicationFactor())
                .forEach(config -> answer.configs()
                        .add(new CreatableTopicConfigs()
                                .setName(config.name())
                                .setValue(config.value())
                                .setReadOnly(config.readOnly())
                                .setConfigSource(config.source().id())));
        return answer;
    }

    private static CreatableTopicResult refused(String name, Errors error, @Nullable String why) {
        return new CreatableTopicResult()
                .setName(name)
                .setErrorCode(error.code())
                .setErrorMessage(why);
    }
}
