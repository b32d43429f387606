// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import static io.varve.replication.ReplicaHouse.append;
import static io.varve.replication.ReplicaHouse.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.replication.protocol.PartitionState;
import io.varve.replication.protocol.ReplicaMessage;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;

/** P55. The follower's log starts at offset 2, is committed up to 4, and ends at 6. */
class FollowerReadTest {
    private static final int WINDOW = 1 << 20;
    private static final int EPOCH = 3;
    private static final List<Integer> BOTH = List.of(1, 2);

    @Test
    void shouldServeARecordOnlyOnceTheLeaderHasCommittedIt() {
        onFollower((house, partition) -> {
            openSession(partition, 6);
            CollectingReader reader = read(partition, 2, 1);
            CollectingReader ahead = read(partition, 6, 2);
            until(() -> reader.deliveries() > 0 && ahead.deliveries() > 0);
            assertThat(reader.nextOffset()).isEqualTo(4);

            fromLeader(partition, new ReplicaMessage.Commit(partition.id(), EPOCH, 1, 6, 2));

            until(() -> reader.nextOffset() == 6);
            assertThat(ahead.ended())
                    .as("a reader above the high watermark waits")
                    .isNull();
        });
    }

    @Test
    void shouldNeverReportAnOffsetAsOutOfRangeOrTruncated() {
        onFollower((house, partition) -> {
            assertSentToLeader(read(partition, 0, 0));
            assertSentToLeader(read(partition, 7, 0));
            assertSentToLeader(read(partition, 6, EPOCH));
        });
    }

    @Test
    void shouldRefuseAReaderThatNeedsTheLeader() {
        onFollower((house, partition) -> {
            CollectingReader reader = new CollectingReader();
            partition.read(new ReadRequest(2, EPOCH, WINDOW, WINDOW), reader);
            assertSentToLeader(reader);
        });
    }

    @Test
    void shouldEndItsReadersWhenItLeavesTheIsr() {
        assertEndsReaders((house, partition) -> metadata(partition, 2, EPOCH, 4, List.of(2)));
    }

    @Test
    void shouldEndItsReadersWhenItLosesTheController() {
        assertEndsReaders((house, partition) -> house.loops.isolated(true));
    }

    @Test
    void shouldEndItsReadersWhenItTruncates() {
        assertEndsReaders((house, partition) -> openSession(partition, 4));
    }

    @Test
    void shouldEndItsReadersWithTheLeaderEpoch() {
        assertEndsReaders((house, partition) -> metadata(partition, 2, EPOCH + 1, 4, BOTH));
    }

    private static void assertEndsReaders(BiConsumer<ReplicaHouse, Partition> event) {
        onFollower((house, partition) -> {
            CollectingReader reader = read(partition, 2, 0);
            until(() -> reader.nextOffset() == 4);
            event.accept(house, partition);
            assertSentToLeader(reader);
        });
    }

    private static void assertSentToLeader(CollectingReader reader) {
        until(() -> reader.ended() != null);
        assertThat(reader.ended()).isEqualTo(RejectReason.NOT_LEADER_OR_FOLLOWER);
    }

    private static void onFollower(BiConsumer<ReplicaHouse, Partition> test) {
        try (ReplicaHouse house = new ReplicaHouse(WINDOW)) {
            Partition partition = house.lead(0, 1);
            get(append(partition, TestBatches.of(2)));
            get(append(partition, TestBatches.of(2)));
            get(partition.trim(2));
            metadata(partition, 1, 2, 2, BOTH);
            var unused = append(partition, TestBatches.of(2));
            until(() -> partition.status().positions().flushedEndOffset() == 6);
            metadata(partition, 2, EPOCH, 3, BOTH);
            test.accept(house, partition);
        }
    }

    private static void metadata(Partition partition, int leader, int epoch, int partitionEpoch, List<Integer> isr) {
        get(partition.onMetadata(
                new PartitionState(leader, epoch, partitionEpoch, BOTH, isr, List.of(), 1, 0), TestNode.REGISTRY));
    }

    private static void openSession(Partition partition, long endOffset) {
        fromLeader(partition, new ReplicaMessage.Open(partition.id(), EPOCH, 1, 1, 1, 1, 2, Integer.MAX_VALUE));
        fromLeader(partition, new ReplicaMessage.Truncate(partition.id(), EPOCH, 1, endOffset, false));
        until(() -> get(partition.view()).status().state() == Role.FOLLOWING);
    }

    private static void fromLeader(Partition partition, ReplicaMessage.ToFollower message) {
        PeerDeliveries deliveries = new PeerDeliveries();
        deliveries.message(partition, 2, message, answer -> {});
        deliveries.flush();
    }

    private static CollectingReader read(Partition partition, long offset, int lastReadEpoch) {
        CollectingReader reader = new CollectingReader();
        partition.read(
                new ReadRequest(offset, lastReadEpoch, Append.ANY_EPOCH, WINDOW, WINDOW).allowingFollower(), reader);
        return reader;
    }

    private static void until(Callable<Boolean> condition) {
        await().pollInterval(Duration.ofMillis(2)).until(condition);
    }
}
