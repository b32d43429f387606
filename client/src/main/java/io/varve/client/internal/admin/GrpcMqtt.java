// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.admin;

import static io.varve.proto.v1.MqttServiceGrpc.getAddMqttRouteMethod;
import static io.varve.proto.v1.MqttServiceGrpc.getDeleteMqttRetainedMethod;
import static io.varve.proto.v1.MqttServiceGrpc.getDeleteMqttSessionsMethod;
import static io.varve.proto.v1.MqttServiceGrpc.getDescribeMqttSessionMethod;
import static io.varve.proto.v1.MqttServiceGrpc.getDescribeMqttShardsMethod;
import static io.varve.proto.v1.MqttServiceGrpc.getListMqttRoutesMethod;
import static io.varve.proto.v1.MqttServiceGrpc.getRemoveMqttRouteMethod;

import io.varve.client.AdminMqtt;
import io.varve.client.ItemResult;
import io.varve.client.Listed;
import io.varve.client.MqttRetainedMessage;
import io.varve.client.MqttRoute;
import io.varve.client.MqttSession;
import io.varve.client.MqttSessionDescription;
import io.varve.client.MqttShard;
import io.varve.client.TopicPartition;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.client.internal.messages.Pages;
import io.varve.proto.v1.AddMqttRouteRequest;
import io.varve.proto.v1.DeleteMqttRetainedRequest;
import io.varve.proto.v1.DeleteMqttSessionsRequest;
import io.varve.proto.v1.DescribeMqttSessionRequest;
import io.varve.proto.v1.DescribeMqttSessionResponse;
import io.varve.proto.v1.MqttBacklog;
import io.varve.proto.v1.MqttDeletion;
import io.varve.proto.v1.MqttDirection;
import io.varve.proto.v1.MqttRetainedListing;
import io.varve.proto.v1.MqttRouteListing;
import io.varve.proto.v1.MqttSessionListing;
import io.varve.proto.v1.MqttShardDescription;
import io.varve.proto.v1.MqttSharedMember;
import io.varve.proto.v1.MqttSubscription;
import io.varve.proto.v1.MqttWill;
import io.varve.proto.v1.RemoveMqttRouteRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** {@link AdminMqtt} over the MQTT service. <i>Thread-safe.</i> */
record GrpcMqtt(AdminMessages messages) implements AdminMqtt {

    @Override
    public CompletableFuture<Void> addRoute(String filter, String topic, MqttRoute.Direction direction) {
        return add(filter, topic, direction, false);
    }

    @Override
    public CompletableFuture<Void> forceRoute(String filter, String topic, MqttRoute.Direction direction) {
        return add(filter, topic, direction, true);
    }

    private CompletableFuture<Void> add(String filter, String topic, MqttRoute.Direction direction, boolean force) {
        var request = AddMqttRouteRequest.newBuilder()
                .setFilter(filter)
                .setTopic(topic)
                .setDirection(MqttDirection.valueOf("MQTT_DIRECTION_" + direction))
                .setForce(force);
        return messages.call(getAddMqttRouteMethod(), request.build(), answer -> null);
    }

    @Override
    public CompletableFuture<List<MqttRoute>> listRoutes() {
        return messages.query(
                getListMqttRoutesMethod(),
                answer -> answer.getRoutesList().stream().map(GrpcMqtt::route).toList());
    }

    @Override
    public CompletableFuture<Void> removeRoute(String filter) {
        var request = RemoveMqttRouteRequest.newBuilder().setFilter(filter);
        return messages.call(getRemoveMqttRouteMethod(), request.build(), answer -> null);
    }

    @Override
    public CompletableFuture<Listed<MqttSession>> listSessions(String prefix) {
        return messages.toUser(
                Pages.mqttSessions(messages, prefix, Integer.MAX_VALUE),
                answer -> new Listed<>(
                        answer.getSessionsList().stream().map(GrpcMqtt::session).toList(),
                        Answers.errors(answer.getErrorsList())));
    }

    @Override
    public CompletableFuture<MqttSessionDescription> describeSession(String clientId) {
        var request = DescribeMqttSessionRequest.newBuilder().setClientId(clientId);
        return messages.call(getDescribeMqttSessionMethod(), request.build(), GrpcMqtt::description);
    }

    @Override
    public CompletableFuture<List<ItemResult<String>>> deleteSessions(Collection<String> clientIds) {
        var request = DeleteMqttSessionsRequest.newBuilder().addAllClientIds(clientIds);
        return messages.call(
                getDeleteMqttSessionsMethod(), request.build(), answer -> results(answer.getResultsList()));
    }

