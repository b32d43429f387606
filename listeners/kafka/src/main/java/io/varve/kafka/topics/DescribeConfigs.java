// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import io.varve.broker.Broker;
import io.varve.broker.error.Futures;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.metadata.controller.TopicRequests;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.ConfigSource;
import io.varve.proto.v1.ConfigValue;
import io.varve.proto.v1.DescribeClusterConfigsRequest;
import io.varve.proto.v1.DescribeNodeConfigsRequest;
import io.varve.proto.v1.Resource;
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

/** Describes the configs of topics, groups and nodes, including those that have their default. */
public record DescribeConfigs(Broker broker) implements Handler<DescribeConfigsRequestData> {

    @Override
    public void handle(Call call, DescribeConfigsRequestData request) {
        List<CompletableFuture<DescribeConfigsResult>> results = new ArrayList<>();
        for (DescribeConfigsResource asked : request.resources()) {
            results.add(CompletableFuture.completedFuture(asked)
                    .thenCompose(resource -> describe(call, resource))
                    .exceptionally(failure -> new DescribeConfigsResult()
                            .setErrorCode(Codes.error(failure).code())
                            .setErrorMessage(Codes.describe(failure)))
                    .thenApply(result -> {
                        List<String> keys = asked.configurationKeys();
                        if (keys != null && !keys.isEmpty()) {
                            result.setConfigs(result.configs().stream()
                                    .filter(config -> keys.contains(config.name()))
                                    .toList());
                        }
                        result.configs().forEach(config -> {
                            config.setSynonyms(request.includeSynonyms() ? config.synonyms() : List.of());
                            config.setDocumentation(request.includeDocumentation() ? config.documentation() : null);
                        });
                        return result.setResourceType(asked.resourceType()).setResourceName(asked.resourceName());
                    }));
        }
        call.answer(Futures.all(results).thenApply(done -> new DescribeConfigsResponseData().setResults(done)));
    }

    private CompletableFuture<DescribeConfigsResult> describe(Call call, DescribeConfigsResource asked) {
        if (asked.resourceType() == ConfigResource.Type.BROKER.id()) {
            return node(call, asked.resourceName());
        }
        MetadataImage image = broker.admin()
                .configs()
                .imageForConfigs(call.caller(), aclResource(asked.resourceType()), asked.resourceName());
        return switch (ConfigResource.Type.forId(asked.resourceType())) {
            case TOPIC -> CompletableFuture.completedFuture(topic(image, asked.resourceName()));
            case GROUP -> CompletableFuture.completedFuture(group(image, asked.resourceName()));
            // Kafka's tools and UIs ask for these too. Neither has a config here.
            case BROKER_LOGGER, CLIENT_METRICS -> CompletableFuture.completedFuture(new DescribeConfigsResult());
            default ->
                CompletableFuture.completedFuture(refused(
                        Errors.INVALID_REQUEST,
                        "only topics, groups and brokers have configs, not resources of type " + asked.resourceType()));
        };
    }

    private static DescribeConfigsResult topic(MetadataImage image, String name) {
        Optional<TopicImage> topic = image.topic(name);
        if (topic.isEmpty()) {
            MetadataError unknown = TopicRequests.unknown(name);
            return refused(Codes.of(unknown.reason()), unknown.message());
        }
        return result(TopicConfigValues.of(topic.get()));
    }

    /** As in Kafka, a group that does not exist has the defaults. */
    private DescribeConfigsResult group(MetadataImage image, String name) {
        return name.isEmpty()
                ? refused(Errors.INVALID_REQUEST, "there are no default configs for all groups: name a group")
                : result(GroupConfigRequests.values(broker, image, name));
    }

    private static DescribeConfigsResult result(List<TopicConfigValues.Value> values) {
        DescribeConfigsResult result = new DescribeConfigsResult();
        values.forEach(config -> result.configs()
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

    /** Lists the source of the value, and the default. */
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

    private CompletableFuture<DescribeConfigsResult> node(Call call, String id) {
        var settings = broker.admin().configs().nodeSettings(call.caller());
        if (id.isEmpty()) { // Kafka's cluster-wide dynamic configs.
            var cluster = broker.admin()
                    .configs()
                    .describeClusterConfigs(call.caller(), DescribeClusterConfigsRequest.getDefaultInstance());
            List<ConfigValue> set = cluster.getConfigsList().stream()
                    .filter(config -> config.getSource() == ConfigSource.CONFIG_SOURCE_CLUSTER)
                    .toList();
            return CompletableFuture.completedFuture(new DescribeConfigsResult()
                    .setConfigs(BrokerConfigValues.ofCluster(set, broker.image().get())));
        }
        int number;
        try {
            number = Integer.parseInt(id);
        } catch (NumberFormatException e) {
            return CompletableFuture.completedFuture(
                    refused(Errors.INVALID_REQUEST, "\"" + id + "\" is not a node id"));
        }
        return settings.submit(DescribeNodeConfigsRequest.newBuilder()
                        .setNodeId(number)
                        .build())
                .thenApply(response -> new DescribeConfigsResult()
                        .setConfigs(BrokerConfigValues.of(
                                response.getConfigsList(), broker.image().get())));
    }

    private static DescribeConfigsResult refused(Errors error, String why) {
        return new DescribeConfigsResult().setErrorCode(error.code()).setErrorMessage(why);
    }

    /** Returns the type of resource whose ACLs apply to the configs. */
    static Resource aclResource(byte configResourceType) {
        return switch (ConfigResource.Type.forId(configResourceType)) {
            case TOPIC -> Resource.RESOURCE_TOPIC;
            case GROUP -> Resource.RESOURCE_GROUP;
            default -> Resource.RESOURCE_CLUSTER;
        };
    }
}
