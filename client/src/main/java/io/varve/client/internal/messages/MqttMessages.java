// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import io.varve.client.internal.ClientContext;
import io.varve.proto.v1.AddMqttRouteRequest;
import io.varve.proto.v1.AddMqttRouteResponse;
import io.varve.proto.v1.DeleteMqttRetainedRequest;
import io.varve.proto.v1.DeleteMqttRetainedResponse;
import io.varve.proto.v1.DeleteMqttSessionsRequest;
import io.varve.proto.v1.DeleteMqttSessionsResponse;
import io.varve.proto.v1.DescribeMqttSessionRequest;
import io.varve.proto.v1.DescribeMqttSessionResponse;
import io.varve.proto.v1.DescribeMqttShardsRequest;
import io.varve.proto.v1.DescribeMqttShardsResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ListMqttRetainedRequest;
import io.varve.proto.v1.ListMqttRetainedResponse;
import io.varve.proto.v1.ListMqttRoutesRequest;
import io.varve.proto.v1.ListMqttRoutesResponse;
import io.varve.proto.v1.ListMqttSessionsRequest;
import io.varve.proto.v1.ListMqttSessionsResponse;
import io.varve.proto.v1.MqttServiceGrpc;
import io.varve.proto.v1.RemoveMqttRouteRequest;
import io.varve.proto.v1.RemoveMqttRouteResponse;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** The calls of {@code mqtt_service.proto}. <i>Thread-safe.</i> */
public final class MqttMessages {
    private static final int PAGE_ITEMS = 1000;

    private final MessageCalls calls;

    public MqttMessages(ClientContext context) {
        this.calls = new MessageCalls(context);
    }

    public CompletableFuture<AddMqttRouteResponse> addRoute(AddMqttRouteRequest request) {
        return calls.change(MqttServiceGrpc.getAddMqttRouteMethod(), request);
    }

    public CompletableFuture<ListMqttRoutesResponse> listRoutes(ListMqttRoutesRequest request) {
        return calls.question(MqttServiceGrpc.getListMqttRoutesMethod(), request);
    }

    public CompletableFuture<RemoveMqttRouteResponse> removeRoute(RemoveMqttRouteRequest request) {
        return calls.change(MqttServiceGrpc.getRemoveMqttRouteMethod(), request);
    }

    public CompletableFuture<DescribeMqttSessionResponse> describeSession(DescribeMqttSessionRequest request) {
        return calls.question(MqttServiceGrpc.getDescribeMqttSessionMethod(), request);
    }

    public CompletableFuture<DeleteMqttSessionsResponse> deleteSessions(DeleteMqttSessionsRequest request) {
        return calls.change(MqttServiceGrpc.getDeleteMqttSessionsMethod(), request);
    }

    public CompletableFuture<DeleteMqttRetainedResponse> deleteRetained(DeleteMqttRetainedRequest request) {
        return calls.change(MqttServiceGrpc.getDeleteMqttRetainedMethod(), request);
    }

    public CompletableFuture<DescribeMqttShardsResponse> describeShards(DescribeMqttShardsRequest request) {
        return calls.question(MqttServiceGrpc.getDescribeMqttShardsMethod(), request);
    }

    /** Joins pages until the list ends or has {@code limit} entries. Only in the second case can the result have a page token. */
    public CompletableFuture<ListMqttSessionsResponse> listSessions(String prefix, int limit) {
        return listSessions(prefix, limit, ListMqttSessionsResponse.newBuilder());
    }

    private CompletableFuture<ListMqttSessionsResponse> listSessions(
            String prefix, int limit, ListMqttSessionsResponse.Builder all) {
        var request = ListMqttSessionsRequest.newBuilder()
                .setPrefix(prefix)
                .setPageSize(Math.min(PAGE_ITEMS, limit - all.getSessionsCount()))
                .setPageToken(all.getNextPageToken());
        return calls.question(MqttServiceGrpc.getListMqttSessionsMethod(), request.build())
                .thenCompose(page -> {
                    all.addAllSessions(page.getSessionsList())
                            .addAllErrors(ofFurtherShards(page.getErrorsList(), all.getErrorsList()))
                            .setNextPageToken(page.getNextPageToken());
                    return page.getNextPageToken().isEmpty() || all.getSessionsCount() >= limit
                            ? CompletableFuture.completedFuture(all.build())
                            : listSessions(prefix, limit, all);
                });
    }

    /** As {@link #listSessions(String, int)}. */
    public CompletableFuture<ListMqttRetainedResponse> listRetained(String filter, int limit) {
        return listRetained(filter, limit, ListMqttRetainedResponse.newBuilder());
    }

    private CompletableFuture<ListMqttRetainedResponse> listRetained(
            String filter, int limit, ListMqttRetainedResponse.Builder all) {
        var request = ListMqttRetainedRequest.newBuilder()
                .setFilter(filter)
                .setPageSize(Math.min(PAGE_ITEMS, limit - all.getMessagesCount()))
                .setPageToken(all.getNextPageToken());
        return calls.question(MqttServiceGrpc.getListMqttRetainedMethod(), request.build())
                .thenCompose(page -> {
                    all.addAllMessages(page.getMessagesList())
                            .addAllErrors(ofFurtherShards(page.getErrorsList(), all.getErrorsList()))
                            .setNextPageToken(page.getNextPageToken());
                    return page.getNextPageToken().isEmpty() || all.getMessagesCount() >= limit
                            ? CompletableFuture.completedFuture(all.build())
                            : listRetained(filter, limit, all);
                });
    }

    /** Every page repeats the error of an unavailable shard. */
    private static List<Error> ofFurtherShards(List<Error> errors, List<Error> known) {
        Set<Map<String, String>> shards =
                known.stream().map(Error::getMetadataMap).collect(Collectors.toSet());
        return errors.stream()
                .filter(error -> !shards.contains(error.getMetadataMap()))
                .toList();
    }
}
