// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import static io.varve.broker.fixture.Polling.soon;
import static io.varve.broker.queue.admin.AdminFixture.QUEUE;
import static io.varve.broker.queue.admin.AdminFixture.TOPIC;
import static io.varve.broker.queue.admin.AdminFixture.acknowledge;
import static io.varve.broker.queue.admin.AdminFixture.creation;
import static io.varve.broker.queue.admin.AdminFixture.refusal;
import static io.varve.broker.queue.admin.AdminFixture.root;
import static io.varve.broker.queue.admin.AdminFixture.take;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import io.varve.broker.data.ReadSession;
import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.fixture.TestSecurity;
import io.varve.broker.queue.QueueSession;
import io.varve.broker.queue.dead.DeadLetterHeaders;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.MetadataRecord.LinkRecord;
import io.varve.metadata.image.MetadataRecord.TopicModeRecord;
import io.varve.metadata.image.MetadataRecord.TopicRemoteRecord;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.TopicMode;
import io.varve.metadata.image.TopicRestore;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.QueueStart;
import io.varve.proto.internal.v1.QueueStarts;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.RecordHeader;
import io.varve.proto.v1.RedrivePosition;
import io.varve.proto.v1.RedriveRequest;
import io.varve.proto.v1.RedriveResponse;
import io.varve.proto.v1.RemoveDeadLettersRequest;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.StoredRecord;
import io.varve.queue.core.Ack;
import io.varve.record.FaultyBatch;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Redrives the dead letters that a real core has written for the offsets 0 to 3. */
class RedriveTest {
    private static final String DEAD = "dlq.mailers";
    private static final UUID OLD_ID = new UUID(7, 7);

    @AutoClose
    private AdminFixture fixture;

    private QueueSession worker;
    private volatile long heldOffset = Long.MAX_VALUE;

    @BeforeEach
    void rejectFourRecords(@TempDir Path directory) throws Exception {
        fixture = new AdminFixture(directory);
        fixture.node.addTopic(
                DEAD, 1, Map.of(TopicConfigCatalog.DEAD_LETTERS_ENABLE, "true", TopicConfigCatalog.RETENTION_MS, "0"));
        fixture.node.addTopic("again", 1, Map.of());
        for (int i = 0; i < 4; i++) {
            append(
                    TOPIC,
                    NewRecord.newBuilder()
                            .setKeyText("key " + i)
                            .setValueText("value " + i)
                            .addHeaders(RecordHeader.newBuilder().setKey("own")));
        }
        fixture.admin.createQueue(root(), creation().build()).join();
        worker = fixture.worker();
        take(worker, 4);
        reject(0, 3);
    }

    @Test
    void shouldDeliverTheOriginalsAgainAndRememberItsProgress() {
        assertThat(redrive(request().setDryRun(true)).getRedriven()).isEqualTo(4);
        assertThat(fixture.first().getLag()).isZero();

        assertThat(counts(redrive(request()))).containsExactly(4L, 0L, 0L, 0L, 0L);

        assertThat(take(worker, 4)).containsExactly(0L, 1L, 2L, 3L);
        assertThat(counts(redrive(request()))).containsExactly(0L, 0L, 0L, 0L, 0L);
    }

    @Test
    void shouldCountTheDeadLettersThatNoRedriveHasPassed() {
        assertThat(fixture.describe(root(), QUEUE).getWaitingDeadLetters().getCount())
                .isEqualTo(4);
        redrive(request().setMaxRecords(3));
        assertThat(fixture.describe(root(), QUEUE).getWaitingDeadLetters().getCount())
                .isEqualTo(1);
        redrive(request());

        var described = fixture.describe(root(), QUEUE);
        assertThat(described.hasWaitingDeadLetters()).isTrue();
        assertThat(described.getWaitingDeadLetters().getCount()).isZero();
    }

    @Test
    void shouldWorkInBoundedStepsAndLeaveOutRecordsThatDieAgain() {
        RedriveResponse first = redrive(request().setMaxRecords(3));
        assertThat(counts(first)).containsExactly(3L, 0L, 0L, 0L, 1L);
        take(worker, 3);
        reject(0, 2);

        RedriveRequest.Builder next = request().addAllPositions(first.getNextList());
        assertThat(counts(redrive(next))).containsExactly(1L, 0L, 0L, 0L, 0L);

        assertThat(counts(redrive(next))).as("a repeated call").containsExactly(0L, 0L, 0L, 0L, 0L);
        assertThat(redrive(request().setDryRun(true)).getRedriven()).isEqualTo(3);
    }

