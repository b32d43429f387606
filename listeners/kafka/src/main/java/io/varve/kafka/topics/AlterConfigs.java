// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import io.varve.broker.Broker;
import io.varve.broker.admin.ConfigAdmin;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.kafka.wire.Apis;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.DuplicateNames;
import io.varve.metadata.controller.TopicRequests;
import io.varve.metadata.image.ClusterConfigCatalog;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.AlterClusterConfigsRequest;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.TopicConfigChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** AlterConfigs and IncrementalAlterConfigs. The configs of topics, groups and brokers can be changed. */
public record AlterConfigs(Broker broker) {
    public void serve(Apis apis) {
        apis.serve(ApiKeys.ALTER_CONFIGS, 0, 2, this::replace)
                .serve(ApiKeys.INCREMENTAL_ALTER_CONFIGS, 0, 1, this::change);
    }

    /**
     * @param brokerChange decodes the request for a broker
     * @param change decodes the request against the topic's current configs
     * @param groupChange decodes the request for a group
     */
    private record Wanted(
            byte type,
            String name,
            Supplier<AlterClusterConfigsRequest.Builder> brokerChange,
            Function<TopicImage, TopicConfigChange> change,
            Supplier<GroupConfigRequests.Change> groupChange) {
        String key() {
            return type + ":" + name;
        }
    }

    private record Result(
            byte type, String name, short code, @Nullable String message) {}

    private void replace(Call call, AlterConfigsRequestData request) {
        List<Wanted> wanted = request.resources().stream()
                .map(one -> new Wanted(
                        one.resourceType(),
                        one.resourceName(),
                        () -> BrokerConfigChanges.replace(
                                broker.image().get(), one.resourceName(), List.copyOf(one.configs())),
                        topic -> ConfigChangeDecoder.replace(dialect(), topic, List.copyOf(one.configs())),
                        () -> GroupConfigRequests.replace(List.copyOf(one.configs()))))
                .toList();
        call.answer(alter(call, wanted, request.validateOnly())
                .thenApply(results -> new AlterConfigsResponseData()
                        .setResponses(results.stream()
                                .map(result -> new AlterConfigsResponseData.AlterConfigsResourceResponse()
                                        .setResourceType(result.type())
                                        .setResourceName(result.name())
                                        .setErrorCode(result.code())
                                        .setErrorMessage(result.message()))
                                .toList())));
    }

    private void change(Call call, IncrementalAlterConfigsRequestData request) {
        List<Wanted> wanted = request.resources().stream()
                .map(one -> new Wanted(
                        one.resourceType(),
                        one.resourceName(),
                        () -> BrokerConfigChanges.change(one.resourceName(), List.copyOf(one.configs())),
                        topic -> ConfigChangeDecoder.change(dialect(), topic, List.copyOf(one.configs())),
                        () -> GroupConfigRequests.change(List.copyOf(one.configs()))))
                .toList();
        call.answer(alter(call, wanted, request.validateOnly())
                .thenApply(results -> new IncrementalAlterConfigsResponseData()
                        .setResponses(results.stream()
                                .map(result -> new IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse()
                                        .setResourceType(result.type())
                                        .setResourceName(result.name())
                                        .setErrorCode(result.code())
                                        .setErrorMessage(result.message()))
                                .toList())));
    }

    private ConfigDialect dialect() {
        return new ConfigDialect(broker.image().get().featureLevel());
    }

    private CompletableFuture<List<Result>> alter(Call call, List<Wanted> wanted, boolean validateOnly) {
        MetadataImage before = broker.image().get();
        return alterEach(call, wanted, validateOnly)
                .thenCompose(results ->
                        validateOnly || results.stream().allMatch(result -> result.code() != Errors.NONE.code())
                                ? CompletableFuture.completedFuture(results)
                                : broker.admin()
                                        .configs()
                                        .followKafkaThrottles(call.caller(), before)
                                        .thenApply(done -> results));
    }

