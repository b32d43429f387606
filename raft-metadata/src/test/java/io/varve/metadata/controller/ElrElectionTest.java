// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.command.CommandBody.ElectLeaders;
import io.varve.metadata.command.CommandBody.ElectionType;
import io.varve.metadata.command.CommandBody.PartitionToElect;
import io.varve.metadata.command.CommandBody.ReportDamage;
import io.varve.metadata.command.CommandBody.UncleanChoice;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.NodeReport;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.ReplicaReport;
import io.varve.metadata.machine.World;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Nodes 2 and 3 are the ELR of a partition without a leader (H9). */
class ElrElectionTest extends ControllerOverLog {
    private final ReplicaId replica = new ReplicaId(World.uuid("t"), 0);

    @BeforeEach
    void loseTheIsr() {
        world.create("t", List.of(2, 3, 4), Map.of("unclean.recovery", "manual"));
        world.fence(4);
        world.fence(2, 3);
        image = world.atLevel(FeatureRange.REPAIR).image();
    }

    @Test
    void shouldElectTheLongestLogWithoutANotice() {
        restart(2, false);
        restart(3, false);
        lead(1);
        report(2, 1, 99);
        assertThat(partition().hasLeader()).isFalse();
        report(3, 1, 100);

        assertThat(partition().isr()).containsExactly(3);
        assertThat(partition().leader()).isEqualTo(3);
        assertThat(partition().elr()).containsExactly(2);
        assertThat(partition().lastUncleanEpoch()).isZero();
        assertThat(image.topic("t").orElseThrow().dataLoss()).isEmpty();
        execute(World.alterIsr(image, 2, 3));
        assertThat(partition().lastKnownElr()).isEmpty();
    }

    @Test
    void shouldPreferALaterEpochToALongerLog() {
        restart(2, false);
        restart(3, false);
        lead(1);
        report(2, 1, 900);
        report(3, 2, 100);
        assertThat(partition().leader()).isEqualTo(3);
    }

    @Test
    void shouldWaitTenSecondsForAnAbsentMember() {
        restart(2, false);
        lead(1);
        report(2, 1, 99);
        pass(9_500, 1, 2);
        assertThat(partition().hasLeader()).isFalse();
        pass(1_000, 1, 2);
        assertThat(partition().leader()).isEqualTo(2);
    }

    @Test
    void shouldNotExtendTheWaitForAMemberThatOnlyRegisters() {
        restart(2, false);
        lead(1);
        pass(8_000, 1, 2);
        execute(World.registration(3, "dir3", "crashed", FeatureRange.SUPPORTED, ref(3).brokerEpoch(), false));
        pass(2_500, 1, 2);
        report(2, 1, 99);
        assertThat(partition().leader()).isEqualTo(2);
    }

    @Test
    void shouldElectAtOnceAfterAGracefulShutdown() {
        restart(2, false);
        restart(3, true);
        assertThat(partition().leader()).isEqualTo(3);
    }

    @Test
    void shouldElectAtOnceAMemberThatWasOnlyFenced() {
        world.unfence(3);
        image = world.image();
        assertThat(partition().leader()).isEqualTo(3);
    }

    @Test
    void shouldNotTakeALaterGracefulShutdownForProof() {
        world.apply(World.registration(2, "dir2", "crashed", FeatureRange.SUPPORTED, ref(2).brokerEpoch(), false));
        restart(2, true);
        assertThat(partition().hasLeader()).isFalse();
    }

    @Test
    void shouldElectTheOnlyMemberAtOnce() {
        world.apply(World.registration(3, "empty", "new", FeatureRange.SUPPORTED, 0, false));
        restart(2, false);
        assertThat(partition().leader()).isEqualTo(2);
    }

    @Test
    void shouldStopWaitingWhenTheOtherMemberLeavesTheElr() {
        restart(2, false);
        lead(1);
        execute(new ReportDamage(ref(3), List.of(replica), "bad checksum"));
        pass(200, 1, 2);
        report(2, 1, 99);
        assertThat(partition().leader()).isEqualTo(2);
    }

    @Test
    void shouldRefuseAChoiceFromBeforeTheLastChange() {
        restart(2, false);
        var reports = List.of(new NodeReport(2, ref(2).brokerEpoch(), new ReplicaReport(1, 99, 0)));
        var choice = new UncleanChoice(ref(2), partition().partitionEpoch(), reports);
        restart(3, false);
        lead(1);
        execute(new ElectLeaders(
                ElectionType.UNCLEAN, List.of(new PartitionToElect(replica.topicId(), 0, Optional.of(choice)))));
        assertThat(partition().hasLeader()).isFalse();
    }

    @Test
    void shouldElectAtOnceBelowTheFeatureLevel() {
        world.atLevel(FeatureRange.REPAIR - 1);
        restart(2, false);
        assertThat(partition().leader()).isEqualTo(2);
    }

    private void restart(int node, boolean clean) {
        long epoch = world.image().broker(node).orElseThrow().epoch();
        world.apply(World.registration(node, "dir" + node, "after" + epoch, FeatureRange.SUPPORTED, epoch, clean));
        world.unfence(node);
        image = world.image();
    }

    private void report(int node, int lastEpoch, long end) {
        core.onReplicaReport(ref(node), replica, new ReplicaAnswer.Report(new ReplicaReport(lastEpoch, end, 0)), now);
        applyAll();
    }

    private PartitionImage partition() {
        return partitions().get(0);
    }
}
