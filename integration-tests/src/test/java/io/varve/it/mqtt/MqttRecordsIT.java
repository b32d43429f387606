// SPDX-License-Identifier: Apache-2.0
package io.varve.it.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperty;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.varve.client.Header;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.it.process.RunningNode;
import io.varve.proto.Ports;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** An MQTT message is an ordinary record, on a node that has a listener and no other MQTT configuration. */
@Timeout(180)
class MqttRecordsIT {
    private static final Duration POLL = Duration.ofMillis(100);
    private static final int KAFKA_PORT = Ports.run(1);
    private static final Map<String, Object> KAFKA =
            Map.of("bootstrap.servers", "127.0.0.1:" + KAFKA_PORT, "auto.offset.reset", "earliest");

    @RegisterExtension
    static final RunningNode NODE =
            new RunningNode(files -> files.withKafka(KAFKA_PORT).withMqtt());

    @Test
    void shouldCarryARequestToGrpcAndKafkaConsumersAndTheirAnswersBack() throws Exception {
        try (Device door = Device.connect(Device.at(NODE.files().mqttPort(), "door"))) {
            door.subscribe("answers/+");
            door.publish(Device.message("doors/front", "may I open?")
                    .responseTopic("answers/front")
                    .correlationData("request-1".getBytes(UTF_8))
                    .userProperties(Mqtt5UserProperties.of(Mqtt5UserProperty.of("badge", "17"))));

            TopicPartition partition = answerOverGrpc();
            assertThat(door.receive(1)).containsExactly("answers/front wait");

            answerOverKafka(partition);
            Mqtt5Publish answer = door.receive();
            assertThat(Device.text(answer)).isEqualTo("answers/front yes");
            assertThat(answer.getCorrelationData()).contains(UTF_8.encode("request-1"));
            assertThat(answer.getUserProperties())
                    .isEqualTo(Mqtt5UserProperties.of(Mqtt5UserProperty.of("badge", "17")));
        }
    }

    /** Returns the partition of the request. */
    private static TopicPartition answerOverGrpc() {
        try (var consumer = NODE.client()
                        .consumer(Serde.string(), Serde.string())
                        .startFrom(Start.EARLIEST)
                        .build();
                var producer =
                        NODE.client().producer(Serde.string(), Serde.string()).build()) {
            consumer.assign(IntStream.range(0, 6)
                    .mapToObj(index -> TopicPartition.of("mqtt", index))
                    .toList());
            var request = first(() -> consumer.poll(POLL));
            assertThat(request.key()).isEqualTo("doors/front");
            assertThat(request.value()).isEqualTo("may I open?");
            assertThat(request.headers())
                    .contains(Header.of("mqtt.client", "door"), Header.of("mqtt.qos", "2"), Header.of("badge", "17"));
            producer.sendSync(ProducerRecord.of("mqtt", "answers/front", "wait"));
            return request.topicPartition();
        }
    }

    private static void answerOverKafka(TopicPartition partition) throws Exception {
        try (var consumer = new KafkaConsumer<>(KAFKA, new StringDeserializer(), new StringDeserializer());
                var producer = new KafkaProducer<>(KAFKA, new StringSerializer(), new StringSerializer())) {
            consumer.assign(List.of(new org.apache.kafka.common.TopicPartition("mqtt", partition.partition())));
            var request = first(() -> consumer.poll(POLL));
            assertThat(request.value()).isEqualTo("may I open?");
            String replyTo = new String(
                    request.headers().lastHeader("mqtt.response-topic").value(), UTF_8);
            var answer = new org.apache.kafka.clients.producer.ProducerRecord<>("mqtt", replyTo, "yes");
            answer.headers().add(request.headers().lastHeader("mqtt.correlation"));
            answer.headers().add(request.headers().lastHeader("badge"));
            producer.send(answer).get();
        }
    }

    private static <T> T first(Supplier<Iterable<T>> poll) {
        Iterator<T> records;
        do {
            records = poll.get().iterator();
        } while (!records.hasNext());
        return records.next();
    }
}
