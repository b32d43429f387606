// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static io.varve.metadata.machine.World.uuid;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.AlterReassignments;
import io.varve.metadata.command.CommandBody.PartitionToMove;
import io.varve.metadata.command.CommandBody.ReportDamage;
import io.varve.metadata.command.CommandBody.SetBrokerDuty;
import io.varve.metadata.command.CommandBody.TakeDirectoryOffline;
import io.varve.metadata.command.CommandBody.UnregisterBroker;
import io.varve.metadata.image.BrokerImage.Duty;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Reassignments (P43) and decommissioned nodes. */
class MovesTest {

    private static final ErrorReason OK = ErrorReason.UNRECOGNIZED;
    private final World world = new World().nodes(1, 2, 3, 4, 5, 6).atLevel(FeatureRange.MOVES);

    private ErrorReason move(Integer... replicas) {
        return world.reasonOf(new AlterReassignments(List.of(new PartitionToMove(uuid("t"), 0, List.of(replicas), 0))));
    }

    private ErrorReason inSync(Integer... nodes) {
        return world.reasonOf(World.alterIsr(world.image(), nodes));
    }

    private void expect(List<Integer> replicas, int leader, int leaderEpoch, List<Integer> isr) {
        PartitionImage p = world.partition("t");
        assertThat(p.replicas()).isEqualTo(replicas);
        assertThat(p.assignment().directories())
                .isEqualTo(replicas.stream().map(n -> uuid("dir" + n)).toList());
        assertThat(p.leader()).isEqualTo(leader);
        assertThat(p.leaderEpoch()).isEqualTo(leaderEpoch);
        assertThat(p.isr()).isEqualTo(isr);
    }

    @Test
    void shouldKeepTheOldReplicasUntilEveryNewOneIsInSync() {
        world.create("t", List.of(1, 2, 3), Map.of());
        assertThat(move(4, 5, 3)).isEqualTo(OK);
        expect(List.of(1, 2, 3, 4, 5), 1, 1, List.of(1, 2, 3));
        assertThat(inSync(1, 2, 3, 4)).isEqualTo(OK);
        expect(List.of(1, 2, 3, 4, 5), 1, 1, List.of(1, 2, 3, 4));
        // The last new replica joins the ISR, so the old ones, including the leader, leave in the same entry.
        assertThat(inSync(1, 2, 3, 4, 5)).isEqualTo(OK);
        expect(List.of(4, 5, 3), 4, 2, List.of(4, 5, 3));
        assertThat(world.partition("t").move()).isEmpty();
    }

    @Test
    void shouldEndLeaderEpochWhenAReplicaLeavesThoughTheLeaderStays() {
        world.create("t", List.of(1, 2, 3), Map.of());
        assertThat(move(1, 2)).isEqualTo(OK);
        expect(List.of(1, 2), 1, 2, List.of(1, 2));
    }

    @Test
    void shouldChangeOnlyThePreferredLeaderAtOnce() {
        world.create("t", List.of(1, 2, 3), Map.of());
        assertThat(move(2, 1, 3)).isEqualTo(OK);
        expect(List.of(2, 1, 3), 1, 1, List.of(2, 1, 3));
        assertThat(move(2, 1, 3)).isEqualTo(ErrorReason.ERROR_REASON_INVALID_REPLICA_ASSIGNMENT);
    }

    @Test
    void shouldRestoreTheOriginalReplicasWhenCancelled() {
        world.create("t", List.of(1, 2, 3), Map.of());
        assertThat(move()).isEqualTo(ErrorReason.ERROR_REASON_NO_REASSIGNMENT_IN_PROGRESS);
        move(4, 5, 6);
        inSync(1, 2, 3, 4);
        assertThat(move()).isEqualTo(OK);
        expect(List.of(1, 2, 3), 1, 2, List.of(1, 2, 3));
        assertThat(world.partition("t").move()).isEmpty();
    }

    @Test
    void shouldNotGoBackToNodesThatLackRecords() {
        world.create("t", List.of(1, 2, 3), Map.of());
        move(4, 5, 6);
        inSync(1, 2, 3, 4, 5);
        world.fence(1, 2);
        assertThat(world.partition("t").isr()).containsExactly(3, 4, 5);
        // Fewer original replicas than min ISR are in the ISR.
        assertThat(move()).isEqualTo(ErrorReason.ERROR_REASON_INELIGIBLE_REPLICA);
        assertThat(move(1, 2, 6)).isEqualTo(ErrorReason.ERROR_REASON_INELIGIBLE_REPLICA);
        // The reassignment can still complete.
        assertThat(inSync(3, 4, 5, 6)).isEqualTo(OK);
        expect(List.of(4, 5, 6), 4, 3, List.of(4, 5, 6));
    }

    @Test
    void shouldNotRemoveTheLastKnownElr() {
        world.create("t", List.of(1, 2, 3), Map.of("durability", "written"));
        move(4, 5, 6);
        inSync(1, 2, 3, 4, 5);
        for (int node = 1; node <= 5; node++) {
            world.apply(new TakeDirectoryOffline(world.ref(node), "a flush failed"));
        }
        assertThat(world.partition("t").lastKnownElr()).containsExactly(4, 5);
        assertThat(world.partition("t").hasLeader()).isFalse();
        assertThat(move()).isEqualTo(ErrorReason.ERROR_REASON_INELIGIBLE_REPLICA);
    }

