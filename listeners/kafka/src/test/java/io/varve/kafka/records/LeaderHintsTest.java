// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.Endpoint;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.PartitionImage;
import io.varve.storage.Durability;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.MessageUtil;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class LeaderHintsTest {
    private static final UUID TOPIC = new UUID(1, 2);
    private static final int EPOCH = 9;
    /** By partition. Node 3 does not have the client's listener. */
    private static final List<Integer> LEADERS = List.of(2, 2, 3, PartitionImage.NO_LEADER);

    private final LeaderHints hints = new LeaderHints(LeaderHintsTest::image, "external");

    static IntStream produceVersions() {
        return IntStream.rangeClosed(3, 13);
    }

    static IntStream fetchVersions() {
        return IntStream.rangeClosed(4, 17);
    }

    @ParameterizedTest
    @MethodSource("produceVersions")
    void shouldGiveAProducerEachLeadersAddressOnce(int version) {
        ProduceResponseData response = new ProduceResponseData();
        for (int i = 0; i < LEADERS.size(); i++) {
            var partition = new ProduceResponseData.PartitionProduceResponse().setIndex(i);
            hints.add(response, partition, TOPIC, (short) version);

            boolean hinted = version >= 10 && i < 3;
            assertThat(partition.currentLeader().leaderId()).isEqualTo(hinted ? LEADERS.get(i) : -1);
            assertThat(partition.currentLeader().leaderEpoch()).isEqualTo(hinted ? EPOCH : -1);
        }

        var read =
                new ProduceResponseData(MessageUtil.toByteBufferAccessor(response, (short) version), (short) version);
        assertThat(read.nodeEndpoints())
                .map(node -> node.nodeId() + " " + node.host() + ":" + node.port() + " " + node.rack())
                .isEqualTo(version >= 10 ? List.of("2 outside:9092 b") : List.of());
    }

    @ParameterizedTest
    @MethodSource("fetchVersions")
    void shouldGiveAConsumerEachLeadersAddressOnce(int version) {
        FetchResponseData response = new FetchResponseData();
        for (int i = 0; i < LEADERS.size(); i++) {
            var partition = new FetchResponseData.PartitionData().setPartitionIndex(i);
            hints.add(response, partition, TOPIC, (short) version);

            assertThat(partition.currentLeader().leaderId()).isEqualTo(version >= 12 && i < 3 ? LEADERS.get(i) : -1);
        }

        var read = new FetchResponseData(MessageUtil.toByteBufferAccessor(response, (short) version), (short) version);
        assertThat(read.nodeEndpoints())
                .map(node -> node.nodeId() + " " + node.host() + ":" + node.port() + " " + node.rack())
                .isEqualTo(version >= 16 ? List.of("2 outside:9092 b") : List.of());
    }

    private static MetadataImage image() {
        Endpoint internal = new Endpoint("internal", "inside", 19092);
        MetadataImage image = MetadataImage.EMPTY
                .plus(broker(2, List.of(internal, new Endpoint("external", "outside", 9092))))
                .plus(broker(3, List.of(internal)))
                .plus(new MetadataRecord.TopicRecord(TOPIC, "orders", new TreeMap<>(), Durability.FLUSHED));
        for (int i = 0; i < LEADERS.size(); i++) {
            image = image.plus(new MetadataRecord.PartitionRecord(
                    TOPIC,
                    new PartitionImage(
                            i,
                            new PartitionImage.Assignment(List.of(2, 3), List.of(TOPIC, TOPIC)),
                            new PartitionImage.InSync(List.of(2, 3), List.of(), List.of()),
                            new PartitionImage.Leadership(LEADERS.get(i), EPOCH),
                            1,
                            1,
                            Durability.FLUSHED,
                            0)));
        }
        return image;
    }

    private static MetadataRecord broker(int id, List<Endpoint> endpoints) {
        return new MetadataRecord.BrokerRecord(new BrokerImage(
                id,
                1,
                new BrokerImage.Identity(TOPIC, TOPIC),
                endpoints,
                "b",
                FeatureRange.SUPPORTED,
                new BrokerImage.Liveness(false, false, 1),
                List.of()));
    }
}
