// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.coordinator.CoordinatorLoops;
import io.varve.coordinator.ManualLoops;
import io.varve.coordinator.MemoryCoordinatorLog;
import io.varve.coordinator.core.CoordinatorException;
import io.varve.coordinator.core.TopicsView;
import io.varve.memory.StateMemory;
import io.varve.proto.internal.v1.Marker;
import io.varve.proto.internal.v1.MarkerResult;
import io.varve.proto.internal.v1.WriteMarkersRequest;
import io.varve.proto.internal.v1.WriteMarkersResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.TransactionDescription;
import io.varve.record.CoordinatorPosition;
import io.varve.transaction.machine.PartitionId;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import io.varve.transaction.machine.TransactionSettings;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A coordinator that leads the shard of {@link #ID}, with a log in memory and leaders that the test answers for. */
final class TestCoordinator implements MarkerPort {
    static final String ID = "billing";
    static final int SHARD = TransactionSettings.TOPIC.shardOf(ID);
    static final int TIMEOUT_MILLIS = 10_000;
    static final UUID ORDERS = new UUID(1, 1);
    static final PartitionId FIRST = new PartitionId(ORDERS, 0);
    static final PartitionId SECOND = new PartitionId(ORDERS, 1);

    record Sent(int node, WriteMarkersRequest request, CompletableFuture<WriteMarkersResponse> response) {
        void answer(@Nullable Error error) {
            MarkerResult result = error == null
                    ? MarkerResult.getDefaultInstance()
                    : MarkerResult.newBuilder().setError(error).build();
            response.complete(WriteMarkersResponse.newBuilder()
                    .addAllResults(Collections.nCopies(request.getMarkersCount(), result))
                    .build());
        }
    }

    final ManualLoops loop = new ManualLoops(CoordinatorLoops.LOOPS_MAX);
    final MemoryCoordinatorLog log = MemoryCoordinatorLog.holding(1 << 20);
    final Map<PartitionId, MarkerPort.Leader> leaders =
            new HashMap<>(Map.of(FIRST, new MarkerPort.Leader(1, 5), SECOND, new MarkerPort.Leader(1, 6)));
    final Deque<Sent> unanswered = new ArrayDeque<>();
    final List<Marker> markers = new ArrayList<>();
    final TransactionCoordinator coordinator;
    boolean commitsWrites = true;
    boolean commitsMarkers = true;
    private long nextProducerId = 100;
    private int epoch;
    private int uncleanEpoch;

    TestCoordinator(TransactionSettings settings) {
        this(settings, StateMemory.unbounded());
    }

    TestCoordinator(TransactionSettings settings, StateMemory pool) {
        coordinator = new TransactionCoordinator(
                settings,
                pool,
                () -> CompletableFuture.completedFuture(nextProducerId++),
                shard -> uncleanEpoch,
                this,
                TransactionObserver.NONE,
                loop,
                (doing, cause) -> {
                    throw new AssertionError(doing, cause);
                });
        TopicsView.Topic orders = new TopicsView.Topic(ORDERS, "orders", 2, false);
        coordinator.runtime().topicsChanged(new TopicsView(1, Map.of(ORDERS, orders), Map.of("orders", orders)));
        failOver();
    }

    /** Loads the shard in a new epoch, as another node would. */
    void failOver() {
        coordinator.runtime().onLeading(SHARD, ++epoch, log);
        settle();
    }

    /** Loads the shard after an unclean recovery that has kept only the records below this offset. */
    void recoverUncleanly(long endOffset) {
        log.truncateTo(endOffset);
        uncleanEpoch = epoch + 1;
        failOver();
    }

    void advance(long millis) {
        loop.advance(millis);
        settle();
    }

    void settle() {
        loop.runUntilIdle();
        while ((commitsWrites && !log.pending.isEmpty()) || (commitsMarkers && !unanswered.isEmpty())) {
            if (commitsWrites && !log.pending.isEmpty()) {
                log.commit();
            } else {
                unanswered.remove().answer(null);
            }
            loop.runUntilIdle();
        }
    }

    <A> CompletableFuture<A> run(CompletableFuture<A> call) {
        settle();
        return call;
    }

    <A> A get(CompletableFuture<A> call) {
        assertThat(run(call)).isDone();
        return call.join();
    }

    Error refusal(CompletableFuture<?> call) {
        assertThat(run(call)).isCompletedExceptionally();
        return ((CoordinatorException) call.handle((value, failure) -> failure).join()).error();
    }

    ProducerIdAndEpoch init() {
        return get(coordinator.init(ID, TIMEOUT_MILLIS, null));
    }

    CompletableFuture<CoordinatorPosition> write(ProducerIdAndEpoch producer, PartitionId partition) {
        return run(coordinator.admit(ID, producer, partition, true));
    }

    CompletableFuture<ProducerIdAndEpoch> commit(ProducerIdAndEpoch producer) {
        return run(coordinator.end(ID, producer, true, true));
    }

    TransactionDescription describe() {
        return get(coordinator.describe(ID));
    }

    @Override
    public MarkerPort.@Nullable Leader leader(PartitionId partition) {
        return leaders.get(partition);
    }

    @Override
    public CompletableFuture<WriteMarkersResponse> send(int node, WriteMarkersRequest request) {
        Sent sent = new Sent(node, request, new CompletableFuture<>());
        markers.addAll(request.getMarkersList());
        unanswered.add(sent);
        return sent.response();
    }
}
