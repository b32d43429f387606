// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt.admin;

import io.varve.broker.admin.AdminContext;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.mqtt.MqttViews;
import io.varve.broker.security.Caller;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.proto.ErrorReasons;
import io.varve.proto.internal.v1.LinkRequest;
import io.varve.proto.internal.v1.LinkResponse;
import io.varve.proto.internal.v1.ShardAdminRequest;
import io.varve.proto.internal.v1.ShardAdminResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Sends requests to shards, wherever they are led. It checks no ACLs. Futures complete on a call thread, and never fail. <i>Thread-safe.</i> */
record ShardCalls(AdminContext context, MqttAdmin.Shards shards) {
    /** How long a query waits, so that one silent node does not delay the report about the others. */
    private static final long QUERY_MILLIS = 3000;

    /**
     * @param coordinator 0 if the shard has no leader
     * @param response empty if there is an error
     */
    record Answer(
            int shard,
            int coordinator,
            ShardAdminResponse response,
            @Nullable Error error) {
        ShardAdminResponse orThrow() {
            BrokerException.throwIfSet(error);
            return response;
        }
    }

    MqttView view() {
        return MqttViews.of(context.image().get());
    }

    CompletableFuture<List<Answer>> askAll(Caller caller, MqttView view, ShardAdminRequest request) {
        return Futures.all(IntStream.range(0, view.shards().size())
                .mapToObj(shard -> ask(caller, view, shard, request))
                .toList());
    }

    /** Until the first device has connected, there are no shards, and the answer is that of an empty one. */
    CompletableFuture<Answer> ask(Caller caller, MqttView view, int shard, ShardAdminRequest request) {
        int node = view.leader(shard).nodeId();
        if (view.shards().isEmpty()) {
            return CompletableFuture.completedFuture(
                    new Answer(shard, 0, ShardAdminResponse.getDefaultInstance(), null));
        }
        if (node < 0) {
            return CompletableFuture.completedFuture(
                    unavailable(shard, 0, "its partition has no leader", Outcome.OUTCOME_NOT_APPLIED));
        }
        boolean deletes = request.hasDeleteSessions() || request.hasDeleteRetained();
        Outcome ifLost = deletes ? Outcome.OUTCOME_INDETERMINATE : Outcome.OUTCOME_NOT_APPLIED;
        long millis = Math.min(caller.timeLeft().toMillis() / 2, deletes ? Long.MAX_VALUE : QUERY_MILLIS);
        LinkResponse silence = LinkResponse.newBuilder()
                .setWhy("it did not answer within " + millis + " ms")
                .build();
        return shards.ask(shard, LinkRequest.newBuilder().setAdmin(request))
                .exceptionally(failure -> LinkResponse.newBuilder()
                        .setWhy(BrokerException.errorOf(failure).getMessage())
                        .build())
                .completeOnTimeout(silence, millis, TimeUnit.MILLISECONDS)
                .thenApplyAsync(
                        response -> response.getStatus() == LinkResponse.Status.STATUS_OK
                                ? new Answer(shard, node, response.getAdmin(), null)
                                : unavailable(shard, node, response.getWhy(), ifLost),
                        context.calls());
    }

    private static Answer unavailable(int shard, int node, String why, Outcome outcome) {
        Error error = ErrorReasons.error(
                ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE,
                "MQTT shard " + shard + (node == 0 ? "" : " on node " + node) + " is unavailable: " + why,
                "try again, or find the cause with varve cluster health",
                outcome,
                Map.of("shard", Integer.toString(shard)));
        return new Answer(shard, node, ShardAdminResponse.getDefaultInstance(), error);
    }
}
