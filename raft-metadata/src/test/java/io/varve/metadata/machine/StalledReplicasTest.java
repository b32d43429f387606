// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.balance.Goal;
import io.varve.metadata.balance.Planner;
import io.varve.metadata.command.CommandBody.ElectLeaders;
import io.varve.metadata.command.CommandBody.ElectionType;
import io.varve.metadata.command.CommandBody.PartitionToElect;
import io.varve.metadata.command.CommandBody.ResignLeadership;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** P66: the commands that follow the mark of node 2. */
class StalledReplicasTest extends ThreeNodesFixture {
    private void stallInIsrOf(Integer... isr) {
        world.create("t", List.of(1, 2, 3), Map.of("min.insync.replicas", Integer.toString(isr.length)));
        world.apply(World.alterIsr(world.image(), isr));
        world.stall(2);
    }

    @Test
    void shouldCreateWritablePartitionsWithoutTheStalledNode() {
        world.stall(2);
        world.create("t", 6, 3, Map.of());
        world.create("pairs", 6, 2, Map.of());
        assertThat(world.image().topics().all())
                .hasSize(2)
                .flatExtracting(topic -> topic.partitions())
                .allSatisfy(p -> assertThat(p.isr()).containsExactlyInAnyOrder(1, 3));
    }

    @Test
    void shouldLetTheStalledNodeLeadANewPartitionOnlyAsItsSoleReplica() {
        world.stall(2);
        world.create("t", List.of(2, 3, 1), Map.of());
        world.create("sole", List.of(2), Map.of());
        expect(3, 1, List.of(3, 1), List.of());
        assertThat(world.partition("sole").leader()).isEqualTo(2);
    }

    @Test
    void shouldElectAWorkingIsrMemberWhenTheLeaderIsFenced() {
        stallInIsrOf(1, 2, 3);
        world.fence(1);
        expect(3, 3, List.of(3), List.of(1, 2));
    }

    @Test
    void shouldReplaceAStalledLeaderWhenAnElrMemberReturns() {
        stallInIsrOf(1, 2);
        world.fence(1);
        expect(2, 2, List.of(2), List.of(1));
        world.unfence(1);
        expect(1, 3, List.of(1), List.of(2));
    }

    @Test
    void shouldNotReturnThePartitionToALeaderThatResigns() {
        stallInIsrOf(1, 2);
        world.apply(new ResignLeadership(world.ref(1), World.uuid("t"), 0, 1, "a write failed", false, false));
        expect(2, 2, List.of(2), List.of(1));
    }

    @Test
    void shouldRefuseATransferToTheStalledNode() {
        stallInIsrOf(1, 2);
        var transfer = PartitionToElect.transfer(World.uuid("t"), 0, world.ref(2));
        assertThat(world.reasonOf(new ElectLeaders(ElectionType.TRANSFER, List.of(transfer))))
                .isEqualTo(ErrorReason.ERROR_REASON_ELIGIBLE_LEADERS_NOT_AVAILABLE);
    }

    @Test
    void shouldPlanNoReplicaForTheStalledNode() {
        world.create("t", List.of(1), Map.of());
        world.create("other", List.of(3), Map.of());
        world.stall(2);
        var plan = Planner.plan(world.image(), replica -> 1, new Goal(Set.of(), Set.of(1), true, 0));
        assertThat(plan.moves().get(0).to()).containsExactly(3);
    }
}
