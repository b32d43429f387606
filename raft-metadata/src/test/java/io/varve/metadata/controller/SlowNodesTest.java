// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.BrokerHeartbeat;
import io.varve.metadata.DiskSpace;
import io.varve.metadata.LatencyReport;
import io.varve.metadata.LatencyReport.Quantiles;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.AlterReassignments;
import io.varve.metadata.command.CommandBody.ElectLeaders;
import io.varve.metadata.command.CommandBody.ElectionType;
import io.varve.metadata.command.CommandBody.PartitionToElect;
import io.varve.metadata.command.CommandBody.PartitionToMove;
import io.varve.metadata.command.CommandBody.SetSlowness;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.BrokerImage.Duty;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataRecord.BrokerRecord;
import io.varve.metadata.image.MetadataRecord.FeatureRecord;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.RecordCodec;
import io.varve.metadata.image.SlowReplicas;
import io.varve.metadata.image.Slowness;
import io.varve.metadata.image.Slowness.Cause;
import io.varve.metadata.machine.CommandCodec;
import io.varve.metadata.machine.World;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntToLongFunction;
import java.util.function.ToLongBiFunction;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Nodes 1 to 3 report their latencies, and host one partition, which node 1 leads. */
class SlowNodesTest extends ControllerOverLog {
    private static final List<Integer> NODES = List.of(1, 2, 3);

    private List<Integer> reporting = NODES;
    private int nearlyFullNode;
    private long[] diskMillis = {1, 1, 1};
    private ToLongBiFunction<Integer, Integer> linkMillis = (from, to) -> 1;
    private IntToLongFunction loopMillis = node -> 0;

    @BeforeEach
    void begin() {
        world.atLevel(FeatureRange.SLOW_NODES).create("t", NODES, Map.of());
        image = world.image();
        lead(1);
    }

    private SlowNodesTest disks(long... millis) {
        diskMillis = millis;
        return this;
    }

    private static Quantiles steady(long millis) {
        return new Quantiles(millis * MS, millis * MS);
    }

    /** Returns the nodes that are marked after this time. */
    private List<Integer> after(int seconds) {
        for (long end = now + seconds * 1000 * MS; now < end; pass(1)) {
            for (int node : reporting) {
                var links = NODES.stream()
                        .filter(to -> to != node)
                        .map(to -> new LatencyReport.Link(to, steady(linkMillis.applyAsLong(node, to))))
                        .toList();
                var report = new LatencyReport(steady(diskMillis[node - 1]), loopMillis.applyAsLong(node) * MS, links);
                heartbeat(new BrokerHeartbeat(ref(node), image.index(), false, false)
                        .withMeasurements(
                                node == nearlyFullNode ? DiskSpace.NEARLY_FULL : DiskSpace.ENOUGH,
                                Optional.of(report)));
            }
        }
        return NODES.stream().filter(node -> broker(node).isSlow()).toList();
    }

    private BrokerImage broker(int node) {
        return image.broker(node).orElseThrow();
    }

    private PartitionImage partition() {
        return partitions().get(0);
    }

    private void isr(Integer... nodes) {
        execute(World.alterIsr(image, nodes));
    }

    @Test
    void shouldMoveLeadershipOffASlowNodeUntilAMinuteAfterItsRecovery() {
        assertThat(disks(150, 1, 1).after(5)).containsExactly(1);
        assertThat(partition().leader()).isEqualTo(2);
        after(200);
        assertThat(disks(1, 1, 1).after(30)).isEmpty();
        assertThat(partition().leaderEpoch()).isEqualTo(2);
        after(60);
        assertThat(partition().leader()).isEqualTo(1);
    }

    @Test
    void shouldLeaveALeaderThatAnOperatorPlaced() {
        execute(new ElectLeaders(
                ElectionType.TRANSFER, List.of(PartitionToElect.transfer(World.uuid("t"), 0, ref(3))), true));
        assertThat(disks(1, 1, 150).after(100)).containsExactly(3);
        assertThat(partition().leader()).isEqualTo(3);
    }

    @Test
    void shouldMoveLeadershipStraightToTheOnlyFastNode() {
        disks(150, 1, 1).after(1);
        assertThat(disks(150, 150, 1).after(5)).containsExactly(1, 2);
        assertThat(partition().leadership()).isEqualTo(new PartitionImage.Leadership(3, 2));
    }

    @Test
    void shouldDoNothingWhenAllDisksBecomeSlow() {
        assertThat(disks(150, 1, 1).after(1)).isEmpty();
        assertThat(disks(300, 150, 100).after(10)).isEmpty();
    }

    @Test
    void shouldNotFlapAroundTheThreshold() {
        assertThat(disks(45, 1, 1).after(60)).isEmpty();
        assertThat(disks(55, 1, 1).after(5)).containsExactly(1);
        assertThat(disks(45, 1, 1).after(60)).containsExactly(1);
    }

    @Test
    void shouldWaitTwiceAsLongAfterEachRelapse() {
        for (int seconds : new int[] {15, 30, 60, 120, 240, 480, 480}) {
            disks(150, 1, 1).after(5);
            assertThat(disks(1, 1, 1).after(seconds - 2)).containsExactly(1);
            assertThat(after(4)).isEmpty();
        }
    }

