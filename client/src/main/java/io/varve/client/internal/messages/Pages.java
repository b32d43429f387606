// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import static io.varve.proto.v1.ClusterServiceGrpc.getListPartitionsMethod;
import static io.varve.proto.v1.MqttServiceGrpc.getListMqttRetainedMethod;
import static io.varve.proto.v1.MqttServiceGrpc.getListMqttSessionsMethod;
import static io.varve.proto.v1.TransactionServiceGrpc.getListTransactionsMethod;

import io.varve.proto.v1.Error;
import io.varve.proto.v1.ListMqttRetainedRequest;
import io.varve.proto.v1.ListMqttRetainedResponse;
import io.varve.proto.v1.ListMqttSessionsRequest;
import io.varve.proto.v1.ListMqttSessionsResponse;
import io.varve.proto.v1.ListPartitionsRequest;
import io.varve.proto.v1.ListPartitionsResponse;
import io.varve.proto.v1.ListTransactionsRequest;
import io.varve.proto.v1.ListTransactionsResponse;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Joins the pages of the list RPCs. */
public final class Pages {
    private static final int MQTT_PAGE_ITEMS = 1000;

    private Pages() {}

    /** Joins all pages into one response, which has no page token. */
    public static CompletableFuture<ListPartitionsResponse> partitions(
            AdminMessages messages, ListPartitionsRequest request) {
        return messages.toUser(partitions(messages, request, ListPartitionsResponse.newBuilder()));
    }

    private static CompletableFuture<ListPartitionsResponse> partitions(
            AdminMessages messages, ListPartitionsRequest request, ListPartitionsResponse.Builder all) {
        return messages.send(getListPartitionsMethod(), request).thenCompose(page -> {
            if (all.getErrorsCount() == 0) {
                all.addAllErrors(page.getErrorsList()); // Every page has the same errors.
            }
            all.addAllPartitions(page.getPartitionsList());
            if (page.hasStaleMetadata()) {
                all.setStaleMetadata(page.getStaleMetadata());
            }
            if (page.getNextPageToken().isEmpty()) {
                return CompletableFuture.completedFuture(all.build());
            }
            return partitions(
                    messages,
                    request.toBuilder().setPageToken(page.getNextPageToken()).build(),
                    all);
        });
    }

    /** Requests all pages, and merges them into one response that has each distinct error once. */
    public static CompletableFuture<ListTransactionsResponse> transactions(
            AdminMessages messages, ListTransactionsRequest request) {
        return transactions(messages, ListTransactionsResponse.newBuilder(), request);
    }

    private static CompletableFuture<ListTransactionsResponse> transactions(
            AdminMessages messages, ListTransactionsResponse.Builder all, ListTransactionsRequest request) {
        return messages.call(getListTransactionsMethod(), request).thenCompose(page -> {
            all.addAllTransactions(page.getTransactionsList());
            page.getErrorsList().stream()
                    .filter(error -> !all.getErrorsList().contains(error))
                    .forEach(all::addErrors);
            return page.getNextPageToken().isEmpty()
                    ? CompletableFuture.completedFuture(all.build())
                    : transactions(
                            messages,
                            all,
                            request.toBuilder()
                                    .setPageToken(page.getNextPageToken())
                                    .build());
        });
    }

    /** Joins pages until the list ends or has {@code limit} entries. Only in the second case can the result have a page token. */
    public static CompletableFuture<ListMqttSessionsResponse> mqttSessions(
            AdminMessages messages, String prefix, int limit) {
        return mqttSessions(messages, prefix, limit, ListMqttSessionsResponse.newBuilder());
    }

    private static CompletableFuture<ListMqttSessionsResponse> mqttSessions(
            AdminMessages messages, String prefix, int limit, ListMqttSessionsResponse.Builder all) {
        var request = ListMqttSessionsRequest.newBuilder()
                .setPrefix(prefix)
                .setPageSize(Math.min(MQTT_PAGE_ITEMS, limit - all.getSessionsCount()))
                .setPageToken(all.getNextPageToken());
        return messages.call(getListMqttSessionsMethod(), request.build()).thenCompose(page -> {
            all.addAllSessions(page.getSessionsList())
                    .addAllErrors(ofFurtherShards(page.getErrorsList(), all.getErrorsList()))
                    .setNextPageToken(page.getNextPageToken());
            return page.getNextPageToken().isEmpty() || all.getSessionsCount() >= limit
                    ? CompletableFuture.completedFuture(all.build())
                    : mqttSessions(messages, prefix, limit, all);
        });
    }

    /** Joins pages like {@link #mqttSessions(AdminMessages, String, int)}. */
    public static CompletableFuture<ListMqttRetainedResponse> mqttRetained(
            AdminMessages messages, String filter, int limit) {
        return mqttRetained(messages, filter, limit, ListMqttRetainedResponse.newBuilder());
    }

    private static CompletableFuture<ListMqttRetainedResponse> mqttRetained(
            AdminMessages messages, String filter, int limit, ListMqttRetainedResponse.Builder all) {
        var request = ListMqttRetainedRequest.newBuilder()
                .setFilter(filter)
                .setPageSize(Math.min(MQTT_PAGE_ITEMS, limit - all.getMessagesCount()))
                .setPageToken(all.getNextPageToken());
        return messages.call(getListMqttRetainedMethod(), request.build()).thenCompose(page -> {
            all.addAllMessages(page.getMessagesList())
                    .addAllErrors(ofFurtherShards(page.getErrorsList(), all.getErrorsList()))
                    .setNextPageToken(page.getNextPageToken());
            return page.getNextPageToken().isEmpty() || all.getMessagesCount() >= limit
                    ? CompletableFuture.completedFuture(all.build())
                    : mqttRetained(messages, filter, limit, all);
        });
    }

    /** Returns the errors of shards that have none yet, because every page repeats the error of an unavailable shard. */
    private static List<Error> ofFurtherShards(List<Error> errors, List<Error> known) {
        Set<Map<String, String>> shards =
                known.stream().map(Error::getMetadataMap).collect(Collectors.toSet());
        return errors.stream()
                .filter(error -> !shards.contains(error.getMetadataMap()))
                .toList();
    }
}
