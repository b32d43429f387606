// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.wire.Apis;
import io.varve.kafka.wire.AuthorizedOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.metadata.controller.TopicRequests;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.AlterTopicConfigsRequest;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.TopicConfigChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Changes configs of topics, by both requests that Kafka has for it. */
public final class AlterConfigs {
    private static final Set<String> MOVE_LIMITS = Set.of(
            "leader.replication.throttled.rate",
            "follower.replication.throttled.rate",
            "replica.alter.log.dirs.io.max.bytes.per.second");

    private final KafkaNode node;

    public AlterConfigs(KafkaNode node) {
        this.node = node;
    }

    public void serve(Apis apis) {
        apis.serve(ApiKeys.ALTER_CONFIGS, 0, 2, this::replace)
                .serve(ApiKeys.INCREMENTAL_ALTER_CONFIGS, 0, 1, this::change);
    }

    /**
     * @param clearsThrottle whether it only ends what nothing here ever begins: limits for moves, which end with them
     * @param change what the topic's present configs make of the request; throws what the client is told
     */
    private record Wanted(
            byte type, String name, boolean clearsThrottle, Function<TopicImage, TopicConfigChange> change) {
        String key() {
            return type + ":" + name;
        }
    }

    private record Result(
            byte type, String name, Errors error, @Nullable String message) {}

    private void replace(Call call, AlterConfigsRequestData request) {
        List<Wanted> wanted = request.resources().stream()
                .map(one -> new Wanted(
                        one.resourceType(),
                        one.resourceName(),
                        false,
                        topic -> ConfigChanges.replace(dialect(), topic, List.copyOf(one.configs()))))
                .toList();
        call.answer(alter(call, wanted, request.validateOnly())
                .thenApply(results -> new AlterConfigsResponseData()
                        .setResponses(results.stream()
                                .map(result -> new AlterConfigsResponseData.AlterConfigsResourceResponse()
                                        .setResourceType(result.type())
                                        .setResourceName(result.name())
                                        .setErrorCode(result.error().code())
                                        .setErrorMessage(result.message()))
                                .toList())));
    }

    private void change(Call call, IncrementalAlterConfigsRequestData request) {
        List<Wanted> wanted = request.resources().stream()
                .map(one -> new Wanted(
                        one.resourceType(),
                        one.resourceName(),
                        clearsThrottle(one),
                        topic -> ConfigChanges.change(dialect(), topic, List.copyOf(one.configs()))))
                .toList();
        call.answer(alter(call, wanted, request.validateOnly())
                .thenApply(results -> new IncrementalAlterConfigsResponseData()
                        .setResponses(results.stream()
                                .map(result -> new IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse()
                                        .setResourceType(result.type())
                                        .setResourceName(result.name())
                                        .setErrorCode(result.error().code())
                                        .setErrorMessage(result.message()))
                                .toList())));
    }

    private ConfigDialect dialect() {
        return new ConfigDialect(node.image().get().featureLevel());
    }

    /** As Kafka's tool for moving replicas does when they have arrived. */
    private static boolean clearsThrottle(IncrementalAlterConfigsRequestData.AlterConfigsResource one) {
        return one.resourceType() == ConfigResource.Type.BROKER.id()
                && !one.configs().isEmpty()
                && one.configs().stream()
                        .allMatch(config -> MOVE_LIMITS.contains(config.name())
                                && config.configOperation() == AlterConfigOp.OpType.DELETE.id());
    }

    private CompletableFuture<List<Result>> alter(Call call, List<Wanted> wanted, boolean validateOnly) {
        List<Result> results = new ArrayList<>();
        AlterTopicConfigsRequest.Builder changes =
                AlterTopicConfigsRequest.newBuilder().setValidateOnly(validateOnly);
        Set<String> twice = Named.twice(wanted.stream().map(Wanted::key));
        for (Wanted one : wanted) {
            try {
                Errors denied =
                        AuthorizedOperations.toConfigs(call, Operation.OPERATION_ALTER_CONFIGS, one.type(), one.name());
                if (denied != Errors.NONE) {
                    throw denied.exception();
                }
                if (twice.contains(one.key())) {
                    throw Errors.INVALID_REQUEST.exception("resource " + one.name() + " is named twice");
                }
                if (one.clearsThrottle()) {
                    results.add(new Result(one.type(), one.name(), Errors.NONE, null));
                    continue;
                }
                TopicConfigChange change = one.change().apply(topic(one));
                if (change.getSetCount() + change.getUnsetCount() > 0) {
                    changes.addChanges(change);
                } else { // nothing that is stored changes
                    results.add(new Result(one.type(), one.name(), Errors.NONE, null));
                }
            } catch (ApiException e) {
                results.add(new Result(one.type(), one.name(), Errors.forException(e), e.getMessage()));
            }
        }
        if (changes.getChangesCount() == 0) {
            return CompletableFuture.completedFuture(results);
        }
        return node.administration()
                .by(call.caller())
                .alterConfigs(changes.build())
                .thenApply(done -> {
                    done.getResultsList()
                            .forEach(result -> results.add(new Result(
                                    ConfigResource.Type.TOPIC.id(),
                                    result.getTopic(),
                                    result.hasError() ? Codes.of(result.getError()) : Errors.NONE,
                                    result.hasError() ? Codes.sentence(result.getError()) : null)));
                    return results;
                });
    }

    private TopicImage topic(Wanted one) {
        if (one.type() != ConfigResource.Type.TOPIC.id()) {
            throw Errors.INVALID_REQUEST.exception(
                    "only configs of topics are changed here; a node has its own in node.yaml, and reads them when it starts;"
                            + " moves of replicas are limited by varve reassign apply --throttle");
        }
        if (one.name().isEmpty()) {
            throw Errors.INVALID_REQUEST.exception("there are no configs for all topics together: name one");
        }
        return node.image().get().topic(one.name()).orElseThrow(() -> {
            MetadataError unknown = TopicRequests.unknown(one.name());
            return Codes.of(unknown.reason()).exception(unknown.message());
        });
    }
}
