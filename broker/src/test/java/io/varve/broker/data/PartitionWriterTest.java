// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import static io.varve.broker.fixture.TestDataPlane.EPOCH;
import static io.varve.broker.fixture.TestDataPlane.NAME;
import static io.varve.broker.fixture.TestDataPlane.TOPIC;
import static io.varve.broker.fixture.TestDataPlane.TOPIC_MAX_BATCH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.broker.fixture.SoleNode;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.mqtt.PartitionLogs;
import io.varve.broker.queue.dead.DeadLetterAppends;
import io.varve.broker.security.Caller;
import io.varve.mqttcoordinator.dispatch.DataLogs;
import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.ForwardBatchRequest;
import io.varve.proto.v1.Acks;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ReadRequest;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchCopy;
import io.varve.record.BatchHeader;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.RejectReason;
import io.varve.replication.WriteMode;
import io.varve.transport.ProduceBatch;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A topic's codec, size limit and counters apply to every origin. {@code EveryProtocolTest} enters through the listeners. */
@Timeout(60)
class PartitionWriterTest {
    private static final DataPartition PARTITION = new DataPartition(TOPIC, 0);

    enum Protocol {
        KAFKA,
        DEAD_LETTER,
        MQTT
    }

    @AutoClose
    private TestDataPlane node;

    private PartitionLogs mqtt;

    @BeforeEach
    void open(@TempDir Path directory) {
        node = new TestDataPlane(directory);
        mqtt = new PartitionLogs(
                (topic, number) -> node.partition(number), node.image, node.plane.writer(), node.codecs, Runnable::run);
    }

    @ParameterizedTest
    @EnumSource
    void shouldStoreABatchInTheTopicsCodec(Protocol protocol) {
        node.configure("compression.type", "gzip");

        write(protocol, new byte[5_000]).join();

        assertThat(BatchHeader.codec(stored(), 0)).isEqualTo(BatchCodec.GZIP);
    }

    @ParameterizedTest
    @EnumSource(names = {"KAFKA", "MQTT"}) // A dead letter is a whole copy, whatever the limit of its topic.
    void shouldRefuseABatchAboveTheTopicsLimitAndCountNothing(Protocol protocol) {
        assertThatThrownBy(write(protocol, new byte[TOPIC_MAX_BATCH])::join)
                .hasMessageContaining("the limit is 512 KiB");

        assertThat(node.partition(0).logEndOffset()).isZero();
        assertThat(counted()).isNull();
    }

    @ParameterizedTest
    @EnumSource
    void shouldCountTheBytesThatAreWrittenAndRead(Protocol protocol) {
        write(protocol, new byte[100]).join();
        int size = protocol == Protocol.MQTT ? readAsMqtt(true) : stored().remaining();

        assertThat(counted()).isEqualTo(new TopicBytes.Counted(size, size));
    }

    @Test
    void shouldStoreAnMqttBatchUncompressedIfCompressionWouldPushItPastTheLimit() {
        node.configure("compression.type", "gzip");
        byte[] noise = new byte[TOPIC_MAX_BATCH - 80];
        new Random(1).nextBytes(noise);

        assertThatThrownBy(write(Protocol.KAFKA, noise)::join).hasMessageContaining("the recompressed batch");
        write(Protocol.MQTT, noise).join();

        assertThat(BatchHeader.codec(stored(), 0)).isEqualTo(BatchCodec.NONE);
    }

    @Test
    void shouldNotCountTheSearchForMqttDuplicatesAsConsumed() {
        write(Protocol.MQTT, new byte[100]).join();

        int size = readAsMqtt(false);

        assertThat(counted()).isEqualTo(new TopicBytes.Counted(size, 0));
    }

    @ParameterizedTest
    @EnumSource
    void shouldRefuseAWriteToAMirrorWithTheWayOut(Protocol protocol) {
        lead(WriteMode.MIRROR);

        assertThatThrownBy(write(protocol, new byte[100])::join)
                .hasMessageContaining(
                        "partition orders-0: the topic is a read-only mirror; write to its source cluster")
                .hasMessageContaining(protocol == Protocol.MQTT ? "refused: " : "");

        assertThat(node.partition(0).logEndOffset()).isZero();
    }

    @Test
    void shouldAcknowledgeADuplicateButNoNewBatchOnADemotedTopic() {
        write(Protocol.KAFKA, idempotent(7, 0)).join();
        lead(WriteMode.READ_ONLY);

        write(Protocol.KAFKA, idempotent(7, 0)).join();

        assertThatThrownBy(write(Protocol.KAFKA, idempotent(7, 1))::join).hasMessageContaining("demote --undo");
        assertThatThrownBy(write(Protocol.KAFKA, idempotent(8, 55))::join).hasMessageContaining("demote --undo");
        assertThat(node.refused).hasSize(2).allMatch(line -> line.endsWith("POLICY_VIOLATION"));
        assertThat(node.partition(0).end().join()).isEqualTo(new OffsetAnswer.Found(1, -1, EPOCH + 1));
    }

