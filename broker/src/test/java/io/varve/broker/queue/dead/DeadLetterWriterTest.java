// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.dead;

import static io.varve.broker.fixture.TestProducer.refusal;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.varve.broker.data.ReadSession;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.security.Caller;
import io.varve.memory.StateMemory;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.MetadataRecord;
import io.varve.proto.Uuids;
import io.varve.proto.coordinator.v1.DeadLetterBatch;
import io.varve.proto.internal.v1.ForwardBatchRequest;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.RecordHeader;
import io.varve.proto.v1.StoredRecord;
import io.varve.queue.core.DeadRecord;
import io.varve.queue.core.QueuePartition;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Dead letters between real partitions. Closing the node checks that no memory stays charged. */
class DeadLetterWriterTest {
    private static final QueuePartition SOURCE = new QueuePartition("mailers", TestDataPlane.TOPIC, 1);
    private static final String ENABLE = "errors.deadletterqueue.group.enable";

    @AutoClose
    private TestDataPlane node;

    private DeadLetterWriter writer;

    @BeforeEach
    void start(@TempDir Path directory) {
        TestDataPlane.Setup setup = new TestDataPlane.Setup();
        setup.tailBytes = 0; // Dead records are rarely the newest ones.
        node = new TestDataPlane(directory, setup);
        node.image.plus(new MetadataRecord.GroupConfigRecord("mailers", GroupConfig.NATIVE_DEFAULTS));

        writer = writer(Duration.ofMinutes(1), Duration.ofMinutes(1));
    }

    @Test
    void shouldCopyKeyValueAndHeadersAndDescribeTheOriginal() throws Exception {
        target(1, Map.of());
        produce(text("other"), text("v").setKeyText("k").setTimestampMs(42).addHeaders(header("trace", "7")));

        write(dead(1));

        StoredRecord letter = letters().get(0);
        assertThat(letter.getKey().toStringUtf8()).isEqualTo("k");
        assertThat(letter.getValue().toStringUtf8()).isEqualTo("v");
        assertThat(letter.getTimestampMs()).isGreaterThan(42);
        assertThat(headers(letter))
                .containsOnly(
                        Map.entry("trace", "7"),
                        Map.entry("varve.dlq.topic", "orders"),
                        Map.entry("varve.dlq.topic.id", Uuids.toText(TestDataPlane.TOPIC)),
                        Map.entry("varve.dlq.partition", "1"),
                        Map.entry("varve.dlq.offset", "1"),
                        Map.entry("varve.dlq.timestamp", "42"),
                        Map.entry("varve.dlq.group", "mailers"),
                        Map.entry("varve.dlq.attempts", "3"),
                        Map.entry("varve.dlq.error", "DeliveryFailed"),
                        Map.entry("varve.dlq.message", "no such mailbox"),
                        Map.entry("__dlq.errors.topic", "orders"),
                        Map.entry("__dlq.errors.partition", "1"),
                        Map.entry("__dlq.errors.offset", "1"),
                        Map.entry("__dlq.errors.group", "mailers"),
                        Map.entry("__dlq.errors.delivery.count", "3"),
                        Map.entry("__dlq.errors.message", "no such mailbox"));
    }

    @Test
    void shouldStoreEachBatchOnceHoweverOftenAndLateItIsRepeated() throws Exception {
        target(1, Map.of());
        node.fill(1, 16, 10);
        DeadLetterBatch first = write(dead(0, 1));
        writer.copy(SOURCE, first, dead(0, 1)).join();

        DeadLetterBatch last = first;
        for (int offset = 2; offset < 10; offset++) {
            last = writer.plan(SOURCE, "dlq", dead(offset), last).join();
            writer.copy(SOURCE, last, dead(offset)).join();
        }
        new DeadLetterWriter(node.plane, node.image, StateMemory.unbounded())
                .copy(SOURCE, first, dead(0, 1))
                .join();

        assertThat(last.getProducerId()).isEqualTo(first.getProducerId());
        assertThat(last.getBaseSequence()).isEqualTo(9);
        assertThat(column(DeadLetterHeaders.OFFSET)).containsExactly("0", "1", "2", "3", "4", "5", "6", "7", "8", "9");
    }