    private CompletableFuture<List<Result>> alterEach(Call call, List<Wanted> wanted, boolean validateOnly) {
        List<Result> results = new ArrayList<>();
        List<CompletableFuture<Result>> ofOthers = new ArrayList<>();
        ConfigAdmin configs = broker.admin().configs();
        var batch = configs.alterEach(call.caller(), validateOnly);
        Set<String> twice = DuplicateNames.of(wanted.stream().map(Wanted::key));
        for (Wanted one : wanted) {
            try {
                Resource resource = DescribeConfigs.aclResource(one.type());
                Consumer<TopicConfigChange> changes = change -> {}; // Other resources never get as far as a change.
                if (resource == Resource.RESOURCE_TOPIC) {
                    changes = batch.forTopic(one.name());
                } else {
                    configs.authorizeAlter(call.caller(), resource, one.name());
                }
                if (twice.contains(one.key())) {
                    throw Errors.INVALID_REQUEST.exception("resource " + one.name() + " is named twice");
                }
                if (resource == Resource.RESOURCE_GROUP) {
                    ofOthers.add(alterGroup(call, one, validateOnly));
                    continue;
                }
                if (one.type() == ConfigResource.Type.BROKER.id()) {
                    ofOthers.add(alterBroker(call, one, validateOnly));
                    continue;
                }
                TopicConfigChange change = one.change().apply(topic(one));
                if (change.getSetCount() + change.getUnsetCount() > 0) {
                    changes.accept(change);
                } else {
                    results.add(new Result(one.type(), one.name(), Errors.NONE.code(), null));
                }
            } catch (ApiException | BrokerException e) {
                results.add(new Result(one.type(), one.name(), Codes.error(e).code(), Codes.describe(e)));
            }
        }
        return batch.submit().thenCombine(Futures.all(ofOthers), (done, others) -> {
            results.addAll(others);
            done.forEach(result -> results.add(new Result(
                    ConfigResource.Type.TOPIC.id(),
                    result.getTopic(),
                    Codes.code(result.getError()),
                    Codes.message(result.getError()))));
            return results;
        });
    }

    /** The future never fails: the result has the error. */
    private CompletableFuture<Result> alterGroup(Call call, Wanted one, boolean validateOnly) {
        if (one.name().isEmpty()) {
            throw Errors.INVALID_REQUEST.exception("there are no default configs for all groups: name a group");
        }
        return resultOf(
                one,
                GroupConfigRequests.apply(
                        broker, call.caller(), one.name(), one.groupChange().get(), validateOnly));
    }

    private CompletableFuture<Result> alterBroker(Call call, Wanted one, boolean validateOnly) {
        var change = one.brokerChange().get().setValidateOnly(validateOnly).build();
        if (change.getSetCount() + change.getUnsetCount() == 0) {
            return resultOf(one, CompletableFuture.completedFuture(change));
        }
        // Kafka has INVALID_CONFIG for a wrong value, and INVALID_REQUEST for a config that cannot change at run time.
        boolean isFixed = change.getSetMap().keySet().stream()
                .anyMatch(name -> ClusterConfigCatalog.find(name).isEmpty());
        return resultOf(
                        one,
                        broker.admin()
                                .configs()
                                .clusterConfigChanges(call.caller())
                                .submit(change))
                .thenApply(result -> isFixed && result.code() == Errors.INVALID_CONFIG.code()
                        ? new Result(one.type(), one.name(), Errors.INVALID_REQUEST.code(), result.message())
                        : result);
    }

    private static CompletableFuture<Result> resultOf(Wanted one, CompletableFuture<?> altered) {
        return altered.handle((done, failure) -> failure == null
                ? new Result(one.type(), one.name(), Errors.NONE.code(), null)
                : new Result(one.type(), one.name(), Codes.error(failure).code(), Codes.describe(failure)));
    }

    private TopicImage topic(Wanted one) {
        if (one.type() != ConfigResource.Type.TOPIC.id()) {
            throw Errors.INVALID_REQUEST.exception(
                    "only the configs of topics, groups and brokers can be altered; the log level is the"
                            + " broker config log.level");
        }
        if (one.name().isEmpty()) {
            throw Errors.INVALID_REQUEST.exception("there are no default configs for all topics: name a topic");
        }
        return broker.image().get().topic(one.name()).orElseThrow(() -> {
            MetadataError unknown = TopicRequests.unknown(one.name());
            return Codes.of(unknown.reason()).exception(unknown.message());
        });
    }
}
