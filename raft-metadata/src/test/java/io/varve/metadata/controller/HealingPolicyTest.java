// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.ApplyReply;
import io.varve.metadata.BrokerHeartbeat;
import io.varve.metadata.balance.Plan;
import io.varve.metadata.balance.PlanTask;
import io.varve.metadata.balance.Planner;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.command.CommandBody.AlterPartition;
import io.varve.metadata.command.CommandBody.AlterReassignments;
import io.varve.metadata.command.CommandBody.ElectLeaders;
import io.varve.metadata.command.CommandBody.ElectionType;
import io.varve.metadata.command.CommandBody.MoveKind;
import io.varve.metadata.command.CommandBody.PartitionToAlter;
import io.varve.metadata.command.CommandBody.PartitionToElect;
import io.varve.metadata.command.CommandBody.PartitionToMove;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.controller.CommandPort.Completion;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.machine.World;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Runs the policy against the state machine. New replicas catch up only when a test says so. */
class HealingPolicyTest {

    private static final long MILLI = 1_000_000;
    private static final long AFTER_MILLIS = 60_000;
    private static final long STEADY_MILLIS = 5_000;

    private final World world = new World().nodes(1, 2, 3, 4).atLevel(FeatureRange.HEALING);
    private final ArrayDeque<Runnable> later = new ArrayDeque<>();
    private final List<CommandBody> submitted = new ArrayList<>();
    private ToLongFunction<ReplicaId> sizes = id -> 1_000;
    private long now;
    private HealingPolicy policy = newController();

    private HealingPolicy newController() {
        later.clear();
        var port = new HealingPolicy.Port() {
            @Override
            public void plan(PlanTask task, Consumer<Optional<Plan>> result) {
                later.add(() -> result.accept(Optional.of(Planner.plan(task, sizes))));
            }

            @Override
            public void submit(MetadataCommand command, Completion completion) {
                submitted.add(command.body());
                later.add(() -> completion.applied(
                        new ApplyReply(0, 1, world.applied(command).result())));
            }
        };
        return new HealingPolicy(port, 1, Duration.ofMillis(STEADY_MILLIS), now);
    }

    private void set(String key, Object value) {
        world.apply(new AlterEntityConfigs(
                EntityType.CLUSTER, "", false, new TreeMap<>(Map.of(key, Optional.of(value.toString())))));
    }

    private void begin(int partitions, int replicas) {
        world.create("t", partitions, replicas, Map.of());
        set(HealingConfig.REPLACE_AFTER, AFTER_MILLIS);
    }

    private void addNode5() {
        world.apply(World.registration(5, "dir5", "process5", new FeatureRange(1, FeatureRange.HEALING), 0, true));
        world.unfence(5);
    }

    private void pass(long millis) {
        for (long end = now + millis * MILLI; now < end; now += 500 * MILLI) {
            policy.tick(world.image(), now);
            while (!later.isEmpty()) {
                later.remove().run();
            }
        }
    }

    private BrokerRef ref(int node) {
        return new BrokerRef(node, world.image().broker(node).orElseThrow().epoch());
    }

    private List<PartitionImage> partitions() {
        return world.image().topic("t").orElseThrow().partitions();
    }

    private void catchUp() {
        for (PartitionImage p : partitions()) {
            var members = p.replicas().stream()
                    .filter(world.image()::isEligible)
                    .map(this::ref)
                    .toList();
            if (p.hasLeader() && members.size() > p.isr().size()) {
                var change = new PartitionToAlter(
                        World.uuid("t"), p.partition(), p.leaderEpoch(), p.partitionEpoch(), members);
                world.apply(new AlterPartition(ref(p.leader()), List.of(change)));
            }
        }
    }

    private void passCatchingUp(long millis) {
        for (long passed = 0; passed < millis; passed += 1_000) {
            pass(1_000);
            catchUp();
        }
    }

    private long held(int node) {
        return partitions().stream()
                .filter(p -> p.wantedReplicas().contains(node))
                .count();
    }

