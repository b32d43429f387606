// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.simulation.engine.Fault;
import io.varve.simulation.engine.FaultClass;
import io.varve.simulation.engine.FaultPlan;
import io.varve.simulation.engine.Shape;
import io.varve.simulation.run.SeedResult;
import io.varve.simulation.run.SeedRun;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs three nodes, one of which is slow for 22 s, under the checks of L13. */
@Tag("slow")
class SlowNodeTest {
    private static final long SECOND = 1_000_000_000L;

    @Test
    void shouldRelieveASlowDiskAndTakeItBack() {
        run(150);
    }

    @Test
    void shouldRelieveASlowLinkAndTakeItBack() {
        run(151);
    }

    private static void run(long amount) {
        var fault = new Fault(3 * SECOND, FaultClass.SLOW_NODE, List.of(1), 22 * SECOND, amount);
        // With this seed, all nodes run the current release.
        var plan = new FaultPlan(3, new Shape(3, 3, 6, 2, 0, 25 * SECOND, 55 * SECOND), List.of(fault));

        SeedResult result = new ClusterRun().run(plan, SeedRun.Options.USUAL);

        assertThat(result.failure()).isNull();
        assertThat(result.stats().elections()).isPositive();
    }
}
