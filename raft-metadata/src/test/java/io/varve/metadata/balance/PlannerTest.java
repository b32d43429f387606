// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.balance;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.balance.Plan.NodeShares;
import io.varve.metadata.balance.Plan.PlannedMove;
import io.varve.metadata.balance.Plan.Share;
import io.varve.metadata.image.BrokerImage.Duty;
import io.varve.metadata.image.MetadataError;
import io.varve.proto.v1.ErrorReason;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Plans for clusters that are small enough to check by hand. */
class PlannerTest {

    private final TestCluster cluster = new TestCluster();

    /** Three nodes that hold twelve partitions of 10 bytes each, and prefer to lead four. */
    private TestCluster three() {
        cluster.nodes(1, 2, 3);
        for (int i = 0; i < 4; i++) {
            cluster.partition("t", 10, 1, 2, 3).partition("t", 10, 2, 3, 1).partition("t", 10, 3, 1, 2);
        }
        return cluster;
    }

    private static Goal leaving(int... nodes) {
        return new Goal(Set.of(), Set.copyOf(Arrays.stream(nodes).boxed().toList()), false, 0);
    }

    private static Goal replicas(int count) {
        return new Goal(Set.of(), Set.of(), false, count);
    }

    private static List<Share> after(Plan plan) {
        return plan.nodes().stream().map(NodeShares::after).toList();
    }

    private static long copied(Plan plan) {
        return plan.moves().stream().mapToLong(PlannedMove::bytes).sum();
    }

    @Test
    void shouldGiveAFourthNodeItsShareAndMoveNothingElse() {
        var plan = three().nodes(4).plan();

        assertThat(plan.nodes())
                .extracting(NodeShares::before)
                .containsExactly(
                        new Share(12, 4, 120), new Share(12, 4, 120), new Share(12, 4, 120), new Share(0, 0, 0));
        assertThat(after(plan)).containsOnly(new Share(9, 3, 90)).hasSize(4);
        assertThat(plan.moves()).hasSize(9).allSatisfy(move -> {
            assertThat(move.bytes()).isEqualTo(10);
            assertThat(move.to()).contains(4).hasSize(3);
        });
        assertThat(cluster.after(plan).plan().moves()).isEmpty();
    }

    @Test
    void shouldPlanNothingForWhatIsEven() {
        assertThat(three().plan().moves()).isEmpty();
        assertThat(new TestCluster().plan().moves()).isEmpty();
        assertThat(new TestCluster().nodes(1, 2).plan().nodes()).hasSize(2);
    }

    @Test
    void shouldEmptyANodeThatLeaves() {
        var plan = cluster.after(three().nodes(4).plan()).plan(leaving(2));

        assertThat(after(plan))
                .containsExactly(
                        new Share(12, 4, 120), new Share(0, 0, 0), new Share(12, 4, 120), new Share(12, 4, 120));
        assertThat(copied(plan)).isEqualTo(90);
        assertThat(plan.problems()).isEmpty();
    }

    @Test
    void shouldEmptyANodeWhoseDutyIsToLeaveAndLeaveTheRestAloneIfAsked() {
        cluster.nodes(1, 2, 4)
                .node(3, "", false, Duty.LEAVE)
                .partition("t", 1, 1, 2)
                .partition("t", 1, 1, 2);
        cluster.partition("t", 1, 3, 1).partition("t", 1, 1, 2);

        var plan = cluster.plan(new Goal(Set.of(), Set.of(), true, 0));

        assertThat(plan.moves()).singleElement().satisfies(move -> {
            assertThat(move.partition()).isEqualTo(2);
            assertThat(move.from()).containsExactly(3, 1);
            assertThat(move.to()).containsExactly(4, 1);
        });
    }

    @Test
    void shouldSayWhatCannotLeave() {
        var plan = three().plan(leaving(2));

        assertThat(plan.problems()).hasSize(12);
        assertThat(plan.problems().get(0).message())
                .isEqualTo(
                        "partition t-0 cannot be moved off node 2: every node that accepts replicas already hosts one");
        assertThat(plan.moves()).allSatisfy(move -> assertThat(move.bytes()).isZero());
        assertThat(plan.nodes().get(1).after()).isEqualTo(new Share(12, 0, 120));
    }

    @Test
    void shouldNameTheNodesThatWouldTakeReplicasIfTheyRan() {
        var plan = three().node(4, "", false, Duty.ALL).plan(leaving(2));

        assertThat(plan.problems().get(0).message())
                .isEqualTo(
                        "partition t-0 cannot be moved off node 2: every node that accepts replicas already hosts one,"
                                + " except for nodes that are down, stalled or nearly full: 4");
    }

    @Test
    void shouldKeepRacksApartThoughTheSmallerOneHoldsMore() {
        cluster.rack("a", 1, 2).rack("b", 3, 4, 5, 6);
        for (int i = 0; i < 12; i++) {
            cluster.partition("t", 1, 3 + i % 4, 3 + (i + 1) % 4); // all in the larger one
        }

        var plan = cluster.plan();

        assertThat(after(plan)).extracting(Share::replicas).containsExactly(6, 6, 3, 3, 3, 3);
        assertThat(after(plan)).extracting(Share::preferredLeaders).containsOnly(2);
        cluster.after(plan);
        for (int i = 0; i < 12; i++) {
            assertThat(cluster.replicas("t", i).stream().filter(node -> node < 3))
                    .hasSize(1);
        }
        assertThat(cluster.plan().moves()).isEmpty();
    }

