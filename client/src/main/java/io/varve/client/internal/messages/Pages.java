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
import java.util.Optional;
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
        var all = ListPartitionsResponse.newBuilder();
        var last = messages.repeat(getListPartitionsMethod(), request, page -> {
            if (all.getErrorsCount() == 0) {
                all.addAllErrors(page.getErrorsList()); // Every page has the same errors.
            }
            all.addAllPartitions(page.getPartitionsList());
            if (page.hasStaleMetadata()) {
                all.setStaleMetadata(page.getStaleMetadata());
            }
            return more(page.getNextPageToken())
                    .map(token -> request.toBuilder().setPageToken(token).build());
        });
        return last.thenApply(page -> all.build());
    }

    /** Requests all pages, and merges them into one response that has each distinct error once. */
    public static CompletableFuture<ListTransactionsResponse> transactions(
            AdminMessages messages, ListTransactionsRequest request) {
        var all = ListTransactionsResponse.newBuilder();
        var last = messages.repeat(getListTransactionsMethod(), request, page -> {
            all.addAllTransactions(page.getTransactionsList());
            page.getErrorsList().stream()
                    .filter(error -> !all.getErrorsList().contains(error))
                    .forEach(all::addErrors);
            return more(page.getNextPageToken())
                    .map(token -> request.toBuilder().setPageToken(token).build());
        });
        return last.thenApply(page -> all.build());
    }

    /** Joins pages until the list ends or has {@code limit} entries. Only in the second case can the result have a page token. */
    public static CompletableFuture<ListMqttSessionsResponse> mqttSessions(
            AdminMessages messages, String prefix, int limit) {
        var all = ListMqttSessionsResponse.newBuilder();
        var request =
                ListMqttSessionsRequest.newBuilder().setPrefix(prefix).setPageSize(Math.min(MQTT_PAGE_ITEMS, limit));
        var last = messages.repeat(getListMqttSessionsMethod(), request.build(), page -> {
            all.addAllSessions(page.getSessionsList())
                    .addAllErrors(ofFurtherShards(page.getErrorsList(), all.getErrorsList()));
            int size = Math.min(MQTT_PAGE_ITEMS, limit - all.getSessionsCount());
            return more(page.getNextPageToken())
                    .filter(token -> size > 0)
                    .map(token -> request.setPageSize(size).setPageToken(token).build());
        });
        return last.thenApply(
                page -> all.setNextPageToken(page.getNextPageToken()).build());
    }

    /** Joins pages like {@link #mqttSessions(AdminMessages, String, int)}. */
    public static CompletableFuture<ListMqttRetainedResponse> mqttRetained(
            AdminMessages messages, String filter, int limit) {
        var all = ListMqttRetainedResponse.newBuilder();
        var request =
                ListMqttRetainedRequest.newBuilder().setFilter(filter).setPageSize(Math.min(MQTT_PAGE_ITEMS, limit));
        var last = messages.repeat(getListMqttRetainedMethod(), request.build(), page -> {
            all.addAllMessages(page.getMessagesList())
                    .addAllErrors(ofFurtherShards(page.getErrorsList(), all.getErrorsList()));
            int size = Math.min(MQTT_PAGE_ITEMS, limit - all.getMessagesCount());
            return more(page.getNextPageToken())
                    .filter(token -> size > 0)
                    .map(token -> request.setPageSize(size).setPageToken(token).build());
        });
        return last.thenApply(
                page -> all.setNextPageToken(page.getNextPageToken()).build());
    }

    private static Optional<String> more(String nextPageToken) {
        return nextPageToken.isEmpty() ? Optional.empty() : Optional.of(nextPageToken);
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
