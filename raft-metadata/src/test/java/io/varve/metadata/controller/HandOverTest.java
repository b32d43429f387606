// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.BrokerHeartbeat;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.image.NodeReport;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.ReplicaReport;
import io.varve.metadata.machine.World;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Covers controlled shutdowns, failed disks and unclean recovery. */
class HandOverTest extends ControllerOverLog {
    @Test
    void shouldLetNodeStopOnceOthersLeadAndAllKnow() {
        world.create("t", 4, 3, Map.of());
        image = world.image();
        lead(1);
        int node = 2;
        assertThat(mayStop(node)).isFalse();
        applyAll();
        assertThat(image.broker(node).orElseThrow().eligible()).isFalse();
        assertThat(partitions()).noneMatch(p -> p.leader() == node || p.isr().contains(node));
        // No other node has reported that index yet.
        assertThat(mayStop(node)).isFalse();
        List.of(1, 3, 4).forEach(this::heartbeat);
        assertThat(mayStop(node)).isTrue();
        assertThat(count(CommandBody.BeginShutdown.class)).isEqualTo(1);
    }

    @Test
    void shouldLetNodeStopWithoutWaitingForAStalledNode() {
        world.create("t", List.of(2, 3, 4), Map.of());
        world.create("pair", List.of(2, 3), Map.of("min.insync.replicas", "1"));
        world.stall(3);
        image = world.image();
        lead(1);
        mayStop(2);
        applyAll();
        List.of(1, 4).forEach(this::heartbeat);
        assertThat(mayStop(2)).isTrue();
    }

    @Test
    void shouldLetSoleReplicaStopWithoutSuccessor() {
        world.create("t", 1, 1, Map.of());
        image = world.image();
        lead(1);
        int node = partitions().get(0).leader();
        mayStop(node);
        applyAll();
        List.of(1, 2, 3, 4).forEach(this::heartbeat);
        assertThat(mayStop(node)).isTrue();
        assertThat(partitions().get(0).leader()).isEqualTo(node);
    }

    @Test
    void shouldTakeDirectoryOfflineAndKeepNodeFenced() {
        lead(1);
        heartbeat(new BrokerHeartbeat(ref(2), image.index(), false, false, true, false));
        applyAll();
        assertThat(fenced()).containsExactly(2);
        heartbeat(2);
        applyAll();
        assertThat(fenced()).containsExactly(2);
    }

    /** Asks for a shutdown, and returns whether the controller grants it. */
    private boolean mayStop(int node) {
        return heartbeat(new BrokerHeartbeat(ref(node), image.index(), false, true))
                .mayStop();
    }

    /** Creates a partition on nodes 1 to 3, and empties its ISR and ELR. */
    private void emptyIsrAndElr(Map<String, String> configs) {
        var all = new TreeMap<>(configs);
        all.put("durability", "written");
        world.create("t", List.of(1, 2, 3), all);
        world.fence(1);
        world.fence(2);
        world.restart(3, false);
        world.unfence(3);
        world.restart(2, false);
        image = world.image();
        assertThat(partitions().get(0).lastKnownElr()).containsExactly(2, 3);
    }

    /** Empties the ISR and ELR, and lets node 2 return, so that nodes 2 and 3 are asked for their logs. */
    private void askLastMembers() {
        emptyIsrAndElr(Map.of());
        lead(1);
        heartbeat(2);
        applyAll();
        pass(500, 1, 2, 3, 4);
    }

    private final ReplicaId replica = new ReplicaId(World.uuid("t"), 0);

    private void report(int id, int lastEpoch, long end, long highWatermark) {
        core.onReplicaReport(
                ref(id), replica, new ReplicaAnswer.Report(new ReplicaReport(lastEpoch, end, highWatermark)), now);
        applyAll();
    }

    @Test
    void shouldElectTheLongestLogOnceTheLastKnownElrIsBack() {
        emptyIsrAndElr(Map.of());
        lead(1);
        pass(1_000, 1, 2, 3, 4);
        assertThat(asked).isEmpty(); // node 2 is waited for
        heartbeat(2);
        applyAll();
        pass(500, 1, 2, 3, 4);
        assertThat(asked).containsExactlyInAnyOrder(ref(2), ref(3));
        report(2, 3, 100, 120);
        assertThat(partitions().get(0).hasLeader()).isFalse();
        core.onReplicaReport(ref(3), replica, new ReplicaAnswer.Unreachable(), now);
        pass(1_500, 1, 2, 3, 4);
        assertThat(asked.stream().filter(ref(3)::equals)).hasSizeGreaterThan(1);
        report(3, 3, 110, 90);
        var p = partitions().get(0);
        assertThat(p.leader()).isEqualTo(3);
        assertThat(p.lastUncleanEpoch()).isEqualTo(p.leaderEpoch());
    }

