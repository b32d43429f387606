// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.MetadataRecord.BrokerRecord;
import io.varve.metadata.image.MetadataRecord.PartitionRecord;
import io.varve.metadata.image.MetadataRecord.TopicRecord;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.replication.port.ReplicationCounters;
import io.varve.replication.port.ReplicationCounters.Removal;
import io.varve.storage.Durability;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

class IsrRemovalLogTest {
    private static final UUID ID = new UUID(3, 3);
    private static final int PARTITIONS = 100;

    private final Logger logger = (Logger) LoggerFactory.getLogger(IsrRemovalLog.class);
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
    private final ReplicationCounters counters = new ReplicationCounters();
    private final IsrRemovalLog log = new IsrRemovalLog(counters);
    private MetadataImage image =
            MetadataImage.EMPTY.plus(new TopicRecord(ID, "orders", new TreeMap<>(), Durability.FLUSHED));

    @BeforeEach
    void listen() {
        lines.start();
        logger.setLevel(Level.INFO);
        logger.addAppender(lines);
    }

    @AfterEach
    void stopListening() {
        logger.detachAppender(lines);
        logger.setLevel(null);
    }

    @Test
    void shouldLogProposalsOnceForEachFollowerAndReason() {
        for (int i = 0; i < 10_000; i++) {
            counters.removed("orders-" + i, 3, Removal.LAGGING);
        }
        counters.removed("orders-7", 2, Removal.SLOW_NODE);

        log.logProposals();
        log.logProposals();

        assertThat(lines.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .containsExactly(
                        "proposed to remove node 3 from the ISR of 10000 partitions, such as orders-0, because it has not caught up in time (lagging)",
                        "proposed to remove node 2 from the ISR of orders-7 because the controller has marked it as slow or stalled (slow_node)");
    }

    static Stream<Arguments> causes() {
        return Stream.of(
                Arguments.of(node(1).fence(), "it was fenced"),
                Arguments.of(node(2).fence(), "it has registered again"),
                Arguments.of(node(1).shutDown(), "it is shutting down"),
                Arguments.of(node(1).takeDirectoryOffline(), "its storage directory is offline"),
                Arguments.of(node(1).damaged(List.of(new ReplicaId(ID, 0))), "it has reported damaged replicas"));
    }

    @ParameterizedTest
    @MethodSource("causes")
    void shouldLogOneLineWhenTheControllerRemovesANode(BrokerImage changed, String cause) {
        apply(node(1), List.of(1, 3));
        apply(changed, List.of(1));
        apply(changed, List.of(1));

        assertThat(lines.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .singleElement()
                .asString()
                .startsWith("the controller removed node 3 from the ISR of 100 partitions, such as orders-0, because "
                        + cause);
    }

    private void apply(BrokerImage node, List<Integer> isr) {
        List<MetadataRecord> records = new ArrayList<>(List.of(new BrokerRecord(node)));
        for (int i = 0; i < PARTITIONS; i++) {
            records.add(new PartitionRecord(
                    ID,
                    new PartitionImage(
                            i,
                            new PartitionImage.Assignment(List.of(1, 3), List.of(ID, ID)),
                            new PartitionImage.InSync(isr, List.of(), List.of()),
                            new PartitionImage.Leadership(1, 1),
                            1,
                            1,
                            Durability.FLUSHED,
                            -1)));
        }
        var delta = new MetadataDelta(image.index() + 1, 1, image.index(), records);
        image = image.plus(delta);
        log.onApplied(delta.index(), 1, delta, image);
    }

    private static BrokerImage node(long epoch) {
        return new BrokerImage(
                3,
                epoch,
                new BrokerImage.Identity(ID, ID),
                List.of(),
                "",
                FeatureRange.SUPPORTED,
                new BrokerImage.Liveness(false, false, epoch),
                List.of());
    }
}
