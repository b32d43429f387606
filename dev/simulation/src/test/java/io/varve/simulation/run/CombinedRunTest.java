// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.run;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.simulation.engine.FaultPlan;
import io.varve.simulation.engine.Shape;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class CombinedRunTest {
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final List<Shape> shapes = new ArrayList<>();

    @Test
    @Tag("slow")
    void shouldQueueAndHealTheTopicsThatAreTieredAndMirrored() {
        assertThat(run(Worlds.cluster(), "--combined", "--seeds=3"))
                .as("%s", output)
                .isZero();

        assertThat(output.toString(UTF_8))
                .contains(
                        "reads of tiered mirrors",
                        "remote reads of",
                        "new replicas of tiered",
                        "new replicas of __queue_state");
    }

    @Test
    void shouldCombineTheSingleOptions() {
        run(this::note, "--seed=1", "--tiering", "--mirroring", "--queues", "--healing");
        run(this::note, "--seed=1", "--tiering", "--queues");

        assertThat(shapes).containsExactly(Shape.COMBINED, Shape.TIERING.withQueues(true));
    }

    @Test
    void shouldRefuseOptionsThatCannotBeCombined() {
        assertThat(run(this::note, "--combined", "--mqtt")).isEqualTo(2);
        assertThat(run(this::note, "--tiering", "--transactions")).isEqualTo(2);
        assertThat(run(this::note, "--stalls", "--queues")).isEqualTo(2);
    }

    private SeedResult note(FaultPlan plan, SeedRun.Options options) {
        shapes.add(plan.shape());
        return new SeedResult(
                null,
                new SeedResult.Stats(1, 1, SeedResult.Traffic.NONE, 0, 0, SeedResult.Pressure.NONE, false, Map.of()),
                0);
    }

    private int run(SeedRun world, String... options) {
        return new CommandLine(new SimMain(world, new PrintStream(output, true, UTF_8))).execute(options);
    }
}
