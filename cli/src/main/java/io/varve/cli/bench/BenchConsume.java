// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.bench;

import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.Interruption;
import io.varve.cli.Progress;
import io.varve.cli.ReportCommand;
import io.varve.cli.Throughput;
import io.varve.cli.Units;
import io.varve.client.Consumer;
import io.varve.client.ConsumerRecord;
import io.varve.client.ConsumerRecords;
import io.varve.client.Isolation;
import io.varve.client.OutOfRange;
import io.varve.client.TopicDescription;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "consume",
        description = "Read a topic from the beginning, and report throughput and CPU time.",
        footer = {"  varve bench consume", "  varve bench consume --topic orders --records 100k -o json"})
final class BenchConsume extends ReportCommand {
    private static final Duration POLL = Duration.ofMillis(500);
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(5);
    private static final int RECORDS_PER_POLL = 5_000;

    private final Map<TopicPartition, Long> ends = new LinkedHashMap<>();

    @Mixin
    private CpuMeter.NodeOptions nodes = new CpuMeter.NodeOptions();

    @Option(
            names = "--topic",
            paramLabel = "TOPIC",
            defaultValue = "bench",
            description = "The topic to read (default: ${DEFAULT-VALUE}).")
    private String topic = "bench";

    @Option(
            names = "--records",
            paramLabel = "N",
            converter = Units.Count.class,
            description = "The number of records to read, such as 100k (default: all).")
    private long records = Long.MAX_VALUE;

    @Option(
            names = "--warmup",
            paramLabel = "N",
            defaultValue = "0",
            converter = Units.Count.class,
            description = "The number of records to read before the measurement starts (default: ${DEFAULT-VALUE}).")
    private long warmup;

    @Option(
            names = "--prefetch",
            paramLabel = "SIZE",
            defaultValue = "8MiB",
            converter = Units.ByteSize.class,
            description = "How much data a node may send ahead of the consumer (default: ${DEFAULT-VALUE}).")
    private long prefetch = 8 << 20;

    @Override
    protected int run() {
        needs.topic("read", topic);
        AdminCalls calls = connect();
        TopicDescription described = calls.admin(admin -> admin.describeTopic(topic));
        long available = described.partitions().stream()
                .mapToLong(partition -> partition.offsets().highWatermark()
                        - partition.offsets().logStartOffset())
                .sum();
        if (available == 0) {
            throw new CommandFailure(
                    ExitStatus.CONFLICT,
                    "TOPIC_EMPTY",
                    "topic " + topic + " has no records",
                    "fill it with varve bench produce --topic " + topic);
        }
        described
                .partitions()
                .forEach(partition -> ends.put(
                        new TopicPartition(topic, partition.partition()),
                        partition.offsets().highWatermark()));
        List<TopicPartition> partitions = List.copyOf(ends.keySet());
        AtomicBoolean stopped = new AtomicBoolean();
        try (Interruption interruption = Interruption.stopsBy(() -> stopped.set(true), SHUTDOWN_TIMEOUT)) {
            BenchReport report = read(calls.client(), partitions, Math.min(records, available), stopped);
            console().print(output.json() ? report.asJson() + "\n" : report.asText());
        }
        return ExitStatus.OK.code();
    }

    private BenchReport read(VarveClient client, List<TopicPartition> partitions, long wanted, AtomicBoolean stopped) {
        try (Consumer<byte[], byte[]> consumer = client.consumer()
                        .isolation(Isolation.READ_UNCOMMITTED) // It reads to the high watermarks.
                        .onOutOfRange(OutOfRange.NEAREST_AND_REPORT)
                        .prefetch(prefetch)
                        .maxPollRecords(RECORDS_PER_POLL)
                        .build();
                Progress progress = Progress.of(console(), topic, wanted)) {
            consumer.assign(partitions);
            if (warmup > 0) {
                read(consumer, partitions, Math.min(warmup, wanted), stopped, progress);
            }
            CpuMeter cpu = CpuMeter.start(nodes.pids(connection.bootstrap(console())), console());
            Throughput throughput = read(consumer, partitions, wanted, stopped, progress);
            return new BenchReport(
                    throughput,
                    0,
                    consumer.metrics().reconnects(),
                    Optional.empty(),
                    cpu.stop(throughput.bytes()),
                    Map.of("topic", topic, "partitions", partitions.size(), "prefetch", prefetch));
        }
    }

    /** Reads the partitions from the beginning. */
    private Throughput read(
            Consumer<byte[], byte[]> consumer,
            List<TopicPartition> partitions,
            long wanted,
            AtomicBoolean stopped,
            Progress progress) {
        consumer.seekToBeginning(partitions);
        long startNanos = System.nanoTime();
        long read = 0;
        long bytes = 0;
        long lastNanos = startNanos;
        while (read < wanted && !stopped.get()) {
            ConsumerRecords<byte[], byte[]> polled = consumer.poll(POLL);
            for (ConsumerRecord<byte[], byte[]> each : polled) {
                bytes +=
                        (each.key() == null ? 0 : each.key().length) + (each.value() == null ? 0 : each.value().length);
            }
            read += polled.count();
            progress.stepTo(read);
            // Markers and compaction leave fewer records than offsets.
            if (ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue())) {
                break;
            }
            lastNanos = polled.isEmpty() ? lastNanos : System.nanoTime();
            if (System.nanoTime() - lastNanos > connection.timeout(console()).toNanos()) {
                throw CommandFailure.timedOut(
                        "received no record from " + topic + " for "
                                + Units.seconds(connection.timeout(console()).toMillis() / 1e3) + ", after " + read
                                + " of "
                                + wanted,
                        "check the nodes with varve cluster health");
            }
        }
        return Throughput.since(startNanos, read, bytes);
    }
}