    @Test
    void shouldProduceTheCopiesOfDeletedOriginalsToTheirTopic() {
        fixture.trim(4);

        assertThat(counts(redrive(request()))).containsExactly(0L, 4L, 0L, 0L, 0L);
        assertThat(fixture.describe(root(), QUEUE).getPartitionsList().stream()
                        .mapToLong(one -> one.getLag())
                        .sum())
                .isEqualTo(4);
    }

    @Test
    void shouldNotMakeAnotherQueueRepeatAJob() {
        fixture.admin
                .createQueue(
                        root(),
                        creation().setQueue("others").setNoDeadLetterTopic(true).build())
                .join();
        fixture.trim(4);

        assertThat(counts(redrive(request()))).containsExactly(0L, 0L, 4L, 0L, 0L);
    }

    @Test
    void shouldExpireOnlyWhatWasRedriven() {
        redrive(request().setMaxRecords(3));

        soon().until(() -> deadStartAfterRetention() > 0);

        assertThat(deadStartAfterRetention()).isEqualTo(3);
    }

    @Test
    void shouldExpireNoDeadLetterThatAQueueOnTheirTopicHasNotFinished() {
        heldOffset = 2;
        redrive(request());

        soon().until(() -> deadStartAfterRetention() > 0);

        assertThat(deadStartAfterRetention()).isEqualTo(2);
    }

    @Test
    void shouldKeepWhatARedriveHasSkippedUntilItIsRemoved() {
        fixture.trim(1);
        fixture.node.configure(TopicConfigCatalog.CLEANUP_POLICY, "compact");
        assertThat(counts(redrive(request().setMaxRecords(2)))).containsExactly(1L, 0L, 1L, 0L, 2L);
        redrive(request());
        assertThat(deadStartAfterRetention()).isZero();

        assertThat(remove(removal().setDryRun(true))).isEqualTo(4);
        assertThat(remove(removal().setBeforeMs(1))).isZero();
        assertThat(deadStartAfterRetention()).isZero();
        assertThat(remove(removal())).isEqualTo(4);
        assertThat(fixture.node.partition(DEAD).logStartOffset()).isEqualTo(4);
    }

    @Test
    void shouldRemoveNoDeadLetterOfAnotherQueue() {
        append(DEAD, foreign(0).addHeaders(header(DeadLetterHeaders.GROUP, "others")));
        append(DEAD, foreign(1));

        assertThat(remove(removal())).isEqualTo(5);

        assertThat(deadStartAfterRetention()).isEqualTo(4);
        assertThat(counts(redrive(request()))).containsOnly(0L);
    }

    @Test
    void shouldShowDeadLettersOnlyToThoseWhoMayReadTheirSource() {
        TestSecurity security = fixture.node.security;
        Caller eve = security.allow("eve", Operation.OPERATION_ALL, Resource.RESOURCE_TOPIC, DEAD)
                .enforce()
                .user("eve");
        try (ReadSession session = fixture.node.plane.reads(eve, (why, othersWait) -> {})) {
            var request = ReadRequest.newBuilder().setTopic(DEAD).build();

            assertThat(refusal(session.read(request)).getMetadataMap()).containsEntry("resource", "topic:" + TOPIC);
            assertThat(eve.may(Operation.OPERATION_ALTER_CONFIGS, Resource.RESOURCE_TOPIC, DEAD))
                    .isFalse();

            security.allow("eve", Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, TOPIC);
            assertThat(session.read(request).join().getRecordsList()).hasSize(4);
        }
    }

    private long deadStartAfterRetention() {
        fixture.admin.expireDeadLetters(id -> heldOffset).join();
        return fixture.node.partition(DEAD).logStartOffset();
    }

    private static RemoveDeadLettersRequest.Builder removal() {
        return RemoveDeadLettersRequest.newBuilder().setQueue(QUEUE);
    }

    private long remove(RemoveDeadLettersRequest.Builder request) {
        return fixture.admin.removeDeadLetters(root(), request.build()).join().getRemoved();
    }

    @Test
    void shouldProduceTheCopiesOfDeletedOriginalsToANamedTopic() {
        fixture.trim(2);
        assertThat(counts(redrive(request().setDryRun(true)))).containsExactly(2L, 2L, 0L, 0L, 0L);
        assertThat(counts(redrive(request().setDryRun(true).setToTopic("again"))))
                .containsExactly(2L, 2L, 0L, 0L, 0L);
        assertThat(read("again")).isEmpty();

        assertThat(counts(redrive(request().setToTopic("again")))).containsExactly(2L, 2L, 0L, 0L, 0L);

        assertThat(take(worker, 2)).containsExactly(2L, 3L);
        assertThat(read("again"))
                .extracting(
                        copy -> copy.getKey().toStringUtf8(),
                        copy -> copy.getValue().toStringUtf8(),
                        StoredRecord::getHeadersCount)
                .containsExactly(tuple("key 0", "value 0", 1), tuple("key 1", "value 1", 1));
    }

