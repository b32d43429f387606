// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import static io.varve.broker.fixture.TestDataPlane.EPOCH;
import static io.varve.broker.fixture.TestDataPlane.NAME;
import static io.varve.broker.fixture.TestDataPlane.TOPIC;
import static io.varve.broker.fixture.TestDataPlane.TOPIC_MAX_BATCH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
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
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.replication.AppendResult;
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
    @EnumSource
    void shouldRefuseABatchAboveTheTopicsLimitAndCountNothing(Protocol protocol) {
        assertThatThrownBy(write(protocol, new byte[TOPIC_MAX_BATCH])::join).hasMessageContaining("" + TOPIC_MAX_BATCH);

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
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1 << 20);
        builder.tryAppend(System.currentTimeMillis(), (byte[]) null, value, List.of());
        ByteString batch = ByteString.copyFrom(builder.build());
        Result result = new Result();
        switch (protocol) {
            case DEAD_LETTER -> {
                var request = ForwardBatchRequest.newBuilder().setTopicId(Uuids.toBytes(TOPIC));
                return DeadLetterAppends.append(
                        node.plane, request.setBatch(batch).build());
            }
            case MQTT -> mqtt.append(PARTITION, EPOCH, ByteBuffer.wrap(batch.toByteArray()), result);
            case KAFKA -> {
                try (Appender appender = node.plane.appender(Caller.cluster(), RefusedBatches.Path.KAFKA, () -> {})) {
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
            onFailed(why);
        }

        @Override
        public void onFailed(String why) {
            done.completeExceptionally(new IllegalStateException(why));
        }
    }
}