    @Test
    void shouldKeepAMarkThroughAFailoverUntilReportsShowARecovery() {
        disks(150, 1, 1).after(5);
        lead(2);
        pass(60_000, 1, 2, 3);
        assertThat(disks(1, 1, 1).after(10)).containsExactly(1);
        assertThat(after(10)).isEmpty();
    }

    @Test
    void shouldKeepAMarkThroughARestartButNotOnANewDisk() {
        world.apply(new SetSlowness(ref(1), Optional.of(new Slowness(Cause.DISK, 2, 1, 0))));
        world.atLevel(1).restart(1, true); // The fixture's nodes register only at level 1.
        assertThat(world.image().broker(1).orElseThrow().isSlow()).isTrue();
        world.replaceDisk(1);
        assertThat(world.image().broker(1).orElseThrow().isSlow()).isFalse();
    }

    @Test
    void shouldMarkTheNodeThatAllSlowLinksShare() {
        linkMillis = (from, to) -> from == 2 || to == 2 ? 150 : 1;
        assertThat(after(60)).containsExactly(2);
        linkMillis = (from, to) -> 1;
        assertThat(after(20)).isEmpty();
    }

    @Test
    void shouldMarkOneEndOfASingleSlowLink() {
        linkMillis = (from, to) -> from != 3 && to != 3 ? 150 : 1;
        assertThat(after(60)).containsExactly(2);
    }

    @Test
    void shouldNotTakeABusyProcessForASlowLink() {
        linkMillis = (from, to) -> from == 2 || to == 2 ? 150 : 1;
        loopMillis = node -> node == 2 ? 60 : 0;
        assertThat(after(60)).isEmpty();
    }

    @Test
    void shouldNotTakeASecondDataCentreForASlowLink() {
        BrokerImage b = broker(3);
        image = image.plus(new BrokerRecord(new BrokerImage(
                3, b.epoch(), b.identity(), b.endpoints(), "far", b.features(), b.liveness(), b.damaged())));
        linkMillis = (from, to) -> from == 3 || to == 3 ? 150 : 1;
        assertThat(after(60)).isEmpty();
    }

    @Test
    void shouldEndADiskMarkAlthoughAnotherNodeIsFarAway() {
        linkMillis = (from, to) -> from == 3 || to == 3 ? 32 : 1;
        assertThat(disks(150, 1, 1).after(25)).containsExactly(1);
        assertThat(disks(1, 1, 1).after(20)).isEmpty();
    }

    @Test
    void shouldEndALinkMarkWhenTheRoundTripIsBackAtItsUsualDistance() {
        linkMillis = (from, to) -> from == 3 || to == 3 ? 150 : 1;
        assertThat(after(10)).containsExactly(3);
        linkMillis = (from, to) -> from == 3 || to == 3 ? 45 : 1;
        assertThat(after(20)).isEmpty();
    }

    @Test
    void shouldNameTheLinkWhenOnlyThatIsStillSlow() {
        disks(150, 1, 1).after(5);
        linkMillis = (from, to) -> from == 1 || to == 1 ? 150 : 1;
        disks(1, 1, 1).after(25);
        assertThat(broker(1).liveness().slowness().orElseThrow().cause()).isEqualTo(Cause.LINK);
    }

    @Test
    void shouldMarkADistantSiteOnlyWhileItIsMuchSlowerThanItHasBeen() {
        for (int node : NODES) {
            BrokerImage b = broker(node);
            image = image.plus(new BrokerRecord(new BrokerImage(
                    node,
                    b.epoch(),
                    b.identity(),
                    b.endpoints(),
                    "site-" + node,
                    b.features(),
                    b.liveness(),
                    b.damaged())));
        }
        linkMillis = (from, to) -> from == 3 || to == 3 ? 70 : 2;
        assertThat(after(60)).isEmpty();

        linkMillis = (from, to) -> from == 3 || to == 3 ? 400 : 2;
        assertThat(after(10)).containsExactly(3);
        lead(2);
        assertThat(after(60)).containsExactly(3);

        linkMillis = (from, to) -> from == 3 || to == 3 ? 70 : 2;
        assertThat(after(20)).isEmpty();
        assertThat(after(60)).isEmpty();
    }

    @Test
    void shouldSubmitNothingThatAnOlderReleaseCannotRead() {
        image = image.plus(new FeatureRecord(FeatureRange.SLOW_NODES - 1));
        disks(150, 1, 1).after(10);
        assertThat(applied).noneMatch(SetSlowness.class::isInstance);
    }

    private boolean beginsShutdown(int node) {
        heartbeat(new BrokerHeartbeat(ref(node), image.index(), true, true));
        applyAll();
        return broker(node).liveness().shuttingDown();
    }