    @Test
    void shouldSkipOlderDeadLettersAndRecordsOfOthers() {
        StoredRecord last = read(DEAD).get(3);
        long later = last.getTimestampMs() + 1;
        append(DEAD, NewRecord.newBuilder().setTimestampMs(later).setValueText("no dead letter"));
        append(DEAD, NewRecord.newBuilder().setTimestampMs(later).addAllHeaders(last.getHeadersList()));
        append(
                DEAD,
                NewRecord.newBuilder()
                        .setTimestampMs(later)
                        .addAllHeaders(last.getHeadersList())
                        .addHeaders(RecordHeader.newBuilder()
                                .setKey(DeadLetterHeaders.GROUP)
                                .setValue(ByteString.copyFromUtf8("another queue"))));

        assertThat(counts(redrive(request().setSinceMs(later)))).containsExactly(1L, 0L, 0L, 6L, 0L);

        assertThat(take(worker, 1)).containsExactly(3L);
    }

    @Test
    void shouldRequirePermissionsOnEveryTopicThatItTouches() {
        TestSecurity security = fixture.node.security;
        Caller ann = security.allow("ann", Operation.OPERATION_READ, Resource.RESOURCE_GROUP, QUEUE)
                .enforce()
                .user("ann");
        RedriveRequest request = request().setToTopic("again").build();

        for (String topic : List.of(DEAD, TOPIC, "again")) {
            assertThat(refusal(fixture.admin.redrive(ann, request)).getMetadataMap())
                    .containsEntry("resource", "topic:" + topic);
            Operation needed = topic.equals("again") ? Operation.OPERATION_WRITE : Operation.OPERATION_READ;
            security.allow("ann", needed, Resource.RESOURCE_TOPIC, topic);
        }

        assertThat(fixture.admin.redrive(ann, request).join().getRedriven()).isEqualTo(4);
    }

    @Test
    void shouldRefuseAQueueWithoutADeadLetterTopicAndAnUnknownPartition() {
        fixture.admin
                .createQueue(
                        root(),
                        creation().setQueue("plain").setNoDeadLetterTopic(true).build())
                .join();
        var unknown = request().addPositions(RedrivePosition.newBuilder().setPartition(1));

        assertThat(refusal(fixture.admin.redrive(
                                root(), request().setQueue("plain").build()))
                        .getMessage())
                .contains("has no dead-letter topic");
        assertThat(refusal(fixture.admin.redrive(root(), unknown.build())).getMessage())
                .contains("names partition 1");
    }

    @Test
    void shouldSkipAndCountTheOffsetsOfFaultyBatches() {
        for (FaultyBatch fault : FaultyBatch.values()) {
            TestBatch.store(
                    fixture.node, fixture.node.partition(DEAD), fault.bytes().array());
        }

        RedriveResponse step = redrive(request());
        assertThat(step.getRedriven()).isEqualTo(4);
        long skipped = step.getSkipped();
        long unreadable = 0;
        while (step.getRemaining() > 0) {
            step = redrive(request());
            assertThat(step.getSkipped()).isPositive();
            skipped += step.getSkipped();
            unreadable += step.getUnreadable();
        }
        assertThat(unreadable).isPositive();

        assertThat(skipped).isEqualTo((long) FaultyBatch.values().length * FaultyBatch.OFFSETS);
    }

    @Test
    void shouldRedriveADeadLetterOfAnotherTopicIdOnlyIfItsOriginalIsHere() {
        finishTheFirstRedrive();
        append(DEAD, foreign(0));
        append(DEAD, foreign(1).setValueText("another job"));
        append(DEAD, foreign(2).addHeaders(header(DeadLetterHeaders.TIMESTAMP, "1")));
        append(DEAD, foreign(3).addHeaders(header(DeadLetterHeaders.OMITTED, "disabled")));
        append(DEAD, foreign(3).addHeaders(header(DeadLetterHeaders.OFFSET, "4")));
        append(DEAD, foreign(3).addHeaders(header(DeadLetterHeaders.OFFSET, "99")));

        assertThat(counts(redrive(request().setToTopic("again")))).containsExactly(1L, 4L, 1L, 0L, 0L);
        assertThat(take(worker, 1)).containsExactly(0L);
        assertThat(fixture.first().getLag()).isEqualTo(1);
    }

