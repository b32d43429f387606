// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestImage;
import io.varve.proto.internal.v1.DescribeReplicaResponse;
import io.varve.proto.internal.v1.ReplicaContent;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ElectionNotNeededException;
import org.apache.kafka.common.errors.EligibleLeadersNotAvailableException;
import org.apache.kafka.common.errors.PreferredLeaderNotAvailableException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Kafka's own admin client asks for elections. */
@Timeout(60)
class ElectLeadersTest {

    @Test
    void shouldAnswerUncleanElectionsAsKafkaDoes() throws Exception {
        try (TestListener listener = new TestListener();
                Admin admin = listener.admin()) {
            TestImage image = listener.node
                    .image
                    .node(2, true)
                    .topic("orders")
                    .partition("orders", 1, List.of(1), List.of(1))
                    .partition("orders", 0, List.of(2, 1), List.of())
                    .partition("orders", 0, List.of(2), List.of())
                    .partition("orders", 0, List.of(2, 1), List.of());
            listener.node.peers.script(
                    1,
                    request -> DescribeReplicaResponse.newBuilder()
                            .setContent(ReplicaContent.getDefaultInstance())
                            .build());

            Map<TopicPartition, Optional<Throwable>> named = admin.electLeaders(
                            ElectionType.UNCLEAN, Set.of(orders(0), orders(1), orders(2), orders(9)))
                    .partitions()
                    .get();
            assertThat(named.get(orders(0))).containsInstanceOf(ElectionNotNeededException.class);
            assertThat(named.get(orders(1))).isEmpty();
            assertThat(named.get(orders(2))).containsInstanceOf(EligibleLeadersNotAvailableException.class);
            assertThat(named.get(orders(9))).containsInstanceOf(UnknownTopicOrPartitionException.class);

            assertThat(admin.electLeaders(ElectionType.UNCLEAN, null)
                            .partitions()
                            .get())
                    .containsOnlyKeys(orders(2), orders(3))
                    .containsEntry(orders(3), Optional.empty());
            assertThat(image.get().topic("orders").orElseThrow().dataLoss()).containsOnlyKeys(1, 3);
        }
    }

    @Test
    void shouldReportAPreferredLeaderThatIsDownWhetherItsPartitionIsNamedOrNot() throws Exception {
        try (TestListener listener = new TestListener();
                Admin admin = listener.admin()) {
            listener.node
                    .image
                    .node(2, true)
                    .topic("orders")
                    .partition("orders", 1, List.of(1, 2), List.of(1))
                    .partition("orders", 1, List.of(2, 1), List.of(1))
                    .partition("orders", 0, List.of(2), List.of());

            for (Set<TopicPartition> named : Arrays.asList(Set.of(orders(1), orders(2)), null)) {
                assertThat(admin.electLeaders(ElectionType.PREFERRED, named)
                                .partitions()
                                .get())
                        .containsOnlyKeys(orders(1), orders(2))
                        .allSatisfy((partition, error) ->
                                assertThat(error).containsInstanceOf(PreferredLeaderNotAvailableException.class));
            }
        }
    }

    private static TopicPartition orders(int partition) {
        return new TopicPartition("orders", partition);
    }
}
