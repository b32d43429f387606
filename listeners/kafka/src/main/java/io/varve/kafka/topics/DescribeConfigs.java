// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.wire.AuthorizedOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.metadata.controller.TopicRequests;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.DescribeNodeConfigsRequest;
import io.varve.proto.v1.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse;

/** What is set for topics and nodes, with everything that is not. */
public final class DescribeConfigs implements Handler<DescribeConfigsRequestData> {
    private final KafkaNode node;

    public DescribeConfigs(KafkaNode node) {
        this.node = node;
    }

    @Override
    public void handle(Call call, DescribeConfigsRequestData request) {
        List<CompletableFuture<DescribeConfigsResult>> results = new ArrayList<>();
        for (DescribeConfigsResource asked : request.resources()) {
            results.add(describe(call, asked)
                    .exceptionally(failure -> new DescribeConfigsResult()
                            .setErrorCode(Codes.error(failure).code())
                            .setErrorMessage(Codes.sentence(failure)))
                    .thenApply(result -> {
                        List<String> keys = asked.configurationKeys();
                        if (keys != null && !keys.isEmpty()) {
                            result.configs().removeIf(config -> !keys.contains(config.name()));
                        }
                        result.configs().forEach(config -> {
                            config.setSynonyms(request.includeSynonyms() ? config.synonyms() : List.of());
                            config.setDocumentation(request.includeDocumentation() ? config.documentation() : null);
                        });
                        return result.setResourceType(asked.resourceType()).setResourceName(asked.resourceName());
                    }));
        }
        call.answer(CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
                .thenApply(done -> new DescribeConfigsResponseData()
                        .setResults(
                                results.stream().map(CompletableFuture::join).toList())));
    }

    private CompletableFuture<DescribeConfigsResult> describe(Call call, DescribeConfigsResource asked) {
        Errors denied = AuthorizedOperations.toConfigs(
                call, Operation.OPERATION_DESCRIBE_CONFIGS, asked.resourceType(), asked.resourceName());
        if (denied != Errors.NONE) {
            return CompletableFuture.completedFuture(refused(denied, denied.message()));
        }
        return switch (ConfigResource.Type.forId(asked.resourceType())) {
            case TOPIC -> CompletableFuture.completedFuture(topic(asked.resourceName()));
            case BROKER -> node(asked.resourceName());
            // Kafka's tools and UIs ask for these too. None of them has a config here.
            case BROKER_LOGGER, CLIENT_METRICS, GROUP -> CompletableFuture.completedFuture(new DescribeConfigsResult());
            default ->
                CompletableFuture.completedFuture(refused(
                        Errors.INVALID_REQUEST,
                        "only topics and nodes have configs here, not resources of type " + asked.resourceType()));
        };
    }

    private DescribeConfigsResult topic(String name) {
        Optional<TopicImage> topic = node.image().get().topic(name);
        if (topic.isEmpty()) {
            MetadataError unknown = TopicRequests.unknown(name);
            return refused(Codes.of(unknown.reason()), unknown.message());
        }
        DescribeConfigsResult result = new DescribeConfigsResult();
        TopicConfigValues.of(topic.get())
                .forEach(config -> result.configs()
                        .add(new DescribeConfigsResourceResult()
                                .setName(config.name())
                                .setValue(config.value())
                                .setReadOnly(config.readOnly())
                                .setConfigSource(config.source().id())
                                .setConfigType(config.type().id())
                                .setDocumentation(config.meaning())
                                .setSynonyms(synonyms(config))));
        return result;
    }

    /** Where the value comes from, and what would hold without it. */
    private static List<DescribeConfigsSynonym> synonyms(TopicConfigValues.Value config) {
        List<DescribeConfigsSynonym> synonyms = new ArrayList<>();
        if (config.isSet()) {
            synonyms.add(new DescribeConfigsSynonym()
                    .setName(config.name())
                    .setValue(config.value())
                    .setSource(config.source().id()));
        }
        synonyms.add(new DescribeConfigsSynonym()
                .setName(config.name())
                .setValue(config.defaultValue())
                .setSource(DescribeConfigsResponse.ConfigSource.DEFAULT_CONFIG.id()));
        return synonyms;
    }

    private CompletableFuture<DescribeConfigsResult> node(String id) {
        if (id.isEmpty()) { // what Kafka's nodes have in common, and may be changed while they run
            return CompletableFuture.completedFuture(new DescribeConfigsResult());
        }
        int number;
        try {
            number = Integer.parseInt(id);
        } catch (NumberFormatException e) {
            return CompletableFuture.completedFuture(
                    refused(Errors.INVALID_REQUEST, "\"" + id + "\" is not the id of a node"));
        }
        return node.administration()
                .nodeConfigs(DescribeNodeConfigsRequest.newBuilder()
                        .setNodeId(number)
                        .build())
                .thenApply(told -> {
                    DescribeConfigsResult result = new DescribeConfigsResult();
                    result.configs()
                            .addAll(BrokerConfigValues.of(
                                    told.getConfigsList(), node.image().get()));
                    return result;
                });
    }

    private static DescribeConfigsResult refused(Errors error, String why) {
        return new DescribeConfigsResult().setErrorCode(error.code()).setErrorMessage(why);
    }
}
