// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.transaction;

import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.error.BrokerException;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.peer.LeaderRouter.Effect;
import io.varve.proto.ErrorReasons;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.AdmitWriteRequest;
import io.varve.proto.internal.v1.AdmitWriteResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.CoordinatorPosition;
import io.varve.replication.CoordinatorCheck;
import io.varve.replication.RejectReason;
import io.varve.transaction.machine.TransactionSettings;
import java.time.Duration;
import java.util.Arrays;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Asks a producer's coordinator, on this node or another, whether it may write to a partition (T10). No method blocks. <i>Thread-safe.</i> */
public record WriteAdmissions(LocalTransactions local, LeaderRouter router) {
    /** The coordinator may be frozen. The producer retries after this time, by when there is usually a new one. */
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    /**
     * Returns the question about one write.
     *
     * @param adds true if the write adds its partition to the transaction (V2); false if the producer must have added it (V1)
     */
    public static AdmitWriteRequest request(
            String transactionalId, long producerId, short producerEpoch, UUID topicId, int partition, boolean adds) {
        return AdmitWriteRequest.newBuilder()
                .setTransactionalId(transactionalId)
                .setProducerId(producerId)
                .setProducerEpoch(producerEpoch)
                .setTopicId(Uuids.toBytes(topicId))
                .setPartition(partition)
                .setAdd(adds)
                .build();
    }

    /**
     * Asks once. The future fails with a {@link BrokerException}: a final refusal of the coordinator, CONCURRENT_TRANSACTIONS, or
     * COORDINATOR_NOT_AVAILABLE for every other retriable failure.
     */
    public CompletableFuture<CoordinatorPosition> ask(AdmitWriteRequest request) {
        CompletableFuture<AdmitWriteResponse> response = router.toCoordinator(
                        TransactionSettings.TOPIC, request.getTransactionalId())
                .call(request, AdmitWriteResponse.class, TIMEOUT, Effect.CHANGE, local::admit);
        return response.handle((admitted, failure) -> {
            if (failure == null) {
                return new CoordinatorPosition(admitted.getCoordinatorEpoch(), admitted.getCoordinatorOffset());
            }
            Error error = BrokerException.errorOf(failure);
            boolean isUnavailable =
                    error.getRetriable() && error.getReason() != ErrorReason.ERROR_REASON_CONCURRENT_TRANSACTIONS;
            throw new BrokerException(
                    isUnavailable
                            ? InternalTopic.notAvailable(
                                    "the coordinator of transaction " + request.getTransactionalId()
                                            + " is not available: " + error.getMessage(),
                                    "try again soon")
                            : error);
        });
    }

    /** Returns the check for one batch. The question is built only if the leader asks it. */
    public CoordinatorCheck check(Supplier<AdmitWriteRequest> request) {
        return callback -> {
            var unused = ask(request.get())
                    .whenComplete((position, failure) -> callback.accept(
                            failure == null
                                    ? new CoordinatorCheck.Admitted(position)
                                    : refused(BrokerException.errorOf(failure))));
        };
    }

    private static CoordinatorCheck.Refused refused(Error error) {
        RejectReason reason = Arrays.stream(RejectReason.values())
                .filter(one -> one.name().equals(ErrorReasons.name(error.getReason())))
                .findFirst()
                .orElse(RejectReason.UNKNOWN_SERVER_ERROR);
        return new CoordinatorCheck.Refused(reason, error.getMessage());
    }
}