    @Test
    void shouldFindScatteredRecordsAndPlanOnlyThoseThatFit() throws Exception {
        target(1, Map.of("max.message.bytes", "10000"));
        node.fill(1, 300, 2_000);

        DeadLetterBatch batch =
                writer.plan(SOURCE, "dlq", dead(3, 4, 200, 298, 299), null).join();
        writer.copy(SOURCE, batch, dead(3, 4, 200)).join();

        assertThat(batch.getOffsetsList()).containsExactly(3L, 4L, 200L);
        assertThat(letters())
                .hasSize(3)
                .allSatisfy(letter -> assertThat(letter.getValue().size()).isEqualTo(2_000));
    }

    @Test
    void shouldWriteHeadersAloneForRecordsThatAreDeletedOrUnreadable() throws Exception {
        target(1, Map.of());
        produce(text("deleted"));
        produce(text("before"));
        appendMalformed(1);
        produce(text("x"), text("after"));
        DeadLetterBatch batch =
                writer.plan(SOURCE, "dlq", dead(0, 1, 2, 3, 4), null).join();
        node.partition(1).trim(1).join();

        writer.copy(SOURCE, batch, dead(0, 1, 2, 3, 4)).join();

        assertThat(column(DeadLetterHeaders.OMITTED)).containsExactly("deleted", null, "unreadable", null, null);
        assertThat(letters())
                .extracting(letter -> letter.hasValue() ? letter.getValue().toStringUtf8() : null)
                .containsExactly(null, "before", null, "x", "after");
    }

    @Test
    void shouldCopyARecordWholeThatExceedsTheLimitOfTheTopicOrFitsOnlyCompressed() throws Exception {
        target(1, Map.of("max.message.bytes", "128"));
        byte[] noise = new byte[100_000];
        new Random(1).nextBytes(noise);
        produce(NewRecord.newBuilder().setValueBytes(ByteString.copyFrom(noise)));
        var builder = new BatchBuilder(BatchCodec.GZIP, Integer.MAX_VALUE);
        builder.tryAppend(1, new byte[200], new byte[3 * TestDataPlane.MAX_BATCH], List.of());
        ByteBuffer batch = builder.build();
        TestBatch.store(node, node.partition(1), Arrays.copyOf(batch.array(), batch.limit()));

        write(dead(0));
        assertThat(letters().get(0).getValue().toByteArray()).isEqualTo(noise);
        write(dead(1));
        try (ReadSession reads = node.plane.reads(Caller.cluster(), (why, othersWait) -> {})) {
            var second = ReadRequest.newBuilder().setTopic("dlq").setOffset(1).build();
            assertThat(reads.read(second).join().getRecords(0).getValue().size())
                    .isEqualTo(3 * TestDataPlane.MAX_BATCH);
        }
    }

    @Test
    void shouldCopyNoContentsUnlessTheQueueAsksForThem() throws Exception {
        target(1, Map.of());
        node.image.plus(new MetadataRecord.GroupConfigRecord(
                "mailers", GroupConfig.of(Map.of("errors.deadletterqueue.copy.record.enable", "false"))));
        produce(text("secret").setKeyText("k").addHeaders(header("trace", "7")));

        write(dead(0));

        assertThat(letters()).singleElement().matches(letter -> !letter.hasKey() && !letter.hasValue());
        assertThat(column("trace")).containsOnlyNulls();
        assertThat(column(DeadLetterHeaders.OMITTED)).containsExactly("disabled");
    }

    @Test
    void shouldGiveEveryDeadLetterOfACompactedTopicAKeyAndNeverMakeItATombstone() throws Exception {
        target(1, Map.of("cleanup.policy", "compact"));
        produce(text("deleted"), text("keyless"), text("keyed").setKeyText("k"));
        node.partition(1).trim(1).join();

        write(dead(0, 1, 2));

        assertThat(letters())
                .allMatch(StoredRecord::hasValue)
                .extracting(letter -> letter.getKey().toStringUtf8())
                .containsExactly("mailers/orders-1@0", "mailers/orders-1@1", "k");
    }

    @Test
    void shouldAppendThroughTheLeaderAndRepeatABatchThatDidNotReachIt() throws Exception {
        target(2, Map.of());
        produce(text("v"));
        DeadLetterBatch batch = writer.plan(SOURCE, "dlq", dead(0), null).join();

        Error unreachable = refusal(() -> writer.copy(SOURCE, batch, dead(0)));
        node.peers.script(
                2,
                request -> DeadLetterAppends.append(node.plane, (ForwardBatchRequest) request)
                        .join());
        writer.copy(SOURCE, batch, dead(0)).join();

        assertThat(unreachable.getReason()).isEqualTo(ErrorReason.ERROR_REASON_NETWORK_EXCEPTION);
        assertThat(DeadLetterWriter.isAbandoned(unreachable)).isFalse();
        assertThat(node.peers.called).containsExactly(2, 2);
        assertThat(letters()).hasSize(1);
    }

