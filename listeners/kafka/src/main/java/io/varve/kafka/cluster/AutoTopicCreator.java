// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.cluster;

import io.varve.kafka.wire.Codes;
import io.varve.metadata.topic.TopicLimits;
import io.varve.proto.v1.CreateTopicResult;
import io.varve.proto.v1.CreateTopicsRequest;
import io.varve.proto.v1.CreateTopicsResponse;
import io.varve.proto.v1.NewTopic;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Creates the missing topics that Metadata requests name, for {@code auto.create.topics.enable}. A node has one instance for all its listeners, so a topic
 * that many clients ask for is created by one command. Thread-safe.
 */
public final class AutoTopicCreator {
    /** Clients repeat their Metadata requests, so a topic beyond this bound is created by a later one. */
    static final int IN_FLIGHT_MAX = 1000;

    private static final int PARTITIONS = 1;

    private final boolean enabled;
    private final int voters;
    private final Map<String, CompletableFuture<Errors>> inFlight = new HashMap<>(); // guarded by this

    /** @param voters the number of voters in the node's settings, which is the least number of nodes that the cluster is meant to have */
    public AutoTopicCreator(boolean enabled, int voters) {
        this.enabled = enabled;
        this.voters = voters;
    }

    boolean isEnabled() {
        return enabled;
    }

    /**
     * Starts to create the topics, whose names must be valid and whose creation the caller has authorized.
     *
     * @param nodes the number of registered nodes
     * @param hasTopics whether the cluster has any topic yet
     * @param createTopics submits the request in the name of the client
     * @return for each name, the error to report if the topic is still missing when the future completes. No future completes exceptionally.
     */
    Map<String, CompletableFuture<Errors>> create(
            Collection<String> names,
            int nodes,
            boolean hasTopics,
            Function<CreateTopicsRequest, CompletableFuture<CreateTopicsResponse>> createTopics) {
        // A topic that is created while a new cluster is still starting must not end up with a single replica.
        // Later the setting may be stale, because nodes can be removed.
        int replicas = TopicLimits.defaultReplicationFactor(hasTopics ? nodes : Math.max(voters, nodes));
        Map<String, CompletableFuture<Errors>> outcomes = new HashMap<>();
        CreateTopicsRequest.Builder request = CreateTopicsRequest.newBuilder();
        synchronized (this) {
            for (String name : names) {
                if (!inFlight.containsKey(name) && inFlight.size() < IN_FLIGHT_MAX && replicas <= nodes) {
                    inFlight.put(name, new CompletableFuture<>());
                    request.addTopics(NewTopic.newBuilder()
                            .setName(name)
                            .setPartitions(PARTITIONS)
                            .setReplicationFactor(replicas));
                }
                outcomes.put(
                        name,
                        inFlight.getOrDefault(name, CompletableFuture.completedFuture(Errors.LEADER_NOT_AVAILABLE)));
            }
        }
        if (request.getTopicsCount() > 0) {
            CreateTopicsRequest submitted = request.build();
            var unused = CompletableFuture.completedFuture(submitted)
                    .thenCompose(createTopics)
                    .whenComplete((response, failure) -> finish(submitted, response));
        }
        return outcomes;
    }

    private void finish(CreateTopicsRequest request, @Nullable CreateTopicsResponse response) {
        for (int i = 0; i < request.getTopicsCount(); i++) {
            CompletableFuture<Errors> outcome;
            synchronized (this) {
                outcome = inFlight.remove(request.getTopics(i).getName());
            }
            if (outcome != null) {
                outcome.complete(response == null ? Errors.LEADER_NOT_AVAILABLE : errorOf(response.getResults(i)));
            }
        }
    }

    /** Every client retries LEADER_NOT_AVAILABLE; KafkaJS, for one, gives up on most other errors. Only a refusal that is final keeps its own code. */
    private static Errors errorOf(CreateTopicResult result) {
        Errors error = result.hasError() ? Codes.of(result.getError()) : Errors.NONE;
        return switch (error) {
            case INVALID_TOPIC_EXCEPTION, INVALID_CONFIG, POLICY_VIOLATION -> error;
            default -> Errors.LEADER_NOT_AVAILABLE;
        };
    }
}
