// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.varve.record.BatchFilter;
import io.varve.simulation.engine.Fault;
import io.varve.simulation.engine.FaultClass;
import io.varve.simulation.engine.FaultPlan;
import io.varve.simulation.engine.FaultPlanner;
import io.varve.simulation.engine.Shape;
import io.varve.storage.Chunk;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Simulates the whole cluster with fixed seeds and schedules. The jobs of {@code dev/check} run the campaigns. */
class SimulationTest {
    private static final long SEED_WITH_TRANSACTIONS_AND_QUEUES = 6;
    private static final int SEEDS_PER_MODE = 3;

    @Test
    void shouldKeepEveryInvariantWithOneSeed() {
        check(FaultPlanner.plan(SEED_WITH_TRANSACTIONS_AND_QUEUES, Shape.usual(SEED_WITH_TRANSACTIONS_AND_QUEUES)));
    }

    @Test
    void shouldBlameALeakedBufferOnItsOwnRunOnly() {
        FaultPlan plan = new FaultPlan(1, Shape.MQTT, List.of());
        List<Chunk> leaked = new ArrayList<>();
        Runnable leak = () -> leaked.add(Chunk.of(Unpooled.wrappedBuffer(BatchFilter.empty(0, 1, 0, 0))));
        SeedRun.Options onAnotherThread = new SeedRun.Options(
                1,
                event -> CompletableFuture.runAsync(leak, task -> new Thread(task).start())
                        .join());

        SeedResult innocent = Worlds.cluster().run(plan, onAnotherThread);
        SeedResult leaking = Worlds.cluster().run(plan, new SeedRun.Options(1, event -> leak.run()));
        leaked.forEach(Chunk::release);

        assertThat(innocent.failure()).isNull();
        assertThat(leaking.failure()).extracting(SeedResult.Failure::invariant).isEqualTo("I26");
    }

    /** Each mode has its own seeds, because a seed of the default mode may have transactions or queues too. */
    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void shouldKeepEveryInvariantAndBeDeterministic(Mode mode) throws InterruptedException {
        Campaign.Failed failed = new Campaign(Worlds.cluster(), mode::shape)
                .run(10L * mode.ordinal() + 1, SEEDS_PER_MODE, 1, tally -> {});
        assertThat(failed == null ? null : text(failed.plan(), failed.failure()))
                .isNull();
    }

    @Test
    @Tag("slow")
    void shouldKeepTheDevicesOfOtherNodesConnectedThroughARollingRestart() {
        check(new FaultPlan(
                1,
                Shape.MQTT,
                List.of(new Fault(
                        TimeUnit.SECONDS.toNanos(3),
                        FaultClass.ROLLING_RESTART,
                        List.of(1, 2, 3, 4),
                        TimeUnit.SECONDS.toNanos(1),
                        0))));
    }

    @Test
    @Tag("slow")
    void shouldKeepWhatOnceFailedWithSomeSchedule() throws IOException {
        for (String name : lines("plans.txt")) {
            check(FaultPlan.parse(resource(name)));
        }
    }

    static void check(FaultPlan plan) {
        SeedResult.Failure failure =
                Campaign.run(Worlds.cluster(), plan, SeedRun.Options.USUAL).failure();
        assertThat(failure).withFailMessage(() -> text(plan, failure)).isNull();
    }

    private static @Nullable String text(FaultPlan plan, SeedResult.@Nullable Failure failure) {
        return failure == null
                ? null
                : "seed " + plan.seed() + " step " + failure.step() + " " + failure.invariant() + ": " + failure.text()
                        + "\n" + String.join("\n", failure.lastEvents());
    }

    static List<String> lines(String name) throws IOException {
        return resource(name)
                .lines()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();
    }

    private static String resource(String name) throws IOException {
        try (InputStream in = SimulationTest.class.getResourceAsStream("/regressions/" + name)) {
            if (in == null) {
                throw new IOException("no /regressions/" + name);
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
