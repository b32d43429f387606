// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.drill;

import io.varve.client.Delivery;
import io.varve.client.ProducerRecord;
import io.varve.client.SchemaSerdes;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.Subscription;
import io.varve.client.VarveClient;
import io.varve.tools.Pace;
import io.varve.tools.Program;
import io.varve.tools.TopicReader;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.apache.avro.Schema;
import org.apache.avro.SchemaBuilder;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.generic.GenericRecordBuilder;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.eclipse.paho.client.mqttv3.MqttClient;

/**
 * The applications of dev/campaigns/drill-run: a Streams count, a group with Avro records, a queue and MQTT devices, each with its own user and producer. One
 * process is one generation. It appends a line "MILLIS GENERATION EVENT ID" to DIRECTORY/journal for everything that it sends or processes.
 *
 * <pre>
 * start GRPC KAFKA MQTT DIRECTORY GENERATION   must be the first command
 * pause                                        stops the producers
 * resume                                       starts them again, and takes the device "archive" offline
 * stored TOPIC                                 the key and value of each committed record; the values of orders are left out
 * stop                                         closes the paused applications
 * </pre>
 */
final class DrillApplications {
    private static final long IDS_PER_GENERATION = 1_000_000;
    private static final int RECORDS_PER_SECOND = 25;

    private final Site site;
    private final Path directory;
    private final int generation;
    private final PrintStream journal;
    private final Deque<AutoCloseable> applications = new ArrayDeque<>();
    private final MqttClient archive;

    /** The producers hold the read lock while they send. */
    private final ReentrantReadWriteLock sending = new ReentrantReadWriteLock(true);

    private interface Sender {
        void send(long id) throws Exception;
    }

    public static void main(String[] args) {
        List<DrillApplications> started = new ArrayList<>();
        Program.run(() -> Program.serve(line -> started.isEmpty()
                ? started.add(new DrillApplications(line.split(" ")))
                : started.get(0).answer(line.split(" "))));
    }

    private DrillApplications(String[] words) throws Exception {
        directory = Path.of(words[4]);
        site = new Site(words[1], words[2], words[3], directory.resolve("certs/ca.crt"));
        generation = Integer.parseInt(words[5]);
        journal = new PrintStream(
                new FileOutputStream(directory.resolve("journal").toFile(), true), true, StandardCharsets.UTF_8);
        // On a busy machine, a cold login beside the starting applications can exceed the default request timeout.
        VarveClient shop = site.logIn("shop");
        VarveClient mailer = site.logIn("mailer");
        VarveClient counter = site.logIn("counter");
        archive = subscriber("archive");
        startDevices();
        startOrders(shop);
        startJobs(mailer);
        startCount(counter);
    }

    private Object answer(String[] words) throws Exception {
        switch (words[0]) {
            case "pause" -> sending.writeLock().lock();
            case "resume" -> {
                archive.disconnect();
                sending.writeLock().unlock();
            }
            case "stored" -> {
                Map<String, String> last = new TreeMap<>();
                String topic = words[1];
                TopicReader.readText(
                        site.kafka(),
                        topic,
                        site.kafkaSettings("auditor"),
                        record -> last.put(
                                topic.equals("mqtt") ? record.value() : record.key(),
                                topic.equals("orders") ? "null" : '"' + record.value() + '"'));
                return Program.json(last);
            }
            case "stop" -> {
                for (AutoCloseable application : applications) {
                    application.close();
                }
            }
            default -> throw new IllegalStateException("there is no command " + words[0]);
        }
        return true;
    }

    private void note(String event, Object id) {
        journal.print(System.currentTimeMillis() + " " + generation + " " + event + " " + id + "\n");
    }

    private void produce(String topic, Sender sender) {
        Pace pace = new Pace(RECORDS_PER_SECOND);
        Program.spawn(() -> {
            for (long id = generation * IDS_PER_GENERATION; ; id++) {
                pace.await(1);
                sending.readLock().lock();
                try {
                    sender.send(id);
                    note("sent-" + topic, id);
                } finally {
                    sending.readLock().unlock();
                }
            }
        });
    }

