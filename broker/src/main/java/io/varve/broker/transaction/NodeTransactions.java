// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.transaction;

import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.peer.LeaderRouter;
import io.varve.coordinator.CoordinatorLog;
import io.varve.group.GroupCoordinator;
import io.varve.loop.Loop;
import io.varve.memory.StateMemory;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.internal.v1.ForwardTransactionCallRequest;
import io.varve.proto.internal.v1.ForwardTransactionCallResponse;
import io.varve.proto.v1.AbortTransactionResponse;
import io.varve.proto.v1.DescribeTransactionsResponse;
import io.varve.proto.v1.EndTransactionRequest;
import io.varve.proto.v1.EndTransactionResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.InitTransactionsRequest;
import io.varve.proto.v1.InitTransactionsResponse;
import io.varve.proto.v1.ListTransactionsResponse;
import io.varve.replication.Partition;
import io.varve.transaction.TransactionCoordinator;
import io.varve.transaction.TransactionObserver;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import io.varve.transaction.machine.TransactionSettings;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The transaction coordinator of one node, connected to its partitions, groups and peers. Closing it stops its thread. <i>Thread-safe.</i> */
public final class NodeTransactions implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeTransactions.class);

    final Supplier<MetadataImage> image;
    final LeaderRouter router;
    final PartitionTransactions partitions;
    private final MarkerWriter markers;
    private final TransactionCoordinator coordinator;
    private final LocalTransactions local;
    private final WriteAdmissions admissions;

    /** @param memory is charged for the transactional ids */
    public record Resources(TransactionSettings settings, StateMemory memory, Loop.Factory loops) {}

    /**
     * @param replicas returns this node's replica of a partition, or null
     * @param logs wraps a partition of the coordinator's topic that this node leads
     */
    public NodeTransactions(
            Resources resources,
            Supplier<MetadataImage> image,
            LeaderRouter router,
            BiFunction<UUID, Integer, @Nullable Partition> replicas,
            Supplier<GroupCoordinator> groups,
            Supplier<CompletableFuture<Long>> producerIds,
            TransactionObserver observer,
            Function<Partition, CoordinatorLog> logs) {
        this.image = image;
        this.router = router;
        this.partitions = new PartitionTransactions(image, replicas, groups);
        this.markers = new MarkerWriter(
                replicas,
                (shard, epoch, marker, position) -> groups.get().writeMarker(shard, epoch, marker, position),
                System::nanoTime);
        this.coordinator = new TransactionCoordinator(
                resources.settings(),
                resources.memory(),
                producerIds,
                shard -> LocalTransactions.uncleanEpoch(image.get(), shard),
                new MarkerRoutes(image, router.peers(), markers),
                observer,
                resources.loops(),
                (doing, cause) -> LOG.error("{} failed", doing, cause));
        this.local = new LocalTransactions(
                coordinator,
                new InternalTopic(coordinator.runtime(), router.peers().self(), image, logs),
                image);
        this.admissions = new WriteAdmissions(local, router);
    }

    public TransactionCoordinator coordinator() {
        return coordinator;
    }

    public LocalTransactions local() {
        return local;
    }

    public WriteAdmissions admissions() {
        return admissions;
    }

    public MarkerWriter markers() {
        return markers;
    }

    /** Runs an authorized native call here, for a client of this node or of another. The future fails with a {@link BrokerException}. */
    public CompletableFuture<ForwardTransactionCallResponse> call(ForwardTransactionCallRequest call) {
        try {
            return run(call, ForwardTransactionCallResponse.newBuilder())
                    .thenApply(ForwardTransactionCallResponse.Builder::build);
        } catch (BrokerException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
    }

    private CompletableFuture<ForwardTransactionCallResponse.Builder> run(
            ForwardTransactionCallRequest call, ForwardTransactionCallResponse.Builder response) {
        return switch (call.getRequestCase()) {
            case INIT -> init(call.getInit()).thenApply(response::setInit);
            case END -> end(call.getEnd()).thenApply(response::setEnd);
            case LIST ->
                local.list(call.getList(), call.getList().getPageSize())
                        .thenApply(found -> response.setList(
                                ListTransactionsResponse.newBuilder().addAllTransactions(found)));
            case DESCRIBE ->
                Futures.all(call.getDescribe().getTransactionalIdsList().stream()
                                .map(local::describe)
                                .toList())
                        .thenApply(found -> response.setDescribe(
                                DescribeTransactionsResponse.newBuilder().addAllTransactions(found)));
            case ABORT ->
                local.abort(call.getAbort().getTransactionalId())
                        .thenApply(done -> response.setAbort(AbortTransactionResponse.getDefaultInstance()));
            case LIST_OPEN -> partitions.list(call.getListOpen()).thenApply(response::setListOpen);
            case ABORT_HANGING -> partitions.abort(call.getAbortHanging()).thenApply(response::setAbortHanging);
            case HOLD ->
                Futures.withBrokerErrors(coordinator.hold(call.getHold())).thenApply(response::setHoldReceipt);
            case REQUEST_NOT_SET ->
                throw new BrokerException(
                        ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION,
                        "node " + router.peers().self() + " does not know the forwarded transaction call",
                        "upgrade that node");
        };
    }

    private CompletableFuture<InitTransactionsResponse> init(InitTransactionsRequest request) {
        ProducerIdAndEpoch given = request.hasProducerId()
                ? TransactionAccess.producer(request.getProducerId(), request.getProducerEpoch())
                : null;
        return local.init(request.getTransactionalId(), request.getTimeoutMs(), given)
                .thenApply(next -> InitTransactionsResponse.newBuilder()
                        .setProducerId(next.id())
                        .setProducerEpoch(next.epoch())
                        .setCoordinatorId(router.peers().self())
                        .build());
    }

    private CompletableFuture<EndTransactionResponse> end(EndTransactionRequest request) {
        ProducerIdAndEpoch given = TransactionAccess.producer(request.getProducerId(), request.getProducerEpoch());
        return local.end(request.getTransactionalId(), given, request.getCommit(), true)
                .thenApply(next -> EndTransactionResponse.newBuilder()
                        .setProducerId(next.id())
                        .setProducerEpoch(next.epoch())
                        .setCoordinatorId(router.peers().self())
                        .build());
    }

    @Override
    public void close() {
        coordinator.close();
    }
}
