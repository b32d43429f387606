// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator;

import static io.varve.proto.v1.ErrorReason.ERROR_REASON_COORDINATOR_LOAD_IN_PROGRESS;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_INVALID_REQUEST;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_NOT_COORDINATOR;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_UNKNOWN_SERVER_ERROR;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.coordinator.KeyValueMachine.Put;
import io.varve.coordinator.core.CoordinatorException;
import io.varve.coordinator.core.CoordinatorMemory;
import io.varve.coordinator.core.Done;
import io.varve.coordinator.core.Step;
import io.varve.coordinator.core.TopicsView;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class CoordinatorTest {
    private static final int MAX_BATCH_BYTES = 1000;
    private static final int SHARD = 1;

    private final ManualLoop loop = new ManualLoop();
    private final MemoryCoordinatorLog log = MemoryCoordinatorLog.holding(MAX_BATCH_BYTES);
    private final List<KeyValueMachine> machines = new ArrayList<>();
    private final List<Error> isolations = new ArrayList<>();
    private final List<Throwable> failures = new ArrayList<>();
    private final StateMemory pool = new StateMemory(32_000);
    private final CoordinatorMemory memory = new CoordinatorMemory(pool, StateShare.GROUPS);
    private final Coordinator<KeyValueMachine> coordinator = new Coordinator<>(
            new CoordinatorTopic("__values", 4, "value"),
            (shard, timers) -> {
                machines.add(new KeyValueMachine(timers));
                return machine();
            },
            memory,
            loop,
            () -> {},
            isolations::add,
            (doing, cause) -> failures.add(cause));
    private int expectedFailures;

    @BeforeEach
    void leadOneShard() {
        lead(1);
    }

    @AfterEach
    void checkReportedFailures() {
        assertThat(failures).hasSize(expectedFailures);
    }

    @Test
    void shouldChargeTheStateUntilTheLeadershipEnds() {
        put("a", "1");
        commit();
        put("b", "2");
        assertThat(pool.usage(StateShare.GROUPS).largest()).containsExactly(new StateMemory.Holder("__values-1", 2000));

        reject();
        assertThat(pool.usedBytes()).isEqualTo(1000);

        coordinator.onLeadingEnded(SHARD, 1);
        loop.runUntilIdle();
        assertThat(pool.usedBytes()).isZero();

        lead(2);
        assertThat(pool.usedBytes()).isEqualTo(1000);
    }

    @Test
    void shouldStopLoadingAndReportWhenTheHeapCannotHoldTheState() {
        put("a", "1");
        commit();
        coordinator.onHosting(4, 3);
        List<Long> reports = new ArrayList<>();
        pool.limitLoading(5000, reports::add);
        StateMemory.Account others = pool.open(StateShare.PARTITIONS, "orders");

        others.set(4000);
        lead(2);
        assertThat(committed()).as("the reserve does not count").hasSize(1);
        assertThat(pool.storedBytes()).isEqualTo(5000);

        others.set(6000);
        lead(3);
        assertThat(reports).containsExactly(6000L);
        assertFailed(put("b", "2"), ERROR_REASON_COORDINATOR_LOAD_IN_PROGRESS);
        assertThat(log.openLoads).isZero();
    }

    @Test
    void shouldReserveMemoryForTheShardsThatAFailoverCanBring() {
        coordinator.onHosting(2, 3);
        put("a", "1");
        assertThat(pool.usedBytes()).isEqualTo(2000);

        coordinator.onHosting(4, 3);
        loop.runUntilIdle();
        assertThat(pool.usedBytes()).as("at most the replication factor").isEqualTo(3000);
        assertThat(memory.admit(8000)).isTrue();
        assertThat(memory.admit(8001)).isFalse();
    }

    @Test
    void shouldKeepOneBatchInFlightAndCommitTheRestTogether() {
        var first = put("a", "1");
        var second = put("a", "2");
        var third = put("b", "3");
        assertThat(log.pending).hasSize(1);
        assertThat(first).isNotDone();
        assertThat(committed()).isEmpty();

        commit();
        assertThat(first).isCompleted();
        assertThat(second).isNotDone();
        assertThat(committed()).isEqualTo(Map.of("a", "1"));

        commit();
        assertThat(CompletableFuture.allOf(second, third)).isCompleted();
        assertThat(committed()).isEqualTo(Map.of("a", "2", "b", "3"));
        assertThat(machine().snapshots).containsOnlyKeys(3L);
    }

    @Test
    void shouldHoldBackAnAnswerThatSawUncommittedRecords() {
        put("a", "1");
        var seen = write(machine -> Step.of(List.of(), Map.copyOf(machine.values)));
        assertThat(seen).isNotDone();

        commit();
        assertThat(seen).isCompletedWithValue(Map.of("a", "1"));
    }

    @Test
    void shouldRollBackARejectedBatchAndEverythingBehindIt() {
        put("a", "1");
        commit();
        List<Boolean> endings = new ArrayList<>();
        var rejected = write(machine -> new Step<>(List.of(new Put("a", "2")), Done.DONE, true, true, endings::add));
        var behind = put("b", "3");

        reject();
        assertThat(error(rejected).getMessage()).isEqualTo("__values-1 rejected the write: not enough replicas");
        assertFailed(behind, ERROR_REASON_COORDINATOR_NOT_AVAILABLE);
        assertThat(endings).containsExactly(false);
        assertThat(log.pending).isEmpty();

        put("c", "4");
        commit();
        assertThat(committed()).isEqualTo(Map.of("a", "1", "c", "4"));
    }

    @Test
    void shouldReloadAfterAnUnknownOutcome() {
        put("a", "1");
        commit();
        var unknown = put("b", "2");
        MemoryCoordinatorLog.Pending pending = log.pending.remove();
        log.store(pending.batch());
        pending.appending().onUnknown("the ISR shrank");
        loop.runUntilIdle();
        assertFailed(unknown, ERROR_REASON_NOT_COORDINATOR);
        assertFailed(put("c", "3"), ERROR_REASON_COORDINATOR_LOAD_IN_PROGRESS);

        loop.advance(500);
        assertThat(committed()).isEqualTo(Map.of("a", "1", "b", "2"));
        assertThat(log.openLoads).isZero();
    }

    @Test
    void shouldReloadWhenABatchLandsAtAnUnexpectedOffset() {
        log.store(batch("other"));
        var displaced = put("a", "1");
        commit();
        assertFailed(displaced, ERROR_REASON_NOT_COORDINATOR);

        loop.advance(500);
        assertThat(committed()).containsOnlyKeys("other", "a");
    }

    @Test
    void shouldRetryAFailedLoadAfterADelay() {
        log.store(batch("a"));
        log.readable = false;
        lead(2);
        loop.advance(499);
        assertThat(log.readers).hasSize(1);

        log.readable = true;
        loop.advance(1);
        assertThat(committed()).containsOnlyKeys("a");
        assertThat(log.openLoads).isZero();
    }

    @Test
    void shouldIgnoreTheLateBatchesOfAFailedLoad() {
        log.store(batch("a"));
        log.store(batch("b"));
        log.readable = false;
        lead(2);
        CoordinatorLog.Loading failed = log.readers.get(log.readers.size() - 1);

        failed.onBatches(log.batches.get(1).duplicate(), () -> {});
        loop.runUntilIdle();
        log.readable = true;
        coordinator.onLeading(SHARD, 2, log);
        failed.onBatches(log.batches.get(1).duplicate(), () -> {});
        loop.runUntilIdle();

        assertThat(committed()).containsOnlyKeys("a", "b");
    }

    @Test
    void shouldFailPendingWritesAndIgnoreTheirLateResultsAfterALeaderChange() {
        var stale = put("a", "1");
        coordinator.onLeadingEnded(SHARD, 1);
        assertFailed(put("a", "2"), ERROR_REASON_NOT_COORDINATOR);
        assertFailed(stale, ERROR_REASON_NOT_COORDINATOR);
        assertThat(machine().ended).isTrue();

        lead(3);
        var current = put("b", "3");
        log.pending.remove().appending().onAppended(0);
        loop.runUntilIdle();
        assertThat(current).isNotDone();
        commit();
        assertThat(committed()).isEqualTo(Map.of("b", "3"));
    }

    @Test
    void shouldRejectOperationsOnAShardThatItDoesNotLead() {
        var read = coordinator.read(SHARD + 1, KeyValueMachine::at);
        loop.runUntilIdle();
        assertFailed(read, ERROR_REASON_NOT_COORDINATOR);
    }

    @Test
    void shouldRejectOperationsWhileIsolated() {
        coordinator.onIsolated(true);
        assertThat(isolations).isEmpty();
        var rejected = put("a", "1");
        assertFailed(rejected, ERROR_REASON_COORDINATOR_NOT_AVAILABLE);
        assertThat(isolations).containsExactly(error(rejected));

        coordinator.onIsolated(false);
        assertThat(committed()).isEmpty();
    }

    @Test
    void shouldNotServeAShardWithAnUnreadableRecord() {
        log.store(batch(KeyValueMachine.POISON));
        lead(2);
        expectedFailures = 1;

        assertFailed(put("a", "1"), ERROR_REASON_COORDINATOR_NOT_AVAILABLE);
        assertThat(log.openLoads).isZero();
    }

    @Test
    void shouldDiscardAPartlyReplayedStep() {
        var broken =
                write(machine -> Step.of(List.of(new Put("a", "1"), new Put(KeyValueMachine.POISON, "")), Done.DONE));
        expectedFailures = 1;
        assertFailed(broken, ERROR_REASON_NOT_COORDINATOR);

        loop.advance(500);
        assertThat(machine().values).isEmpty();
        assertThat(log.pending).isEmpty();
    }

    @Test
    void shouldAnswerOperationsThatThrow() {
        var invalid = write(machine -> {
            throw new CoordinatorException(ERROR_REASON_INVALID_REQUEST, "no");
        });
        var read = coordinator.read(SHARD, (machine, offset) -> {
            throw new IllegalStateException("a bug");
        });
        var written = write(machine -> {
            throw new IllegalStateException("a bug");
        });
        expectedFailures = 2;

        assertFailed(invalid, ERROR_REASON_INVALID_REQUEST);
        assertFailed(read, ERROR_REASON_UNKNOWN_SERVER_ERROR);
        assertFailed(written, ERROR_REASON_UNKNOWN_SERVER_ERROR);
    }

    @Test
    void shouldSplitALargeStepUnlessItIsAtomic() {
        String large = "x".repeat(MAX_BATCH_BYTES / 2);
        List<Put> puts = List.of(new Put("a", large), new Put("b", large));
        assertFailed(write(machine -> Step.of(puts, Done.DONE)), ERROR_REASON_MESSAGE_TOO_LARGE);

        var split = write(machine -> new Step<>(puts, Done.DONE, true, false, Step.Ending.NONE));
        commit();
        assertThat(split).isNotDone();
        commit();
        assertThat(split).isCompleted();
        assertThat(committed()).containsOnlyKeys("a", "b");
    }

    @Test
    void shouldBoundTheOperationsThatWaitForTheLog() {
        put("a", "1");
        for (int waiting = 1; waiting < 20_000; waiting++) {
            write(machine -> Step.of(List.of(), Done.DONE));
        }
        assertFailed(put("b", "2"), ERROR_REASON_THROTTLING_QUOTA_EXCEEDED);

        commit();
        assertThat(put("b", "2")).isNotDone();
    }

    @Test
    void shouldFireATimerWithoutAnyOtherEventAndRetryItsRejectedWrite() {
        setTimer();
        loop.advance(99);
        assertThat(log.pending).isEmpty();
        loop.advance(1);
        reject();

        loop.advance(30);
        commit();
        assertThat(committed()).containsOnlyKeys("expired");
    }

    @Test
    void shouldResumePausedTimersWithTheTimeThatTheyHadLeft() {
        setTimer();
        for (int isolation = 0; isolation < 2; isolation++) {
            loop.advance(40);
            coordinator.onIsolated(true);
            coordinator.execute(coordinator::pauseTimers);
            loop.runUntilIdle();
            loop.advance(1000);
            coordinator.onIsolated(false);
            loop.runUntilIdle();
        }
        loop.advance(19);
        assertThat(log.pending).isEmpty();

        loop.advance(1);
        commit();
        assertThat(committed()).containsOnlyKeys("expired");
    }

    @Test
    void shouldRestoreATimerThatARejectedWriteCancelled() {
        setTimer();
        write(machine -> {
            machine.timers.cancel("expiry");
            return Step.of(List.of(new Put("a", "1")), Done.DONE);
        });
        reject();

        loop.advance(100);
        commit();
        assertThat(committed()).containsOnlyKeys("expired");
    }

    @Test
    void shouldCancelTimersWhenTheLeadershipEnds() {
        setTimer();
        lead(2);
        loop.advance(1000);
        assertThat(log.pending).isEmpty();
    }

    @Test
    void shouldGiveMachinesTheNewestTopicsOnly() {
        TopicsView.Topic orders = new TopicsView.Topic(new UUID(1, 1), "orders", 1, false);
        TopicsView view = new TopicsView(5, Map.of(orders.id(), orders), Map.of(orders.name(), orders));
        coordinator.topicsChanged(view);
        coordinator.topicsChanged(new TopicsView(4, Map.of(), Map.of()));
        loop.runUntilIdle();
        assertThat(machine().topics).isEqualTo(view);

        coordinator.onLeading(SHARD + 1, 1, MemoryCoordinatorLog.holding(MAX_BATCH_BYTES));
        loop.runUntilIdle();
        assertThat(machines).extracting(machine -> machine.topics).containsExactly(view, view);
    }

    private KeyValueMachine machine() {
        return machines.get(machines.size() - 1);
    }

    private void lead(int epoch) {
        coordinator.onLeading(SHARD, epoch, log);
        loop.runUntilIdle();
    }

    private void setTimer() {
        write(machine -> {
            machine.timers.set("expiry", 100, 30, () -> Step.of(List.of(new Put("expired", "")), Done.DONE));
            return Step.of(List.of(), Done.DONE);
        });
    }

    private CompletableFuture<Done> put(String key, String value) {
        return write(machine -> Step.of(List.of(new Put(key, value)), Done.DONE));
    }

    private <A> CompletableFuture<A> write(Function<KeyValueMachine, Step<A>> operation) {
        CompletableFuture<A> answer = coordinator.write(SHARD, operation);
        loop.runUntilIdle();
        return answer;
    }

    private Map<String, String> committed() {
        var answer = coordinator.read(SHARD, KeyValueMachine::at);
        loop.runUntilIdle();
        assertThat(answer).isCompleted();
        return answer.join();
    }

    private void commit() {
        log.commit();
        loop.runUntilIdle();
    }

    private void reject() {
        log.pending.remove().appending().onRefused("not enough replicas");
        loop.runUntilIdle();
    }

    private static ByteBuffer batch(String key) {
        Put put = new Put(key, "");
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, MAX_BATCH_BYTES);
        builder.tryAppend(1, put.key(), put.value(), List.of());
        return builder.build();
    }

    private static Error error(CompletableFuture<?> answer) {
        assertThat(answer).isCompletedExceptionally();
        return ((CoordinatorException)
                        answer.handle((value, failure) -> failure).join())
                .error();
    }

    private static void assertFailed(CompletableFuture<?> answer, ErrorReason reason) {
        assertThat(error(answer).getReason()).isEqualTo(reason);
    }
}
