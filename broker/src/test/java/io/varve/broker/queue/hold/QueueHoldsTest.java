// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.hold;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestImage;
import io.varve.metadata.Controller;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataRecord;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.QueuePosition;
import io.varve.proto.internal.v1.QueuePositions;
import io.varve.queue.state.QueueStates;
import io.varve.replication.RetentionHold;
import io.varve.storage.Durability;
import io.varve.storage.LogId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class QueueHoldsTest {

    private static final UUID MAILS = TestImage.topicId("mails");
    private static final UUID PLAIN = TestImage.topicId("plain");

    private final TestImage image = new TestImage();
    private final List<CommandBody> commands = new ArrayList<>();
    private final Controller controller = new Controller(
            command -> {
                commands.add(command.body());
                return new CompletableFuture<>();
            },
            image,
            UUID::randomUUID);
    private final List<QueuePositions> stored = new ArrayList<>();
    private CompletableFuture<List<QueuePositions>> firstShard = CompletableFuture.completedFuture(stored);
    private final QueueHolds holds = new QueueHolds(
            image,
            shard -> shard == 0 ? firstShard : CompletableFuture.completedFuture(List.of()),
            controller,
            Runnable::run);

    @BeforeEach
    void createTopics() {
        image.plus(new MetadataRecord.FeatureRecord(FeatureRange.SAFE_DEFAULTS));
        image.coordinate(QueueStates.TOPIC);
        List.of("mails", "plain")
                .forEach(name -> image.plus(new MetadataRecord.TopicRecord(
                        TestImage.topicId(name), name, new TreeMap<>(), Durability.FLUSHED)));
    }

    private void read(String queue, long offset, Map<String, String> configs) {
        image.plus(new MetadataRecord.GroupConfigRecord(queue, GroupConfig.of(configs)));
        stored.add(QueuePositions.newBuilder()
                .setQueue(queue)
                .setTopicId(Uuids.toBytes(MAILS))
                .setInitialPartitions(2)
                .putPartitions(
                        0,
                        QueuePosition.newBuilder()
                                .setFirstUnfinishedOffset(offset)
                                .build())
                .build());
    }

    private long heldOffset(UUID topic, int partition) {
        List<Long> found = new ArrayList<>();
        holds.retain(offsets -> found.add(offsets.applyAsLong(new LogId(topic, partition))))
                .join();
        return found.get(0);
    }

    @Test
    void shouldStopAtTheSlowestQueueThatHoldsRetention() {
        read("fast", 9, Map.of());
        read("slow", 5, Map.of());
        read("careless", 1, Map.of(GroupConfigCatalog.HOLDS_RETENTION, "false"));

        assertThat(heldOffset(MAILS, 0)).isEqualTo(5);
        assertThat(heldOffset(PLAIN, 0)).isEqualTo(RetentionHold.NONE);
    }

    @Test
    void shouldHoldAnUnreadPartitionIfTheQueueWillReadItsRecords() {
        read("latest", 5, Map.of());
        assertThat(heldOffset(MAILS, 1)).isEqualTo(RetentionHold.NONE);
        assertThat(heldOffset(MAILS, 2)).as("a partition that was added").isZero();

        read("earliest", 5, Map.of(GroupConfigCatalog.AUTO_OFFSET_RESET, "earliest"));
        assertThat(heldOffset(MAILS, 1)).isZero();
    }

    @Test
    void shouldLetOnlyTopicsWithQueuesWaitForAShardThatDoesNotAnswer() {
        image.plus(new MetadataRecord.QueueTopicRecord(MAILS));
        firstShard = CompletableFuture.failedFuture(new TimeoutException());

        assertThat(heldOffset(MAILS, 0)).isZero();
        assertThat(heldOffset(PLAIN, 0)).isEqualTo(RetentionHold.NONE);
    }

    @Test
    void shouldMarkTheTopicsOfQueuesFromAnEarlierReleaseOnlyAtTheNewLevel() {
        read("old", 5, Map.of());
        image.plus(new MetadataRecord.FeatureRecord(FeatureRange.SAFE_DEFAULTS - 1));
        assertThat(heldOffset(MAILS, 0)).isEqualTo(RetentionHold.NONE);
        assertThat(commands).isEmpty();

        image.plus(new MetadataRecord.FeatureRecord(FeatureRange.SAFE_DEFAULTS));
        assertThat(heldOffset(MAILS, 0)).isEqualTo(5);
        assertThat(commands).containsExactly(new CommandBody.MarkQueueTopics(List.of(MAILS)));
    }

    @Test
    void shouldSkipAPassWhileAnEarlierOneWaitsForItsAnswers() {
        List<String> passes = new ArrayList<>();
        firstShard = new CompletableFuture<>();
        var first = holds.retain(offsets -> passes.add("first"));
        var second = holds.retain(offsets -> passes.add("second"));

        firstShard.complete(List.of());

        assertThat(passes).containsExactly("first");
    }
}