    @Test
    void shouldDrainAStoppingNodeUntilTheSlowReplicaHasReplacedIt() {
        disks(1, 1, 150).after(5);
        isr(1, 2);
        assertThat(beginsShutdown(2)).isFalse();
        assertThat(broker(2).duty()).isEqualTo(Duty.FOLLOW);
        isr(1, 2, 3);
        assertThat(beginsShutdown(2)).isTrue();
        assertThat(partition().isr()).containsExactly(1, 3);
    }

    @Test
    void shouldLetANodeStopWhenTheSlowReplicaDoesNotJoin() {
        disks(1, 1, 150).after(5);
        isr(1, 2);
        assertThat(beginsShutdown(2)).isFalse();
        after(3);
        assertThat(beginsShutdown(2)).isTrue();
    }

    @Test
    void shouldEncodeMarksInCommandsAndRecords() {
        for (var slowness : List.of(Optional.of(new Slowness(Cause.LINK, 3, 2, 1)), Optional.<Slowness>empty())) {
            var command = MetadataCommand.unfenced(new SetSlowness(ref(1), slowness));
            var record = new BrokerRecord(broker(1).withSlowness(slowness));
            assertThat(CommandCodec.decode(CommandCodec.encode(command)))
                    .isEqualTo(new CommandCodec.Decoded.Understood(command));
            assertThat(RecordCodec.decode(RecordCodec.encode(record))).isEqualTo(record);
        }
    }

    @Test
    void shouldKeepALinkMarkWhileAHealthyNodeIsAway() {
        linkMillis = (from, to) -> from == 2 || to == 2 ? 150 : 1;
        after(5);

        reporting = List.of(1, 2);
        assertThat(after(60)).containsExactly(2);

        linkMillis = (from, to) -> 1;
        assertThat(after(20)).isEmpty();
    }

    @Test
    void shouldKeepDiskMarksWhileTheOnlyFastNodeIsAway() {
        disks(150, 150, 1).after(5);

        reporting = List.of(1, 2);

        assertThat(after(60)).containsExactly(1, 2);
    }

    @Test
    void shouldKeepAMarkWhenTheOtherDisksHaveBecomeFasterAndOneIsAway() {
        disks(900, 150, 150).after(5);

        reporting = List.of(1, 2);
        after(10);
        disks(200, 1, 1);

        for (int second = 0; second < 60; second++) {
            assertThat(after(1)).containsExactly(1);
        }
    }

    @Test
    void shouldNotCompareBusyDisksWithThoseOfNodesWithoutReplicas() {
        image = world.atLevel(1).nodes(5).atLevel(FeatureRange.SLOW_NODES).image();
        lead(2);
        reporting = List.of(1, 2, 3, 4, 5);

        assertThat(disks(150, 150, 150, 1, 1).after(10)).isEmpty();
        assertThat(disks(900, 150, 150, 1, 1).after(10)).containsExactly(1);
    }

    @Test
    void shouldNotMoveLeadershipOntoANearlyFullDisk() {
        nearlyFullNode = 3;
        disks(150, 150, 1).after(5);
        assertThat(partition().leader()).isEqualTo(1);

        nearlyFullNode = 0;
        after(2);
        assertThat(partition().leader()).isEqualTo(3);
    }

    @Test
    void shouldMoveTheNextBatchOfLeadershipsWithoutAPause() {
        for (int i = 0; i < LeaderBalance.MAX_BATCH; i++) {
            world.create("t" + i, NODES, Map.of());
        }
        world.apply(new SetSlowness(ref(1), Optional.of(new Slowness(Cause.DISK, 2, 1, 0))));
        var balance = new LeaderBalance(SESSION);

        world.apply(balance.decide(world.image(), 0).orElseThrow());

        assertThat(balance.decide(world.image(), 0).orElseThrow().partitions()).hasSize(1);
    }

    @Test
    void shouldNeedASlowReplicaOnlyForAReassignmentThatCannotEndWithoutIt() {
        disks(1, 1, 150).after(5);
        isr(1, 2);

        assertThat(neededToMoveTo(1, 2, 4)).containsExactly(4);
        assertThat(neededToMoveTo(1, 3, 4)).containsExactly(4);
        assertThat(neededToMoveTo(3)).containsExactly(3);
    }

    private List<Integer> neededToMoveTo(Integer... nodes) {
        execute(new AlterReassignments(List.of(new PartitionToMove(World.uuid("t"), 0, List.of(nodes), 0))));
        return partition().neededByMove();
    }

    @Test
    void shouldAwaitASlowReplicaOnlyWhenTheMinimumNeedsIt() {
        world.create("pair", List.of(1, 3), Map.of("min.insync.replicas", "1"));
        world.apply(new SetSlowness(ref(3), Optional.of(new Slowness(Cause.DISK, 2, 1, 0))));
        var full = world.image().partition(World.uuid("pair"), 0).orElseThrow();
        var alone = full.next(new PartitionImage.InSync(List.of(1), List.of(), List.of()), full.leadership());
        assertThat(SlowReplicas.isDispensable(world.image(), alone, 3)).isTrue();

        world.apply(new CommandBody.SetBrokerDuty(1, Duty.FOLLOW));
        assertThat(SlowReplicas.isDispensable(world.image(), alone, 3)).isFalse();
    }
}
