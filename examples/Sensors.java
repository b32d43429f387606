// SPDX-License-Identifier: Apache-2.0
import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.Suppressed;
import org.apache.kafka.streams.kstream.TimeWindows;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttException;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;

// needs: org.apache.kafka:kafka-streams:4.4.0 org.eclipse.paho:org.eclipse.paho.client.mqttv3:1.2.5

/**
 * Sensors publish temperatures over MQTT, Kafka Streams computes each room's maximum per minute, and a command goes back
 * to the device in the room that is too warm. There is no bridge: an MQTT message is a record of the topic "mqtt",
 * and the record's key is its MQTT topic name.
 */
public class Sensors {
    /** The first level of the MQTT topic names. It is unique to this run, so that earlier readings are ignored. */
    static final String NAME = "example-sensors-" + System.currentTimeMillis();

    static final Instant BEGIN = Instant.now().truncatedTo(ChronoUnit.MINUTES).minus(Duration.ofMinutes(2));
    static final int TOO_WARM = 30;

    /** Counts two windows and one command. */
    static final CountDownLatch PRINTED = new CountDownLatch(3);

    record Reading(int second, String room, int degrees) {}

    static final List<Reading> READINGS = List.of(
            new Reading(10, "cellar", 12),
            new Reading(15, "attic", 28),
            new Reading(40, "cellar", 13),
            new Reading(45, "attic", 34),
            new Reading(70, "cellar", 12), // The readings of the next minute close the windows.
            new Reading(75, "attic", 33));

    public static void main(String[] args) throws Exception {
        Map<String, MqttClient> devices = Map.of("cellar", device("cellar"), "attic", device("attic"));
        try {
            for (Reading reading : READINGS) {
                String payload = BEGIN.plusSeconds(reading.second()) + " " + reading.degrees();
                // At QoS 1, this returns when the record is committed.
                devices.get(reading.room())
                        .publish(NAME + "/" + reading.room() + "/temperature", payload.getBytes(UTF_8), 1, false);
            }
            run(thermostat());
        } finally {
            for (MqttClient device : devices.values()) {
                device.disconnect();
                device.close();
            }
        }
    }

    static MqttClient device(String room) throws MqttException {
        String address = System.getenv().getOrDefault("MQTT_ADDRESS", "localhost:1883");
        MqttClient device = new MqttClient("tcp://" + address, NAME + "-" + room, new MemoryPersistence());
        for (int attempt = 1; !device.isConnected(); attempt++) {
            try {
                device.connect();
            } catch (MqttException e) { // A failover can interrupt a CONNECT.
                if (attempt == 5) {
                    throw e;
                }
            }
        }
        device.subscribe(NAME + "/" + room + "/command", 1, (name, command) -> print(room + " received: " + command));
        return device;
    }

    static Topology thermostat() {
        StreamsBuilder topology = new StreamsBuilder();
        topology.stream("mqtt", Consumed.with(Serdes.String(), Serdes.String()).withTimestampExtractor(Sensors::time))
                .mapValues(payload -> Integer.valueOf(payload.split(" ")[1]))
                .groupByKey(Grouped.with(Serdes.String(), Serdes.Integer()))
                .windowedBy(TimeWindows.ofSizeWithNoGrace(Duration.ofMinutes(1)))
                .reduce(Math::max)
                .suppress(Suppressed.untilWindowCloses(Suppressed.BufferConfig.unbounded()))
                .toStream((minute, degrees) -> minute.key().split("/")[1])
                .peek((room, degrees) -> print(room + ": at most " + degrees + " degrees"))
                .filter((room, degrees) -> degrees > TOO_WARM)
                .map((room, degrees) -> KeyValue.pair(NAME + "/" + room + "/command", "fan on"))
                .to("mqtt", Produced.with(Serdes.String(), Serdes.String()));
        return topology.build();
    }

    /** Returns the time of a reading. Streams skips every other message, because its time is negative. */
    static long time(ConsumerRecord<Object, Object> record, long partitionTime) {
        return String.valueOf(record.key()).matches(NAME + "/\\w+/temperature")
                ? Instant.parse(record.value().toString().split(" ")[0]).toEpochMilli()
                : -1;
    }

    static void run(Topology topology) throws Exception {
        String bootstrap = System.getenv().getOrDefault("KAFKA_BOOTSTRAP", "localhost:9092");
        Properties cluster = new Properties();
        cluster.putAll(Map.of("bootstrap.servers", bootstrap, "application.id", NAME, "commit.interval.ms", "200"));
        cluster.put("statestore.cache.max.bytes", "0");
        KafkaStreams streams = new KafkaStreams(topology, cluster);
        try (streams) {
            streams.start();
            if (!PRINTED.await(2, TimeUnit.MINUTES)) {
                throw new IllegalStateException("Streams is " + streams.state() + ", and a result is still missing");
            }
        }
        streams.cleanUp();
        try (Admin admin = Admin.create(cluster)) {
            admin.deleteTopics(admin.listTopics().names().get().stream()
                            .filter(topic -> topic.startsWith(NAME))
                            .toList())
                    .all()
                    .get();
        }
    }

    static void print(String line) {
        System.out.println(line);
        PRINTED.countDown();
    }
}