    @Test
    void shouldAbandonABatchOnlyIfItsTopicOrItsProducerIsGone() throws Exception {
        UUID target = target(1, Map.of());
        produce(text("v"));
        DeadLetterBatch batch = writer.plan(SOURCE, "dlq", dead(0), null).join();
        DeadLetterBatch afterLoss = batch.toBuilder().setBaseSequence(7).build();
        var toLaggingLeader = ForwardBatchRequest.newBuilder()
                .setTopicId(Uuids.toBytes(new UUID(9, 9)))
                .build();

        node.diskFull = "the disk is full";
        assertThat(refusal(() -> writer.copy(SOURCE, batch, dead(0)))).matches(e -> !DeadLetterWriter.isAbandoned(e));
        node.diskFull = null;
        assertThat(refusal(() -> DeadLetterAppends.append(node.plane, toLaggingLeader)))
                .matches(e -> !DeadLetterWriter.isAbandoned(e));
        assertThat(refusal(() -> writer.copy(SOURCE, afterLoss, dead(0)))).matches(DeadLetterWriter::isAbandoned);
        node.image.plus(new MetadataRecord.TopicRemovedRecord(target));
        assertThat(refusal(() -> writer.copy(SOURCE, batch, dead(0)))).matches(DeadLetterWriter::isAbandoned);
        assertThat(node.refused).as("refusals that count against clients").isEmpty();
    }

    @Test
    void shouldSayWhyATopicCannotTakeDeadLetters() throws Exception {
        node.addTopic("plain", 1, Map.of());

        produce(text("v"));

        Error missing = refusal(() -> writer.plan(SOURCE, "dlq", dead(0), null));

        assertThat(missing.getMessage())
                .isEqualTo(
                        "the dead-letter topic dlq of queue mailers does not exist, so dead records wait until it does");
        assertThat(missing.getHint()).endsWith("varve topic create dlq -c " + ENABLE + "=true");
        assertThat(refusal(() -> writer.plan(SOURCE, "plain", dead(0), null)).getMessage())
                .endsWith("because its " + ENABLE + " is false");
        assertThat(refusal(() -> writer.plan(SOURCE, "orders", dead(0), null)).getMessage())
                .contains("is also a topic that the queue reads");
    }

    @Test
    void shouldWaitForARecordThatIsNotCommittedHereInsteadOfCallingItDeleted() throws Exception {
        target(1, Map.of());

        Error error = refusal(() -> writer.plan(SOURCE, "dlq", dead(0), null));

        assertThat(error.getRetriable()).isTrue();
        assertThat(error.getMessage()).contains("offset 0 cannot be read yet");
    }

    @Test
    void shouldServeMoreCoresThanItReadsForAtOnce() throws Exception {
        target(1, Map.of());
        node.fill(1, 40, 10);

        Futures.all(LongStream.range(0, 40)
                        .mapToObj(offset -> writer.plan(SOURCE, "dlq", dead(offset), null)
                                .thenCompose(batch -> writer.copy(SOURCE, batch, dead(offset))))
                        .toList())
                .join();

        assertThat(column(DeadLetterHeaders.OFFSET)).hasSize(40).doesNotHaveDuplicates();
    }

    @Test
    void shouldOmitAllRecordsOfAnUnreadableBatchWithoutReadingItForEach() throws Exception {
        target(1, Map.of());
        appendMalformed(100);
        produce(text("after"));
        List<DeadRecord> records = dead(LongStream.rangeClosed(0, 100).toArray());
        var hurried = writer(Duration.ZERO, Duration.ofSeconds(10));

        DeadLetterBatch ofOneRead = hurried.plan(SOURCE, "dlq", records, null).join();
        write(records);

        assertThat(ofOneRead.getOffsetsCount()).isEqualTo(100);
        assertThat(column(DeadLetterHeaders.OMITTED).subList(0, 100)).containsOnly("unreadable");
        assertThat(letters().get(100).getValue().toStringUtf8()).isEqualTo("after");
    }