    /** Nodes 2 and 3 were the last complete replicas of a flushed topic, and report from other disks. Node 4 is down. */
    private void loseTwoDisks(Map<String, String> configs) {
        world.create("t", List.of(4, 2, 3), configs);
        List.of(4, 2, 3).forEach(world::fence);
        for (int node : List.of(2, 3)) {
            world.replaceDisk(node);
            world.unfence(node);
        }
        image = world.image();
        assertThat(partitions().get(0).lastKnownElr()).containsExactly(2, 3);
        lead(1);
        pass(500, 1, 2, 3);
        report(2, 1, 50, 50);
        report(3, 0, 0, 0);
        pass(30_000, 1, 2, 3);
    }

    @Test
    void shouldWaitForAMissingReplicaOfAFlushedTopicAndElectItWhenItReturns() { // P31
        loseTwoDisks(Map.of());
        assertThat(partitions().get(0).hasLeader()).isFalse();

        heartbeat(4);
        applyAll();
        pass(30_000, 1, 2, 3, 4);
        assertThat(partitions().get(0).hasLeader()).as("it has not reported").isFalse();
        List.of(2, 3).forEach(node -> report(node, 1, 50, 50));
        report(4, 1, 100, 100);

        assertThat(partitions().get(0).leader()).isEqualTo(4);
    }

    @Test
    void shouldNotWaitForAMissingReplicaWithBalancedRecovery() { // P31
        loseTwoDisks(Map.of("unclean.recovery", "balanced"));
        assertThat(partitions().get(0).leader()).isEqualTo(2);
    }

    @Test
    void shouldPreferLaterEpochToLongerLog() {
        askLastMembers();
        report(3, 3, 900, 0);
        report(2, 4, 5, 0);
        assertThat(partitions().get(0).leader()).isEqualTo(2);
    }

    @Test
    void shouldPreferLogThatWasResetToOneThatEndsBelowIt() {
        askLastMembers();
        report(2, 1, 116, 116);
        report(3, 0, 121, 121);
        assertThat(partitions().get(0).leader()).isEqualTo(3);
    }

    @Test
    void shouldPreferRecordsToLogThatWasResetToTheirEnd() {
        askLastMembers();
        report(2, 0, 121, 121);
        report(3, 1, 121, 116);
        assertThat(partitions().get(0).leader()).isEqualTo(3);
    }

    @Test
    void shouldPreferRecordsSinceAnUncleanElectionToLogThatWasReset() {
        askLastMembers();
        report(2, 1, 100, 100);
        report(3, 1, 90, 90);
        var p = partitions().get(0);
        var reports = List.of(
                new NodeReport(1, 1, new ReplicaReport(0, 121, 121)),
                new NodeReport(2, 2, new ReplicaReport(p.lastUncleanEpoch(), 116, 116)));
        assertThat(p.lastUncleanEpoch()).isPositive();
        assertThat(NodeReport.comparable(p, reports)).isEqualTo(reports);
    }

    @Test
    void shouldAskAgainAfterFailoverAndRestart() {
        askLastMembers();
        report(3, 3, 900, 0);
        core.onNotLeader();
        asked.clear();
        lead(3);
        assertThat(asked).containsExactlyInAnyOrder(ref(2), ref(3));
        report(3, 3, 900, 0);
        // A report from an earlier registration is ignored.
        core.onReplicaReport(new BrokerRef(2, 1), replica, new ReplicaAnswer.Report(new ReplicaReport(9, 9, 9)), now);
        applyAll();
        assertThat(partitions().get(0).hasLeader()).isFalse();
    }

    @Test
    void shouldLeaveManualRecoveryToPeople() {
        emptyIsrAndElr(Map.of("unclean.recovery", "manual"));
        lead(1);
        heartbeat(2);
        applyAll();
        pass(5_000, 1, 2, 3, 4);
        assertThat(asked).isEmpty();
        var choice = new CommandBody.UncleanChoice(ref(2), partitions().get(0).partitionEpoch());
        execute(new CommandBody.ElectLeaders(
                CommandBody.ElectionType.UNCLEAN,
                List.of(new CommandBody.PartitionToElect(World.uuid("t"), 0, Optional.of(choice)))));
        assertThat(partitions().get(0).leader()).isEqualTo(2);
    }

    @Test
    void shouldGoByTheRecoveryThatWasChosenWhileThePartitionWaited() {
        emptyIsrAndElr(Map.of("unclean.recovery", "manual"));
        lead(1);
        heartbeat(2);
        applyAll();
        pass(5_000, 1, 2, 3, 4);
        assertThat(asked).isEmpty();
        execute(World.setConfig("t", "unclean.recovery", "balanced"));
        pass(500, 1, 2, 3, 4);
        assertThat(asked).containsExactlyInAnyOrder(ref(2), ref(3));
        execute(World.setConfig("t", "unclean.recovery", "manual"));
        report(2, 4, 5, 0);
        report(3, 3, 900, 0);
        pass(500, 1, 2, 3, 4);
        assertThat(partitions().get(0).hasLeader()).isFalse();
    }

