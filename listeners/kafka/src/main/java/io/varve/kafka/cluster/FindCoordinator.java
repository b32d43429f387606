// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.cluster;

import io.varve.broker.Broker;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.metadata.image.Endpoint;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;

/** Finds the node that coordinates a group. */
public record FindCoordinator(Broker broker) implements Handler<FindCoordinatorRequestData> {
    private static final short MANY_KEYS = 4; // from this version on

    @Override
    public void handle(Call call, FindCoordinatorRequestData request) {
        List<String> keys = call.version() < MANY_KEYS ? List.of(request.key()) : request.coordinatorKeys();
        if (request.keyType() != CoordinatorType.GROUP.id()) {
            // The error must not be retriable, or a producer would hang for a minute.
            String why = "this cluster supports consumer groups, but not transactions or share groups";
            call.answer(answer(
                    call.version(),
                    keys.stream()
                            .map(key -> refused(key, Errors.INVALID_REQUEST, why))
                            .toList()));
            return;
        }
        call.answer(Futures.all(keys.stream().map(group -> find(call, group)).toList())
                .thenApply(found -> answer(call.version(), found)));
    }

    private CompletableFuture<Coordinator> find(Call call, String group) {
        try {
            return broker.groups()
                    .findCoordinator(call.caller(), group)
                    .thenApply(node -> encode(
                            group,
                            node,
                            Brokers.of(
                                    broker.image().get(), call.caller().origin().listener())));
        } catch (BrokerException denied) {
            Errors error = Codes.error(denied);
            return CompletableFuture.completedFuture(refused(group, error, error.message()));
        }
    }

    private static Coordinator encode(String group, int leader, Brokers brokers) {
        Optional<Endpoint> endpoint = brokers.endpoint(leader);
        return endpoint.isEmpty()
                ? refused(group, Errors.COORDINATOR_NOT_AVAILABLE, "group " + group + " currently has no coordinator")
                : new Coordinator()
                        .setKey(group)
                        .setNodeId(leader)
                        .setHost(endpoint.get().host())
                        .setPort(endpoint.get().port());
    }

    private static Coordinator refused(String key, Errors error, String why) {
        return new Coordinator()
                .setKey(key)
                .setNodeId(-1)
                .setPort(-1)
                .setErrorCode(error.code())
                .setErrorMessage(why);
    }

    private static FindCoordinatorResponseData answer(short version, List<Coordinator> found) {
        if (version >= MANY_KEYS) {
            return new FindCoordinatorResponseData().setCoordinators(found);
        }
        Coordinator only = found.get(0);
        return new FindCoordinatorResponseData()
                .setNodeId(only.nodeId())
                .setHost(only.host())
                .setPort(only.port())
                .setErrorCode(only.errorCode())
                .setErrorMessage(version == 0 ? null : only.errorMessage());
    }
}
