// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.security.Caller;
import io.varve.group.GroupCoordinator;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.topic.TopicLimits;
import io.varve.metadata.topic.TopicNames;
import io.varve.proto.v1.CreateTopicResult;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.NewTopic;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Creates the missing topics that metadata requests name, for {@code auto.create.topics.enable}. A topic that many clients ask for is
 * created by one command. <i>Thread-safe.</i>
 */
public final class AutoTopicCreator {

    /** Clients repeat their metadata requests, so a topic beyond this bound is created by a later one. */
    static final int IN_FLIGHT_MAX = AdminErrors.MAX_ITEMS;

    private static final int PARTITIONS = 1;

    /** Every client retries this error. KafkaJS, for one, gives up on most others. */
    private static final ErrorReason RETRY = ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE;

    private final AdminContext context;
    private final TopicAdmin topics;
    private final Supplier<CompletableFuture<Void>> createOffsetsTopic;
    private final Map<String, CompletableFuture<ErrorReason>> inFlight = new HashMap<>(); // guarded by this

    AutoTopicCreator(AdminContext context, TopicAdmin topics, Supplier<CompletableFuture<Void>> createOffsetsTopic) {
        this.context = context;
        this.topics = topics;
        this.createOffsetsTopic = createOffsetsTopic;
    }

    /**
     * Starts to create the topics that are missing. As in Kafka, the client needs DESCRIBE on the topic, and CREATE on the topic or on the cluster.
     *
     * @return for each such topic, the error to report if it is still missing when the future completes. No future fails.
     */
    public Map<String, CompletableFuture<ErrorReason>> createMissing(Caller caller, List<String> names) {
        if (!context.node().autoCreateTopics()) {
            return Map.of();
        }
        MetadataImage image = context.image().get();
        Map<String, CompletableFuture<ErrorReason>> outcomes = new HashMap<>();
        List<String> allowed = new ArrayList<>();
        for (String name : names) {
            if (image.topic(name).isPresent()
                    || TopicNames.problem(name, true).isPresent()
                    || !caller.seesTopic(name)) {
                continue;
            }
            boolean isOffsetsTopic = name.equals(GroupCoordinator.TOPIC);
            if (!isOffsetsTopic && TopicNames.isReserved(name)) {
                outcomes.put(name, CompletableFuture.completedFuture(ErrorReason.ERROR_REASON_INVALID_TOPIC_EXCEPTION));
            } else if (!caller.may(Operation.OPERATION_CREATE, Resource.RESOURCE_TOPIC, name)) {
                outcomes.put(
                        name, CompletableFuture.completedFuture(ErrorReason.ERROR_REASON_TOPIC_AUTHORIZATION_FAILED));
            } else if (isOffsetsTopic) {
                outcomes.put(name, createOffsetsTopic.get().handle((done, failure) -> RETRY));
            } else {
                allowed.add(name);
            }
        }
        if (!allowed.isEmpty()) {
            create(caller, image, allowed, outcomes);
        }
        return outcomes;
    }

    private void create(
            Caller caller,
            MetadataImage image,
            List<String> names,
            Map<String, CompletableFuture<ErrorReason>> outcomes) {
        // A topic that is created while a new cluster is still starting must not end up with a single replica.
        // Later the setting may be stale, because nodes can be removed.
        int nodes = image.brokers().size();
        int replicas = TopicDefaults.replicationFactor(
                image,
                TopicLimits.defaultReplicationFactor(
                        image.topics().all().isEmpty() ? Math.max(context.node().configuredVoters(), nodes) : nodes));
        List<NewTopic> started = new ArrayList<>();
        synchronized (this) {
            for (String name : names) {
                if (!inFlight.containsKey(name) && inFlight.size() < IN_FLIGHT_MAX && replicas <= nodes) {
                    inFlight.put(name, new CompletableFuture<>());
                    started.add(NewTopic.newBuilder()
                            .setName(name)
                            .setPartitions(PARTITIONS)
                            .setPreferClusterPartitions(true)
                            .setReplicationFactor(replicas)
                            .build());
                }
                outcomes.put(name, inFlight.getOrDefault(name, CompletableFuture.completedFuture(RETRY)));
            }
        }
        if (!started.isEmpty()) {
            var unused = topics.creation(caller, false)
                    .submit(started)
                    .whenComplete((results, failure) -> finish(started, results));
        }
    }

    private void finish(List<NewTopic> started, @Nullable List<CreateTopicResult> results) {
        for (int i = 0; i < started.size(); i++) {
            CompletableFuture<ErrorReason> outcome;
            synchronized (this) {
                outcome = inFlight.remove(started.get(i).getName());
            }
            if (outcome != null) {
                outcome.complete(results == null ? RETRY : reasonOf(results.get(i)));
            }
        }
    }

    /** Only a refusal that is final keeps its own reason. */
    private static ErrorReason reasonOf(CreateTopicResult result) {
        ErrorReason reason = result.getError().getReason();
        return switch (reason) {
            case ERROR_REASON_INVALID_TOPIC_EXCEPTION, ERROR_REASON_INVALID_CONFIG, ERROR_REASON_POLICY_VIOLATION ->
                reason;
            default -> RETRY;
        };
    }
}