    /** The count has a repartition topic, which it trims, and a changelog with segments that are small enough to be compacted during the drill. */
    private void startCount(VarveClient client) {
        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream("clicks")
                .groupBy((id, page) -> page)
                .count()
                .toStream()
                .mapValues(count -> count.toString())
                .to("counts");
        Properties settings = new Properties();
        settings.putAll(site.kafkaSettings("counter"));
        settings.putAll(Map.of(
                "application.id",
                "counter",
                "processing.guarantee",
                "exactly_once_v2",
                "default.key.serde",
                Serdes.StringSerde.class,
                "default.value.serde",
                Serdes.StringSerde.class,
                "repartition.purge.interval.ms",
                1000,
                "topic.segment.ms",
                "5000",
                "state.dir",
                directory.resolve("streams-" + generation).toString()));
        KafkaStreams streams = new KafkaStreams(builder.build(), settings);
        streams.setStateListener((now, before) -> Program.fail(
                now == KafkaStreams.State.ERROR ? new IllegalStateException("the count has failed") : null));
        streams.start();
        applications.push(() -> streams.close(
                CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP)));
        var producer = client.producer(Serde.string(), Serde.string()).build();
        produce("clicks", id -> producer.sendSync(ProducerRecord.of("clicks", "" + id, "page-" + id % 7)));
    }

    /** Each generation registers a schema with a field of its own, so a reused schema id would decode older orders wrongly. */
    private void startOrders(VarveClient client) {
        Schema schema = SchemaBuilder.record("Order")
                .fields()
                .optionalLong("cents" + generation)
                .endRecord();
        Serde<GenericRecord> serde =
                SchemaSerdes.forValues(client.schemaRegistry()).avro(GenericRecord.class);
        var producer = client.producer(Serde.string(), serde).build();
        produce(
                "orders",
                id -> producer.sendSync(ProducerRecord.of(
                        "orders",
                        "" + id,
                        new GenericRecordBuilder(schema)
                                .set("cents" + generation, id)
                                .build())));
        for (String group : List.of("billing", "replay-" + generation)) {
            watch(client.consumer(Serde.string(), serde)
                    .group(group)
                    .startFrom(Start.EARLIEST)
                    .listen("orders", order -> {
                        long id = Long.parseLong(Objects.requireNonNull(order.key()));
                        note(group, Objects.requireNonNull(order.value()).get("cents" + id / IDS_PER_GENERATION));
                    }));
        }
    }

    /** The first job is due in three days, and others in seconds. Some fail in their own generation, and succeed when they are redriven in a later one. */
    private void startJobs(VarveClient client) {
        var producer = client.producer(Serde.string(), Serde.string()).build();
        produce("jobs", id -> {
            String kind = id == IDS_PER_GENERATION
                    ? "distant"
                    : id % 50 == 10 ? "delayed" : id % 50 == 20 ? "failing" : "plain";
            var job = ProducerRecord.of("jobs", "" + id, kind);
            producer.sendSync(
                    switch (kind) {
                        case "distant" -> job.deliverAt(Instant.now().plus(Duration.ofDays(3)));
                        case "delayed" -> job.deliverAt(Instant.now().plusSeconds(8));
                        default -> job;
                    });
        });
        watch(client.queueConsumer(Serde.string(), Serde.string())
                .group("mailers")
                .concurrency(8)
                .listen("jobs", this::work));
    }

    private void work(Delivery<String, String> job) {
        long id = Long.parseLong(Objects.requireNonNull(job.record().key()));
        if ("failing".equals(job.record().value()) && id / IDS_PER_GENERATION == generation) {
            job.reject("the address is invalid").join();
            note("dead", id);
        } else {
            note("mailers", id);
            job.ack().join();
            note("finished", id);
        }
    }

    private void watch(Subscription subscription) {
        applications.push(subscription);
        var unused = subscription.ended().whenComplete((ended, failure) -> Program.fail(failure));
    }

    private void startDevices() throws Exception {
        MqttClient monitor = subscriber("monitor");
        MqttClient meter = site.device("meter", generation > 1, message -> {});
        meter.publish(
                "plant/firmware/" + generation, ("firmware-" + generation).getBytes(StandardCharsets.UTF_8), 1, true);
        MqttClient visitor = site.device("visitor-" + generation, false, message -> note("retained", message));
        visitor.subscribe("plant/firmware/#", 1);
        List.of(monitor, meter, visitor).forEach(device -> applications.push(device::disconnect));
        produce(
                "mqtt",
                id -> meter.publish("plant/power/" + id % 5, ("" + id).getBytes(StandardCharsets.UTF_8), 1, false));
    }

    /** Only the first generation subscribes; later ones depend on the session. */
    private MqttClient subscriber(String id) throws Exception {
        MqttClient client = site.device(id, generation > 1, message -> note(id, message));
        if (generation == 1) {
            client.subscribe("plant/power/#", 1);
        }
        return client;
    }
}
