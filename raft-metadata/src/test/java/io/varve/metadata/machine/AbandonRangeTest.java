// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static io.varve.metadata.machine.World.uuid;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.command.CommandBody.AbandonRange;
import io.varve.metadata.command.CommandBody.AcknowledgeDataLoss;
import io.varve.metadata.command.CommandBody.AcknowledgedLoss;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.AbandonedRange;
import io.varve.metadata.image.AbandonedRange.Marker;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.DataLoss;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.LossEstimate;
import io.varve.metadata.image.SnapshotCodec;
import io.varve.metadata.image.TopicImage;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** H13. */
class AbandonRangeTest {
    private static final Marker COMMIT = new Marker(7, (short) 1, true, -1);

    private final World world = new World().activate().nodes(1, 2, 3);

    @BeforeEach
    void createTopic() {
        world.create("t", List.of(1, 2, 3), Map.of());
        world.atLevel(FeatureRange.REPAIR);
    }

    @Test
    void shouldRecordARangeOnceWithoutALeaderAndKeepItAfterItsNotice() throws IOException {
        world.fence(1, 2, 3);

        assertThat(abandon(10, 20, COMMIT)).isEqualTo(new CommandResult.Done());
        assertThat(abandon(10, 20, COMMIT)).isEqualTo(new CommandResult.Done());
        abandon(30, 35);

        DataLoss notice = topic().dataLoss().get(0);
        assertThat(notice.abandonedOffsets()).isEqualTo(15);
        assertThat(notice.elections()).isZero();
        assertThat(SnapshotCodec.decode(SnapshotCodec.encode(world.image()))).isEqualTo(world.image());
        world.applied(MetadataCommand.unfenced(
                new AcknowledgeDataLoss(List.of(new AcknowledgedLoss(uuid("t"), 0, notice.leaderEpoch())))));
        assertThat(topic().dataLoss()).isEmpty();
        assertThat(topic().abandoned(0)).extracting(AbandonedRange::baseOffset).containsExactly(10L, 30L);
    }

    @Test
    void shouldRefuseOtherFillersForTheSameOffsetsAndMarkersThatDoNotFit() {
        abandon(10, 20, COMMIT);

        assertThat(List.of(abandon(10, 20), abandon(19, 21), abandon(5, 5), abandon(0, 1, COMMIT, COMMIT)))
                .hasOnlyElementsOfType(CommandResult.Rejected.class);
        assertThat(topic().abandoned(0)).hasSize(1);
    }

    @Test
    void shouldForgetTheOldestRangeOnlyWhileEveryReplicaIsUp() {
        for (int i = 0; i < AbandonedRange.PER_PARTITION_MAX; i++) {
            abandon(i, i + 1);
        }
        world.fence(3);
        assertThat(abandon(100, 101)).isInstanceOf(CommandResult.Rejected.class);

        world.unfence(3);
        abandon(100, 101);

        assertThat(topic().abandoned(0))
                .hasSize(AbandonedRange.PER_PARTITION_MAX)
                .extracting(AbandonedRange::baseOffset)
                .startsWith(1L)
                .endsWith(100L);
    }

    @Test
    void shouldKeepTheElectionOfANoticeToWhichARangeIsAdded() {
        var election = new DataLoss(0, 1, 2, 3, 1, new LossEstimate(100, 100, 40));

        assertThat(election.plus(new DataLoss(0, 5, 0, 3, 0, new LossEstimate(10, 20, 0), 10)))
                .isEqualTo(new DataLoss(0, 5, 2, 3, 1, new LossEstimate(10, 100, 40), 10));
    }

    private CommandResult abandon(long baseOffset, long endOffset, Marker... markers) {
        var range = new AbandonedRange(uuid("t"), 0, baseOffset, endOffset, 1, List.of(markers));
        return world.applied(MetadataCommand.unfenced(new AbandonRange(range))).result();
    }

    private TopicImage topic() {
        return world.image().topic("t").orElseThrow();
    }
}
