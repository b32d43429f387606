// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.varve.broker.data.TopicBytes;
import io.varve.kafka.fixture.RecordRequests;
import io.varve.kafka.fixture.TestConnection;
import io.varve.node.sample.TallyFeature;
import io.varve.proto.Uuids;
import io.varve.proto.v1.Acks;
import io.varve.proto.v1.AddMqttRouteRequest;
import io.varve.proto.v1.AddPartition;
import io.varve.proto.v1.ConsumeServiceGrpc;
import io.varve.proto.v1.MqttServiceGrpc;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.ProduceRequest;
import io.varve.proto.v1.ProduceServiceGrpc;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.SubscribeRequest;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A topic's codec, size limit and counters apply to the clients of every listener of a real node. */
@Timeout(120)
class EveryProtocolTest {
    private static final int LIMIT_BYTES = 64 << 10;
    private static final int VALUE_BYTES = 5_000;
    private static final AtomicInteger TOPICS = new AtomicInteger();

    enum Protocol {
        GRPC_UNARY,
        GRPC_STREAM,
        KAFKA,
        MQTT
    }

    @AutoClose
    private static TestNode node;

    private static TallyFeature feature;

    private final String topic = "topic" + TOPICS.incrementAndGet();
    private UUID topicId;

    @AutoClose
    private Socket mqtt;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        node = TestNode.startWith(directory, context -> feature = new TallyFeature(context), """
                mqtt.state.partitions: 1
                listeners:
                  - {name: public, bind: "127.0.0.1:0"}
                  - {name: kafka, protocol: kafka, bind: "127.0.0.1:0"}
                  - {name: mqtt, protocol: mqtt, bind: "127.0.0.1:0"}
                """);
    }

    @BeforeEach
    void createTopic() {
        node.create(TestNode.topic(topic, 1, 1)
                .putConfigs("compression.type", "gzip")
                .putConfigs("max.message.bytes", "" + LIMIT_BYTES));
        topicId = Uuids.fromText(node.describe(topic).getTopicId());
    }

    @ParameterizedTest
    @EnumSource
    void shouldStoreABatchInTheTopicsCodec(Protocol protocol) throws Exception {
        assertThat(write(protocol, VALUE_BYTES)).isTrue();

        assertThat(fetch(0).firstBatch().compressionType()).isEqualTo(CompressionType.GZIP);
    }

    @ParameterizedTest
    @EnumSource
    void shouldRefuseABatchAboveTheTopicsLimit(Protocol protocol) throws Exception {
        assertThat(write(protocol, LIMIT_BYTES)).isFalse();

        assertThat(node.describe(topic).getPartitions(0).getHighWatermark()).isZero();
    }

    /** It may need a second attempt, because the node's history takes the counts every few seconds. */
    @ParameterizedTest
    @EnumSource
    void shouldCountTheBytesThatAreWrittenAndRead(Protocol protocol) {
        TopicBytes counters = feature.broker().data().topicBytes();
        await().pollDelay(Duration.ZERO).atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
            long offset = node.describe(topic).getPartitions(0).getHighWatermark();
            counters.drain(any -> true);

            assertThat(write(protocol, VALUE_BYTES)).isTrue();
            read(protocol, offset);

            TopicBytes.Counted counted = counters.drain(any -> true).get(topicId);
            assertThat(counted).isNotNull();
            assertThat(counted.produced()).as("as received").isBetween((long) VALUE_BYTES, VALUE_BYTES + 200L);
            assertThat(counted.consumed())
                    .as("as stored")
                    .isEqualTo(fetch(offset).sizeInBytes());
        });
    }

    /** Returns whether a record of this size was acknowledged. */
    private boolean write(Protocol protocol, int valueBytes) throws Exception {
        byte[] value = new byte[valueBytes];
        ByteBuffer batch = MemoryRecords.withRecords(
                        Compression.NONE, new SimpleRecord(System.currentTimeMillis(), value))
                .buffer();
        return switch (protocol) {
            case GRPC_UNARY ->
                TestNode.outcome(() ->
                                node.append(topic, 0, NewRecord.newBuilder().setValueBytes(ByteString.copyFrom(value))))
                        .equals("ok");
            case GRPC_STREAM -> {
                var request = ProduceRequest.newBuilder()
                        .setNumber(1)
                        .setTopicId(Uuids.toBytes(topicId))
                        .setAcks(Acks.ACKS_ALL)
                        .setBatch(ByteString.copyFrom(batch));
                yield !first(ProduceServiceGrpc.getProduceMethod(), request.build())
                        .getResults(0)
                        .hasError();
            }
            case KAFKA ->
                RecordRequests.produced(askKafka(11, RecordRequests.produce(topic, batch)))
                                .errorCode()
                        == 0;
            case MQTT -> publish(value);
        };
    }

    private void read(Protocol protocol, long offset) throws Exception {
        switch (protocol) {
            case GRPC_UNARY ->
                node.records()
                        .read(ReadRequest.newBuilder()
                                .setTopic(topic)
                                .setOffset(offset)
                                .build());
            case GRPC_STREAM -> {
                var add = AddPartition.newBuilder()
                        .setTopicId(Uuids.toBytes(topicId))
                        .setOffset(offset)
                        .setCreditBytes(1);
                first(
                        ConsumeServiceGrpc.getSubscribeMethod(),
                        SubscribeRequest.newBuilder().setAdd(add).build());
            }
            case KAFKA -> fetch(offset);
            case MQTT -> {} // The publisher has received its own message.
        }
    }

    private MemoryRecords fetch(long offset) throws IOException {
        return (MemoryRecords) RecordRequests.fetched(askKafka(12, RecordRequests.fetch(topic, offset)))
                .records();
    }

    /** Each request has its own connection, because one that has fetched keeps reading ahead. */
    private AbstractResponse askKafka(int version, ApiMessage request) throws IOException {
        try (var kafka = new TestConnection(node.node().address("kafka").port())) {
            return kafka.ask((short) version, request);
        }
    }

    private <Q, R> R first(MethodDescriptor<Q, R> method, Q request) throws Exception {
        var stream = ClientCalls.blockingBidiStreamingCall(node.channel(), method, CallOptions.DEFAULT);
        stream.write(request);
        R response = stream.read();
        stream.cancel("the test has its response", null);
        return response;
    }

    /** Publishes with MQTT 5 and QoS 1 to a topic name that the client subscribes to, and waits for the delivery unless the message is refused. */
    private boolean publish(byte[] payload) throws IOException {
        if (mqtt == null) {
            var route = AddMqttRouteRequest.newBuilder().setFilter(topic).setTopic(topic);
            MqttServiceGrpc.newBlockingStub(node.channel()).addMqttRoute(route.build());
            mqtt = new Socket("127.0.0.1", node.node().address("mqtt").port());
            mqtt.setSoTimeout(30_000);
            send(0x10, string("MQTT"), new byte[] {5, 2, 0, 0, 0}, string(topic));
            assertThat(receive()).as("CONNACK").startsWith(0x20, 0, 0);
            send(0x82, new byte[] {0, 1, 0}, string(topic), new byte[] {0});
            assertThat(receive()).as("SUBACK").startsWith(0x90).endsWith(0);
        }
        send(0x32, string(topic), new byte[] {0, 2, 0}, payload);
        byte[] answer = receive();
        boolean isRefused = answer[0] == (byte) 0xE0 || (answer[0] == 0x40 && answer.length > 3 && answer[3] < 0);
        if (!isRefused) {
            assertThat(new byte[] {answer[0], receive()[0]})
                    .as("PUBLISH and PUBACK")
                    .containsOnly(0x30, 0x40);
        }
        return !isRefused;
    }

    private static byte[] string(String ascii) {
        return Bytes.concat(new byte[] {0, (byte) ascii.length()}, ascii.getBytes(StandardCharsets.US_ASCII));
    }

    private void send(int type, byte[]... fields) throws IOException {
        var out = new DataOutputStream(mqtt.getOutputStream());
        byte[] body = Bytes.concat(fields);
        out.write(type);
        ByteUtils.writeUnsignedVarint(body.length, out);
        out.write(body);
    }

    /** Returns the next packet without its length. */
    private byte[] receive() throws IOException {
        InputStream in = mqtt.getInputStream();
        return Bytes.concat(in.readNBytes(1), in.readNBytes(CodedInputStream.readRawVarint32(in.read(), in)));
    }
}