    private long inFlight() {
        return partitions().stream().filter(PartitionImage::isHealing).count();
    }

    @Test
    void shouldDoNothingUnlessItIsConfigured() {
        world.create("t", 8, 3, Map.of());
        set(HealingConfig.REPLACE_AFTER, "soon");
        world.fence(4);
        pass(2 * AFTER_MILLIS);

        assertThat(submitted).isEmpty();
        assertThat(policy.status()).isEmpty();
    }

    @Test
    void shouldReplaceTheReplicasOfADeadNodeAfterTheSetTimeAFewAtOnce() {
        begin(12, 3);
        set(HealingConfig.THROTTLE, 1_000);
        world.fence(4);
        pass(AFTER_MILLIS - 1_000);
        assertThat(submitted).isEmpty();
        assertThat(policy.status()).contains("node 4 when it has been down for 60000 ms");

        pass(10_000);
        assertThat(inFlight()).isEqualTo(4);
        set(HealingConfig.THROTTLE, 2_000);
        pass(1_000);
        assertThat(partitions().stream().flatMap(p -> p.move().stream()))
                .hasSize(4)
                .allMatch(move -> move.bytesPerSecond() == 2_000);

        passCatchingUp(10_000);
        assertThat(partitions()).allSatisfy(p -> assertThat(p.isr()).containsExactlyInAnyOrder(1, 2, 3));
        assertThat(partitions()).noneMatch(PartitionImage::pinned);
        assertThat(policy.status()).contains("varve broker remove 4");
    }

    @Test
    void shouldCountTheTimeAgainAfterAHeartbeatOrAFailover() {
        begin(4, 3);
        world.fence(4);
        pass(AFTER_MILLIS - 1_000);
        policy.onHeartbeat(new BrokerHeartbeat(ref(4), 0, true, false));
        pass(AFTER_MILLIS - 1_000);
        policy = newController();
        pass(AFTER_MILLIS - 1_000);
        assertThat(submitted).isEmpty();

        passCatchingUp(5_000);
        assertThat(held(4)).isZero();
    }

    @Test
    void shouldPauseWhileTwoNodesAreDownAndUntilTheOthersAreSteady() {
        begin(8, 3);
        world.fence(3, 4);
        pass(2 * AFTER_MILLIS);
        assertThat(policy.status()).isEqualTo("healing is paused, because more than one node is down: [3, 4]");

        world.unfence(3);
        pass(STEADY_MILLIS - 1_000);
        assertThat(submitted).isEmpty();
        passCatchingUp(10_000);
        assertThat(held(4)).isZero();
    }

    @Test
    void shouldPauseDuringAnUpgrade() {
        begin(8, 3);
        world.apply(World.registration(5, "dir5", "next", new FeatureRange(1, FeatureRange.HEALING + 1), 0, true));
        world.unfence(5);
        world.fence(4);
        pass(2 * AFTER_MILLIS);

        assertThat(submitted).isEmpty();
        assertThat(policy.status()).contains("an upgrade is unfinished: node 5");
    }

    @Test
    void shouldLeaveAPinnedPartitionOnADeadNodeUntilItIsUnpinned() {
        world.create("t", List.of(4, 1, 2), Map.of());
        set(HealingConfig.REPLACE_AFTER, AFTER_MILLIS);
        world.fence(4);
        pass(2 * AFTER_MILLIS);
        assertThat(submitted).isEmpty();
        assertThat(policy.status()).contains("leaves 1 partition on the dead node 4");

        world.apply(new AlterReassignments(List.of(PartitionToMove.pin(World.uuid("t"), 0, false))));
        passCatchingUp(5_000);
        assertThat(partitions().get(0).replicas()).containsExactlyInAnyOrder(1, 2, 3);
    }

