// SPDX-License-Identifier: Apache-2.0
package io.varve.node.groups;

import com.google.protobuf.ByteString;
import io.grpc.Deadline;
import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.broker.peer.PeerCalls;
import io.varve.broker.security.Caller;
import io.varve.group.GroupClient;
import io.varve.group.GroupSettings;
import io.varve.grpc.call.Replies;
import io.varve.proto.ErrorReasons;
import io.varve.proto.internal.v1.ForwardGroupCallRequest;
import io.varve.proto.internal.v1.ForwardGroupCallResponse;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.DeleteGroupResult;
import io.varve.proto.v1.DeleteGroupsRequest;
import io.varve.proto.v1.DeleteGroupsResponse;
import io.varve.proto.v1.DeleteOffsetsRequest;
import io.varve.proto.v1.DeleteOffsetsResponse;
import io.varve.proto.v1.DescribeGroupsRequest;
import io.varve.proto.v1.DescribeGroupsResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.FetchOffsetsRequest;
import io.varve.proto.v1.FetchOffsetsResponse;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupListing;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.ListGroupsResponse;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.RemoveMembersRequest;
import io.varve.proto.v1.RemoveMembersResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Calls about any group: done here, or passed on once to the node that looks after it. Futures fail with a status. *Thread-safe.* */
final class GroupCalls {
    private static final long PATIENCE_SECONDS = 5;

    private final InternalTopic coordinators;
    private final InternalTopicCreator topic;
    private final LocalGroups here;
    private final PeerCalls others;

    GroupCalls(InternalTopic coordinators, InternalTopicCreator topic, LocalGroups here, PeerCalls others) {
        this.coordinators = coordinators;
        this.topic = topic;
        this.here = here;
        this.others = others;
    }

    /**
     * Who asks, and how long he waits.
     *
     * @param forward whether another node may be asked
     */
    record Asker(GroupClient caller, @Nullable Deadline deadline, boolean forward) {
        Asker forward(boolean allowed) {
            return new Asker(caller, deadline, forward && allowed);
        }

        /** Another node may hang, and a client that is told so asks again, by then perhaps another one. */
        Duration timeLeft() {
            return deadline == null
                    ? Caller.DEFAULT_TIMEOUT
                    : Duration.ofNanos(deadline.timeRemaining(TimeUnit.NANOSECONDS));
        }

        Deadline patience() {
            Deadline mine = Deadline.after(PATIENCE_SECONDS, TimeUnit.SECONDS);
            return deadline == null ? mine : mine.minimum(deadline);
        }

        ForwardGroupCallRequest.Builder request() {
            return ForwardGroupCallRequest.newBuilder()
                    .setClientId(caller.clientId())
                    .setPrincipal(caller.principal())
                    .setClientAddress(ByteString.copyFrom(caller.host().getAddress()));
        }
    }

    CompletableFuture<HeartbeatResponse> heartbeat(Asker asker, HeartbeatRequest request) {
        return atCoordinator(
                asker.forward(!request.hasAllowForward() || request.getAllowForward()),
                request.getGroup(),
                () -> here.heartbeat(asker.caller(), request),
                asker.request().setHeartbeat(request),
                ForwardGroupCallResponse::getHeartbeat);
    }

    CompletableFuture<CommitOffsetsResponse> commit(Asker asker, CommitOffsetsRequest request) {
        return atCoordinator(
                asker.forward(!request.hasAllowForward() || request.getAllowForward()),
                request.getGroup(),
                () -> here.commit(asker.caller(), request),
                asker.request().setCommitOffsets(request),
                ForwardGroupCallResponse::getCommitOffsets);
    }

    CompletableFuture<FetchOffsetsResponse> fetch(Asker asker, FetchOffsetsRequest request) {
        return atCoordinator(
                asker.forward(!request.hasAllowForward() || request.getAllowForward()),
                request.getGroup(),
                () -> here.fetch(request),
                asker.request().setFetchOffsets(request),
                ForwardGroupCallResponse::getFetchOffsets);
    }

