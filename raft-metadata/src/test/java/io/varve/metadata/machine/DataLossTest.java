// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static io.varve.metadata.machine.World.uuid;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.command.CommandBody.AcknowledgeDataLoss;
import io.varve.metadata.command.CommandBody.AcknowledgedLoss;
import io.varve.metadata.command.CommandBody.DeleteTopics;
import io.varve.metadata.command.CommandBody.ElectLeaders;
import io.varve.metadata.command.CommandBody.ElectionType;
import io.varve.metadata.command.CommandBody.PartitionToElect;
import io.varve.metadata.command.CommandBody.TopicToDelete;
import io.varve.metadata.command.CommandBody.UncleanChoice;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.DataLoss;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.LossEstimate;
import io.varve.metadata.image.MetadataRecord.PartitionRecord;
import io.varve.metadata.image.MetadataRecord.UncleanElectionRecord;
import io.varve.metadata.image.NodeReport;
import io.varve.metadata.image.RecordCodec;
import io.varve.metadata.image.ReplicaReport;
import io.varve.metadata.image.SnapshotCodec;
import io.varve.metadata.machine.CommandCodec.Decoded;
import io.varve.proto.v1.ErrorReason;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Topic t has lost its leader, node 1, in epoch 1. Nodes 2 and 3 are alive, but had left the ISR before. */
class DataLossTest {
    private static final long NOW = 1_700_000_000_000L;

    private final World world = new World().activate().nodes(1, 2, 3);

    @BeforeEach
    void loseTheLeader() {
        world.create("t", List.of(1, 2, 3), Map.of("min.insync.replicas", "1"));
        world.fence(2, 3);
        world.fence(1);
        world.unfence(2);
        world.unfence(3);
    }

    @Test
    void shouldKeepANoticeOfAnOperatorsElectionInDeltasAndSnapshots() throws IOException {
        world.atLevel(FeatureRange.DATA_LOSS_NOTICES);

        Applied applied = elect(2, report(2, 1, 100, 90), report(3, 1, 150, 140));

        assertThat(notices()).containsExactly(new DataLoss(0, NOW, 2, 3, 1, new LossEstimate(100, 100, 40)));
        assertRecordsSurviveTheCodec(applied);
        byte[] snapshot = SnapshotCodec.encode(world.image());
        assertThat(SnapshotCodec.decode(snapshot)).isEqualTo(world.image());
        assertThat(SnapshotCodec.crc(world.image()))
                .isEqualTo(ByteBuffer.wrap(snapshot).getInt(snapshot.length - Integer.BYTES));
    }

    @Test
    void shouldKeepANoticeOfAnAutomaticRecovery() {
        world.replaceDisk(1);
        world.unfence(1);
        world.atLevel(FeatureRange.DATA_LOSS_NOTICES);
        var reports = List.of(report(1, 0, 0, 0), report(2, 1, 100, 90));

        apply(new UncleanChoice(world.ref(2), world.partition("t").partitionEpoch(), reports));

        assertThat(notices()).containsExactly(new DataLoss(0, NOW, 2, 3, 1, new LossEstimate(100, 100, 0)));
    }

    @Test
    void shouldYieldOnlyTheRecordsOfThePreviousReleaseBelowTheFeatureLevel() {
        world.atLevel(FeatureRange.DATA_LOSS_NOTICES - 1);

        Applied applied = elect(2, report(2, 1, 100, 90));

        assertThat(applied.delta().records())
                .containsExactly(
                        new PartitionRecord(uuid("t"), world.partition("t")),
                        new UncleanElectionRecord(uuid("t"), 0, 2, 3, List.of()));
        assertThat(world.reasonOf(acknowledgement(3))).isEqualTo(ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION);
    }

    @Test
    void shouldMergeElectionsAndClearOnlyTheNoticeThatTheOperatorSaw() {
        world.atLevel(FeatureRange.DATA_LOSS_NOTICES);
        elect(2, report(2, 1, 100, 90), report(3, 1, 150, 140));
        world.fence(2);
        elect(3, report(3, 3, 200, 205));

        world.apply(acknowledgement(3));
        assertThat(notices()).containsExactly(new DataLoss(0, NOW, 3, 5, 2, new LossEstimate(100, 200, 45)));

        var command = MetadataCommand.unfenced(acknowledgement(5));
        assertThat(CommandCodec.decode(CommandCodec.encode(command))).isEqualTo(new Decoded.Understood(command));
        assertRecordsSurviveTheCodec(world.applied(command));
        assertThat(notices()).isEmpty();
        assertThat(world.applied(command).delta().records().isEmpty()).isTrue();
    }

    @Test
    void shouldDeleteTheNoticeWithItsTopic() {
        world.atLevel(FeatureRange.DATA_LOSS_NOTICES);
        elect(2, report(2, 1, 100, 90));

        world.apply(new DeleteTopics(List.of(new TopicToDelete(uuid("t"), "t"))));
        assertThat(world.apply(acknowledgement(3)).rejection()).isEmpty();
        world.create("t", List.of(2), Map.of());

        assertThat(notices()).isEmpty();
    }

    @Test
    void shouldNotTrustTheUncommittedTailOfALogThatMissedALeader() {
        world.unfence(1);
        world.fence(1);

        assertThat(LossEstimate.of(world.partition("t"), 2, List.of(report(2, 1, 100, 90), report(3, 3, 95, 95))))
                .isEqualTo(new LossEstimate(90, 100, 0));
    }

    @Test
    void shouldNotCountAgainWhatAnEarlierElectionGaveUp() {
        elect(2, report(2, 1, 100, 90));
        world.fence(2);
        var reports = List.of(report(1, 1, 500, 500), report(3, 3, 120, 120));

        assertThat(LossEstimate.of(world.partition("t"), 3, reports)).isEqualTo(new LossEstimate(120, 120, 0));
        assertThat(LossEstimate.of(world.partition("t"), 1, reports)).isEqualTo(new LossEstimate(0, 500, 0));
    }

    private static void assertRecordsSurviveTheCodec(Applied applied) {
        assertThat(applied.delta().records())
                .isNotEmpty()
                .allSatisfy(r ->
                        assertThat(RecordCodec.decode(RecordCodec.encode(r))).isEqualTo(r));
    }

    private Collection<DataLoss> notices() {
        return world.image().topic("t").orElseThrow().dataLoss().values();
    }

    private NodeReport report(int node, int lastEpoch, long end, long highWatermark) {
        return new NodeReport(node, world.epoch(node), new ReplicaReport(lastEpoch, end, highWatermark));
    }

    private Applied elect(int node, NodeReport... observed) {
        return apply(new UncleanChoice(
                world.ref(node), world.partition("t").partitionEpoch(), List.of(), List.of(observed)));
    }

    private Applied apply(UncleanChoice choice) {
        var election = new ElectLeaders(
                ElectionType.UNCLEAN, List.of(new PartitionToElect(uuid("t"), 0, Optional.of(choice))));
        var command = MetadataCommand.unfenced(election).at(NOW);
        assertThat(CommandCodec.decode(CommandCodec.encode(command))).isEqualTo(new Decoded.Understood(command));
        Applied applied = world.applied(command);
        assertThat(World.only(applied.result()).error()).isEmpty();
        return applied;
    }

    private static AcknowledgeDataLoss acknowledgement(int leaderEpoch) {
        return new AcknowledgeDataLoss(List.of(new AcknowledgedLoss(uuid("t"), 0, leaderEpoch)));
    }
}
