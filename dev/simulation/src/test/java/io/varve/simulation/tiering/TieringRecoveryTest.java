// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.tiering;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.simulation.engine.Fault;
import io.varve.simulation.engine.FaultClass;
import io.varve.simulation.engine.FaultPlan;
import io.varve.simulation.engine.Shape;
import io.varve.simulation.node.ClusterRun;
import io.varve.simulation.run.SeedResult;
import io.varve.simulation.run.SeedRun;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Schedules for the states that random tiering seeds rarely reach. */
@Tag("slow")
class TieringRecoveryTest {
    private static final int SEEDS_MAX = 400;

    @Test
    void shouldUploadACompactedTopicToANewPrefixAfterItLostUploadedRecords() {
        runUntil(
                "conflicts resolved by a new prefix",
                26,
                seed -> blackout(List.of(fault(8_998, FaultClass.DISK_SWAP, List.of(1), 100, 0))));
    }

    @Test
    void shouldRecoverTheOtherPartitionsWhenABlackoutLeavesOnlyADamagedCopy() {
        runUntil("partition recoveries exempted", 30, TieringRecoveryTest::blackoutWithBitFlips);
    }

    @Test
    void shouldRestoreTheProducerStateFromAReplicaWithAStaleHighWatermark() { // H5, I18
        runUntil("partition recoveries exempted", 233, TieringRecoveryTest::blackoutWithBitFlips);
    }

    /** Node 1 expires records while the store hangs, and the clock of the next leader is behind (O8). */
    @Test
    void shouldResumeUploadsAfterATrimToTheOffsetThatTheConflictNames() {
        List<Fault> faults = List.of(
                fault(3_000, FaultClass.WALL_JUMP, List.of(2), 0, -3_000_000),
                fault(3_000, FaultClass.WALL_JUMP, List.of(3), 0, -3_000_000),
                fault(15_000, FaultClass.CONTROLLED_RESTART, List.of(1), 500, 0));
        runUntil("conflicts resolved by a trim", 5, seed -> faults);
    }

    private static List<Fault> blackoutWithBitFlips(long seed) {
        return blackout(LongStream.range(0, 6)
                .mapToObj(flip -> fault(8_999, FaultClass.BIT_ROT, List.of(1), 0, seed * 1_000 + flip * 7))
                .toList());
    }

    /** Node 1 flushes for longest, so it has the most records when these faults hit it. */
    private static List<Fault> blackout(List<Fault> justBefore) {
        List<Fault> faults = new ArrayList<>();
        for (int node = 1; node <= 3; node++) {
            long fromMillis = node == 1 ? 8_500 : 7_000;
            faults.add(fault(fromMillis, FaultClass.FLUSH_STALL, List.of(node), 9_001 - fromMillis, 0));
        }
        faults.addAll(justBefore);
        faults.add(fault(9_000, FaultClass.POWER_LOSS, List.of(1, 2, 3), 100, 0));
        return faults;
    }

    private static Fault fault(long atMillis, FaultClass what, List<Integer> nodes, long millis, long amount) {
        return new Fault(MILLISECONDS.toNanos(atMillis), what, nodes, MILLISECONDS.toNanos(millis), amount);
    }

    /** The first seed reaches the event. Later ones run only if a change of the code has shifted the random draws. */
    private static void runUntil(String event, long firstSeed, LongFunction<List<Fault>> faults) {
        for (long seed = firstSeed; seed < firstSeed + SEEDS_MAX; seed++) {
            FaultPlan plan = new FaultPlan(seed, Shape.TIERING, faults.apply(seed));
            SeedResult result = new ClusterRun().run(plan, SeedRun.Options.USUAL);
            assertThat(result.failure()).as(plan.toText()).isNull();
            if (result.stats().traffic().counts().values().stream().anyMatch(counts -> counts.containsKey(event))) {
                return;
            }
        }
        throw new AssertionError("none of " + SEEDS_MAX + " seeds has counted '" + event + "'");
    }
}
