// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.ExitStatus;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.PlanScrubResponse;
import io.varve.proto.v1.ScrubStepRequest;
import io.varve.proto.v1.ScrubStepResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class ScrubRunTest {

    private final List<ScrubStepRequest> requests = new ArrayList<>();
    private int holesOpen = 1;

    @Test
    void shouldEndAtTheFirstLogEndOffsetAlthoughProducersAreFaster() {
        ScrubRun run = scrub(step -> sound(step).setFinished(false).setLogEndOffset(30 + 2 * step.getOffset()));

        assertThat(requests)
                .filteredOn(step -> step.getNodeId() == 1 && step.getPartition() == 0)
                .extracting(ScrubStepRequest::getOffset)
                .containsExactly(0L, 10L, 20L, Long.MAX_VALUE);
        assertThat(ClusterScrub.status(run.report())).isEqualTo(ExitStatus.OK);
        assertThat(ClusterScrub.render(run.report())).contains("4 replicas", "no damage");
    }

    @Test
    void shouldFailUntilTheHolesThatItFoundAreRepaired() {
        ScrubRun run = scrub(step -> step.getNodeId() == 2 && step.getPartition() == 1
                ? sound(step)
                        .setHolesFound(step.getOffset() == 0 ? holesOpen : 0)
                        .setHolesOpen(holesOpen)
                : sound(step));

        assertThat(run.refreshHoles()).isEqualTo(1);
        assertThat(ClusterScrub.status(run.report())).isEqualTo(ExitStatus.UNHEALTHY);

        holesOpen = 0;

        assertThat(run.refreshHoles()).isZero();
        assertThat(ClusterScrub.status(run.report())).isEqualTo(ExitStatus.OK);
        assertThat(ClusterScrub.render(run.report())).containsPattern("orders:1 +2 +1 +0 +repaired");
    }

    @Test
    void shouldNotTakeAHoleThatTheNodeHasNotRecordedYetForRepaired() {
        ScrubRun run = scrub(step -> sound(step).setHolesFound(step.getOffset() == 10 ? 1 : 0));

        assertThat(run.refreshHoles()).isEqualTo(4);
        assertThat(ClusterScrub.status(run.report())).isEqualTo(ExitStatus.UNHEALTHY);
    }

    @Test
    void shouldAskASilentNodeOnceAndScrubTheOthers() {
        var silent = Error.newBuilder().setReason(ErrorReason.ERROR_REASON_NETWORK_EXCEPTION);
        ScrubRun run = scrub(
                step -> step.getNodeId() == 1 ? ScrubStepResponse.newBuilder().setError(silent) : sound(step));

        assertThat(requests).filteredOn(step -> step.getNodeId() == 1).hasSize(1);
        assertThat(run.report().getScrubbedReplicas()).isEqualTo(2);
        assertThat(run.report().getFindingsCount()).isEqualTo(2);
        assertThat(ClusterScrub.status(run.report())).isEqualTo(ExitStatus.PARTIAL);
    }

    private static ScrubStepResponse.Builder sound(ScrubStepRequest step) {
        return ScrubStepResponse.newBuilder()
                .setNextOffset(Math.min(step.getOffset(), 20) + 10)
                .setFinished(step.getOffset() >= 20)
                .setLogEndOffset(30);
    }

    /** Scrubs two partitions on two nodes. */
    private ScrubRun scrub(Function<ScrubStepRequest, ScrubStepResponse.Builder> nodes) {
        var plan = PlanScrubResponse.newBuilder();
        for (int node = 1; node <= 2; node++) {
            plan.addTopicsBuilder().setTopic("orders").setNodeId(node).addAllPartitions(List.of(0, 1));
        }
        var run = new ScrubRun(plan.build(), step -> {
            requests.add(step);
            return nodes.apply(step).build();
        });
        run.start(Runnable::run).join();
        return run;
    }
}
