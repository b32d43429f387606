// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.broker.Broker;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.group.GroupCoordinator;
import io.varve.group.machine.KafkaCaller;
import io.varve.group.machine.StreamsGroups;
import io.varve.kafka.topics.CreateTopics;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.machine.FeatureLevels;
import io.varve.metadata.topic.TopicNames;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskIds;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.StreamsGroupHeartbeatResponse.Status;

/** The heartbeat of a Kafka Streams thread with {@code group.protocol=streams}. It also creates the application's internal topics, as the caller. */
public record StreamsGroupHeartbeat(Broker broker) implements Handler<StreamsGroupHeartbeatRequestData> {
    /** The member's session runs meanwhile. Its next heartbeat shows whether a slower creation has succeeded. */
    private static final long CREATION_WAIT_MILLIS = 1000;

    @Override
    public void handle(Call call, StreamsGroupHeartbeatRequestData request) {
        List<Subtopology> parts =
                request.topology() == null ? List.of() : request.topology().subtopologies();
        List<String> read = names(parts, Subtopology::sourceTopics, Subtopology::repartitionSourceTopics);
        List<String> written = names(parts, Subtopology::repartitionSinkTopics, Subtopology::stateChangelogTopics);
        GroupCoordinator coordinator;
        try {
            coordinator = broker.groups().forTopology(call.caller(), request.groupId(), read, written);
            FeatureLevels.below(broker.image().get(), FeatureRange.STREAMS_GROUPS)
                    .ifPresent(refusal -> {
                        throw Errors.UNSUPPORTED_VERSION.exception(refusal.message());
                    });
            checkTopology(parts, read, written);
            check(request);
        } catch (ApiException | BrokerException e) {
            // The response that Kafka's classes build from an exception has no message.
            call.answer(new StreamsGroupHeartbeatResponseData()
                    .setErrorCode(Codes.error(e).code())
                    .setErrorMessage(Codes.describe(e)));
            return;
        }
        KafkaCaller member = GroupRequests.caller(call);
        call.answer(coordinator
                .write(request.groupId(), groups -> groups.streams().heartbeat(member, request))
                .thenCompose(result -> result.creatableTopics().isEmpty()
                        ? CompletableFuture.completedFuture(result.data())
                        : CompletableFuture.completedFuture(result)
                                .thenComposeAsync(
                                        same -> createTopics(call.caller(), same), call.connection()::execute)));
    }

    private CompletableFuture<StreamsGroupHeartbeatResponseData> createTopics(
            Caller caller, StreamsGroups.Heartbeat result) {
        var request = new CreateTopicsRequestData();
        result.creatableTopics().values().forEach(topic -> request.topics().add(topic.duplicate()));
        return new CreateTopics(broker)
                .create(caller, request)
                .thenApply(created -> created.topics().stream()
                        .filter(topic -> topic.errorCode() != Errors.NONE.code()
                                && topic.errorCode() != Errors.TOPIC_ALREADY_EXISTS.code())
                        .map(topic -> "; Creation failed: " + topic.name() + " (" + topic.errorMessage() + ")")
                        .findFirst()
                        .orElse(""))
                .exceptionally(failure -> "; Creation failed: " + Codes.describe(failure))
                .completeOnTimeout("", CREATION_WAIT_MILLIS, TimeUnit.MILLISECONDS)
                .thenApply(problem -> {
                    result.data().status().stream()
                            .filter(status -> status.statusCode() == Status.MISSING_INTERNAL_TOPICS.code())
                            .forEach(status -> status.setStatusDetail(status.statusDetail() + problem));
                    return result.data();
                });
    }

    private static List<String> names(
            List<Subtopology> parts,
            Function<Subtopology, List<String>> named,
            Function<Subtopology, List<TopicInfo>> internal) {
        return parts.stream()
                .flatMap(part -> Stream.concat(
                        named.apply(part).stream(),
                        internal.apply(part).stream().map(TopicInfo::name)))
                .toList();
    }

    private static void checkTopology(List<Subtopology> parts, List<String> read, List<String> written) {
        Stream.concat(read.stream(), written.stream())
                .flatMap(topic -> TopicNames.problem(topic, false).stream())
                .findFirst()
                .ifPresent(problem -> {
                    throw Errors.STREAMS_INVALID_TOPOLOGY.exception("the topology has an invalid topic: " + problem);
                });
        Set<String> sources = new HashSet<>();
        for (String topic : read) {
            if (!sources.add(topic)) { // This bounds the tasks by the cluster's partitions.
                throw Errors.STREAMS_INVALID_TOPOLOGY.exception(
                        "topic " + topic + " is the source of several subtopologies");
            }
        }
        for (Subtopology part : parts) {
            if (part.stateChangelogTopics().stream().anyMatch(topic -> topic.partitions() != 0)) {
                throw Errors.STREAMS_INVALID_TOPOLOGY.exception(
                        "a changelog topic cannot have a partition count of its own");
            }
            require(
                    part.sourceTopicRegex().isEmpty(),
                    "Streams groups cannot subscribe to patterns: use group.protocol=classic");
        }
    }

    private static void check(StreamsGroupHeartbeatRequestData request) {
        require(
                Stream.of(request.groupId(), request.memberId(), request.instanceId(), request.rackId())
                        .noneMatch(id -> id != null && id.isBlank()),
                "the ids of the group, the member, the instance and the rack must not be empty");
        int epoch = request.memberEpoch();
        require(
                epoch >= -1 || (epoch == -2 && request.instanceId() != null),
                "the member epoch must be at least -1, or -2 for a static member");
        List<List<TaskIds>> tasks = Stream.of(request.activeTasks(), request.standbyTasks(), request.warmupTasks())
                .filter(Objects::nonNull)
                .toList();
        require(tasks.isEmpty() || tasks.size() == 3, "a heartbeat must report all three kinds of tasks, or none");
        require(
                (epoch == 0) == (request.topology() != null),
                "a member must send its topology when it joins, and only then");
        require(
                epoch != 0
                        || (request.rebalanceTimeoutMs() != -1
                                && !tasks.isEmpty()
                                && tasks.stream().allMatch(List::isEmpty)),
                "a member that joins must send its rebalance timeout, and empty lists of tasks");
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw Errors.INVALID_REQUEST.exception(problem);
        }
    }
}
