// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import io.grpc.MethodDescriptor;
import io.varve.client.internal.ClientContext;
import io.varve.proto.v1.DescribeRestoresRequest;
import io.varve.proto.v1.ListRemotePrefixesRequest;
import io.varve.proto.v1.ListRemotePrefixesResponse;
import io.varve.proto.v1.PurgeRemotePrefixRequest;
import io.varve.proto.v1.PurgeRemotePrefixResponse;
import io.varve.proto.v1.RemoteServiceGrpc;
import io.varve.proto.v1.RestoreProgress;
import io.varve.proto.v1.RestoreState;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.proto.v1.RestoreTopicsResponse;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The calls of {@code remote.proto}. A node delays its reports of progress, so they are requested without a pause. <i>Thread-safe.</i> */
public final class RemoteMessages {
    /** A list or a plan reads the manifest of every partition. */
    private static final Duration SURVEY_TIMEOUT = Duration.ofMinutes(2);

    private final MessageCalls calls;
    private final ClientContext context;

    public RemoteMessages(ClientContext context) {
        this.calls = new MessageCalls(context);
        this.context = context;
    }

    /** @param id empty for all prefixes */
    public CompletableFuture<ListRemotePrefixesResponse> list(String id) {
        return survey(
                RemoteServiceGrpc.getListRemotePrefixesMethod(),
                ListRemotePrefixesRequest.newBuilder().setId(id).build());
    }

    public CompletableFuture<RestoreTopicsResponse> restore(RestoreTopicsRequest request) {
        return survey(RemoteServiceGrpc.getRestoreTopicsMethod(), request);
    }

    /** It is not sent to a second node while the first is silent, because it loads the store. */
    private <Q, R> CompletableFuture<R> survey(MethodDescriptor<Q, R> method, Q request) {
        Duration timeout =
                Collections.max(List.of(SURVEY_TIMEOUT, context.settings().requestTimeout()));
        return calls.toUser(context.cluster().askAny(method, request, false, timeout));
    }

    /**
     * Completes when the restore of each topic of an executed plan is done or has an error, with the last report of each, ordered by name.
     *
     * @param onProgress receives the same list after each call, on the client's callback thread
     */
    public CompletableFuture<List<RestoreProgress>> await(
            RestoreTopicsResponse plan, Consumer<List<RestoreProgress>> onProgress) {
        SortedMap<String, RestoreProgress> last = new TreeMap<>();
        plan.getTopicsList()
                .forEach(topic -> last.put(
                        topic.getTopic(),
                        RestoreProgress.newBuilder().setTopic(topic.getTopic()).build()));
        // A topic that has ended is not asked for again, because a new controller would not know its skipped groups.
        Supplier<List<String>> running = () -> last.values().stream()
                .filter(topic -> !topic.hasError() && topic.getState() != RestoreState.RESTORE_STATE_DONE)
                .map(RestoreProgress::getTopic)
                .toList();
        var result = new CompletableFuture<List<RestoreProgress>>();
        repeat(
                result,
                () -> calls.question(
                        RemoteServiceGrpc.getDescribeRestoresMethod(),
                        DescribeRestoresRequest.newBuilder()
                                .addAllTopics(running.get())
                                .build()),
                answer -> {
                    answer.getRestoresList().forEach(topic -> last.put(topic.getTopic(), topic));
                    onProgress.accept(List.copyOf(last.values()));
                    if (running.get().isEmpty()) {
                        result.complete(List.copyOf(last.values()));
                    }
                });
        return result;
    }

    /**
     * Repeats the call until the prefix is empty.
     *
     * @param onProgress receives each response, on the client's callback thread
     */
    public CompletableFuture<PurgeRemotePrefixResponse> purge(
            PurgeRemotePrefixRequest request, Consumer<PurgeRemotePrefixResponse> onProgress) {
        var result = new CompletableFuture<PurgeRemotePrefixResponse>();
        repeat(result, () -> calls.question(RemoteServiceGrpc.getPurgeRemotePrefixMethod(), request), answer -> {
            onProgress.accept(answer);
            if (answer.getDone()) {
                result.complete(answer);
            }
        });
        return result;
    }

    /** Makes one call at a time until the result is complete. A failure completes it. */
    private static <R> void repeat(
            CompletableFuture<?> result, Supplier<CompletableFuture<R>> call, Consumer<R> onAnswer) {
        var unused = call.get()
                .thenApply(answer -> {
                    onAnswer.accept(answer);
                    if (!result.isDone()) {
                        repeat(result, call, onAnswer);
                    }
                    return true;
                })
                .exceptionally(failure -> result.completeExceptionally(ClientContext.asVarveException(failure)));
    }
}
