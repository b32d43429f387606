// SPDX-License-Identifier: Apache-2.0
package io.varve.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntToDoubleFunction;
import org.junit.jupiter.api.Test;

class ResourceTest {
    private final List<String> output = new ArrayList<>();
    private IntToDoubleFunction store = minute -> 50;

    @Test
    void shouldFailAnHourInWhichAResourceKeepsGrowing() {
        assertThat(judge(60, minute -> 72 + minute / 3.0))
                .containsExactly("direct memory in MiB of node 1: STILL GROWING");
    }

    @Test
    void shouldAcceptGrowthInTheFirstHalfAndTheDipOfARestart() {
        assertThat(judge(60, minute -> minute == 40 ? 0 : 72 + Math.min(minute, 30)))
                .isEmpty();
    }

    @Test
    void shouldFailAnHourWhoseLastQuarterWasNotMeasured() {
        assertThat(judge(60, minute -> minute < 45 ? 72 : Double.NaN))
                .containsExactly("direct memory in MiB of node 1: TOO FEW SAMPLES");
    }

    @Test
    void shouldSayThatAShorterRunIsNotJudged() {
        assertThat(judge(59, minute -> 72 + minute)).isEmpty();
        assertThat(output).singleElement().asString().contains("too short", "60 minutes");
    }

    @Test
    void shouldAcceptARestartedNodeWhoseLivesAreAllAlike() {
        for (int phase = 0; phase < 9; phase++) {
            int shift = phase;
            assertThat(judge(90, minute -> 105, minute -> 30 + 8 * ((minute + shift) % 9)))
                    .isEmpty();
        }
    }

    @Test
    void shouldFailARestartedNodeThatNeedsMoreInEachLife() {
        assertThat(judge(90, minute -> 105, minute -> Math.min(90, 30 + 20 * (minute % 9)) + minute / 2.0))
                .containsExactly("direct memory in MiB of node 2: STILL GROWING");
    }

    @Test
    void shouldFailAGrowingRemoteStoreOnceForAllNodes() {
        store = minute -> 50 + minute / 4.0;

        assertThat(judge(90, minute -> 105)).containsExactly("remote store in MiB of all nodes: STILL GROWING");
    }

    private List<String> judge(int minutes, IntToDoubleFunction directMemory) {
        return judge(minutes, directMemory, minute -> 72);
    }

    private List<String> judge(int minutes, IntToDoubleFunction directMemory, IntToDoubleFunction ofRestartedNode) {
        Charts charts = new Charts();
        for (int minute = 0; minute <= minutes; minute++) {
            for (Resource resource : Resource.values()) {
                boolean varies = resource == Resource.DIRECT;
                charts.add(resource.title(), "node 1", 60L * minute, varies ? directMemory.applyAsDouble(minute) : 50);
                charts.add(
                        resource.title(), "node 2", 60L * minute, varies ? ofRestartedNode.applyAsDouble(minute) : 50);
            }
            charts.add(Resource.STORE.title(), Resource.ALL_NODES, 60L * minute, store.applyAsDouble(minute));
        }
        return Resource.judge(charts, List.of("node 1", "node 2"), 60L * minutes, output::add);
    }
}
