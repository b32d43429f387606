// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.command.CommandBody.AllocateProducerIds;
import io.varve.metadata.command.CommandBody.CreatePartitions;
import io.varve.metadata.command.CommandBody.Placement;
import io.varve.metadata.command.CommandBody.RegisterBroker;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.SnapshotCodec;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class GenerationsTest {
    private static final UUID ORDERS = World.uuid("orders");

    private final World world = new World();

    @BeforeEach
    void createATopic() {
        world.activate().nodes(1, 2, 3).create("orders", List.of(1, 2, 3), Map.of("retention.ms", "1000"));
    }

    @Test
    void shouldReuseNoEpochOrProducerIdOfTheEntriesThatTheSurvivorMissed() {
        MetadataImage survivor = world.image();
        for (int i = 0; i < 50; i++) {
            world.nodes(1, 2, 3).apply(new AllocateProducerIds(world.ref(2)));
        }
        MetadataImage lost = world.image();

        MetadataImage recovered = Generations.next(survivor);

        PartitionImage partition = recovered.partition(ORDERS, 0).orElseThrow();
        assertThat(partition.leaderEpoch())
                .isGreaterThan(world.partition("orders").leaderEpoch());
        assertThat(partition.partitionEpoch())
                .isGreaterThan(world.partition("orders").partitionEpoch());
        assertThat(recovered.nextProducerId()).isGreaterThan(lost.nextProducerId());
        assertThat(recovered.term()).isGreaterThan(lost.term());
        assertThat(recovered.brokers().values()).allMatch(node -> node.fenced() && node.epoch() > lost.index());
    }

    @Test
    void shouldKeepTopicsAndTrustNoReplicaBecauseTheIsrMayBeStale() throws Exception {
        MetadataImage recovered = Generations.next(world.image());

        assertThat(recovered.topic("orders").orElseThrow().configs()).containsEntry("retention.ms", "1000");
        PartitionImage partition = recovered.partition(ORDERS, 0).orElseThrow();
        assertThat(partition.hasLeader()).isFalse();
        assertThat(partition.inSync()).isEqualTo(new PartitionImage.InSync(List.of(), List.of(), List.of(1, 2, 3)));
        assertThat(ImageInvariants.violation(recovered)).isEmpty();
        assertThat(SnapshotCodec.decode(SnapshotCodec.encode(recovered))).isEqualTo(recovered);
    }

    @Test
    void shouldStartAPartitionThatIsAddedAgainAboveTheEpochsOfItsLostNamesake() {
        World recovered = World.from(Generations.next(world.image()));
        var addition = new CreatePartitions(ORDERS, 2, Placement.seeded(1));
        assertThat(Generations.refusal(recovered.image(), addition)).isPresent();
        recovered.atLevel(FeatureRange.KAFKA_TOPICS);
        assertThat(Generations.refusal(recovered.image(), addition)).isEmpty();
        for (int node = 1; node <= 3; node++) {
            recovered.apply(registration(node, 0));
            recovered.unfence(node);
        }

        recovered.apply(addition);

        PartitionImage added = recovered.image().partition(ORDERS, 1).orElseThrow();
        assertThat(added.leaderEpoch()).isEqualTo(1_000_001);
        assertThat(added.lastUncleanEpoch()).isEqualTo(1_000_000);
    }

    @Test
    void shouldNotRegisterANodeOfTheRecoveredQuorumWithTheOldOne() {
        long recoveredEpoch = Generations.next(world.image()).index() + 5;

        assertThat(Generations.refusal(world.image(), registration(2, recoveredEpoch)))
                .map(MetadataError::reason)
                .contains(ErrorReason.ERROR_REASON_NOT_CONTROLLER);
    }

    @Test
    void shouldRememberWhichNodesHaveReplacedTheirDisksSinceTheLastRecovery() throws Exception {
        World recovered = World.from(Generations.next(world.image()));
        recovered.atLevel(FeatureRange.REPLACED_DISKS - 1);
        recovered.apply(withNewDisk(3, "first"));
        recovered.atLevel(FeatureRange.REPLACED_DISKS);
        recovered.apply(registration(1, 0));
        recovered.apply(withNewDisk(2, "first"));
        recovered.apply(withNewDisk(2, "second"));

        MetadataImage image = SnapshotCodec.decode(SnapshotCodec.encode(recovered.image()));

        assertThat(image.brokers().values())
                .extracting(node -> node.liveness().diskReplaced())
                .containsExactly(false, true, false);
        assertThat(Generations.next(image).brokers().values())
                .noneMatch(node -> node.liveness().diskReplaced());
    }

    @Test
    void shouldKeepAStallMarkInASnapshotButNotInARecovery() throws Exception { // P66
        world.stall(1);
        MetadataImage survivor = SnapshotCodec.decode(SnapshotCodec.encode(world.image()));
        assertThat(survivor).isEqualTo(world.image());
        assertThat(survivor.brokers().values())
                .extracting(BrokerImage::isStalled)
                .containsExactly(true, false, false);

        World recovered = World.from(Generations.next(survivor));
        recovered.apply(registration(1, 0));
        recovered.unfence(1);

        assertThat(recovered.image().isWorking(1)).isTrue();
        assertThat(ImageInvariants.violation(recovered.image())).isEmpty();
    }

    private static RegisterBroker withNewDisk(int node, String process) {
        return World.registration(node, "new" + node, process + node, FeatureRange.SUPPORTED, 0, true);
    }

    private static RegisterBroker registration(int node, long previousEpoch) {
        return World.registration(node, "dir" + node, "restarted" + node, FeatureRange.SUPPORTED, previousEpoch, true);
    }
}
