// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.task;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.peer.LeaderRouter.Effect;
import io.varve.broker.peer.LeaderRouter.Route;
import io.varve.group.GroupSettings;
import io.varve.mirror.api.Provenance;
import io.varve.mirror.link.LinkDescriptions;
import io.varve.mirror.link.MirrorCore;
import io.varve.proto.internal.v1.DescribeMirrorTaskRequest;
import io.varve.proto.internal.v1.DescribeMirrorTaskResponse;
import io.varve.proto.internal.v1.ForwardPromotionRequest;
import io.varve.proto.internal.v1.ForwardPromotionResponse;
import io.varve.proto.internal.v1.ReadLeaderStatesRequest;
import io.varve.proto.internal.v1.ReadLeaderStatesResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.PromoteMirrorRequest;
import io.varve.proto.v1.PromoteMirrorResponse;
import io.varve.proto.v1.VerifyMirrorRequest;
import io.varve.proto.v1.VerifyMirrorResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The methods of {@code MirrorTaskService}, and the calls that reach them on the right node. Futures fail with a {@link BrokerException}. <i>Thread-safe.</i> */
public final class TaskCalls {
    /** What a promotion may take beyond its timeout, because its entry can be in flight then. */
    private static final Duration ENTRY_TIME = Duration.ofSeconds(15);

    private static final Duration ANSWER_TIME = Duration.ofSeconds(2);
    private static final Duration COMPARE_TIME = Duration.ofSeconds(50);

    /** A link's task on this node, and the loop that alone may use it. */
    public record Running(MirrorCore core, Executor loop) {}

    final TaskContext node;
    private final Function<String, @Nullable Running> tasks;

    /** @param tasks returns this node's task of a link, whether or not it is active; null if the link has not started here */
    public TaskCalls(TaskContext node, Function<String, @Nullable Running> tasks) {
        this.node = node;
        this.tasks = tasks;
    }

    public CompletableFuture<DescribeMirrorTaskResponse> describeMirrorTask(DescribeMirrorTaskRequest request) {
        return here(request.getLink(), ANSWER_TIME, core -> {
            var response = DescribeMirrorTaskResponse.newBuilder()
                    .setVersion(LinkDescriptions.require(node.image(), request.getLink())
                            .version())
                    .setDescription(core.describe());
            return CompletableFuture.completedFuture(response.build());
        });
    }

    public CompletableFuture<ForwardPromotionResponse> forwardPromotion(ForwardPromotionRequest call) {
        Duration timeout = ENTRY_TIME.plusMillis(call.getTimeoutMs());
        return here(call.getRequest().getName(), timeout, core -> core.promote(call.getRequest(), call.getTimeoutMs()))
                .thenApply(response -> ForwardPromotionResponse.newBuilder()
                        .setResponse(response)
                        .build());
    }

    public CompletableFuture<ReadLeaderStatesResponse> readLeaderStates(ReadLeaderStatesRequest request) {
        return Futures.withBrokerErrors(new LeaderStates(node).readHere(request));
    }

    /** Adds what the source no longer has, and the cluster state that differs, to the first page of a verification (X27). */
    public CompletableFuture<VerifyMirrorResponse> withLeftovers(
            VerifyMirrorRequest request, CompletableFuture<VerifyMirrorResponse> page) {
        if (!request.getCursor().isEmpty()) {
            return page;
        }
        return page.thenCombine(
                here(request.getName(), COMPARE_TIME.plus(ANSWER_TIME), core -> core.compare(COMPARE_TIME.toMillis())),
                (first, found) -> {
                    var all = first.toBuilder();
                    Stream.concat(found.getNotCopiedList().stream(), found.getLeftoversList().stream())
                            .forEach(one -> {
                                if (one.getReason().equals(Provenance.REMOVED)
                                        || one.getReason().equals("STATE_SKIPPED")) {
                                    all.addDifferences(one);
                                } else {
                                    all.addWarnings(one);
                                }
                            });
                    return all.build();
                });
    }

    private <R> CompletableFuture<R> here(
            String link, Duration timeout, Function<MirrorCore, CompletableFuture<R>> call) {
        Running task = tasks.apply(link);
        if (task == null) {
            return CompletableFuture.failedFuture(new BrokerException(
                    ErrorReason.ERROR_REASON_NOT_COORDINATOR,
                    "link " + link + " has not started on node "
                            + node.broker().node().id(),
                    "try again"));
        }
        return Futures.withBrokerErrors(CompletableFuture.completedFuture(task.core())
                .thenComposeAsync(call, task.loop())
                .thenApplyAsync(Function.identity(), node.calls())
                .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS));
    }

    CompletableFuture<DescribeMirrorTaskResponse> describe(String link) {
        Route route = node.toTask(link);
        if (route.node() == 0) {
            return CompletableFuture.failedFuture(noCoordinator(link));
        }
        var request = DescribeMirrorTaskRequest.newBuilder().setLink(link).build();
        return route.call(
                request, DescribeMirrorTaskResponse.class, ANSWER_TIME, Effect.QUERY, this::describeMirrorTask);
    }

    private static BrokerException noCoordinator(String link) {
        return new BrokerException(
                ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE,
                "no node runs the task of link " + link + ", because its partition of " + GroupSettings.TOPIC.name()
                        + " has no leader",
                LinkStatus.FIND_CAUSE);
    }

    /** @param mayRunHere whether this node promotes instead of the one that runs the task, which only a forced promotion allows */
    CompletableFuture<PromoteMirrorResponse> promote(
            PromoteMirrorRequest request, Duration timeout, boolean mayRunHere) {
        var call = ForwardPromotionRequest.newBuilder()
                .setRequest(request)
                .setTimeoutMs(timeout.toMillis())
                .build();
        Route route = node.toTask(request.getName());
        if (!mayRunHere && route.node() == 0) {
            return CompletableFuture.failedFuture(noCoordinator(request.getName()));
        }
        return (mayRunHere
                        ? forwardPromotion(call)
                        : route.call(
                                call,
                                ForwardPromotionResponse.class,
                                timeout.plus(ENTRY_TIME),
                                Effect.CHANGE,
                                this::forwardPromotion))
                .thenApply(ForwardPromotionResponse::getResponse);
    }
}
