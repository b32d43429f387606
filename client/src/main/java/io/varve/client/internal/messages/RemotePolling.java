// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import static io.varve.proto.v1.RemoteServiceGrpc.getDescribeRestoresMethod;
import static io.varve.proto.v1.RemoteServiceGrpc.getPurgeRemotePrefixMethod;

import io.varve.proto.v1.DescribeRestoresRequest;
import io.varve.proto.v1.PurgeRemotePrefixRequest;
import io.varve.proto.v1.PurgeRemotePrefixResponse;
import io.varve.proto.v1.RestoreProgress;
import io.varve.proto.v1.RestoreState;
import io.varve.proto.v1.RestoreTopicsResponse;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Waits for restores and purges. A node delays its reports of progress, so they are requested without a pause. */
public final class RemotePolling {
    private RemotePolling() {}

    /**
     * Completes when the restore of each topic of an executed plan is done or has an error, with the last report of each, ordered by name.
     *
     * @param onProgress receives the same list after each call, on the client's callback thread
     */
    public static CompletableFuture<List<RestoreProgress>> awaitRestores(
            AdminMessages messages, RestoreTopicsResponse plan, Consumer<List<RestoreProgress>> onProgress) {
        SortedMap<String, RestoreProgress> last = new TreeMap<>();
        plan.getTopicsList()
                .forEach(topic -> last.put(
                        topic.getTopic(),
                        RestoreProgress.newBuilder().setTopic(topic.getTopic()).build()));
        // A topic that has ended is not asked for again, because a new controller would not know its skipped groups.
        Supplier<DescribeRestoresRequest> running = () -> DescribeRestoresRequest.newBuilder()
                .addAllTopics(last.values().stream()
                        .filter(topic -> !topic.hasError() && topic.getState() != RestoreState.RESTORE_STATE_DONE)
                        .map(RestoreProgress::getTopic)
                        .toList())
                .build();
        var ended = messages.repeat(getDescribeRestoresMethod(), running.get(), answer -> {
            answer.getRestoresList().forEach(topic -> last.put(topic.getTopic(), topic));
            onProgress.accept(List.copyOf(last.values()));
            return Optional.of(running.get()).filter(request -> request.getTopicsCount() > 0);
        });
        return ended.thenApply(answer -> List.copyOf(last.values()));
    }

    /**
     * Repeats the call until the prefix is empty.
     *
     * @param onProgress receives each response, on the client's callback thread
     */
    public static CompletableFuture<PurgeRemotePrefixResponse> purge(
            AdminMessages messages, PurgeRemotePrefixRequest request, Consumer<PurgeRemotePrefixResponse> onProgress) {
        return messages.repeat(getPurgeRemotePrefixMethod(), request, answer -> {
            onProgress.accept(answer);
            return answer.getDone() ? Optional.empty() : Optional.of(request);
        });
    }
}
