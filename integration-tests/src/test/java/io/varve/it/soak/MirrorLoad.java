// SPDX-License-Identifier: Apache-2.0
package io.varve.it.soak;

import static io.varve.it.soak.Clients.key;

import io.varve.client.NewTopic;
import io.varve.client.ProducerRecord;
import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.Commands;
import io.varve.it.process.NodeProcess;
import io.varve.it.soak.Ledger.Guarantee;
import io.varve.proto.Ports;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.Awaitility;

/**
 * A link from a source of one node. Short-lived transactional producers and groups write to the source, and the
 * consumers read the mirror.
 */
final class MirrorLoad implements AutoCloseable {
    private static final String TOPIC = "mirrored";
    private static final Duration PERIOD = Duration.ofSeconds(5);

    private final SoakOptions options;
    private final int kafkaPort = Ports.run(1);
    private final ClusterProcesses source;

    MirrorLoad(SoakOptions options) throws IOException {
        this.options = options;
        source = ClusterProcesses.format(
                options.directory().resolve("source"),
                1,
                (id, files) -> files.withKafka(kafkaPort).with(Map.<String, Object>copyOf(options.settings())));
    }

    void start(Clients mirror) throws IOException {
        source.launch(1, options.launcher());
        Awaitility.await("the start of the source")
                .atMost(Ledger.DEADLINE)
                .pollInterval(Duration.ofSeconds(1))
                .until(source.process(1)::isReady);
        Workloads workloads = mirror.workloads();
        String address = "127.0.0.1:" + kafkaPort;
        Clients clients =
                new Clients(Clients.connect(source.bootstrap(), "source"), source.bootstrap(), address, workloads);
        clients.create(NewTopic.of(TOPIC, 3, 1));
        List<String> create = new ArrayList<>(List.of(options.launcher().toString(), "mirror", "create", "soak"));
        create.addAll(List.of("--source", address, "--topics", TOPIC, "-b", mirror.bootstrap()));
        Commands.run(create, Map.of("VARVE_JAVA_OPTS", NodeProcess.C1_ONLY));

        Ledger ledger = workloads.ledger(TOPIC, Guarantee.EXACTLY_ONCE, 1024);
        workloads.every(PERIOD, TOPIC, (round, random) -> transact(clients, ledger, round, random));
        mirror.consume(ledger, 1);

        Admin onSource = Admin.create(clients.kafka(Map.of()));
        Admin onMirror = Admin.create(mirror.kafka(Map.of()));
        var offsets = Map.of(new TopicPartition(TOPIC, 0), new OffsetAndMetadata(0));
        workloads.every(PERIOD.multipliedBy(2), "mirrored-groups", (round, random) -> {
            String group = "mirrored-" + round;
            onSource.alterConsumerGroupOffsets(group, offsets).all().get();
            Awaitility.await("the offsets of " + group)
                    .atMost(Clients.TIMEOUT)
                    .pollInterval(Duration.ofSeconds(2))
                    .until(() -> !onMirror.listConsumerGroupOffsets(group)
                            .partitionsToOffsetAndMetadata()
                            .get()
                            .isEmpty());
        });
    }

    private void transact(Clients clients, Ledger ledger, long round, Random random) {
        boolean commits = random.nextInt(4) > 0;
        List<byte[]> values = Stream.generate(commits ? ledger::next : ledger::nextAborted)
                .limit(1 + Workloads.due(options.rate() / 10.0, PERIOD, round))
                .toList();
        try (var producer =
                        clients.producer().transactionalId(TOPIC + "-" + round).build();
                var transaction = producer.begin()) {
            values.stream()
                    .map(value -> transaction.send(ProducerRecord.of(TOPIC, key(random.nextInt()), value)))
                    .toList()
                    .forEach(CompletableFuture::join);
            if (commits) {
                transaction.commit();
                values.forEach(ledger::acknowledged);
            }
        }
    }

    @Override
    public void close() {
        source.close();
    }
}