    @Test
    void shouldPlanWhatItHasWhenItsTimeIsUpButCopyAWholeStoredBatch() throws Exception {
        target(1, Map.of());
        node.fill(1, 201, 10);
        List<DeadRecord> records = dead(0, 1, 100, 200);
        DeadLetterBatch stored = writer.plan(SOURCE, "dlq", records, null).join();
        var hurried = writer(Duration.ZERO, Duration.ofSeconds(10));

        DeadLetterBatch planned = hurried.plan(SOURCE, "dlq", records, null).join();
        hurried.copy(SOURCE, stored, records).join();

        assertThat(planned.getOffsetsList()).containsExactly(0L, 1L);
        assertThat(column(DeadLetterHeaders.OFFSET)).containsExactly("0", "1", "100", "200");
    }

    @Test
    void shouldNotCountTheWaitForATurnAgainstACore() throws Exception {
        target(1, Map.of());
        node.fill(1, 3, 10);
        var impatient = writer(Duration.ZERO, Duration.ofSeconds(1));
        node.cold.pause();
        var plans = Stream.generate(() -> impatient.plan(SOURCE, "dlq", dead(0), null))
                .limit(5)
                .toList();

        await().until(() -> plans.stream().filter(CompletableFuture::isDone).count() >= 4);
        node.cold.resume();

        assertThat(plans.stream()
                        .map(plan ->
                                plan.handle((batch, failure) -> failure == null).join()))
                .containsExactlyInAnyOrder(false, false, false, false, true);
    }

    @Test
    void shouldEndACopyToASilentLeaderAsSoonAsItIsReplaced() throws Exception {
        target(2, Map.of());
        node.fill(1, 1, 10);
        node.peers.isFrozen = true;
        DeadLetterBatch batch = writer.plan(SOURCE, "dlq", dead(0), null).join();
        var copy = writer.copy(SOURCE, batch, dead(0));
        node.peers.frozenCall.join();

        node.image.node(2, true).leader("dlq", 1);
        node.router.imageChanged();

        assertThat(BrokerException.errorOf(catchThrowable(copy::join)).getMessage())
                .isEqualTo("node 2 was replaced as the leader before it answered");
    }

    private DeadLetterWriter writer(Duration planTime, Duration readTimeout) {
        return new DeadLetterWriter(node.plane, node.image, StateMemory.unbounded(), planTime, readTimeout);
    }

    private UUID target(int leader, Map<String, String> configs) throws Exception {
        Map<String, String> all = new HashMap<>(configs);
        all.put(ENABLE, "true");
        return node.addTopic("dlq", leader, all);
    }

    private DeadLetterBatch write(List<DeadRecord> records) {
        DeadLetterBatch batch = writer.plan(SOURCE, "dlq", records, null).join();
        writer.copy(SOURCE, batch, records).join();
        return batch;
    }

    private static List<DeadRecord> dead(long... offsets) {
        return LongStream.of(offsets)
                .mapToObj(offset -> new DeadRecord(offset, 3, "no such mailbox"))
                .toList();
    }

    private static NewRecord.Builder text(String value) {
        return NewRecord.newBuilder().setValueText(value);
    }

    private static RecordHeader.Builder header(String key, String value) {
        return RecordHeader.newBuilder().setKey(key).setValue(ByteString.copyFrom(value, UTF_8));
    }

    private void produce(NewRecord.Builder... records) {
        var request = AppendRequest.newBuilder().setTopic(TestDataPlane.NAME).setPartition(1);
        Arrays.stream(records).forEach(request::addRecords);
        node.plane.appends().append(Caller.cluster(), request.build()).join();
    }

    /** The batch has a valid CRC, but its first record claims more bytes than it has. */
    private void appendMalformed(int records) {
        byte[] batch = TestBatch.of(records, 10);
        batch[BatchHeader.SIZE_BYTES] = 100;
        ByteBuffer bytes = ByteBuffer.wrap(batch);
        bytes.putInt(BatchHeader.CRC_AT, BatchHeader.computeCrc(bytes, 0));
        TestBatch.store(node, node.partition(1), batch);
    }

    private List<StoredRecord> letters() {
        try (ReadSession reads = node.plane.reads(Caller.cluster(), (why, othersWait) -> {})) {
            var request = ReadRequest.newBuilder().setTopic("dlq").setAllowForward(false);
            return reads.read(request.build()).join().getRecordsList();
        }
    }

    private List<String> column(String header) {
        return letters().stream().map(letter -> headers(letter).get(header)).toList();
    }

    private static Map<String, String> headers(StoredRecord letter) {
        Map<String, String> headers = new HashMap<>();
        letter.getHeadersList()
                .forEach(
                        header -> headers.put(header.getKey(), header.getValue().toStringUtf8()));
        return headers;
    }
}
