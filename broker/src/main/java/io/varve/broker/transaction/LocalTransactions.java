// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.transaction;

import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.coordinator.core.Done;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.AdmitWriteRequest;
import io.varve.proto.internal.v1.AdmitWriteResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ListTransactionsRequest;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.TransactionDescription;
import io.varve.record.CoordinatorPosition;
import io.varve.transaction.TransactionCoordinator;
import io.varve.transaction.machine.PartitionId;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import io.varve.transaction.machine.TransactionSettings;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs requests on this node's transaction coordinator, and refuses those of ids that another node coordinates. Futures fail with a
 * {@link BrokerException}. No method blocks. <i>Thread-safe.</i>
 */
public final class LocalTransactions {
    private final TransactionCoordinator coordinator;
    private final InternalTopic topic;
    private final Supplier<MetadataImage> image;

    public LocalTransactions(TransactionCoordinator coordinator, InternalTopic topic, Supplier<MetadataImage> image) {
        this.coordinator = coordinator;
        this.topic = topic;
        this.image = image;
    }

    /** Returns the leader epoch of a shard's last unclean recovery, or 0 if it has had none. */
    public static int uncleanEpoch(MetadataImage image, int shard) {
        return image.topic(TransactionSettings.TOPIC.name())
                .flatMap(topic -> topic.partition(shard))
                .map(PartitionImage::lastUncleanEpoch)
                .orElse(0);
    }

    /** Returns the leadership of the coordinator's topic. */
    public InternalTopic topic() {
        return topic;
    }

    /** @param given the identity of an existing instance; null for a new one */
    public CompletableFuture<ProducerIdAndEpoch> init(
            String id, int timeoutMillis, @Nullable ProducerIdAndEpoch given) {
        return here(id, List.of(), () -> coordinator.init(id, timeoutMillis, given));
    }

    /** Adds partitions at a V1 producer's request. */
    public CompletableFuture<CoordinatorPosition> add(
            String id, ProducerIdAndEpoch given, Collection<PartitionId> partitions) {
        return here(id, partitions, () -> coordinator.add(id, given, partitions));
    }

    /** Answers a partition leader (T10). */
    public CompletableFuture<AdmitWriteResponse> admit(AdmitWriteRequest request) {
        String id = request.getTransactionalId();
        ProducerIdAndEpoch given = new ProducerIdAndEpoch(request.getProducerId(), (short) request.getProducerEpoch());
        PartitionId partition = new PartitionId(Uuids.fromBytes(request.getTopicId()), request.getPartition());
        return here(id, List.of(partition), () -> coordinator.admit(id, given, partition, request.getAdd()))
                .thenApply(position -> AdmitWriteResponse.newBuilder()
                        .setCoordinatorEpoch(position.epoch())
                        .setCoordinatorOffset(position.offset())
                        .build());
    }

    /**
     * Commits or aborts, and returns the identity for the next transaction. A retriable error has the outcome INDETERMINATE (T3).
     *
     * @param v2 whether the producer takes that identity from the response
     */
    public CompletableFuture<ProducerIdAndEpoch> end(String id, ProducerIdAndEpoch given, boolean commit, boolean v2) {
        return here(id, List.of(), () -> coordinator.end(id, given, commit, v2)).exceptionally(failure -> {
            Error error = BrokerException.errorOf(failure);
            throw new BrokerException(
                    error.getRetriable()
                            ? error.toBuilder()
                                    .setOutcome(Outcome.OUTCOME_INDETERMINATE)
                                    .build()
                            : error);
        });
    }

    /** Aborts the id's open transaction for an operator. */
    public CompletableFuture<Done> abort(String id) {
        return here(id, List.of(), () -> coordinator.abort(id));
    }

    /** Returns the description, or one that has only the id and an error. */
    public CompletableFuture<TransactionDescription> describe(String id) {
        return here(id, List.of(), () -> coordinator.describe(id))
                .handle((found, failure) -> failure == null
                        ? found.toBuilder().setCoordinatorId(topic.self()).build()
                        : TransactionDescription.newBuilder()
                                .setTransactionalId(id)
                                .setError(BrokerException.errorOf(failure))
                                .build());
    }

    /** Returns the first {@code limit} matching ids after the request's page token, which is an id, from all shards that this node leads. */
    public CompletableFuture<List<TransactionDescription>> list(ListTransactionsRequest request, int limit) {
        List<CompletableFuture<List<TransactionDescription>>> shards = IntStream.range(
                        0, TransactionSettings.TOPIC.shards())
                .filter(shard -> topic.leader(shard) == topic.self())
                .mapToObj(shard -> coordinator.list(shard, request, limit))
                .toList();
        return Futures.withBrokerErrors(Futures.all(shards))
                .thenApply(parts -> parts.stream()
                        .flatMap(List::stream)
                        .sorted(Comparator.comparing(TransactionDescription::getTransactionalId))
                        .limit(limit)
                        .map(one ->
                                one.toBuilder().setCoordinatorId(topic.self()).build())
                        .toList());
    }

    /**
     * A coordinator sends no marker to a partition that its metadata lacks (T13). The partitions are therefore checked before the leadership: every
     * later coordinator is then elected by metadata that has them.
     */
    private <A> CompletableFuture<A> here(
            String id, Collection<PartitionId> partitions, Supplier<CompletableFuture<A>> operation) {
        MetadataImage now = image.get();
        boolean areKnown = partitions.stream()
                .allMatch(one -> now.partition(one.topicId(), one.partition()).isPresent());
        Error refusal = topic.refusal(id);
        if (refusal == null && !areKnown) {
            refusal = InternalTopic.notAvailable(
                    "the coordinator of " + id + " does not know the partition yet", "try again soon");
        }
        if (refusal != null) {
            return CompletableFuture.failedFuture(new BrokerException(refusal));
        }
        return operation.get().exceptionally(failure -> {
            throw new BrokerException(topic.withCoordinator(BrokerException.errorOf(failure), id));
        });
    }
}