    @Test
    void shouldForgetTheDamageOfACopyThatLeaves() {
        world.create("t", List.of(1, 2, 3), Map.of());
        var id = new ReplicaId(uuid("t"), 0);
        world.apply(new ReportDamage(world.ref(3), List.of(id), "a bit"));
        assertThat(world.image().broker(3).orElseThrow().isDamaged(id)).isTrue();
        assertThat(move(1, 2)).isEqualTo(OK);
        assertThat(world.image().broker(3).orElseThrow().isDamaged(id)).isFalse();
        // A node that is added again has a new replica, which may join the ISR.
        move(1, 2, 3);
        assertThat(inSync(1, 2, 3)).isEqualTo(OK);
    }

    @Test
    void shouldCompleteWithoutAnIsrExpansion() {
        world.create("t", List.of(1, 2), Map.of("min.insync.replicas", "1"));
        world.fence(1, 2);
        assertThat(move(2)).isEqualTo(OK);
        assertThat(world.partition("t").move()).isPresent();
        // The remaining replica is elected when it returns, so no ISR change follows.
        world.unfence(2);
        expect(List.of(2), 2, world.partition("t").leaderEpoch(), List.of(2));
        assertThat(world.partition("t").move()).isEmpty();
    }

    @Test
    void shouldChangeTheGoalWhileMoving() {
        world.create("t", List.of(1, 2, 3), Map.of());
        move(4, 2, 3);
        assertThat(move(5, 2, 3)).isEqualTo(OK);
        expect(List.of(1, 2, 3, 5), 1, 2, List.of(1, 2, 3));
        assertThat(world.partition("t").move().orElseThrow().from()).containsExactly(1, 2, 3);
    }

    @Test
    void shouldNotAskForMoreInSyncWhileReplicasAreAdded() {
        world.create("t", List.of(1, 2), Map.of("min.insync.replicas", "2"));
        assertThat(move(3, 4, 5)).isEqualTo(OK);
        assertThat(world.partition("t").effectiveMinIsr()).isEqualTo(2);
    }

    @Test
    void shouldTakeTheMinimumOfTheNewNumberOfReplicas() {
        world.create("t", List.of(1), Map.of());
        assertThat(world.partition("t").effectiveMinIsr()).isEqualTo(1);
        move(1, 2, 3);
        assertThat(world.partition("t").effectiveMinIsr()).isEqualTo(1);
        inSync(1, 2, 3);
        assertThat(world.partition("t").effectiveMinIsr()).isEqualTo(2);
        expect(List.of(1, 2, 3), 1, 1, List.of(1, 2, 3));
    }

    @Test
    void shouldAcceptOtherConfigsAfterAMoveToFewerReplicasThanTheMinimum() {
        world.create("t", List.of(1, 2, 3), Map.of("min.insync.replicas", "2"));
        assertThat(move(1)).isEqualTo(OK);
        var retention = World.setConfig("t", "retention.ms", "5000");
        // Older voters refuse it, and all voters must agree.
        assertThat(world.reasonOf(retention)).isEqualTo(ErrorReason.ERROR_REASON_INVALID_CONFIG);
        world.atLevel(FeatureRange.TIERING);
        assertThat(world.reasonOf(retention)).isEqualTo(OK);
        assertThat(world.partition("t").effectiveMinIsr()).isEqualTo(1);
        assertThat(world.reasonOf(World.setConfig("t", "min.insync.replicas", "2")))
                .as("a link repeats all configs")
                .isEqualTo(OK);
        assertThat(world.reasonOf(World.setConfig("t", "min.insync.replicas", "3")))
                .isEqualTo(ErrorReason.ERROR_REASON_INVALID_CONFIG);
    }

    @Test
    void shouldRefuseWhatOlderVotersWouldStopAt() {
        var old = new World().nodes(1, 2, 3);
        old.create("t", List.of(1, 2), Map.of());
        var wanted = new AlterReassignments(List.of(new PartitionToMove(uuid("t"), 0, List.of(3, 2), 0)));
        assertThat(old.reasonOf(wanted)).isEqualTo(ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION);
        // The level cannot be raised while these nodes support only level 1.
        assertThat(old.reasonOf(new CommandBody.RaiseFeatureLevel(FeatureRange.MOVES)))
                .isEqualTo(ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION);
    }

    @Test
    void shouldUnregisterOnlyAFencedNodeWithoutReplicas() {
        world.create("t", List.of(1, 2, 3), Map.of());
        assertThat(world.reasonOf(new UnregisterBroker(world.ref(6))))
                .isEqualTo(ErrorReason.ERROR_REASON_INVALID_REQUEST);
        world.fence(1, 6);
        assertThat(world.reasonOf(new UnregisterBroker(world.ref(1))))
                .isEqualTo(ErrorReason.ERROR_REASON_INVALID_REQUEST);
        assertThat(world.reasonOf(new UnregisterBroker(world.ref(6)))).isEqualTo(OK);
        assertThat(world.image().broker(6)).isEmpty();
    }

    @Test
    void shouldPlaceNothingOnANodeThatLeaves() {
        world.apply(new SetBrokerDuty(2, Duty.LEAVE));
        world.restart(2, true);
        world.unfence(2);
        assertThat(world.image().broker(2).orElseThrow().duty()).isEqualTo(Duty.LEAVE);
        world.create("many", 30, 3, Map.of());
        assertThat(world.image().topic("many").orElseThrow().partitions())
                .noneMatch(p -> p.replicas().contains(2));
    }
}
