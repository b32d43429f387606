// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.cluster;

import io.varve.broker.Broker;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.coordinator.CoordinatorTopic;
import io.varve.group.GroupSettings;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.metadata.image.Endpoint;
import io.varve.metadata.image.MetadataImage;
import io.varve.transaction.machine.TransactionSettings;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.jspecify.annotations.Nullable;

/** Finds the node that coordinates a group or a transactional id. */
public record FindCoordinator(Broker broker) implements Handler<FindCoordinatorRequestData> {
    private static final short MANY_KEYS = 4; // from this version on

    @Override
    public void handle(Call call, FindCoordinatorRequestData request) {
        List<String> keys = call.version() < MANY_KEYS ? List.of(request.key()) : request.coordinatorKeys();
        call.answer(Futures.all(keys.stream()
                        .map(key -> find(call, request.keyType(), key))
                        .toList())
                .thenApply(found -> answer(call.version(), found)));
    }

    private CompletableFuture<Coordinator> find(Call call, byte type, String key) {
        boolean isGroup = type == CoordinatorType.GROUP.id();
        if (!isGroup && type != CoordinatorType.TRANSACTION.id()) {
            String why = "this cluster has coordinators for groups and transactions, but not for keys of type " + type;
            return CompletableFuture.completedFuture(refused(key, Errors.INVALID_REQUEST, why));
        }
        try {
            return (isGroup
                            ? broker.groups().findCoordinator(call.caller(), key)
                            : broker.transactions().findCoordinator(call.caller(), key))
                    .thenApply(node -> encode(call, isGroup, key, node));
        } catch (BrokerException refusal) {
            return CompletableFuture.completedFuture(refused(key, Codes.error(refusal), Codes.describe(refusal)));
        }
    }

    private Coordinator encode(Call call, boolean isGroup, String key, int known) {
        String kind = isGroup ? "group" : "transactional id";
        MetadataImage image = broker.image().get();
        Brokers brokers = Brokers.of(broker, image, call.caller().origin().listener());
        int leader = known;
        // P69: after an error, the client would ask this node again. A wrong guess costs it one NOT_COORDINATOR.
        if (known == broker.node().id() && broker.data().progress().superseded()) {
            CoordinatorTopic topic = isGroup ? GroupSettings.TOPIC : TransactionSettings.TOPIC;
            leader = image.topic(topic.name())
                    .flatMap(found -> found.partition(topic.shardOf(key)))
                    .map(brokers::guessSuccessor)
                    .orElse(known);
        }
        Optional<Endpoint> endpoint = brokers.endpoint(leader);
        return endpoint.isEmpty()
                ? refused(key, Errors.COORDINATOR_NOT_AVAILABLE, kind + " " + key + " currently has no coordinator")
                : new Coordinator()
                        .setKey(key)
                        .setNodeId(leader)
                        .setHost(endpoint.get().host())
                        .setPort(endpoint.get().port());
    }

    private static Coordinator refused(String key, Errors error, @Nullable String why) {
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
