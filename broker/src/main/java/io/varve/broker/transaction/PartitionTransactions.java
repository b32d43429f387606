// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.transaction;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.group.GroupCoordinator;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.AbortHangingTransactionRequest;
import io.varve.proto.v1.AbortHangingTransactionResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListOpenTransactionsRequest;
import io.varve.proto.v1.ListOpenTransactionsResponse;
import io.varve.proto.v1.Outcome;
import io.varve.replication.AppendResult;
import io.varve.replication.OpenTransactions;
import io.varve.replication.Partition;
import io.varve.replication.RejectReason;
import io.varve.replication.Role;
import io.varve.transaction.machine.PartitionId;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists and aborts the open transactions of a partition that this node leads, without their coordinators (T14). Methods throw a
 * {@link BrokerException}, or their futures fail with one. No method blocks. <i>Thread-safe.</i>
 */
record PartitionTransactions(
        Supplier<MetadataImage> image,
        BiFunction<UUID, Integer, @Nullable Partition> replicas,
        Supplier<GroupCoordinator> groups) {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionTransactions.class);
    private static final int LISTED_MAX = 1_000;

    PartitionId id(String topic, int partition) {
        return image.get()
                .topic(topic)
                .filter(found -> found.partition(partition).isPresent())
                .map(found -> new PartitionId(found.id(), partition))
                .orElseThrow(() -> new BrokerException(
                        ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION,
                        "there is no partition " + topic + "-" + partition,
                        "list the partitions with varve partition list"));
    }

    CompletableFuture<ListOpenTransactionsResponse> list(ListOpenTransactionsRequest request) {
        return open(led(request.getTopic(), request.getPartition())).thenApply(open -> {
            var response = ListOpenTransactionsResponse.newBuilder()
                    .setLastStableOffset(open.lastStableOffset())
                    .setHighWatermark(open.highWatermark());
            open.transactions().stream()
                    .limit(LISTED_MAX)
                    .forEach(one -> response.addTransactionsBuilder()
                            .setProducerId(one.producerId())
                            .setProducerEpoch(one.producerEpoch())
                            .setFirstOffset(one.firstOffset())
                            .setStartTimeMs(one.startMillis()));
            return response.build();
        });
    }

    CompletableFuture<AbortHangingTransactionResponse> abort(AbortHangingTransactionRequest request) {
        ProducerIdAndEpoch producer = TransactionAccess.producer(request.getProducerId(), request.getProducerEpoch());
        Partition partition = led(request.getTopic(), request.getPartition());
        // The group coordinator is the only writer of its topic (T21).
        CompletableFuture<?> aborted = request.getTopic().equals(GroupCoordinator.TOPIC)
                ? groups.get().abortOpenTransaction(request.getPartition(), producer.id(), producer.epoch())
                : abortRecords(partition, producer);
        return Futures.withBrokerErrors(aborted).thenApply(done -> {
            LOG.info("an operator aborted the transaction of {} in partition {}", producer, partition.name());
            return AbortHangingTransactionResponse.getDefaultInstance();
        });
    }

    private static CompletableFuture<?> abortRecords(Partition partition, ProducerIdAndEpoch producer) {
        CompletableFuture<AppendResult> result = new CompletableFuture<>();
        partition.abortOpenTransaction(
                producer.id(), producer.epoch(), System.nanoTime() + MarkerWriter.TIMEOUT.toNanos(), result::complete);
        return result.thenAccept(appended -> {
            if (appended instanceof AppendResult.Rejected rejected) {
                throw failure(rejected.reason(), rejected.message(), Outcome.OUTCOME_NOT_APPLIED);
            }
            if (appended instanceof AppendResult.Indeterminate unknown) {
                throw failure(unknown.reason(), unknown.message(), Outcome.OUTCOME_INDETERMINATE);
            }
        });
    }

    /** The query fails if the replica has stopped leading since {@link #led}. */
    private static CompletableFuture<OpenTransactions> open(Partition partition) {
        return partition.openTransactions().exceptionally(failure -> {
            throw notLeader(partition.name());
        });
    }

    private Partition led(String topic, int partition) {
        Partition found = replicas.apply(id(topic, partition).topicId(), partition);
        if (found == null || found.status().state() != Role.LEADING) {
            throw notLeader(topic + "-" + partition);
        }
        return found;
    }

    private static BrokerException notLeader(String partition) {
        return new BrokerException(
                ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER,
                "partition " + partition + " has no leader, or its leader is changing",
                "try again soon; if the error persists, run varve cluster health");
    }

    private static BrokerException failure(RejectReason reason, String message, Outcome outcome) {
        return new BrokerException(ErrorReasons.error(
                ErrorReason.valueOf("ERROR_REASON_" + reason.name()), message, "", outcome, Map.of()));
    }
}
