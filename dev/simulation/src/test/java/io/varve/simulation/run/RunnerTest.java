// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.simulation.engine.FaultClass;
import io.varve.simulation.engine.FaultPlan;
import io.varve.simulation.engine.FaultPlanner;
import io.varve.simulation.engine.Shape;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class RunnerTest {
    private final SeedRun toy = new ToyWorld(false);

    private static int sim(SeedRun world, ByteArrayOutputStream out, String... args) {
        PrintStream printer = new PrintStream(out, true, StandardCharsets.UTF_8);
        return new CommandLine(new SimMain(world, printer)).execute(args);
    }

    @Test
    void shouldRunSeedsAndSayWhatTheyDid() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        assertThat(sim(toy, out, "--seeds", "4", "--threads", "2"))
                .as("%s", out)
                .isZero();
        assertThat(out.toString(StandardCharsets.UTF_8))
                .contains("4 seeds in", "median of a seed", "faults per 100 seeds");
    }

    @Test
    void shouldGiveOneSeedInFourTransactionsUnlessAnOptionDecides() {
        assertThat(seedsWithTransactions("--seeds", "7")).containsExactly(2L, 6L);
        assertThat(seedsWithTransactions("--seed", "6")).containsExactly(6L);
        assertThat(seedsWithTransactions("--seeds", "3", "--transactions")).containsExactly(1L, 1L, 2L, 3L);
        assertThat(seedsWithTransactions("--seeds", "3", "--no-transactions")).isEmpty();
    }

    private List<Long> seedsWithTransactions(String... args) {
        List<Long> seeds = new ArrayList<>();
        SeedRun recording = (plan, options) -> {
            if (plan.shape().transactions()) {
                seeds.add(plan.seed());
            }
            return toy.run(plan, new SeedRun.Options(1, null));
        };
        assertThat(sim(recording, new ByteArrayOutputStream(), args)).isZero();
        return seeds;
    }

    @Test
    void shouldGiveTheSameTraceForTheSameSeed() {
        for (long seed = 0; seed < 3; seed++) {
            var plan = FaultPlanner.plan(seed, Shape.USUAL);
            assertThat(toy.run(plan, SeedRun.Options.USUAL))
                    .as("seed %d", seed)
                    .isEqualTo(toy.run(plan, SeedRun.Options.USUAL));
        }
    }

    @Test
    @Tag("slow")
    void shouldMakeEveryFaultHappen() throws InterruptedException {
        Campaign campaign = new Campaign(toy, Shape::usual);
        assertThat(campaign.run(1, 100, 1, tally -> {})).isNull();
        assertThat(campaign.tally().report()).noneMatch(line -> line.contains("never happened"));
    }

    @Test
    void shouldNoticeWhenTwoRunsOfASeedDiffer() throws InterruptedException {
        AtomicLong hash = new AtomicLong();
        SeedRun moody = (plan, options) -> new SeedResult(
                null,
                new SeedResult.Stats(1, 1, SeedResult.Traffic.NONE, 0, 0, SeedResult.Pressure.NONE, false, Map.of()),
                hash.incrementAndGet());
        Campaign.Failed failed = new Campaign(moody, Shape::usual).run(7, 1, 1, tally -> {});
        assertThat(Objects.requireNonNull(failed).failure().invariant()).isEqualTo("DETERMINISM");
        assertThat(Objects.requireNonNull(failed).plan().seed()).isEqualTo(7);
    }

    @Test
    void shouldRepeatTheFirstSeedAndEveryFiftieth() {
        assertThat(seedsWithTransactions("--from", "48", "--seeds", "4", "--transactions"))
                .containsExactly(48L, 48L, 49L, 50L, 50L, 51L);
    }

    @Test
    void shouldTakeAnExceptionForAFailureOfTheSeed() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        int status = sim(
                (plan, options) -> {
                    throw new IllegalStateException("broken");
                },
                out,
                "--seeds",
                "3");
        assertThat(status).isEqualTo(1);
        assertThat(out.toString(StandardCharsets.UTF_8)).contains("FAILED: seed 1", "EXCEPTION", "broken");
    }

    @Test
    void shouldListEveryFailedSeedWhenItKeepsGoing() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        SeedRun failsEvenSeeds = (plan, options) -> {
            SeedResult result = toy.run(plan, new SeedRun.Options(1, null));
            return plan.seed() % 2 == 0 ? result.failed("I46", "a message is lost") : result;
        };
        assertThat(sim(failsEvenSeeds, out, "--seeds", "5", "--keep-going")).isEqualTo(1);
        assertThat(out.toString(StandardCharsets.UTF_8))
                .contains("seed 2 failed: a message is lost", "5 seeds in", "failed seeds: [2, 4]");
    }

    @Test
    void shouldReadASavedScheduleWithMqtt() {
        FaultPlan plan = FaultPlanner.plan(1, Shape.MQTT);
        assertThat(FaultPlan.parse(plan.toText())).isEqualTo(plan);
    }

    @Test
    @Tag("slow")
    void shouldShrinkAPlanToTheFaultsThatMatter() throws InterruptedException {
        SeedRun broken = new ToyWorld(true);
        Campaign.Failed failed = new Campaign(broken, Shape::usual).run(1, 200, 1, tally -> {});
        List<String> log = new ArrayList<>();
        Campaign.Failed small = new Shrinker(broken, Objects.requireNonNull(failed), 300, log::add).shrink();
        assertThat(small.failure().invariant()).isEqualTo("I3");
        assertThat(small.plan().faults()).as("%s", log).hasSize(2);
        // Both of these begin with a crash, and the power can be lost in several ways.
        assertThat(small.plan().classes()).containsAnyOf(FaultClass.CRASH, FaultClass.QUORUM_LOSS);
        assertThat(small.plan().shape().partitions()).isEqualTo(1);
        assertThat(broken.run(small.plan(), SeedRun.Options.USUAL).isOk()).isFalse();
        assertThat(toy.run(small.plan(), SeedRun.Options.USUAL).isOk()).isTrue();
    }
}