    /** Node 2 was the last in sync; its disk is replaced, nodes 1 and 3 have what they had before they left. */
    private void replaceDiskOfLastMember() {
        world.create("t", List.of(2, 1, 3), Map.of("min.insync.replicas", "1"));
        world.fence(1, 3);
        world.fence(2);
        world.replaceDisk(2);
        image = world.image();
        assertThat(partitions().get(0).lastKnownElr()).containsExactly(2);
        lead(1);
        heartbeat(2);
        applyAll();
    }

    @Test
    void shouldElectReplicaWithRecordsWhenLastMemberCameBackEmpty() {
        replaceDiskOfLastMember();
        heartbeat(1);
        heartbeat(3);
        applyAll();
        pass(500, 1, 2, 3, 4);
        assertThat(asked).contains(ref(1), ref(2), ref(3));
        report(2, 0, 0, 0);
        report(3, 1, 90, 90);
        assertThat(partitions().get(0).hasLeader()).isFalse();
        report(1, 1, 100, 100);
        assertThat(partitions().get(0).leader()).isEqualTo(1);
    }

    @Test
    void shouldNotElectEmptyLogWhileAnotherCopyWasNotAsked() {
        replaceDiskOfLastMember();
        heartbeat(3);
        applyAll();
        pass(500, 1, 2, 3, 4);
        report(2, 0, 0, 0);
        report(3, 0, 0, 0);
        pass(30_000, 1, 2, 3, 4);
        assertThat(partitions().get(0).hasLeader()).isFalse();
        heartbeat(1);
        applyAll();
        pass(500, 1, 2, 3, 4);
        report(1, 1, 100, 100);
        assertThat(partitions().get(0).leader()).isEqualTo(1);
    }

    @Test
    void shouldNotWaitForEverForReplicaThatWasNotAmongTheLast() {
        emptyIsrAndElr(Map.of());
        lead(1);
        heartbeat(1);
        heartbeat(2);
        applyAll();
        pass(500, 1, 2, 3, 4);
        report(2, 3, 100, 100);
        report(3, 3, 90, 90);
        assertThat(partitions().get(0).hasLeader()).isFalse();
        pass(11_000, 1, 2, 3, 4);
        assertThat(partitions().get(0).leader()).isEqualTo(2);
    }

    @Test
    void shouldWaitForADamagedReplicaThatMayHaveMore() {
        askLastMembers();
        report(2, 3, 100, 120);
        core.onReplicaReport(ref(3), replica, new ReplicaAnswer.Unusable("bad checksum"), now);
        core.onReplicaReport(ref(3), replica, new ReplicaAnswer.Unusable("bad checksum"), now);
        applyAll();
        assertThat(count(CommandBody.ReportDamage.class)).isEqualTo(1);
        assertThat(image.broker(3).orElseThrow().isDamaged(replica)).isTrue();
        pass(30_000, 1, 2, 3, 4);
        report(2, 3, 100, 120);
        assertThat(partitions().get(0).hasLeader()).isFalse();

        execute(new CommandBody.ReportFreshStart(ref(3), List.of(replica)));
        pass(500, 1, 2, 3, 4);
        report(3, 3, 2951, 2951);
        assertThat(partitions().get(0).leader()).isEqualTo(3);
    }

    /** Creates partitions whose ISR and ELR are empty although all nodes are up. */
    private void loseMany(int partitions) {
        world.create("t", partitions, 3, Map.of("durability", "written"));
        List.of(1, 2, 3, 4).forEach(id -> world.restart(id, false));
        List.of(1, 2, 3, 4).forEach(world::unfence);
        image = world.image();
        assertThat(partitions()).noneMatch(p -> p.hasLeader());
    }

    @Test
    void shouldAskFewAtATimeAndElectManyByOneCommand() {
        loseMany(400);
        lead(1);
        int[] answered = {0};
        for (int round = 0; round < 2_000 && !questions.isEmpty(); round++) {
            var inFlight = new TreeMap<Integer, Integer>();
            questions.forEach(q -> inFlight.merge(q.broker().nodeId(), 1, Integer::sum));
            assertThat(inFlight.values()).allMatch(n -> n <= ReplicaQueryQueue.MAX_IN_FLIGHT);
            var q = questions.remove();
            answered[0]++;
            core.onReplicaReport(q.broker(), q.replica(), new ReplicaAnswer.Report(new ReplicaReport(1, 10, 10)), now);
        }
        assertThat(answered[0]).as("each is asked once").isEqualTo(400 * 3);
        assertThat(log).as("elections in flight").hasSize(1);
        applyAll();
        pass(500, 1, 2, 3, 4);
        assertThat(partitions()).allMatch(p -> p.hasLeader());
        assertThat(count(CommandBody.ElectLeaders.class)).isEqualTo(2);
    }
}