    @Test
    void shouldIgnoreRacksWhileANodeHasNone() {
        var plan = three().node(4, "new", true, Duty.ALL).plan();

        assertThat(after(plan)).extracting(Share::replicas).containsOnly(9);
    }

    @Test
    void shouldOnlyChangeTheOrderWhenThatIsEnough() {
        cluster.nodes(1, 2, 3);
        for (int i = 0; i < 9; i++) {
            cluster.partition("t", 10, 1, 2, 3);
        }

        var plan = cluster.plan();

        assertThat(plan.moves()).hasSize(6);
        assertThat(copied(plan)).isZero();
        assertThat(after(plan)).extracting(Share::preferredLeaders).containsOnly(3);
    }

    @Test
    void shouldExchangePartitionsWhenNoOrderEvensTheLeaders() {
        cluster.nodes(1, 2, 3);
        for (int i = 0; i < 6; i++) {
            cluster.partition("single", 1, 1).partition("twice", 1, 2, 3);
        }

        var plan = cluster.plan();

        assertThat(after(plan)).containsOnly(new Share(6, 4, 6));
        assertThat(cluster.after(plan).plan().moves()).isEmpty();
    }

    @Test
    void shouldEvenBytesByMovingLittle() {
        cluster.nodes(1, 2);
        cluster.partition("t", 600, 1)
                .partition("t", 400, 1)
                .partition("t", 1, 2)
                .partition("t", 2, 2);

        var plan = cluster.plan();

        assertThat(after(plan)).extracting(Share::replicas).containsOnly(2);
        assertThat(after(plan)).extracting(Share::bytes).containsExactly(601L, 402L);
        assertThat(copied(plan)).isEqualTo(401);
    }

    @Test
    void shouldAddAndTakeAwayReplicas() {
        var more = cluster.nodes(1, 2, 3, 4)
                .partition("t", 10, 1, 2)
                .partition("t", 10, 3, 4)
                .plan(replicas(4));
        assertThat(after(more)).extracting(Share::replicas).containsOnly(2);
        assertThat(copied(more)).isEqualTo(40);

        var fewer = cluster.after(more).plan(replicas(2));
        assertThat(after(fewer)).extracting(Share::replicas).containsOnly(1);
        assertThat(copied(fewer)).isZero();

        var tooMany = cluster.plan(replicas(5));
        assertThat(tooMany.problems())
                .extracting(MetadataError::message)
                .first()
                .asString()
                .contains("t-0 can have only 4 replicas instead of 5");
    }

    @Test
    void shouldKeepWhatANodeHasThatIsAwayAndShareWithOneThatOnlyFollows() {
        three().node(2, "", false, Duty.ALL).node(3, "", true, Duty.FOLLOW).nodes(4);

        assertThat(after(cluster.plan()))
                .containsExactly(new Share(8, 3, 80), new Share(12, 4, 120), new Share(8, 3, 80), new Share(8, 2, 80));
    }

    @Test
    void shouldLeaveAloneWhatMovesAndCountItAsArrived() {
        cluster.nodes(1, 2).moving("t", List.of(1), List.of(2)).partition("t", 1, 1);

        assertThat(cluster.plan().moves()).isEmpty();
        assertThat(cluster.plan().nodes()).extracting(NodeShares::before).containsOnly(new Share(1, 1, 1));
        assertThat(cluster.plan(leaving(2)).problems())
                .extracting(MetadataError::message)
                .containsExactly("partition t-0 is being reassigned to nodes [2] and is left out of the plan");
    }

    @Test
    void shouldNotMoveALeaderlessPartition() {
        cluster.nodes(1, 2, 3).withoutLeader("t", 1).withoutLeader("t", 1).withoutLeader("t", 1);

        assertThat(cluster.plan().moves()).isEmpty();
        assertThat(cluster.plan().problems()).isEmpty();
        assertThat(cluster.plan(leaving(1)).problems())
                .extracting(MetadataError::reason)
                .containsOnly(ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE)
                .hasSize(3);
    }

    @Test
    void shouldMoveOnlyTheTopicsAskedForAndCountTheOthers() {
        cluster.nodes(1, 2).partition("stays", 1, 1).partition("stays", 1, 1);
        cluster.partition("goes", 1, 1).partition("goes", 1, 1);

        var plan = cluster.plan(new Goal(Set.of("goes"), Set.of(), false, 0));

        assertThat(plan.moves())
                .hasSize(2)
                .allSatisfy(move -> assertThat(move.topic()).isEqualTo("goes"));
        assertThat(after(plan)).containsOnly(new Share(2, 2, 2));
    }

    @Test
    void shouldRelieveTheFullestNodeFirst() {
        cluster.nodes(1, 2, 3);
        for (int i = 0; i < 9; i++) {
            cluster.partition("t", 10, 1);
        }
        for (int i = 0; i < 6; i++) {
            cluster.partition("u", 10, 2);
        }

        // 9, 6, 0 become 5, 5, 5
        assertThat(cluster.plan().moves())
                .extracting(move -> move.from().get(0))
                .containsExactly(1, 1, 1, 1, 2);
    }
}
