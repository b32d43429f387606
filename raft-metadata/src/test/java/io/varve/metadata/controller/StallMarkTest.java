// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.command.CommandBody.SetSlowness;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.RecordCodec;
import io.varve.metadata.image.Slowness;
import io.varve.metadata.image.Slowness.Cause;
import io.varve.metadata.machine.World;
import io.varve.metadata.progress.Findings;
import io.varve.metadata.progress.Stall;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What the controller does with its voter's findings (P66, P68). Node 1 leads the only partition. */
class StallMarkTest extends ControllerOverLog {
    private static final Slowness MARK = Slowness.ofStall(Cause.THREAD, "thread group-loop", 2_000 * MS);

    private void begin(int minIsr, Integer... replicas) {
        world.atLevel(FeatureRange.STALLS)
                .create("t", List.of(replicas), Map.of("min.insync.replicas", String.valueOf(minIsr)));
        image = world.image();
        lead(1);
    }

    private PartitionImage stall(int node) {
        core.onFindings(new Findings(Optional.of(new Stall(ref(node), MARK, false)), List.of(), List.of()), now);
        applyAll();
        return partitions().get(0);
    }

    private boolean isMarkedAfter(int seconds, Integer... recovered) {
        core.onFindings(new Findings(Optional.empty(), List.of(recovered), List.of()), now);
        pass(seconds * 1000L, 1, 2, 3, 4);
        return image.broker(1).orElseThrow().isStalled();
    }

    @Test
    void shouldMoveTheLeadershipShrinkTheIsrAndEndTheLeaseInOneEntry() {
        begin(2, 1, 2, 3);
        PartitionImage after = stall(1);
        assertThat(after.leader()).isEqualTo(2);
        assertThat(after.isr()).containsExactly(2, 3);
        assertThat(heartbeat(1).fencedIndex()).isEqualTo(image.index());
    }

    @Test
    void shouldKeepAMemberThatTheIsrNeeds() {
        begin(3, 1, 2, 3);
        PartitionImage after = stall(1);
        assertThat(after.leader()).isEqualTo(2);
        assertThat(after.isr()).containsExactly(1, 2, 3);
    }

    @Test
    void shouldReplaceALeaderThatHasRemovedItsFollowersByAReplicaWithAllCommittedRecords() {
        begin(2, 1, 2, 3);
        execute(World.alterIsr(image, 1, 3));
        execute(World.alterIsr(image, 1));
        PartitionImage after = stall(1);
        assertThat(after.leader()).isEqualTo(3);
        assertThat(after.elr()).containsExactly(1);
    }

    @Test
    void shouldLeaveTheOnlyCopyAlone() {
        begin(1, 1);
        PartitionImage before = partitions().get(0);
        assertThat(stall(1)).isEqualTo(before);
    }

    @Test
    void shouldKeepTheMarkUntilTheNodeHasWorkedForAPeriodThatDoubles() {
        begin(2, 1, 2, 3);
        stall(1);
        assertThat(isMarkedAfter(60)).isTrue();
        assertThat(core.markLeftMillis(now)).isEmpty();
        assertThat(isMarkedAfter(14, 1)).isTrue();
        assertThat(isMarkedAfter(2, 1)).isFalse();
        stall(1);
        assertThat(isMarkedAfter(29, 1)).isTrue();
        assertThat(core.markLeftMillis(now).get(1)).isBetween(500L, 1500L);
        assertThat(isMarkedAfter(2, 1)).isFalse();
    }

    @Test
    void shouldRecallARecoveredNodeWhenHalfOfTheNodesAreMarked() {
        begin(2, 1, 2, 3);
        stall(1);
        stall(2);
        assertThat(isMarkedAfter(1, 1)).isFalse();
    }

    @Test
    void shouldFenceAnUnreachableNodeAtOnceUnlessItHasSentAHeartbeatInThisTerm() {
        begin(2, 1, 2, 3);
        keepAlive(2);
        core.onFindings(new Findings(Optional.empty(), List.of(), List.of(ref(2), ref(3))), now);
        applyAll();
        assertThat(fenced()).containsExactly(3);
    }

    @Test
    void shouldSuspectItselfWhenNodesFallSilentOneHeartbeatApart() {
        begin(2, 1, 2, 3);
        pass(1000, 1, 2, 3, 4);
        pass(500, 1, 3, 4);
        pass(4500, 1, 4);
        assertThat(fenced()).isEmpty();
    }

    @Test
    void shouldRefuseTheMarkBelowItsFeatureLevel() {
        var result = world.atLevel(FeatureRange.STALLS - 1).apply(new SetSlowness(ref(1), Optional.of(MARK)));
        assertThat(result.rejection()).isPresent();
    }

    @Test
    void shouldStoreEveryCause() {
        for (Cause cause : Cause.values()) {
            Slowness mark = Slowness.ofStall(cause, "part", MS).since(7);
            assertThat(RecordCodec.slowness(RecordCodec.slowness(mark))).isEqualTo(mark);
        }
    }
}