    CompletableFuture<DeleteOffsetsResponse> deleteOffsets(Asker asker, DeleteOffsetsRequest request) {
        return atCoordinator(
                asker.forward(!request.hasAllowForward() || request.getAllowForward()),
                request.getGroup(),
                () -> here.deleteOffsets(asker.caller(), request),
                asker.request().setDeleteOffsets(request),
                ForwardGroupCallResponse::getDeleteOffsets);
    }

    CompletableFuture<RemoveMembersResponse> removeMembers(Asker asker, RemoveMembersRequest request) {
        return atCoordinator(
                asker.forward(!request.hasAllowForward() || request.getAllowForward()),
                request.getGroup(),
                () -> here.removeMembers(asker.caller(), request),
                asker.request().setRemoveMembers(request),
                ForwardGroupCallResponse::getRemoveMembers);
    }

    private <R> CompletableFuture<R> atCoordinator(
            Asker asker,
            String group,
            Supplier<CompletableFuture<R>> local,
            ForwardGroupCallRequest.Builder forwarded,
            Function<ForwardGroupCallResponse, R> answer) {
        return here.told(topic.ready(), group).thenCompose(there -> {
            int leader = coordinators.coordinatorOf(group);
            if (leader == coordinators.self()) {
                return local.get();
            }
            return leader == 0 || !asker.forward()
                    ? CompletableFuture.failedFuture(ErrorReasons.toStatus(coordinators.notHere(group, leader)))
                    : forward(leader, forwarded.build(), asker.patience()).thenApply(answer);
        });
    }

    /** Why a group cannot be asked for here; null if this node looks after it. */
    @Nullable
    Error refusal(String group) {
        Error missing = topic.missing();
        return missing == null ? coordinators.refusal(group) : missing;
    }

    /** What a client is to know when the coordinator is another one. */
    Error withCoordinator(Error error, String group) {
        return coordinators.withCoordinator(error, group);
    }

    // ---- many groups

    CompletableFuture<ListGroupsResponse> list(Asker asker, ListGroupsRequest request) {
        if (!topic.exists()) {
            return CompletableFuture.completedFuture(ListGroupsResponse.getDefaultInstance());
        }
        List<CompletableFuture<ListGroupsResponse>> parts = new ArrayList<>();
        for (int node : leaders()) {
            if (node == coordinators.self()) {
                parts.add(here.list(request));
            } else if (node == 0) {
                parts.add(CompletableFuture.completedFuture(missing(InternalTopic.notAvailable(
                        "some groups have no coordinator at this moment", "varve cluster health says why"))));
            } else if (asker.forward(!request.hasAllowForward() || request.getAllowForward())
                    .forward()) {
                parts.add(forward(node, asker.request().setListGroups(request).build(), asker.patience())
                        .thenApply(ForwardGroupCallResponse::getListGroups)
                        .exceptionally(failure -> missing(lost(node, failure))));
            }
        }
        return LocalGroups.all(parts).thenApply(answers -> {
            ListGroupsResponse.Builder response = ListGroupsResponse.newBuilder();
            answers.forEach(part -> response.addAllErrors(part.getErrorsList()));
            answers.stream()
                    .flatMap(part -> part.getGroupsList().stream())
                    .sorted(Comparator.comparing(GroupListing::getGroup))
                    .forEach(response::addGroups);
            return response.build();
        });
    }

    private static ListGroupsResponse missing(Error error) {
        return ListGroupsResponse.newBuilder().addErrors(error).build();
    }

    private TreeSet<Integer> leaders() {
        TreeSet<Integer> leaders = new TreeSet<>();
        for (int partition = 0; partition < GroupSettings.PARTITIONS; partition++) {
            leaders.add(coordinators.leader(partition));
        }
        return leaders;
    }

    CompletableFuture<List<GroupDescription>> describe(Asker asker, DescribeGroupsRequest request) {
        return each(
                asker.forward(!request.hasAllowForward() || request.getAllowForward()),
                request.getGroupsList(),
                groups -> here.describe(request.toBuilder()
                                .clearGroups()
                                .addAllGroups(groups)
                                .build())
                        .thenApply(DescribeGroupsResponse::getGroupsList),
                groups -> asker.request()
                        .setDescribeGroups(request.toBuilder().clearGroups().addAllGroups(groups)),
                answer -> answer.getDescribeGroups().getGroupsList(),
                (group, error) -> GroupDescription.newBuilder()
                        .setGroup(group)
                        .setError(error)
                        .build());
    }

