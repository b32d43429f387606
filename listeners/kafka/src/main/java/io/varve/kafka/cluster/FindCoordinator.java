// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.cluster;

import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.wire.AuthorizedOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import io.varve.metadata.image.Endpoint;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.proto.v1.Operation;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;

/** Which node looks after a group. */
public final class FindCoordinator implements Handler<FindCoordinatorRequestData> {
    private static final short MANY_KEYS = 4; // from this version on

    private final KafkaNode node;
    private final String listener;

    public FindCoordinator(KafkaNode node, String listener) {
        this.node = node;
        this.listener = listener;
    }

    @Override
    public void handle(Call call, FindCoordinatorRequestData request) {
        List<String> keys = call.version() < MANY_KEYS ? List.of(request.key()) : request.coordinatorKeys();
        if (request.keyType() != CoordinatorType.GROUP.id()) {
            // Nothing that is tried again: a producer would hang for a minute.
            String why = "this cluster has groups, and neither transactions nor share groups";
            call.answer(answer(
                    call.version(),
                    keys.stream()
                            .map(key -> refused(key, Errors.INVALID_REQUEST, why))
                            .toList()));
            return;
        }
        Set<String> allowed = keys.stream()
                .filter(key -> AuthorizedOperations.mayGroup(call, Operation.OPERATION_DESCRIBE, key))
                .collect(Collectors.toSet());
        // A client without any permission does not cause the offsets topic to be created.
        CompletableFuture<Void> ready = allowed.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : node.groupsReady().get();
        call.answer(ready.handle((none, failure) -> {
            MetadataImage image = node.image().get();
            Brokers brokers = Brokers.of(image, listener);
            return answer(
                    call.version(),
                    keys.stream()
                            .map(key -> allowed.contains(key)
                                    ? find(image, brokers, key)
                                    : refused(
                                            key,
                                            Errors.GROUP_AUTHORIZATION_FAILED,
                                            Errors.GROUP_AUTHORIZATION_FAILED.message()))
                            .toList());
        }));
    }

    private static Coordinator find(MetadataImage image, Brokers brokers, String group) {
        int leader = image.topic(GroupCoordinator.TOPIC)
                .flatMap(topic -> topic.partition(GroupSettings.partitionOf(group)))
                .map(PartitionImage::leader)
                .orElse(PartitionImage.NO_LEADER);
        Optional<Endpoint> endpoint = brokers.endpoint(leader);
        return endpoint.isEmpty()
                ? refused(group, Errors.COORDINATOR_NOT_AVAILABLE, "group " + group + " has no coordinator now")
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
