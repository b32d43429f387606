// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.bench;

import io.varve.cli.CommandFailure;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.cli.Failures;
import io.varve.cli.Progress;
import io.varve.cli.Throughput;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.VarveException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.Nullable;

/** Generates and measures load, with one thread per producer. Confined to one thread, except for {@link #stop} and the callbacks' counters. */
final class ProduceLoad {
    /** The number of distinct random values: enough to hinder compression, and few enough to need little memory. */
    private static final int VALUES = 64;

    private static final int KEY_BYTES = 16;

    private static final long TICK_NANOS = 100_000_000;

    private final Console console;
    private final List<Producer<byte[], byte[]>> producers;
    private final String topic;
    private final BenchProduce.Load load;
    private final byte[][] values;
    private final byte[][] keys;

    private final Recorder latency = new Recorder(TimeUnit.MINUTES.toMicros(2), 3);
    private final LongAdder acknowledged = new LongAdder();
    private final LongAdder failed = new LongAdder();
    private final AtomicReference<@Nullable CommandFailure> failure = new AtomicReference<>();
    // Any thread may set this, and the sending threads read it.
    private volatile boolean stopped;

    ProduceLoad(Console console, List<Producer<byte[], byte[]>> producers, String topic, BenchProduce.Load load) {
        this.console = console;
        this.producers = producers;
        this.topic = topic;
        this.load = load;
        SplittableRandom random = new SplittableRandom(1);
        values = new byte[VALUES][Math.toIntExact(load.size)];
        for (byte[] value : values) {
            random.nextBytes(value);
        }
        keys = new byte[Math.toIntExact(load.keys)][KEY_BYTES];
        for (byte[] key : keys) {
            random.nextBytes(key);
        }
    }

    Optional<CommandFailure> firstFailure() {
        return Optional.ofNullable(failure.get());
    }

    /** Ends the run early. Any thread may call it. */
    void stop() {
        stopped = true;
    }

    BenchReport run(List<Long> nodePids, Map<String, Object> setting) throws InterruptedException {
        if (load.warmup > 0) {
            sendAll(load.warmup, () -> {});
            latency.reset();
            acknowledged.reset();
        }
        long retriesBefore = retries();
        CpuMeter cpu = CpuMeter.start(nodePids, console);
        long startNanos = System.nanoTime();
        Duration duration = load.duration;
        try (Progress progress =
                Progress.of(console, topic, duration == null ? load.records() : duration.toSeconds())) {
            sendAll(load.records(), () -> {
                Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
                progress.stepTo(duration == null ? acknowledged.sum() : elapsed.toSeconds());
                if (duration != null && elapsed.compareTo(duration) >= 0) {
                    stop();
                }
            });
        }
        long bytes = acknowledged.sum() * load.size;
        Throughput throughput = Throughput.since(startNanos, acknowledged.sum(), bytes);
        return new BenchReport(
                throughput,
                failed.sum(),
                retries() - retriesBefore,
                Optional.of(latency.getIntervalHistogram()),
                cpu.stop(bytes),
                setting);
    }

    private long retries() {
        return producers.stream().mapToLong(p -> p.metrics().batchesRetried()).sum();
    }

    /** Sends the records, and waits until every send has completed. */
    private void sendAll(long records, Runnable onTick) throws InterruptedException {
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < producers.size(); i++) {
            Producer<byte[], byte[]> producer = producers.get(i);
            long share = records / producers.size() + (i < records % producers.size() ? 1 : 0);
            threads.add(Thread.ofPlatform().name("bench-" + i).start(() -> send(producer, share)));
        }
        for (Thread thread : threads) {
            while (thread.isAlive()) {
                thread.join(TimeUnit.NANOSECONDS.toMillis(TICK_NANOS));
                onTick.run();
            }
        }
    }

    private void send(Producer<byte[], byte[]> producer, long records) {
        double intervalNanos = load.rate == 0 ? 0 : 1e9 * producers.size() / load.rate;
        long beganNanos = System.nanoTime();
        for (long i = 0; i < records && !stopped; i++) {
            // With a fixed rate, latency counts from the scheduled send time, to avoid coordinated omission.
            long dueNanos = load.rate == 0 ? System.nanoTime() : waitUntil(beganNanos + (long) (i * intervalNanos));
            byte[] value = values[(int) (i % VALUES)];
            ProducerRecord<byte[], byte[]> record = keys.length == 0
                    ? ProducerRecord.of(topic, value)
                    : ProducerRecord.of(topic, keys[(int) (i % keys.length)], value);
            producer.send(record, (stored, error) -> completed(dueNanos, error));
        }
        producer.flush();
    }

    private static long waitUntil(long dueNanos) {
        for (long wait = dueNanos - System.nanoTime(); wait > 0; wait = dueNanos - System.nanoTime()) {
            LockSupport.parkNanos(wait);
        }
        return dueNanos;
    }

    private void completed(long dueNanos, @Nullable VarveException error) {
        if (error == null) {
            acknowledged.increment();
            latency.recordValue(Math.min(
                    TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - dueNanos), TimeUnit.MINUTES.toMicros(2)));
        } else {
            failed.increment();
            CommandFailure why = Failures.of(error);
            failure.compareAndSet(null, why);
            if (why.status() != ExitStatus.UNAVAILABLE) { // Every other send would fail in the same way.
                stop();
            }
        }
    }
}
