// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.run;

import io.varve.simulation.engine.FaultPlanner;
import io.varve.simulation.engine.Shape;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Replays every seed that has failed. */
@Tag("release")
class RegressionSeedsTest {
    static List<String> seeds() throws IOException {
        return SimulationTest.lines("seeds.txt");
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldKeepEveryInvariantWithASeedThatOnceFailed(String line) {
        long seed = Long.parseLong(line.split(" ", 2)[0]);
        Shape shape = switch (line.substring(line.lastIndexOf(' ') + 1)) {
            case "healing" -> Shape.HEALING;
            case "mirroring" -> Shape.MIRRORING;
            case "tiering" -> Shape.TIERING;
            case "combined" -> Shape.COMBINED;
            case "stalls" -> Shape.forStall(seed);
            case "small-disks" -> Shape.withSmallDisks(seed);
            case "damage" -> Shape.withDamage(seed);
            case "clocks" -> Shape.withClocks(seed);
            case "mqtt" -> Shape.MQTT;
            default ->
                Shape.USUAL.withTransactions(line.contains(" transactions")).withQueues(line.endsWith(" queues"));
        };
        SimulationTest.check(FaultPlanner.plan(seed, shape));
    }
}