    @Test
    void shouldWaitForANodeThatCanTakeTheReplicas() {
        begin(4, 4);
        world.fence(4);
        pass(2 * AFTER_MILLIS);
        assertThat(policy.status()).contains("waits for another node", "cannot be moved off node 4");

        addNode5();
        policy.onHeartbeat(new BrokerHeartbeat(ref(5), 0, false, false, false, true));
        pass(4 * STEADY_MILLIS);
        assertThat(held(5)).as("replicas on a nearly full disk").isZero();

        policy.onHeartbeat(new BrokerHeartbeat(ref(5), 0, false, false));
        passCatchingUp(4 * STEADY_MILLIS);
        assertThat(held(5)).isEqualTo(4);
    }

    @Test
    void shouldRebalanceOnceForAnAddedNodeAcrossAFailoverWhateverTheSizesDoLater() {
        begin(20, 3);
        set(HealingConfig.REBALANCE, true);
        addNode5();
        pass(2 * STEADY_MILLIS);
        assertThat(inFlight()).isEqualTo(5);
        policy = newController();
        passCatchingUp(30_000);

        for (int node : List.of(1, 2, 3, 4, 5)) {
            assertThat(held(node)).isEqualTo(12);
            assertThat(partitions())
                    .filteredOn(p -> p.replicas().get(0) == node)
                    .hasSize(4);
        }
        assertThat(policy.status()).isEmpty();

        submitted.clear();
        sizes = id -> partitions().get(id.partition()).replicas().contains(1) ? 1_000_000 : 1;
        world.restart(2, true);
        pass(10_000);
        world.unfence(2);
        policy = newController();
        passCatchingUp(2 * AFTER_MILLIS);
        assertThat(submitted).isEmpty();
    }

    @Test
    void shouldGiveReplicasBackToANodeThatReturnsDuringItsReplacement() {
        begin(8, 3);
        set(HealingConfig.REBALANCE, true);
        passCatchingUp(20_000);
        world.fence(4);
        pass(AFTER_MILLIS + 5_000);
        assertThat(held(4)).isEqualTo(2);

        world.unfence(4);
        passCatchingUp(30_000);
        assertThat(held(4)).isEqualTo(6);
    }

    @Test
    void shouldCancelItsReassignmentsToANodeThatDies() {
        begin(20, 3);
        set(HealingConfig.REBALANCE, true);
        addNode5();
        pass(2 * STEADY_MILLIS);
        assertThat(held(5)).isPositive();

        world.fence(5);
        passCatchingUp(AFTER_MILLIS + 30_000);
        assertThat(held(5)).isZero();
        assertThat(partitions()).allMatch(p -> p.isr().size() == 3 && p.move().isEmpty() && !p.pinned());
    }

    @Test
    void shouldEndAReassignmentThatKeepsADeadNodeAndLacksMinIsrWithoutIt() {
        begin(1, 2);
        PartitionImage p = partitions().get(0);
        int kept = p.replicas().get(0);
        int added = Stream.of(1, 2, 3)
                .filter(node -> !p.replicas().contains(node))
                .findFirst()
                .orElseThrow();
        world.apply(new AlterReassignments(List.of(new PartitionToMove(
                World.uuid("t"), 0, List.of(kept, added), 0, MoveKind.HEALING, p.partitionEpoch()))));
        world.fence(kept);
        passCatchingUp(AFTER_MILLIS - 1_000);
        assertThat(inFlight()).isOne();

        passCatchingUp(5_000);
        assertThat(partitions().get(0).replicas()).containsExactly(p.replicas().get(1), added);
    }

    @Test
    void shouldKeepALeaderThatAnOperatorChose() {
        begin(1, 3);
        List<Integer> replicas = partitions().get(0).replicas();
        var transfer = PartitionToElect.transfer(World.uuid("t"), 0, ref(replicas.get(1)));
        world.apply(new ElectLeaders(ElectionType.TRANSFER, List.of(transfer), true));
        world.fence(replicas.get(2));
        passCatchingUp(AFTER_MILLIS + 5_000);

        assertThat(held(replicas.get(2))).isZero();
        assertThat(partitions().get(0).leader()).isEqualTo(replicas.get(1));
        assertThat(partitions().get(0).leadership().chosen()).isTrue();
    }
}
