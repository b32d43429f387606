// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.coordinator.core.CoordinatorMemory;
import io.varve.coordinator.core.Done;
import io.varve.coordinator.core.Step;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CoordinatorLoopsTest {
    private static final int LOOPS = 4;
    private static final int FIRST = 0;
    private static final int LAST = 15;

    private final ManualLoops loops = new ManualLoops(LOOPS);
    private final StateMemory pool = new StateMemory(32_000);
    private final CoordinatorLoops<Coordinator<KeyValueMachine>> parts = new CoordinatorLoops<>(
            loops,
            new CoordinatorMemory(pool, StateShare.GROUPS),
            (index, loop, memory) -> new Coordinator<>(
                    new CoordinatorTopic("__values", 16, "value"),
                    (shard, timers) -> new KeyValueMachine(timers),
                    memory,
                    loop,
                    () -> {},
                    isolation -> {},
                    (doing, cause) -> {
                        throw new AssertionError(doing, cause);
                    }),
            part -> part);

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    void shouldUseEveryLoopOfANodeThatLeadsEveryNthShard(int nodes) {
        assertThat(IntStream.iterate(0, shard -> shard <= LAST, shard -> shard + nodes)
                        .map(parts::indexOf)
                        .distinct())
                .hasSize(LOOPS);
    }

    @Test
    void shouldServeAShardWhileAnotherShardsLoopIsStuck() {
        lead(FIRST);
        lead(LAST);

        CompletableFuture<Done> stuck = put(FIRST);
        CompletableFuture<Done> served = put(LAST);
        loops.get(LOOPS - 1).runUntilIdle();

        assertThat(stuck).isNotDone();
        assertThat(served).isCompleted();
    }

    @Test
    void shouldReserveMemoryByTheShardsThatAllLoopsLead() {
        parts.onHosting(3, 3);
        lead(FIRST);
        var unused = put(FIRST);
        loops.runUntilIdle();
        assertThat(pool.reservedBytes()).isEqualTo(2000);

        lead(LAST);
        assertThat(pool.reservedBytes()).isEqualTo(500);

        parts.onLeadingEnded(LAST, 1);
        loops.runUntilIdle();
        assertThat(pool.reservedBytes()).isEqualTo(2000);
    }

    @Test
    void shouldRefuseOperationsOnEveryLoopOfAnIsolatedNode() {
        lead(FIRST);
        lead(LAST);

        parts.onIsolated(true);
        List<CompletableFuture<Done>> writes = List.of(put(FIRST), put(LAST));
        loops.runUntilIdle();

        assertThat(writes).allMatch(CompletableFuture::isCompletedExceptionally);
    }

    private void lead(int shard) {
        parts.onLeading(shard, 1, new MemoryCoordinatorLog(1 << 20));
        loops.runUntilIdle();
    }

    private CompletableFuture<Done> put(int shard) {
        return parts.of(shard).write(shard, machine -> Step.of(List.of(new KeyValueMachine.Put("a", "1")), Done.DONE));
    }
}
