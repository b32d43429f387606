// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt.admin;

import io.varve.broker.admin.AdminErrors;
import io.varve.broker.peer.Scatter;
import io.varve.broker.security.AuditLog;
import io.varve.broker.security.Caller;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.proto.MqttFilters;
import io.varve.proto.internal.v1.ShardAdminRequest;
import io.varve.proto.v1.DeleteMqttRetainedRequest;
import io.varve.proto.v1.DeleteMqttRetainedResponse;
import io.varve.proto.v1.DeleteMqttSessionsRequest;
import io.varve.proto.v1.DeleteMqttSessionsResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.MqttDeletion;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Deletes sessions and retained messages, with one request to each shard that is concerned. <i>Thread-safe.</i> */
record ShardDeletions(ShardCalls calls, AuditLog audit) {
    private static final int NAMES_MAX = 1000;

    CompletableFuture<DeleteMqttSessionsResponse> sessions(Caller caller, List<String> clientIds) {
        clientIds.forEach(clientId -> MqttNames.requireShort("a client id", clientId));
        return delete(
                        caller,
                        "session",
                        clientIds,
                        part -> ShardAdminRequest.newBuilder()
                                .setDeleteSessions(
                                        DeleteMqttSessionsRequest.newBuilder().addAllClientIds(part)),
                        clientId -> MqttFilters.isShared(clientId)
                                ? MqttNames.sharedStays(clientId)
                                : MqttNames.noSession(clientId))
                .thenApply(results -> DeleteMqttSessionsResponse.newBuilder()
                        .addAllResults(results)
                        .build());
    }

    CompletableFuture<DeleteMqttRetainedResponse> retained(Caller caller, List<String> names) {
        names.forEach(MqttNames::requireName);
        return delete(
                        caller,
                        "retained message",
                        names,
                        part -> ShardAdminRequest.newBuilder()
                                .setDeleteRetained(
                                        DeleteMqttRetainedRequest.newBuilder().addAllTopics(part)),
                        MqttNames::noRetained)
                .thenApply(results -> DeleteMqttRetainedResponse.newBuilder()
                        .addAllResults(results)
                        .build());
    }

    private CompletableFuture<List<MqttDeletion>> delete(
            Caller caller,
            String kind,
            List<String> names,
            Function<List<String>, ShardAdminRequest.Builder> request,
            Function<String, Error> notDeleted) {
        if (names.isEmpty() || names.size() > NAMES_MAX) {
            throw AdminErrors.invalid("the request must have 1 to " + NAMES_MAX + " names, but has " + names.size());
        }
        MqttView view = calls.view();
        return Scatter.gather(
                names.stream().distinct().toList(),
                view::shardOf,
                (shard, part) -> calls.ask(
                                caller, view, shard, request.apply(part).build())
                        .thenApply(answer -> {
                            Set<String> deleted = Set.copyOf(answer.orThrow().getDeletedList());
                            deleted.forEach(name -> audit.changed(caller, "deleted MQTT " + kind + " " + name));
                            return part.stream()
                                    .map(name -> result(name, deleted.contains(name) ? null : notDeleted.apply(name)))
                                    .toList();
                        }),
                ShardDeletions::result);
    }

    private static MqttDeletion result(String name, @Nullable Error error) {
        MqttDeletion.Builder result = MqttDeletion.newBuilder().setName(name);
        return (error == null ? result : result.setError(error)).build();
    }
}
