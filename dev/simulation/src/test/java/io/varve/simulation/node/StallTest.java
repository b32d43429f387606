// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.simulation.engine.Fault;
import io.varve.simulation.engine.FaultClass;
import io.varve.simulation.engine.FaultPlan;
import io.varve.simulation.engine.Shape;
import io.varve.simulation.engine.StallKind;
import io.varve.simulation.run.SeedResult;
import io.varve.simulation.run.SeedRun;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Gives the controller of three nodes a lasting fault, under the checks of L17 and L18. */
class StallTest {
    private static final long SECOND = 1_000_000_000L;

    @Test
    void shouldResumeWritesWhileTheDisksOfTheControllerHang() {
        assertThat(run(StallKind.BOTH_DISKS))
                .contains("controllers replaced", "nodes marked", "sole replicas kept by a marked node");
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void shouldOutlastEveryKindOfFault(StallKind kind) {
        assertThat(run(kind)).contains(kind.name());
    }

    private static Set<String> run(StallKind kind) {
        var extras = new Shape.Extras(0, false, false, false, false, false, false, true, false, false, false);
        var shape = new Shape(3, 3, 2, 1, 0, 13 * SECOND, 70 * SECOND, extras);
        var fault = new Fault(5 * SECOND, FaultClass.STALL, List.of(1, 2), 8 * SECOND, kind.ordinal());
        FaultPlan saved = FaultPlan.parse(new FaultPlan(1, shape, List.of(fault)).toText());

        SeedResult result = new ClusterRun().run(saved, SeedRun.Options.USUAL);

        assertThat(result.failure()).isNull();
        return result.stats()
                .traffic()
                .counts()
                .getOrDefault("stalls", Map.of())
                .keySet();
    }
}