    CompletableFuture<DeleteGroupsResponse> delete(Asker asker, DeleteGroupsRequest request) {
        return each(
                        asker.forward(!request.hasAllowForward() || request.getAllowForward()),
                        request.getGroupsList(),
                        groups -> here.delete(
                                        asker.caller(),
                                        DeleteGroupsRequest.newBuilder()
                                                .addAllGroups(groups)
                                                .build())
                                .thenApply(DeleteGroupsResponse::getResultsList),
                        groups -> asker.request()
                                .setDeleteGroups(
                                        DeleteGroupsRequest.newBuilder().addAllGroups(groups)),
                        answer -> answer.getDeleteGroups().getResultsList(),
                        (group, error) -> DeleteGroupResult.newBuilder()
                                .setGroup(group)
                                .setError(error)
                                .build())
                .thenApply(results ->
                        DeleteGroupsResponse.newBuilder().addAllResults(results).build());
    }

    /** One result for each group, in the same order; one question for each node. */
    private <R> CompletableFuture<List<R>> each(
            Asker asker,
            List<String> groups,
            Function<List<String>, CompletableFuture<List<R>>> local,
            Function<List<String>, ForwardGroupCallRequest.Builder> forwarded,
            Function<ForwardGroupCallResponse, List<R>> answer,
            BiFunction<String, Error, R> failed) {
        Map<Integer, List<String>> byNode = new HashMap<>();
        groups.stream()
                .distinct()
                .forEach(group -> byNode.computeIfAbsent(coordinators.coordinatorOf(group), node -> new ArrayList<>())
                        .add(group));
        List<CompletableFuture<Map<String, R>>> parts = new ArrayList<>();
        byNode.forEach((node, part) -> {
            CompletableFuture<List<R>> results;
            if (node == coordinators.self()) {
                results = local.apply(part);
            } else if (node == 0 || !asker.forward()) {
                results = CompletableFuture.completedFuture(part.stream()
                        .map(group -> failed.apply(
                                group, topic.exists() ? coordinators.notHere(group, node) : unknown(group)))
                        .toList());
            } else {
                results = forward(node, forwarded.apply(part).build(), asker.patience())
                        .thenApply(answer);
            }
            parts.add(results.handle((all, failure) -> {
                Map<String, R> byGroup = new HashMap<>();
                for (int i = 0; i < part.size(); i++) {
                    byGroup.put(
                            part.get(i),
                            failure == null && i < all.size()
                                    ? all.get(i)
                                    : failed.apply(part.get(i), lost(node, failure)));
                }
                return byGroup;
            }));
        });
        return LocalGroups.all(parts).thenApply(answers -> {
            Map<String, R> byGroup = new HashMap<>();
            answers.forEach(byGroup::putAll);
            return groups.stream().map(byGroup::get).toList();
        });
    }

    /** No group was ever made in this cluster. */
    private static Error unknown(String group) {
        return ErrorReasons.error(
                ErrorReason.ERROR_REASON_GROUP_ID_NOT_FOUND,
                "there is no group " + group,
                "see: varve group list",
                io.varve.proto.v1.Outcome.OUTCOME_NOT_APPLIED,
                Map.of("group", group));
    }

    private static Error lost(int node, @Nullable Throwable failure) {
        Throwable cause = failure == null ? new IllegalStateException("too few results") : failure;
        return ErrorReasons.fromThrowable(cause.getCause() == null ? cause : cause.getCause())
                .or(() -> ErrorReasons.fromThrowable(cause))
                .orElseGet(() -> ErrorReasons.error(
                        ErrorReason.ERROR_REASON_NETWORK_EXCEPTION,
                        "node " + node + " did not answer: " + cause.getMessage()));
    }

    private CompletableFuture<ForwardGroupCallResponse> forward(
            int node, ForwardGroupCallRequest request, Deadline deadline) {
        Duration timeout = Duration.ofNanos(deadline.timeRemaining(TimeUnit.NANOSECONDS));
        return others.forward(node, request, ForwardGroupCallResponse.class, timeout, Outcome.OUTCOME_INDETERMINATE)
                .exceptionally(failure -> {
                    throw Replies.status(failure);
                });
    }
}
