// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import io.varve.client.AdminPlacement;
import io.varve.client.BufferFull;
import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.it.load.SteadyLoad;
import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.Pauses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * 200 partitions with much in them move to other nodes, no faster than told: how long the records of others take beside that, against before. Exit code 1
 * when a send failed, a record was lost, or a node logged an error.
 * Started by {@code dev/failover-run move-throttled}. Confined to one thread.
 */
public final class ThrottledMoveRun {
    private static final int NODES = 4;
    private static final int PARTITIONS = Runs.SMOKE ? 8 : 200;
    private static final int RECORD_BYTES = 100_000;
    private static final long GIB = 1L << 30;
    private static final long MB = 1_000_000;
    private static final Duration WINDOW = Duration.ofSeconds(Runs.SMOKE ? 3 : 15);
    private static final Duration WARM_UP = Duration.ofSeconds(Runs.SMOKE ? 2 : 20);
    private static final Duration DEADLINE = Duration.ofMinutes(5);
    private static final Duration TICK = Duration.ofMillis(200);
    private static final SteadyLoad.Settings LOAD = new SteadyLoad.Settings(1, Runs.rate(2000), 500);
    private static final List<List<Integer>> CLIENTS = List.of(List.of(1, 2, 3), List.of(2, 3, 4), List.of(3, 4, 1));

    private final ClusterView bulk;
    private final AdminPlacement placement;
    private final long bytesPerSecond;

    private ThrottledMoveRun(VarveClient client, long bytesPerSecond) {
        this.bulk = new ClusterView(client, "bulk");
        this.placement = client.admin().placement();
        this.bytesPerSecond = bytesPerSecond;
    }

    public static void main(String[] args) throws IOException {
        int rounds = Integer.parseInt(args[0]);
        double gib = args.length > 1 ? Double.parseDouble(args[1]) : 10;
        long limit = (args.length > 2 ? Long.parseLong(args[2]) : 20) * MB;
        Path directory = Files.createTempDirectory("varve-throttled-");
        boolean failed;
        try (ClusterProcesses nodes = ClusterProcesses.format(directory, NODES)) {
            nodes.startAll();
            try (VarveClient client = nodes.client()) {
                new ClusterView(client, "bulk").awaitAlive(NODES);
                fill(client, (long) (gib * GIB));
                client.admin()
                        .createTopic(NewTopic.assigned("clients", CLIENTS))
                        .join();

                try (SteadyLoad load = new SteadyLoad(client, "clients", CLIENTS.size(), LOAD, 1)) {
                    Pauses.of(WARM_UP);
                    new ThrottledMoveRun(client, limit).repeat(rounds, load);
                    failed = !Runs.keptRecords(client, load);
                }
            }
            failed |= Runs.loggedErrors(nodes);
        }
        Runs.exit(directory, !failed);
    }

    /** Two replicas, on neighbours: there is always somewhere to go. */
    private static List<Integer> at(int partition, int round) {
        int leader = partition % NODES;
        return List.of(leader + 1, (leader + 1 + round % 2) % NODES + 1);
    }

    private static void fill(VarveClient client, long bytes) throws IOException {
        client.admin()
                .createTopic(NewTopic.assigned(
                                "bulk",
                                IntStream.range(0, PARTITIONS)
                                        .mapToObj(p -> at(p, 0))
                                        .toList())
                        .config("durability", "written")) // to be full sooner
                .join();
        byte[] value = new byte[RECORD_BYTES];
        new Random(1).nextBytes(value);
        var failures = new ConcurrentLinkedQueue<VarveException>();
        long begin = System.nanoTime();
        try (Producer<byte[], byte[]> producer = client.producer()
                .deliveryTimeout(DEADLINE)
                .onBufferFull(BufferFull.BLOCK)
                .build()) {
            for (long n = 0; n < bytes / RECORD_BYTES && failures.isEmpty(); n++) {
                producer.send(
                        ProducerRecord.<byte[], byte[]>of("bulk", value).partition((int) (n % PARTITIONS)),
                        (stored, failure) -> {
                            if (failure != null) {
                                failures.add(failure);
                            }
                        });
            }
            producer.flush();
        }
        if (!failures.isEmpty()) {
            throw new IOException("the partitions could not be filled", failures.peek());
        }
        System.out.printf(
                "%d partitions with %.1f GiB, written in %d s%n", PARTITIONS, (double) bytes / GIB, since(begin));
    }

    private void repeat(int rounds, SteadyLoad load) throws IOException {
        List<Double> ratios = new ArrayList<>();
        for (int round = 1; round <= rounds; round++) {
            bulk.awaitInSync();
            long alone = load.measureP99Micros(WINDOW);
            long begin = System.nanoTime();
            begin(round);
            long beside = load.measureP99Micros(WINDOW);
            long left = left(round);
            while (left(round) > 0) {
                Pauses.of(TICK);
            }
            ratios.add((double) beside / alone);
            System.out.printf(
                    "%d  p99 of others: %d us before, %d us beside the move, ratio %.2f; %d partitions were left after that, moved after %d s%n",
                    round, alone, beside, (double) beside / alone, left, since(begin));
        }
        ratios.sort(null);
        System.out.printf("median ratio %.2f of %s%n", ratios.get(ratios.size() / 2), ratios);
    }

    private void begin(int round) throws IOException {
        Map<TopicPartition, List<Integer>> wanted = new LinkedHashMap<>();
        IntStream.range(0, PARTITIONS).forEach(p -> wanted.put(TopicPartition.of("bulk", p), at(p, round)));
        Runs.requireAll(placement.move(wanted, bytesPerSecond).join());
    }

    private long left(int round) {
        return bulk.replicas().entrySet().stream()
                .filter(each -> !each.getValue().equals(at(each.getKey().partition(), round)))
                .count();
    }

    private static long since(long nanos) {
        return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - nanos);
    }
}
