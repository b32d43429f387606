// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestImage;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.DataLoss;
import io.varve.metadata.image.LossEstimate;
import io.varve.metadata.image.MetadataRecord.BrokerRecord;
import io.varve.metadata.image.MetadataRecord.DataLossRecord;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.ClusterProblem;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

class DataLossNoticesTest {
    private final TestImage image = new TestImage().nodes(1).topic("orders");

    @Test
    void shouldNameThePartitionTheOffsetsAndTheCommand() {
        add(0, 1, new LossEstimate(4990, 5000, 1710));
        add(1, 2, new LossEstimate(7, 9, 0));

        List<ClusterProblem> notices = DataLossNotices.of(image.get(), 3000);

        assertThat(notices)
                .extracting(ClusterProblem::getMessage)
                .containsExactly(
                        "orders:0 had an unclean election and continued on node 1 at offset 5000: acknowledged records from"
                                + " offset 4990 on may be lost, and at least 1,710 are lost (offsets 5000 to 6709)",
                        "orders:1 had 2 unclean elections and last continued on node 1 at offset 9: acknowledged records from"
                                + " offset 7 on may be lost");
        assertThat(notices.get(0).getSinceMs()).isEqualTo(2000);
        assertThat(notices.get(0).getNextStep()).contains("`varve cluster acknowledge orders:0`");
    }

    @Test
    void shouldNameAbandonedOffsetsWithoutClaimingAnElection() { // H13
        var notice = new DataLoss(0, 1000, 0, 0, 0, new LossEstimate(50, 100, 0), 50);
        image.partition("orders", 1, List.of(1), List.of(1))
                .plus(new DataLossRecord(TestImage.topicId("orders"), notice));

        assertThat(DataLossNotices.of(image.get(), 3000))
                .extracting(ClusterProblem::getMessage)
                .containsExactly(
                        "orders:0 lost 50 offsets without an intact copy, which an operator abandoned; the first is 50");
    }

    @Test
    void shouldListTheLargestLossesAndSummarizeTheRest() {
        for (int partition = 0; partition < 2000; partition++) {
            add(partition, 1, new LossEstimate(5, 5, partition == 1500 ? 9 : 0));
        }

        List<ClusterProblem> notices = DataLossNotices.of(image.get(), 3000);

        assertThat(notices).hasSize(6);
        assertThat(notices.get(0).getMessage()).startsWith("orders:1500 ");
        assertThat(notices.get(5).getMessage()).startsWith("1995 more partitions");
    }

    @Test
    void shouldListThePartitionWithoutASurvivingDiskFirstAndEmptyPartitionsLast() {
        for (int partition = 0; partition < 50; partition++) {
            add(partition, 1, partition == 40 ? new LossEstimate(5, 5, 0) : new LossEstimate(0, 0, 0));
        }
        BrokerImage node = image.nodes(2).get().broker(2).orElseThrow();
        var replaced =
                new BrokerImage.Liveness(false, false, 0, false, BrokerImage.Duty.ALL, false, true, Optional.empty());
        image.plus(new BrokerRecord(new BrokerImage(
                2, node.epoch(), node.identity(), node.endpoints(), "", node.features(), replaced, List.of())));
        addEmpty(50, List.of(2, 1));
        addEmpty(51, List.of(2));
        TopicImage orders = image.get().topic("orders").orElseThrow();

        assertThat(List.of(
                        DataLossNotices.of(image.get(), 3000),
                        DataLossNotices.of(image.get(), orders, OptionalInt.empty(), 20, 3000)))
                .allSatisfy(notices -> {
                    assertThat(notices.get(0).getMessage())
                            .startsWith("orders:51 ")
                            .endsWith("every record that it had is lost");
                    assertThat(notices.get(1).getMessage()).startsWith("orders:40 ");
                });
    }

    private void addEmpty(int partition, List<Integer> replicas) {
        image.partition("orders", 2, replicas, replicas)
                .plus(new DataLossRecord(
                        TestImage.topicId("orders"),
                        new DataLoss(partition, 1000, 2, 3, 1, new LossEstimate(0, 0, 0))));
    }

    private void add(int partition, int elections, LossEstimate loss) {
        image.partition("orders", 1, List.of(1), List.of(1))
                .plus(new DataLossRecord(
                        TestImage.topicId("orders"), new DataLoss(partition, 1000, 1, 3, elections, loss)));
    }
}