    @Test
    void shouldRedriveADeadLetterWithoutACopyIfALinkCopiedItsTopic() {
        finishTheFirstRedrive();
        var start = QueueStart.newBuilder()
                .setTopicId(Uuids.toBytes(TestDataPlane.TOPIC))
                .setPartition(1)
                .setSourceTopicId(Uuids.toBytes(OLD_ID));
        fixture.cluster
                .queues
                .coordinator
                .start(QueueStarts.newBuilder()
                        .setQueue(QUEUE)
                        .setReplace(true)
                        .addPartitions(start)
                        .build())
                .join();
        var bare = foreign(3).clearValueBytes().addHeaders(header(DeadLetterHeaders.OMITTED, "disabled"));
        for (int i = 0; i < 65; i++) {
            append(DEAD, bare);
        }
        append(DEAD, bare.setTimestampMs(1)); // The record at that offset is younger than this dead letter.

        assertThat(counts(redrive(request()))).containsExactly(64L, 0L, 0L, 0L, 2L);
        assertThat(counts(redrive(request()))).containsExactly(1L, 0L, 1L, 0L, 0L);
        assertThat(take(worker, 1)).containsExactly(3L);
    }

    private void finishTheFirstRedrive() {
        redrive(request());
        take(worker, 4);
        acknowledge(worker, 0, 3, Ack.Action.ACCEPT);
    }

    private NewRecord.Builder foreign(int offset) {
        StoredRecord letter = read(DEAD).get(offset);
        return NewRecord.newBuilder()
                .setKeyBytes(letter.getKey())
                .setValueBytes(letter.getValue())
                .addAllHeaders(letter.getHeadersList())
                .addHeaders(header(DeadLetterHeaders.TOPIC_ID, Uuids.toText(OLD_ID)));
    }

    private static RecordHeader.Builder header(String name, String value) {
        return RecordHeader.newBuilder().setKey(name).setValue(ByteString.copyFromUtf8(value));
    }

    private void reject(long first, long last) {
        acknowledge(worker, first, last, Ack.Action.REJECT);
        soon().until(() -> fixture.first().getLag() == 0);
    }

    private static RedriveRequest.Builder request() {
        return RedriveRequest.newBuilder().setQueue(QUEUE);
    }

    private RedriveResponse redrive(RedriveRequest.Builder request) {
        return fixture.admin.redrive(root(), request.build()).join();
    }

    /** Returns the counts of redriven, produced, gone, skipped and remaining dead letters. */
    private static List<Long> counts(RedriveResponse r) {
        return List.of(r.getRedriven(), r.getProduced(), r.getGone(), r.getSkipped(), r.getRemaining());
    }

    private void append(String topic, NewRecord.Builder record) {
        var request = AppendRequest.newBuilder().setTopic(topic).setPartition(0).addRecords(record);
        fixture.node.plane.appends().append(root(), request.build()).join();
    }

    private List<StoredRecord> read(String topic) {
        try (ReadSession session = fixture.node.plane.reads(root(), (why, othersWait) -> {})) {
            return session.read(ReadRequest.newBuilder().setTopic(topic).build())
                    .join()
                    .getRecordsList();
        }
    }

    @Test
    void shouldOnlyPreviewWhileALinkOrARestoreOwnsOneOfTheTopics() {
        var image = fixture.node.image;
        image.plus(new LinkRecord("east", 1, 1, "id", LinkSpec.of("*"), Optional.empty()));
        for (String name : List.of(TOPIC, DEAD)) {
            UUID id = image.get().topic(name).orElseThrow().id();
            var restore = new TopicRestore(new RemotePrefix(OLD_ID, 0), TopicRestore.Phase.LOADING);
            for (String link : List.of("east", "")) {
                image.plus(new TopicModeRecord(id, TopicMode.mirror(link, OLD_ID, 1)));
                image.plus(new TopicRemoteRecord(
                        new RemotePrefix(id, 0), link.isEmpty() ? Optional.of(restore) : Optional.empty()));

                assertThat(refusal(fixture.admin.redrive(root(), request().build()))
                                .getMessage())
                        .contains("cannot be redriven while");
            }
            assertThat(redrive(request().setDryRun(true)).getRedriven()).isEqualTo(4);
            image.plus(new TopicModeRecord(id, TopicMode.WRITABLE));
            image.plus(new TopicRemoteRecord(new RemotePrefix(id, 0), Optional.empty()));
        }
        assertThat(redrive(request()).getRedriven()).isEqualTo(4);
    }
}
