// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt.admin;

import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.MetadataImage;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.ShardAdminRequest;
import io.varve.proto.internal.v1.ShardAdminResponse;
import io.varve.proto.v1.DescribeMqttSessionRequest;
import io.varve.proto.v1.DescribeMqttSessionResponse;
import io.varve.proto.v1.DescribeMqttShardsRequest;
import io.varve.proto.v1.DescribeMqttShardsResponse;
import io.varve.proto.v1.ListMqttRetainedRequest;
import io.varve.proto.v1.ListMqttRetainedResponse;
import io.varve.proto.v1.ListMqttSessionsRequest;
import io.varve.proto.v1.ListMqttSessionsResponse;
import io.varve.proto.v1.MqttBacklog;
import io.varve.proto.v1.MqttRetainedListing;
import io.varve.proto.v1.MqttSessionListing;
import io.varve.proto.v1.MqttShardDescription;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Lists and describes what the shards hold. <i>Thread-safe.</i> */
record ShardQueries(ShardCalls calls, Supplier<MetadataImage> image) {
    CompletableFuture<ListMqttSessionsResponse> listSessions(Caller caller, ListMqttSessionsRequest request) {
        MqttNames.requireShort("the prefix", request.getPrefix());
        MqttNames.requireShort("page_token", request.getPageToken());
        MqttView view = calls.view();
        int size = MergedPage.size(request.getPageSize());
        ShardAdminRequest part = ShardAdminRequest.newBuilder()
                .setListSessions(request.toBuilder()
                        .setPageSize(MergedPage.share(size, view.shards().size())))
                .build();
        return calls.askAll(caller, view, part).thenApply(answers -> {
            var page =
                    MergedPage.of(answers, size, ShardAdminResponse::getSessionsList, MqttSessionListing::getClientId);
            return ListMqttSessionsResponse.newBuilder()
                    .addAllSessions(page.items())
                    .setNextPageToken(page.nextToken())
                    .addAllErrors(page.errors())
                    .build();
        });
    }

    CompletableFuture<ListMqttRetainedResponse> listRetained(Caller caller, ListMqttRetainedRequest request) {
        if (!request.getFilter().isEmpty()) {
            MqttNames.requireFilter(request.getFilter());
        }
        MqttNames.requireShort("page_token", request.getPageToken());
        MqttView view = calls.view();
        int size = MergedPage.size(request.getPageSize());
        ShardAdminRequest part = ShardAdminRequest.newBuilder()
                .setListRetained(request.toBuilder()
                        .setPageSize(MergedPage.share(size, view.shards().size())))
                .build();
        return calls.askAll(caller, view, part).thenApply(answers -> {
            var page = MergedPage.of(answers, size, ShardAdminResponse::getRetainedList, MqttRetainedListing::getTopic);
            return ListMqttRetainedResponse.newBuilder()
                    .addAllMessages(page.items())
                    .setNextPageToken(page.nextToken())
                    .addAllErrors(page.errors())
                    .build();
        });
    }

    CompletableFuture<DescribeMqttSessionResponse> describeSession(Caller caller, DescribeMqttSessionRequest request) {
        MqttNames.requireShort("the client id", request.getClientId());
        MqttView view = calls.view();
        ShardAdminRequest part =
                ShardAdminRequest.newBuilder().setDescribeSession(request).build();
        return calls.ask(caller, view, view.shardOf(request.getClientId()), part)
                .thenApply(answer -> {
                    if (!answer.orThrow().hasSession()) {
                        throw new BrokerException(MqttNames.noSession(request.getClientId()));
                    }
                    DescribeMqttSessionResponse found = answer.response().getSession();
                    return found.toBuilder()
                            .clearBacklogs()
                            .addAllBacklogs(named(found.getBacklogsList()))
                            .build();
                });
    }

    CompletableFuture<DescribeMqttShardsResponse> describeShards(Caller caller) {
        ShardAdminRequest part = ShardAdminRequest.newBuilder()
                .setDescribeShard(DescribeMqttShardsRequest.getDefaultInstance())
                .build();
        return calls.askAll(caller, calls.view(), part)
                .thenApply(answers -> DescribeMqttShardsResponse.newBuilder()
                        .addAllShards(answers.stream().map(this::description).toList())
                        .build());
    }

    private MqttShardDescription description(ShardCalls.Answer answer) {
        MqttShardDescription found = answer.response().getShard();
        MqttShardDescription.Builder description = found.toBuilder()
                .setShard(answer.shard())
                .setCoordinator(answer.coordinator())
                .clearOldestBacklogs()
                .addAllOldestBacklogs(named(found.getOldestBacklogsList()));
        return (answer.error() == null ? description : description.setError(answer.error())).build();
    }

    /** Adds the names of the topics, and leaves out the topics that have been deleted. */
    private List<MqttBacklog> named(List<MqttBacklog> backlogs) {
        MetadataImage now = image.get();
        return backlogs.stream()
                .flatMap(backlog -> now
                        .topic(Uuids.fromBytes(backlog.getTopicId()))
                        .map(topic -> backlog.toBuilder().setTopic(topic.name()).build())
                        .stream())
                .sorted(Comparator.comparing(MqttBacklog::getTopic).thenComparingInt(MqttBacklog::getPartition))
                .toList();
    }
}
