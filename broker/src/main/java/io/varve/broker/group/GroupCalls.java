// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.error.Refusals;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.peer.LeaderRouter.Effect;
import io.varve.broker.peer.LeaderRouter.Route;
import io.varve.broker.security.Caller;
import io.varve.group.GroupSettings;
import io.varve.proto.internal.v1.ForwardGroupCallRequest;
import io.varve.proto.internal.v1.ForwardGroupCallResponse;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.DeleteGroupResult;
import io.varve.proto.v1.DeleteGroupsRequest;
import io.varve.proto.v1.DescribeGroupsRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.ListGroupsResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * Wraps the requests about groups for their coordinators, and merges the answers. It checks no ACLs. Futures fail with a
 * {@link BrokerException}. <i>Thread-safe.</i>
 */
final class GroupCalls {

    /** The other node may hang. A client that learns this early can retry, by which time there may be a new coordinator. */
    private static final Duration FORWARD_TIMEOUT = Duration.ofSeconds(5);

    private final LocalGroups local;
    private final InternalTopic topic;
    private final InternalTopicCreator creator;
    private final LeaderRouter router;

    GroupCalls(LocalGroups local, InternalTopicCreator creator, LeaderRouter router) {
        this.local = local;
        this.topic = local.topic;
        this.creator = creator;
        this.router = router;
    }

    /** Creates the offsets topic if it is missing, and then sends the request to the group's coordinator. */
    CompletableFuture<ForwardGroupCallResponse> toCoordinator(
            Caller caller, String group, Message request, UnaryOperator<ForwardGroupCallRequest.Builder> wrap) {
        return Futures.withBrokerErrors(creator.ready()).thenCompose(ready -> {
            Route route = router.toCoordinator(GroupSettings.TOPIC, group);
            return mayCall(route, request)
                    ? call(caller, route, wrap)
                    : CompletableFuture.failedFuture(new BrokerException(topic.notHere(group, route.node())));
        });
    }

    CompletableFuture<CommitOffsetsResponse> commit(Caller caller, CommitOffsetsRequest request) {
        return toCoordinator(caller, request.getGroup(), request, call -> call.setCommitOffsets(request))
                .thenApply(ForwardGroupCallResponse::getCommitOffsets);
    }

    /** Returns one part per coordinator. A part has an error if its coordinator is missing or does not answer. */
    CompletableFuture<List<ListGroupsResponse>> list(Caller caller, ListGroupsRequest request) {
        if (!creator.exists()) {
            return CompletableFuture.completedFuture(List.of());
        }
        List<CompletableFuture<ListGroupsResponse>> parts = new ArrayList<>();
        for (Route route : router.toCoordinators(GroupSettings.TOPIC)) {
            if (route.node() == 0) {
                parts.add(CompletableFuture.completedFuture(incomplete(InternalTopic.notAvailable(
                        "some groups currently have no coordinator", "find the cause with varve cluster health"))));
            } else if (mayCall(route, request)) {
                parts.add(call(caller, route, call -> call.setListGroups(request))
                        .thenApply(ForwardGroupCallResponse::getListGroups)
                        .exceptionally(failure -> incomplete(BrokerException.errorOf(failure))));
            }
        }
        return Futures.all(parts);
    }

    private static ListGroupsResponse incomplete(Error error) {
        return ListGroupsResponse.newBuilder().addErrors(error).build();
    }

    CompletableFuture<List<GroupDescription>> describe(Caller caller, DescribeGroupsRequest request) {
        return each(
                request,
                request.getGroupsList(),
                (route, groups) -> call(
                                caller,
                                route,
                                call -> call.setDescribeGroups(
                                        request.toBuilder().clearGroups().addAllGroups(groups)))
                        .thenApply(response -> response.getDescribeGroups().getGroupsList()),
                (group, error) -> GroupDescription.newBuilder()
                        .setGroup(group)
                        .setError(error)
                        .build());
    }

    CompletableFuture<List<DeleteGroupResult>> delete(Caller caller, DeleteGroupsRequest request) {
        return each(
                request,
                request.getGroupsList(),
                (route, groups) -> call(
                                caller,
                                route,
                                call -> call.setDeleteGroups(
                                        DeleteGroupsRequest.newBuilder().addAllGroups(groups)))
                        .thenApply(response -> response.getDeleteGroups().getResultsList()),
                (group, error) -> DeleteGroupResult.newBuilder()
                        .setGroup(group)
                        .setError(error)
                        .build());
    }

    /** Calls each coordinator once, and returns one result per group in the same order. A repeated group is handled once. */
    private <R> CompletableFuture<List<R>> each(
            Message request,
            List<String> groups,
            BiFunction<Route, List<String>, CompletableFuture<List<R>>> call,
            BiFunction<String, Error, R> failed) {
        List<String> distinct = groups.stream().distinct().toList();
        BiFunction<Route, List<String>, CompletableFuture<List<R>>> callIfAllowed =
                (route, part) -> mayCall(route, request)
                        ? call.apply(route, part)
                        : CompletableFuture.completedFuture(part.stream()
                                .map(group -> failed.apply(
                                        group, creator.exists() ? topic.notHere(group, route.node()) : unknown(group)))
                                .toList());
        return router.scatter(
                        distinct, group -> router.toCoordinator(GroupSettings.TOPIC, group), callIfAllowed, failed)
                .thenApply(results -> {
                    Map<String, R> byGroup = new HashMap<>();
                    IntStream.range(0, distinct.size()).forEach(i -> byGroup.put(distinct.get(i), results.get(i)));
                    return groups.stream().map(byGroup::get).toList();
                });
    }

    /** Every group request has the field {@code allow_forward}, which is true unless it is set. */
    private boolean mayCall(Route route, Message request) {
        FieldDescriptor allowForward = request.getDescriptorForType().findFieldByName("allow_forward");
        return route.isLocal()
                ? route.node() != 0
                : !request.hasField(allowForward) || (Boolean) request.getField(allowForward);
    }

    private CompletableFuture<ForwardGroupCallResponse> call(
            Caller caller, Route route, UnaryOperator<ForwardGroupCallRequest.Builder> wrap) {
        ForwardGroupCallRequest call = wrap.apply(ForwardGroupCallRequest.newBuilder())
                .setClientId(caller.clientId())
                .setPrincipal(caller.principal())
                .addAllPrincipalGroups(caller.who().groups())
                .setClientAddress(ByteString.copyFrom(caller.origin().address().getAddress()))
                .build();

        Duration timeout = Collections.min(List.of(FORWARD_TIMEOUT, caller.timeLeft()));
        boolean isQuery = call.hasFetchOffsets()
                || call.hasListGroups()
                || call.hasDescribeGroups()
                || call.hasDescribeGroupUse();
        return route.call(
                call,
                ForwardGroupCallResponse.class,
                timeout,
                isQuery ? Effect.QUERY : Effect.CHANGE,
                same -> local.call(caller, same));
    }

    /** The error while the offsets topic does not exist. */
    private static Error unknown(String group) {
        return Refusals.of(
                ErrorReason.ERROR_REASON_GROUP_ID_NOT_FOUND,
                "there is no group " + group,
                "list the groups with varve group list",
                Map.of("group", group));
    }
}