    @Test
    void shouldRefuseACopiedProducerIdFromAClient() {
        assertThatThrownBy(write(Protocol.KAFKA, idempotent(BatchCopy.copiedProducerId(7), 0))::join)
                .hasMessageContaining("is reserved for the cluster");
    }

    @Test
    void shouldStoreACopyWithoutTheTopicsPolicyAndServeItBehindItsGap() {
        long far = 9_000_000_000L;
        node.configure("compression.type", "gzip");
        lead(WriteMode.MIRROR);
        ByteBuffer large = batch(new byte[TOPIC_MAX_BATCH]);
        BatchHeader.assign(large, 0, far, 0);
        BatchCopy copy = new BatchCopy(0, TestDataPlane.MAX_BATCH);
        copy.addAll(large);

        node.diskFull = "the disk is full";
        assertThat(appendCopy(copy)).isEqualTo(new AppendResult.Rejected(RejectReason.DISK_FULL, "the disk is full"));
        node.diskFull = null;
        assertThat(appendCopy(copy)).isInstanceOf(AppendResult.Appended.class);

        assertThat(counted()).isEqualTo(new TopicBytes.Counted(copy.sizeBytes(), 0));
        assertThat(BatchHeader.codec(
                        node.partition(0).lastNonEmptyBatch().join().orElseThrow(), 0))
                .isEqualTo(BatchCodec.NONE);
        assertThat(new RecordTimes(node.partition(0), true, Runnable::run)
                        .next(5)
                        .join())
                .isEqualTo(new OffsetAnswer.Found(far, BatchHeader.maxTimestamp(large, 0), EPOCH + 1));
        try (ReadSession session = node.plane.reads(Caller.cluster(), (why, othersWait) -> {})) {
            var read = session.read(
                            ReadRequest.newBuilder().setTopic(NAME).setOffset(5).build())
                    .join();
            assertThat(read.getRecordsList()).singleElement().matches(record -> record.getOffset() == far);
        }
    }

    private void lead(WriteMode mode) {
        node.partition(0)
                .onMetadata(SoleNode.leads(EPOCH + 1).withMode(mode), SoleNode.ONE)
                .join();
    }

    private AppendResult appendCopy(BatchCopy copy) {
        CompletableFuture<AppendResult> result = new CompletableFuture<>();
        node.plane.writer().appendCopy(node.partition(0), copy.batches(), EPOCH + 1, 60_000, result::complete);
        return result.join();
    }

    private static ByteBuffer idempotent(long producerId, int sequence) {
        ByteBuffer batch = batch(new byte[1]);
        BatchHeader.setProducer(batch, 0, producerId, (short) 0, sequence);
        return batch;
    }

    private static ByteBuffer batch(byte[] value) {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1 << 20);
        builder.tryAppend(System.currentTimeMillis(), (byte[]) null, value, List.of());
        return builder.build();
    }

    private TopicBytes.Counted counted() {
        return node.plane.topicBytes().drain(topic -> true).get(TOPIC);
    }

    private ByteBuffer stored() {
        try (TestReader reader = new TestReader(node, 0, 0, 1)) {
            return ByteBuffer.wrap(reader.take());
        }
    }

    private int readAsMqtt(boolean stable) {
        CompletableFuture<Integer> size = new CompletableFuture<>();
        DataLogs.Parser parser = (batches, end) -> {
            size.complete(batches.remaining());
            return null;
        };
        mqtt.read(PARTITION, EPOCH, 0, stable, parser, page -> {});
        return size.join();
    }

    private CompletableFuture<?> write(Protocol protocol, byte[] value) {
        return write(protocol, batch(value));
    }

    private CompletableFuture<?> write(Protocol protocol, ByteBuffer bytes) {
        ByteString batch = ByteString.copyFrom(bytes);
        Result result = new Result();
        switch (protocol) {
            case DEAD_LETTER -> {
                var request = ForwardBatchRequest.newBuilder().setTopicId(Uuids.toBytes(TOPIC));
                return DeadLetterAppends.append(
                        node.plane, request.setBatch(batch).build());
            }
            case MQTT -> mqtt.append(PARTITION, Append.ANY_EPOCH, ByteBuffer.wrap(batch.toByteArray()), result);
            case KAFKA -> {
                try (Appender appender = node.plane.appender(Caller.cluster(), AppendOrigin.KAFKA, () -> {})) {
                    var message = new ProduceBatch(0, TOPIC, 0, 0, Acks.ACKS_ALL, 0, node.buffer(batch.toByteArray()));
                    appender.append(appender.topic(NAME), message, AppendOptions.DEFAULT, result);
                }
            }
        }
        return result.done;
    }

    private static final class Result extends PendingAppend implements DataLogs.Appending {
        final CompletableFuture<Void> done = new CompletableFuture<>();

        @Override
        protected void onAppended(AppendResult.Appended result) {
            done.complete(null);
        }

        @Override
        public void onAppended(long baseOffset) {
            done.complete(null);
        }

        @Override
        protected void onFailed(Error error) {
            onFailed(error.getMessage());
        }

        @Override
        public void onRefused(String why) {
            onFailed("refused: " + why);
        }

        @Override
        public void onFailed(String why) {
            done.completeExceptionally(new IllegalStateException(why));
        }
    }
}