    @Override
    public CompletableFuture<Listed<MqttRetainedMessage>> listRetained(String filter) {
        return messages.toUser(
                Pages.mqttRetained(messages, filter, Integer.MAX_VALUE),
                answer -> new Listed<>(
                        answer.getMessagesList().stream()
                                .map(GrpcMqtt::retained)
                                .toList(),
                        Answers.errors(answer.getErrorsList())));
    }

    @Override
    public CompletableFuture<List<ItemResult<String>>> deleteRetained(Collection<String> topics) {
        var request = DeleteMqttRetainedRequest.newBuilder().addAllTopics(topics);
        return messages.call(
                getDeleteMqttRetainedMethod(), request.build(), answer -> results(answer.getResultsList()));
    }

    @Override
    public CompletableFuture<List<MqttShard>> describeShards() {
        return messages.query(
                getDescribeMqttShardsMethod(),
                answer -> answer.getShardsList().stream().map(GrpcMqtt::shard).toList());
    }

    private static MqttRoute route(MqttRouteListing route) {
        MqttRoute.Direction direction = switch (route.getDirection()) {
            case MQTT_DIRECTION_IN -> MqttRoute.Direction.IN;
            case MQTT_DIRECTION_OUT -> MqttRoute.Direction.OUT;
            case MQTT_DIRECTION_BOTH, MQTT_DIRECTION_UNSPECIFIED, UNRECOGNIZED -> MqttRoute.Direction.BOTH;
        };
        return new MqttRoute(route.getFilter(), route.getTopic(), direction, route.getTopicDeleted());
    }

    private static MqttSession session(MqttSessionListing session) {
        MqttSession.State state = Answers.constant(MqttSession.State.class, "MQTT_SESSION_STATE_", session.getState());
        return new MqttSession(
                session.getClientId(),
                state,
                session.getPrincipal(),
                state == MqttSession.State.CONNECTED
                        ? Optional.of(new MqttSession.Connection(session.getNodeId(), session.getAddress()))
                        : Optional.empty(),
                instant(session.getDisconnectedAtMs()),
                Duration.ofSeconds(session.getExpirySeconds()),
                session.getSubscriptionCount(),
                new MqttSession.Backlog(session.getInFlight(), session.getPending(), session.getMorePending()));
    }

    private static MqttSessionDescription description(DescribeMqttSessionResponse answer) {
        return new MqttSessionDescription(
                session(answer.getSession()),
                answer.getShard(),
                answer.getSubscriptionsList().stream()
                        .collect(Collectors.toMap(MqttSubscription::getFilter, MqttSubscription::getQos)),
                answer.getBacklogsList().stream()
                        .collect(Collectors.toMap(
                                one -> TopicPartition.of(one.getTopic(), one.getPartition()),
                                MqttBacklog::getOldestOffset)),
                answer.hasWill() ? Optional.of(will(answer.getWill())) : Optional.empty(),
                text(answer.getLastDisconnect()),
                answer.getMembersList().stream()
                        .map(MqttSharedMember::getClientId)
                        .toList());
    }

    private static MqttSessionDescription.Will will(MqttWill will) {
        return new MqttSessionDescription.Will(
                will.getTopic(),
                will.getQos(),
                will.getRetain(),
                will.getPayloadBytes(),
                Duration.ofSeconds(will.getDelaySeconds()));
    }

    private static MqttRetainedMessage retained(MqttRetainedListing message) {
        return new MqttRetainedMessage(
                message.getTopic(),
                message.getQos(),
                message.getPayloadBytes(),
                text(message.getClientId()),
                Instant.ofEpochMilli(message.getTimestampMs()),
                instant(message.getExpiresAtMs()));
    }

    private static MqttShard shard(MqttShardDescription shard) {
        return new MqttShard(
                shard.getShard(),
                shard.getCoordinator(),
                shard.getSessions(),
                shard.getConnected(),
                shard.getRetained(),
                shard.getInFlight() + shard.getPending(),
                Duration.ofMillis(shard.getDispatchLagMs()),
                Answers.error(shard.hasError(), shard.getError()));
    }

    private static List<ItemResult<String>> results(List<MqttDeletion> deletions) {
        return deletions.stream()
                .map(one -> new ItemResult<>(one.getName(), Answers.error(one.hasError(), one.getError())))
                .toList();
    }

    private static Optional<Instant> instant(long millis) {
        return millis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(millis));
    }

    private static Optional<String> text(String text) {
        return text.isEmpty() ? Optional.empty() : Optional.of(text);
    }
}
