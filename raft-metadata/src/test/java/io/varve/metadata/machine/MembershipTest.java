// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static io.varve.metadata.machine.World.uuid;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody.AlterPartition;
import io.varve.metadata.command.CommandBody.ElectLeaders;
import io.varve.metadata.command.CommandBody.ElectionType;
import io.varve.metadata.command.CommandBody.PartitionToAlter;
import io.varve.metadata.command.CommandBody.PartitionToElect;
import io.varve.metadata.command.CommandBody.ResignLeadership;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.proto.v1.ErrorReason;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class MembershipTest extends ThreeNodesFixture {

    private AlterPartition alter(int leader, int leaderEpoch, int partitionEpoch, BrokerRef... isr) {
        return new AlterPartition(
                world.ref(leader),
                List.of(new PartitionToAlter(uuid("t"), 0, leaderEpoch, partitionEpoch, Arrays.asList(isr))));
    }

    @Test
    void shouldKeepElrWhenIsrFallsBelowMinimum() {
        world.create("t", List.of(1, 2, 3), Map.of());
        world.fence(1);
        expect(2, 2, List.of(2, 3), List.of());
        world.fence(2);
        expect(3, 3, List.of(3), List.of(2));
        world.fence(3);
        expect(PartitionImage.NO_LEADER, 4, List.of(), List.of(2, 3));
        // Node 1 left before the ISR fell below its minimum, so it may lack records.
        world.restart(1, false);
        world.unfence(1);
        expect(PartitionImage.NO_LEADER, 4, List.of(), List.of(2, 3));
        world.restart(3, false);
        world.unfence(3);
        expect(3, 5, List.of(3), List.of(2));
    }

    @Test
    void shouldFenceSeveralAtOnceAtTheCostOfOneEpoch() {
        world.create("t", List.of(1, 2, 3), Map.of());
        world.fence(1, 2);
        expect(3, 2, List.of(3), List.of(1, 2));
    }

    @Test
    void shouldBringBackSoleFlushedReplicaAfterKill() {
        world.create("t", List.of(1), Map.of());
        world.restart(1, false);
        expect(PartitionImage.NO_LEADER, 2, List.of(), List.of(1));
        world.unfence(1);
        expect(1, 3, List.of(1), List.of());
    }

    @Test
    void shouldNotElectDamagedReplica() {
        world.create("t", List.of(1), Map.of());
        world.restart(1, true, new ReplicaId(uuid("t"), 0));
        world.unfence(1);
        expect(PartitionImage.NO_LEADER, 2, List.of(), List.of());
        assertThat(world.partition("t").lastKnownElr()).containsExactly(1);
        assertThat(world.reasonOf(unclean(1))).isEqualTo(ErrorReason.ERROR_REASON_ELIGIBLE_LEADERS_NOT_AVAILABLE);
    }

    @Test
    void shouldNeedUncleanElectionForWrittenReplicaWithoutProofOfCleanStop() {
        world.create("t", List.of(1), Map.of("durability", "written"));
        world.restart(1, true);
        world.unfence(1);
        expect(1, 3, List.of(1), List.of());
        world.restart(1, false);
        world.unfence(1);
        expect(PartitionImage.NO_LEADER, 4, List.of(), List.of());
        assertThat(world.reasonOf(unclean(1))).isEqualTo(OK);
        expect(1, 5, List.of(1), List.of());
        assertThat(world.partition("t").lastUncleanEpoch()).isEqualTo(5);
    }

    @Test
    void shouldDistrustOlderImageOfDisk() {
        world.create("t", List.of(1), Map.of());
        // The node registers without a stored epoch, although it was unfenced before.
        world.apply(World.registration(1, uuid("later"), 0, true, List.of()));
        world.unfence(1);
        expect(PartitionImage.NO_LEADER, 2, List.of(), List.of());
        assertThat(world.partition("t").lastKnownElr()).containsExactly(1);
    }

    @Test
    void shouldRefuseOtherDirectoryUnderLiveNodeId() {
        var other = World.registration(1, "otherDir", "i", FeatureRange.SUPPORTED, 0, true);
        world.create("t", List.of(1, 2, 3), Map.of());
        assertThat(world.reasonOf(other)).isEqualTo(ErrorReason.ERROR_REASON_DUPLICATE_BROKER_REGISTRATION);
        // Once the node is fenced, its disk may be replaced.
        world.fence(1);
        assertThat(world.reasonOf(other)).isEqualTo(OK);
        assertThat(world.partition("t").assignment().directories())
                .containsExactly(uuid("otherDir"), uuid("dir2"), uuid("dir3"));
    }

    @Test
    void shouldRefuseEpochsInOrder() {
        world.create("t", List.of(1, 2, 3), Map.of());
        var all = new BrokerRef[] {world.ref(1), world.ref(2), world.ref(3)};
        assertThat(world.reasonOf(alter(1, 2, 0, all))).isEqualTo(ErrorReason.ERROR_REASON_NOT_CONTROLLER);
        assertThat(world.reasonOf(alter(1, 1, 9, all))).isEqualTo(ErrorReason.ERROR_REASON_NOT_CONTROLLER);
        assertThat(world.reasonOf(alter(1, 0, 0, all))).isEqualTo(ErrorReason.ERROR_REASON_FENCED_LEADER_EPOCH);
        assertThat(world.reasonOf(alter(2, 1, 0, all))).isEqualTo(ErrorReason.ERROR_REASON_INVALID_REQUEST);
        assertThat(world.partition("t").partitionEpoch()).isZero();
        assertThat(world.reasonOf(alter(1, 1, 0, world.ref(1), world.ref(2)))).isEqualTo(OK);
        expect(1, 1, List.of(1, 2), List.of());
        assertThat(world.reasonOf(alter(1, 1, 0, all))).isEqualTo(ErrorReason.ERROR_REASON_INVALID_UPDATE_VERSION);
        assertThat(world.partition("t").partitionEpoch()).isEqualTo(1);
        var stale = new AlterPartition(new BrokerRef(1, 99), List.of());
        assertThat(world.reasonOf(stale)).isEqualTo(ErrorReason.ERROR_REASON_STALE_BROKER_EPOCH);
    }

    @Test
    void shouldBumpPartitionEpochOnRefusalAfterWhichLeaderMayRollBack() {
        world.create("t", List.of(1, 2, 3), Map.of());
        var old = world.ref(3);
        world.restart(3, true);
        world.unfence(3);
        int epoch = world.partition("t").partitionEpoch();
        assertThat(world.reasonOf(alter(1, 1, epoch, world.ref(1), world.ref(2), old)))
                .isEqualTo(ErrorReason.ERROR_REASON_INELIGIBLE_REPLICA);
        assertThat(world.partition("t").partitionEpoch()).isEqualTo(epoch + 1);
        assertThat(world.partition("t").isr()).containsExactly(1, 2);
        assertThat(world.reasonOf(alter(1, 1, epoch + 1, world.ref(2))))
                .isEqualTo(ErrorReason.ERROR_REASON_INVALID_REQUEST);
        assertThat(world.partition("t").partitionEpoch()).isEqualTo(epoch + 2);
    }

    @Test
    void shouldClearElrWithChangeOfMinimum() {
        world.create("t", List.of(1, 2, 3), Map.of());
        world.fence(1, 2);
        expect(3, 2, List.of(3), List.of(1, 2));
        int epoch = world.partition("t").partitionEpoch();
        world.apply(World.setConfig("t", "min.insync.replicas", "1"));
        expect(3, 2, List.of(3), List.of());
        assertThat(world.partition("t").partitionEpoch()).isEqualTo(epoch + 1);
        // With an empty ISR, only the ELR shows which replicas have every committed record.
        world.fence(3);
        assertThat(world.reasonOf(World.setConfig("t", "min.insync.replicas", "3")))
                .isEqualTo(ErrorReason.ERROR_REASON_INVALID_CONFIG);
    }

    @Test
    void shouldNotElectFromAnElrThatARaisedMinimumCleared() {
        world.create("t", List.of(1, 2, 3), Map.of());
        world.fence(1, 2);
        world.apply(World.setConfig("t", "min.insync.replicas", "3"));
        // Nodes 1 and 2 still have every committed record, but P24 clears the ELR anyway.
        expect(3, 2, List.of(3), List.of());
        assertThat(world.partition("t").lastKnownElr()).containsExactly(1, 2);
        world.fence(3);
        world.unfence(1);
        expect(PartitionImage.NO_LEADER, 3, List.of(), List.of(3));
        world.unfence(3);
        assertThat(world.partition("t").leader()).isEqualTo(3);
    }

    @Test
    void shouldRefuseAProposalThatWasMadeUnderAnotherMinimum() {
        world.create("t", List.of(1, 2, 3), Map.of());
        int epoch = world.partition("t").partitionEpoch();
        world.apply(World.setConfig("t", "min.insync.replicas", "3"));
        assertThat(world.partition("t").minIsr()).isEqualTo(3);
        assertThat(world.reasonOf(alter(1, 1, epoch, world.ref(1), world.ref(2))))
                .isEqualTo(ErrorReason.ERROR_REASON_INVALID_UPDATE_VERSION);
        assertThat(world.reasonOf(alter(1, 1, epoch + 1, world.ref(1), world.ref(2))))
                .isEqualTo(OK);
        expect(1, 1, List.of(1, 2), List.of(3));
    }

    private ResignLeadership resign(int node, int leaderEpoch, boolean reopened, boolean lost) {
        return new ResignLeadership(world.ref(node), uuid("t"), 0, leaderEpoch, "EIO", reopened, lost);
    }

    @Test
    void shouldElectNextCandidateWhenLeaderResigns() {
        world.create("t", List.of(1, 2, 3), Map.of());
        assertThat(world.reasonOf(resign(1, 1, false, false))).isEqualTo(OK);
        expect(2, 2, List.of(2, 3), List.of());
        assertThat(world.reasonOf(resign(1, 1, false, false))).isEqualTo(ErrorReason.ERROR_REASON_FENCED_LEADER_EPOCH);
    }

    @Test
    void shouldReelectSoleReplicaOnlyWhenReopened() {
        world.create("t", List.of(1), Map.of());
        assertThat(world.reasonOf(resign(1, 1, true, false))).isEqualTo(OK);
        expect(1, 2, List.of(1), List.of());
        assertThat(world.reasonOf(resign(1, 2, false, false))).isEqualTo(OK);
        expect(PartitionImage.NO_LEADER, 3, List.of(), List.of(1));
        assertThat(world.reasonOf(resign(1, 2, true, false))).isEqualTo(OK);
        expect(1, 4, List.of(1), List.of());
        assertThat(world.reasonOf(resign(1, 4, true, true))).isEqualTo(OK);
        expect(PartitionImage.NO_LEADER, 5, List.of(), List.of());
        assertThat(world.partition("t").lastKnownElr()).containsExactly(1);
    }

    @Test
    void shouldPreferFirstReplica() {
        world.create("t", List.of(1, 2, 3), Map.of());
        var elect =
                new ElectLeaders(ElectionType.PREFERRED, List.of(new PartitionToElect(uuid("t"), 0, Optional.empty())));
        assertThat(world.reasonOf(elect)).isEqualTo(ErrorReason.ERROR_REASON_ELECTION_NOT_NEEDED);
        world.fence(1);
        assertThat(world.reasonOf(elect)).isEqualTo(ErrorReason.ERROR_REASON_ELIGIBLE_LEADERS_NOT_AVAILABLE);
        world.restart(1, true);
        world.unfence(1);
        var p = world.partition("t");
        assertThat(world.reasonOf(alter(2, p.leaderEpoch(), p.partitionEpoch(), world.ref(1), world.ref(2))))
                .isEqualTo(OK);
        assertThat(world.reasonOf(elect)).isEqualTo(OK);
        expect(1, 3, List.of(1, 2), List.of());
    }

    @Test
    void shouldFenceDecisionsOfEarlierTerm() {
        world.term = 5;
        var decision = MetadataCommand.decidedBy(
                4, new io.varve.metadata.command.CommandBody.FenceBrokers(List.of(world.ref(1)), "silent"));
        var applied = world.applied(decision);
        assertThat(applied.result().rejection().orElseThrow().reason())
                .isEqualTo(ErrorReason.ERROR_REASON_NOT_CONTROLLER);
        assertThat(world.image().broker(1).orElseThrow().fenced()).isFalse();
        assertThat(world.activate().image().controller().epoch()).isEqualTo(5);
    }
}
