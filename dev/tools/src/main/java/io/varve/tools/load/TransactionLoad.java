// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import io.varve.tools.Latencies;
import io.varve.tools.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * The transactional workloads of dev/bench/peer. CLIENT is {@code kafka} or {@code varve}, and the result is one JSON object.
 *
 * <pre>
 * TransactionLoad commit CLIENT SERVERS TOPIC PRODUCERS WARM-UP-SECONDS SECONDS
 * TransactionLoad copy   CLIENT SERVERS INPUT OUTPUT WARM-UP-RECORDS RECORDS STATE-DIRECTORY
 * </pre>
 */
final class TransactionLoad {
    private static final int PARTITIONS = 6;
    private static final int VALUE_BYTES = 100;

    public static void main(String[] args) {
        Program.run(() -> {
            Driver driver = Driver.open(args[1], args[2]);
            System.out.println(Program.json(args[0].equals("commit") ? commit(driver, args) : copy(driver, args)));
        });
    }

    /** Each producer commits transactions of two records, one after the other. Those that end in the measured seconds count. */
    private static Map<String, Number> commit(Driver driver, String[] args) throws InterruptedException {
        List<Consumer<List<Integer>>> producers = IntStream.range(0, Integer.parseInt(args[4]))
                .mapToObj(i -> driver.committer(args[3], args[3] + "-" + i, new byte[VALUE_BYTES]))
                .toList();
        int seconds = Integer.parseInt(args[6]);
        long from = System.nanoTime() + TimeUnit.SECONDS.toNanos(Integer.parseInt(args[5]));
        long until = from + TimeUnit.SECONDS.toNanos(seconds);
        AtomicLong committed = new AtomicLong();
        Latencies latencies = new Latencies();
        List<Thread> threads = new ArrayList<>();
        for (Consumer<List<Integer>> producer : producers) {
            int first = threads.size();
            threads.add(Program.spawn(() -> {
                long began = System.nanoTime();
                for (int partition = first; began < until; partition++) {
                    producer.accept(List.of(partition % PARTITIONS, (partition + 1) % PARTITIONS));
                    committed.incrementAndGet();
                    long ended = System.nanoTime();
                    if (ended >= from && ended < until) {
                        latencies.add(ended - began);
                    }
                    began = ended;
                }
            }));
        }
        for (Thread thread : threads) {
            thread.join();
        }
        Map<String, Number> figures = latencies.percentiles();
        figures.put("records", 2 * committed.get());
        figures.put("transactions", committed.get());
        figures.put("per_second", (double) latencies.count() / seconds);
        return figures;
    }

    /** Times the records after the warm-up. A copy waits for each commit, so it is at most one transaction ahead of them. */
    private static Map<String, Number> copy(Driver driver, String[] args) throws Exception {
        long warmUp = Long.parseLong(args[5]);
        long records = Long.parseLong(args[6]);
        AtomicLong seen = new AtomicLong();
        AtomicLong beganNanos = new AtomicLong();
        CompletableFuture<Long> elapsedNanos = new CompletableFuture<>();
        Runnable count = () -> {
            long before = seen.getAndIncrement();
            if (before == warmUp) {
                beganNanos.set(System.nanoTime());
            }
            if (before + 1 == warmUp + records) {
                elapsedNanos.complete(System.nanoTime() - beganNanos.get());
            }
        };
        try (AutoCloseable copy = driver.copy(args[3], args[4], args[7], count)) {
            return Map.of(
                    "records", warmUp + records, "records/s", records * 1e9 / elapsedNanos.get(10, TimeUnit.MINUTES));
        }
    }
}
