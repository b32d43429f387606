// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.simulation.engine.Fault;
import io.varve.simulation.engine.FaultClass;
import io.varve.simulation.engine.FaultPlan;
import io.varve.simulation.engine.FaultPlanner;
import io.varve.simulation.engine.Shape;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates the whole cluster. The quick tier runs the first seeds. The slow tier goes on up to seed {@code -Dvarve.simulation.seeds}, for at most {@code
 * -Dvarve.simulation.seconds}, and runs everything that once failed.
 */
class SimulationTest {
    private static final long QUICK_SEEDS = 8;
    private static final long QUICK_MQTT_SEEDS = 4;
    private static final long QUICK_HEALING_SEEDS = 6;
    private static final long QUICK_MIRRORING_SEEDS = 6;
    private static final long QUICK_TIERING_SEEDS = 6;
    private static final int SEEDS_AT_A_TIME = 20;
    private static final int THREADS = 2;

    private final SeedRun world = Worlds.cluster();

    @Test
    void shouldKeepEveryInvariantWithTheFirstSeeds() throws InterruptedException {
        runSeeds(Shape::usual, 1, QUICK_SEEDS);
    }

    @Test
    void shouldKeepTheInvariantsOfMqttWithTheFirstSeeds() throws InterruptedException {
        runSeeds(seed -> Shape.MQTT, 1, QUICK_MQTT_SEEDS);
    }

    @Test
    void shouldHealAfterALostAndAnAddedNodeWithTheFirstSeeds() throws InterruptedException {
        runSeeds(seed -> Shape.HEALING, 1, QUICK_HEALING_SEEDS);
    }

    @Test
    void shouldKeepTheInvariantsOfMirroringWithTheFirstSeeds() throws InterruptedException {
        runSeeds(seed -> Shape.MIRRORING, 1, QUICK_MIRRORING_SEEDS);
    }

    @Test
    @Tag("slow")
    void shouldKeepTheInvariantsOfMirroringWithFurtherSeeds() throws InterruptedException {
        runSeeds(seed -> Shape.MIRRORING, QUICK_MIRRORING_SEEDS + 1, SEEDS_AT_A_TIME);
    }

    @Test
    void shouldKeepTheInvariantsOfTieringWithTheFirstSeeds() throws InterruptedException {
        runSeeds(seed -> Shape.TIERING, 1, QUICK_TIERING_SEEDS);
    }

    @Test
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
    void shouldKeepTheInvariantsOfMqttWithFurtherSeeds() throws InterruptedException {
        runSeeds(seed -> Shape.MQTT, QUICK_MQTT_SEEDS + 1, SEEDS_AT_A_TIME);
    }

    @Test
    @Tag("slow")
    void shouldKeepEveryInvariantWhateverGoesWrong() throws InterruptedException {
        runSeeds(Shape::usual, QUICK_SEEDS + 1, Long.getLong("varve.simulation.seeds", 120) - QUICK_SEEDS);
    }

    private void runSeeds(LongFunction<Shape> shapes, long first, long seeds) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(Long.getLong("varve.simulation.seconds", 60));
        Campaign campaign = new Campaign(world, shapes);
        Campaign.Failed failed = null;
        for (long done = 0; done < seeds && failed == null && System.nanoTime() < deadline; done += SEEDS_AT_A_TIME) {
            failed = campaign.run(first + done, Math.min(SEEDS_AT_A_TIME, seeds - done), THREADS, tally -> {});
            System.out.println(campaign.tally().progress(seeds));
        }
        campaign.tally().report().forEach(System.out::println);
        assertThat(failed == null ? null : text(failed.plan(), failed.failure()))
                .isNull();
    }

    @Test
    @Tag("slow")
    void shouldKeepWhatOnceFailedWithSomeSeed() throws IOException {
        for (String line : lines("seeds.txt")) {
            Shape shape = switch (line.substring(line.lastIndexOf(' ') + 1)) {
                case "healing" -> Shape.HEALING;
                case "mirroring" -> Shape.MIRRORING;
                case "tiering" -> Shape.TIERING;
                case "mqtt" -> Shape.MQTT;
                default ->
                    Shape.USUAL.withTransactions(line.contains(" transactions")).withQueues(line.endsWith(" queues"));
            };
            check(FaultPlanner.plan(Long.parseLong(line.split(" ", 2)[0]), shape));
        }
    }

    @Test
    @Tag("slow")
    void shouldKeepWhatOnceFailedWithSomeSchedule() throws IOException {
        for (String name : lines("plans.txt")) {
            check(FaultPlan.parse(resource(name)));
        }
    }

    private void check(FaultPlan plan) {
        SeedResult.Failure failure =
                Campaign.run(world, plan, SeedRun.Options.USUAL).failure();
        assertThat(failure).withFailMessage(() -> text(plan, failure)).isNull();
    }

    private static @Nullable String text(FaultPlan plan, SeedResult.@Nullable Failure failure) {
        return failure == null
                ? null
                : "seed " + plan.seed() + " step " + failure.step() + " " + failure.invariant() + ": " + failure.text()
                        + "\n" + String.join("\n", failure.lastEvents());
    }

    private static List<String> lines(String name) throws IOException {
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
