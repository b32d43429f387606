// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction;

import io.varve.coordinator.Coordinator;
import io.varve.coordinator.CoordinatorLoops;
import io.varve.coordinator.core.CoordinatorException;
import io.varve.coordinator.core.CoordinatorMemory;
import io.varve.coordinator.core.Done;
import io.varve.coordinator.core.Reply;
import io.varve.coordinator.core.Step;
import io.varve.coordinator.core.Timers;
import io.varve.loop.Loop;
import io.varve.memory.SharedSum;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.proto.internal.v1.MarkerHold;
import io.varve.proto.v1.EndCause;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListTransactionsRequest;
import io.varve.proto.v1.TransactionDescription;
import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import io.varve.transaction.machine.Answer;
import io.varve.transaction.machine.PartitionId;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import io.varve.transaction.machine.TransactionMachine;
import io.varve.transaction.machine.TransactionPort;
import io.varve.transaction.machine.TransactionSettings;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.IntUnaryOperator;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates the transactional ids of the shards that this node leads. It checks no ACLs. No method blocks, except {@link #close}. Futures complete
 * on the loop of the id's shard, and fail with a {@link CoordinatorException}. <i>Thread-safe.</i>
 */
public final class TransactionCoordinator implements AutoCloseable {
    /** How long a request waits for the markers of the previous transaction before it fails with CONCURRENT_TRANSACTIONS (T7). */
    public static final Duration PARK_TIMEOUT = Duration.ofSeconds(5);

    private final TransactionSettings settings;
    private final Supplier<CompletableFuture<Long>> producerIds;
    private final IntUnaryOperator uncleanEpochs;
    private final TransactionObserver observer;
    private final CoordinatorLoops<Part> parts;
    private final SharedSum parkedCount = new SharedSum();
    private final AtomicInteger openCount = new AtomicInteger();

    /**
     * @param producerIds never returns the same id twice in the whole cluster (T4)
     * @param uncleanEpochs returns the leader epoch of a shard's last unclean recovery, or 0, from metadata that is no older than its leadership
     * @param onFailure receives unexpected exceptions, with a description of the failed activity
     */
    public TransactionCoordinator(
            TransactionSettings settings,
            StateMemory pool,
            Supplier<CompletableFuture<Long>> producerIds,
            IntUnaryOperator uncleanEpochs,
            MarkerPort cluster,
            TransactionObserver observer,
            Loop.Factory loops,
            BiConsumer<String, Throwable> onFailure) {
        this.settings = settings;
        this.producerIds = producerIds;
        this.uncleanEpochs = uncleanEpochs;
        this.observer = observer;
        this.parts = new CoordinatorLoops<>(
                loops,
                new CoordinatorMemory(pool, StateShare.TRANSACTIONS),
                (index, loop, memory) -> new Part(loop, memory, cluster, onFailure),
                part -> part.runtime);
    }

    /** What is confined to one loop. */
    private final class Part {
        final CoordinatorMemory memory;
        final Coordinator<TransactionMachine> runtime;
        final MarkerSender markers;
        final ParkedCalls parked;
        final MarkerGate[] gates = new MarkerGate[TransactionSettings.TOPIC.shards()];
        int holds;

        Part(Loop.Factory loop, CoordinatorMemory memory, MarkerPort cluster, BiConsumer<String, Throwable> onFailure) {
            this.memory = memory;
            this.runtime = new Coordinator<>(
                    TransactionSettings.TOPIC,
                    this::newMachine,
                    memory,
                    loop,
                    this::endOfTurn,
                    isolation -> onIsolated(),
                    onFailure);
            this.markers = new MarkerSender(runtime.loop(), cluster);
            this.parked = new ParkedCalls(
                    runtime.loop(),
                    parkedCount.newPart(),
                    (id, retries) -> runtime.together(TransactionSettings.TOPIC.shardOf(id), retries));
        }

        private void onIsolated() {
            parked.wakeAll(); // P69: the retries are refused, so their clients look for another coordinator.
        }

        private TransactionMachine newMachine(int shard, Timers timers) {
            gates[shard] = new MarkerGate(runtime.loop(), markers); // T30: a hold does not survive a reload.
            return new TransactionMachine(
                    settings,
                    runtime.epoch(shard),
                    uncleanEpochs.applyAsInt(shard),
                    timers,
                    new Port(gates[shard], parked),
                    memory);
        }

        private void endOfTurn() {
            markers.endOfTurn();
        }

        CompletableFuture<Long> hold(int shard, MarkerHold request) {
            return request.getRelease()
                    ? runtime.write(
                            shard, machine -> TransactionMachine.confirmed(gates[shard].release(request.getId())))
                    : runtime.read(
                                    shard,
                                    (machine, offset) -> gates[shard].hold(
                                            request.getId(), ((long) runtime.epoch(shard) << 32) + ++holds))
                            .thenCompose(drained -> drained);
        }
    }

    /** Returns the runtime, which the node tells about leadership and topics. */
    public CoordinatorLoops<?> runtime() {
        return parts;
    }

    /** See {@link TransactionMachine#init}. The future completes when the markers of an aborted transaction are committed. */
    public CompletableFuture<ProducerIdAndEpoch> init(
            String id, int timeoutMillis, @Nullable ProducerIdAndEpoch given) {
        return call(id, (machine, newProducerId) -> machine.init(id, timeoutMillis, given, newProducerId)).result;
    }

    /** See {@link TransactionMachine#add}. The partitions must exist in this node's metadata, because no marker is sent to an unknown one. */
    public CompletableFuture<CoordinatorPosition> add(
            String id, ProducerIdAndEpoch given, Collection<PartitionId> partitions) {
        return call(id, (machine, newProducerId) -> machine.add(id, given, partitions)).result;
    }

    /** See {@link TransactionMachine#admit}. The partition must exist in this node's metadata. */
    public CompletableFuture<CoordinatorPosition> admit(
            String id, ProducerIdAndEpoch given, PartitionId partition, boolean adds) {
        return call(id, (machine, newProducerId) -> machine.admit(id, given, partition, adds)).result;
    }

    /** See {@link TransactionMachine#end}. After a retriable error the outcome is unknown, whatever the error says. */
    public CompletableFuture<ProducerIdAndEpoch> end(String id, ProducerIdAndEpoch given, boolean commit, boolean v2) {
        Call<ProducerIdAndEpoch> call =
                new Call<>(id, (machine, newProducerId) -> machine.end(id, given, commit, v2, newProducerId));
        call.isCommit = commit;
        call.runtime.execute(call::start);
        return call.result;
    }

    /** See {@link TransactionMachine#abort(String)}. */
    public CompletableFuture<Done> abort(String id) {
        return call(id, (machine, newProducerId) -> machine.abort(id)).result;
    }

    /** Starts or releases a hold (T30). It was unbroken if both calls return the same receipt. */
    public CompletableFuture<Long> hold(MarkerHold request) {
        return parts.of(request.getShard()).hold(request.getShard(), request);
    }

    /** See {@link TransactionMachine#describe}. */
    public CompletableFuture<TransactionDescription> describe(String id) {
        return parts.of(id)
                .runtime
                .read(TransactionSettings.TOPIC.shardOf(id), (machine, offset) -> machine.describe(id));
    }

    /** See {@link TransactionMachine#list}. */
    public CompletableFuture<List<TransactionDescription>> list(int shard, ListTransactionsRequest request, int limit) {
        return parts.of(shard).runtime.read(shard, (machine, offset) -> machine.list(request, limit));
    }

    /** Returns the number of open transactions that this node coordinates. */
    public int openTransactions() {
        return openCount.get();
    }

    /** Returns the number of markers that this node has yet to get committed. */
    public int pendingMarkers() {
        return parts.all().stream()
                .mapToInt(part -> part.markers.pendingCount())
                .sum();
    }

    @Override
    public void close() {
        parts.close();
    }

    private <A> Call<A> call(String id, BiFunction<TransactionMachine, LongSupplier, Step<Answer<A>>> operation) {
        Call<A> call = new Call<>(id, operation);
        call.runtime.execute(call::start);
        return call;
    }

    /** One request, whose operation runs again after it has waited for markers or for a producer id. */
    private final class Call<A> implements Reply<Answer<A>> {
        private static final long NO_ID = -1;

        final CompletableFuture<A> result = new CompletableFuture<>();
        final Coordinator<TransactionMachine> runtime;
        boolean isCommit;
        private final ParkedCalls parked;
        private final String id;
        private final BiFunction<TransactionMachine, LongSupplier, Step<Answer<A>>> operation;
        private long startNanos;
        private long producerId = NO_ID;
        private boolean needsProducerId;

        Call(String id, BiFunction<TransactionMachine, LongSupplier, Step<Answer<A>>> operation) {
            Part part = parts.of(id);
            this.runtime = part.runtime;
            this.parked = part.parked;
            this.id = id;
            this.operation = operation;
        }

        void start() {
            startNanos = runtime.loop().nowNanos();
            run();
        }

        private void run() {
            runtime.writeNow(
                    TransactionSettings.TOPIC.shardOf(id),
                    machine -> operation.apply(machine, this::newProducerId),
                    this);
        }

        private long newProducerId() {
            if (producerId == NO_ID) {
                needsProducerId = true;
                throw new CoordinatorException(
                        ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE,
                        "the coordinator of " + id + " could not get a producer id from the controller");
            }
            return producerId;
        }

        @Override
        public void answered(Answer<A> answer) {
            Error refusal = answer.refusal();
            if (refusal == null) {
                if (isCommit) {
                    observer.commitAcknowledged(runtime.loop().nowNanos() - startNanos);
                }
                result.complete(answer.value());
            } else if (refusal.getReason() == ErrorReason.ERROR_REASON_CONCURRENT_TRANSACTIONS && !isCommit) {
                runtime.execute(this::run); // The operation has aborted a transaction, and continues after its markers.
            } else {
                result.completeExceptionally(new CoordinatorException(refusal));
            }
        }

        @Override
        public void failed(Error error) {
            if (needsProducerId) {
                needsProducerId = false;
                var unused = producerIds
                        .get()
                        .whenComplete((allocated, failure) -> runtime.execute(() -> {
                            if (failure == null) {
                                producerId = allocated;
                                run();
                            } else {
                                result.completeExceptionally(new CoordinatorException(error));
                            }
                        }));
            } else if (error.getReason() != ErrorReason.ERROR_REASON_CONCURRENT_TRANSACTIONS
                    || !parked.park(id, startNanos + PARK_TIMEOUT.toNanos(), this::run)) {
                result.completeExceptionally(new CoordinatorException(error));
            }
        }
    }

    private final class Port implements TransactionPort {
        private final MarkerGate gate;
        private final ParkedCalls parked;

        Port(MarkerGate gate, ParkedCalls parked) {
            this.parked = parked;
            this.gate = gate;
        }

        @Override
        public Markers writeMarkers(
                TransactionMarker marker,
                CoordinatorPosition position,
                List<PartitionId> partitions,
                Runnable onWritten) {
            return gate.write(marker, position, partitions, onWritten);
        }

        @Override
        public void unblocked(String id) {
            parked.wake(id);
        }

        @Override
        public void decided(String id, boolean commit, EndCause cause) {
            observer.decided(id, commit, cause);
        }

        @Override
        public void openCountChanged(int change) {
            openCount.addAndGet(change);
        }
    }
}
