// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt.admin;

import com.google.protobuf.Message;
import io.varve.broker.admin.AdminContext;
import io.varve.broker.data.DataPlane;
import io.varve.broker.error.Futures;
import io.varve.broker.mqtt.MqttSettings;
import io.varve.broker.mqtt.MqttSetup;
import io.varve.broker.security.AuditLog;
import io.varve.broker.security.Caller;
import io.varve.broker.state.StateKind;
import io.varve.mqttcoordinator.MqttNode;
import io.varve.mqttcoordinator.session.ShardCopies;
import io.varve.proto.internal.v1.LinkRequest;
import io.varve.proto.internal.v1.LinkResponse;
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
import io.varve.proto.v1.ListMqttRetainedRequest;
import io.varve.proto.v1.ListMqttRetainedResponse;
import io.varve.proto.v1.ListMqttRoutesRequest;
import io.varve.proto.v1.ListMqttRoutesResponse;
import io.varve.proto.v1.ListMqttSessionsRequest;
import io.varve.proto.v1.ListMqttSessionsResponse;
import io.varve.proto.v1.RemoveMqttRouteRequest;
import io.varve.proto.v1.RemoveMqttRouteResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Administers MQTT, on any node. Each method authorizes its caller, may be called on an event loop, and never throws. Futures complete on any thread
 * by the caller's deadline, and fail with a {@code BrokerException}. No method creates a topic. <i>Thread-safe.</i>
 */
public final class MqttAdmin {
    private final AdminContext context;
    private final Shards shards;
    private final RouteAdmin routes;
    private final ShardQueries queries;
    private final ShardDeletions deletions;

    /** Reaches the shards, with the contract of {@link MqttNode#ask}. */
    public interface Shards {
        CompletableFuture<LinkResponse> ask(int shard, LinkRequest.Builder request);
    }

    public MqttAdmin(AdminContext context, DataPlane data, AuditLog audit, Shards shards) {
        ShardCalls calls = new ShardCalls(context, shards);
        this.context = context;
        this.shards = shards;
        this.routes = new RouteAdmin(context, data.queries(), audit);
        this.queries = new ShardQueries(calls, context.image());
        this.deletions = new ShardDeletions(calls, audit);
    }

    /** Returns what backups and links copy, in the order of export and import. The kinds act as the cluster itself. */
    public List<StateKind> stateKinds(MqttSettings settings) {
        MqttSetup setup = new MqttSetup(context, settings);
        return List.of(
                new RouteState(context),
                new ShardState(
                        "mqtt-retained", List.of(ShardCopies.POSITIONS, ShardCopies.RETAINED), context, shards, setup),
                new ShardState(
                        "mqtt-sessions", List.of(ShardCopies.SESSION, ShardCopies.GROUP), context, shards, setup));
    }

    /** Deletes the topic of {@link MqttSetup#hasAutomaticTopic} as the cluster itself, so that a copy can take its name. It fails if that topic has records. */
    public CompletableFuture<Void> releaseDefaultTopic() {
        return Futures.withBrokerErrors(routes.releaseDefaultTopic());
    }

    public CompletableFuture<AddMqttRouteResponse> addRoute(Caller caller, AddMqttRouteRequest request) {
        return run(caller, request, () -> routes.add(caller, request));
    }

    public CompletableFuture<ListMqttRoutesResponse> listRoutes(Caller caller, ListMqttRoutesRequest request) {
        return run(caller, request, () -> CompletableFuture.completedFuture(routes.list()));
    }

    public CompletableFuture<RemoveMqttRouteResponse> removeRoute(Caller caller, RemoveMqttRouteRequest request) {
        return run(caller, request, () -> routes.remove(caller, request.getFilter()));
    }

    public CompletableFuture<ListMqttSessionsResponse> listSessions(Caller caller, ListMqttSessionsRequest request) {
        return run(caller, request, () -> queries.listSessions(caller, request));
    }

    public CompletableFuture<DescribeMqttSessionResponse> describeSession(
            Caller caller, DescribeMqttSessionRequest request) {
        return run(caller, request, () -> queries.describeSession(caller, request));
    }

    public CompletableFuture<DeleteMqttSessionsResponse> deleteSessions(
            Caller caller, DeleteMqttSessionsRequest request) {
        return run(caller, request, () -> deletions.sessions(caller, request.getClientIdsList()));
    }

    public CompletableFuture<ListMqttRetainedResponse> listRetained(Caller caller, ListMqttRetainedRequest request) {
        return run(caller, request, () -> queries.listRetained(caller, request));
    }

    public CompletableFuture<DeleteMqttRetainedResponse> deleteRetained(
            Caller caller, DeleteMqttRetainedRequest request) {
        return run(caller, request, () -> deletions.retained(caller, request.getTopicsList()));
    }

    /** A shard that does not answer within half of the caller's time is reported with an error. */
    public CompletableFuture<DescribeMqttShardsResponse> describeShards(
            Caller caller, DescribeMqttShardsRequest request) {
        return run(caller, request, () -> queries.describeShards(caller));
    }

    private <R> CompletableFuture<R> run(Caller caller, Message request, Supplier<CompletableFuture<R>> operation) {
        return Futures.withBrokerErrors(CompletableFuture.runAsync(() -> caller.authorize(request), context.calls())
                .thenComposeAsync(authorized -> operation.get(), context.calls())
                .orTimeout(caller.timeLeft().toNanos(), TimeUnit.NANOSECONDS));
    }
}
