// SPDX-License-Identifier: Apache-2.0
package io.varve.it.load;

import io.varve.client.BufferFull;
import io.varve.client.Outcome;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.it.history.PartitionHistory;
import io.varve.it.process.Pauses;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/**
 * Idempotent acks=all producers that send so many records a second whatever becomes of them, each to all partitions in turn. Every outcome goes into a
 * history, every acknowledgement's time is kept. <i>Thread-safe.</i>
 */
public final class SteadyLoad implements AutoCloseable {
    private static final Duration TICK = Duration.ofMillis(1);
    /** Longer than any outage that passes. */
    private static final Duration DELIVERY_TIMEOUT = Duration.ofSeconds(180);

    /** @param recordsPerSecond of all producers together */
    public record Settings(int producers, int recordsPerSecond, int valueBytes) {}

    private final Settings settings;
    private final List<TopicPartition> partitions;
    private final Map<TopicPartition, List<PartitionHistory>> histories = new LinkedHashMap<>();
    private final Map<TopicPartition, AckTimes> times = new LinkedHashMap<>();
    private final List<Producer<byte[], byte[]>> producers = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private final ConcurrentLinkedQueue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private final AtomicLong acknowledged = new AtomicLong();
    private volatile boolean stopping;

    /** Starts sending at once, to the partitions of the topic from 0 up to this count. */
    public SteadyLoad(VarveClient client, String topic, int partitionCount, Settings settings, long seed) {
        this.settings = settings;
        this.partitions = IntStream.range(0, partitionCount)
                .mapToObj(p -> TopicPartition.of(topic, p))
                .toList();
        for (TopicPartition partition : partitions) {
            histories.put(partition, new ArrayList<>());
            times.put(partition, new AckTimes());
        }
        for (int number = 0; number < settings.producers(); number++) {
            Producer<byte[], byte[]> producer = client.producer()
                    .deliveryTimeout(DELIVERY_TIMEOUT)
                    .onBufferFull(BufferFull.BLOCK)
                    .build();
            producers.add(producer);
            Random random = new Random(seed + number);
            List<Target> targets = targets(number);
            threads.add(new Thread(() -> produce(producer, targets, random), "load-" + number));
        }
        threads.forEach(Thread::start);
    }

    /** A partition, for one producer. */
    private record Target(TopicPartition partition, PartitionHistory history, AckTimes times, long firstSequence) {}

    private List<Target> targets(int producer) {
        List<Target> targets = new ArrayList<>();
        histories.forEach((partition, ofPartition) -> {
            PartitionHistory history = new PartitionHistory(partition.toString());
            ofPartition.add(history);
            targets.add(new Target(partition, history, times(partition), PartitionHistory.firstSequence(producer)));
        });
        return targets;
    }

    public List<TopicPartition> partitions() {
        return partitions;
    }

    /** One history for each producer. */
    public List<PartitionHistory> histories(TopicPartition partition) {
        return histories.getOrDefault(partition, List.of());
    }

    public AckTimes times(TopicPartition partition) {
        AckTimes found = times.get(partition);
        if (found == null) {
            throw new IllegalArgumentException(partition + " is not among " + partitions);
        }
        return found;
    }

    /** Returns the longest time without an acknowledgement in any of these partitions, from the given time on. */
    public long longestPauseMillis(List<TopicPartition> among, long fromNanos) {
        return longestMillis(among, times -> times.longestPauseNanos(fromNanos));
    }

    /** Returns the longest latency of a record that was sent to one of these partitions from the given time on. */
    public long longestLatencyMillis(List<TopicPartition> among, long fromNanos) {
        return longestMillis(among, times -> times.longestLatencyNanos(fromNanos));
    }

    private long longestMillis(List<TopicPartition> among, ToLongFunction<AckTimes> nanos) {
        return among.stream().map(this::times).mapToLong(nanos).max().orElse(0) / 1_000_000;
    }

    /** Forgets the times so far, lets the window pass, and returns the 99th percentile of its latencies. */
    public long measureP99Micros(Duration window) {
        times.values().forEach(AckTimes::restart);
        Pauses.of(window);
        long[] all = times.values().stream()
                .flatMapToLong(AckTimes::latenciesNanos)
                .sorted()
                .toArray();
        return TimeUnit.NANOSECONDS.toMicros(all[(int) (all.length * 0.99)]);
    }

    public long acknowledged() {
        return acknowledged.get();
    }

    /** Failures of single records, and of the threads themselves. */
    public List<Throwable> failures() {
        return List.copyOf(failures);
    }

    /** Stops sending, and waits for the outcome of everything under way. */
    @Override
    public void close() {
        stopping = true;
        Pauses.untilEnded(threads);
        producers.forEach(Producer::close);
    }

    /** Stops sending, and waits for nothing. */
    public void abandon() {
        stopping = true;
        producers.forEach(producer -> producer.close(Duration.ZERO));
        Pauses.untilEnded(threads);
    }

    private void produce(Producer<byte[], byte[]> producer, List<Target> targets, Random random) {
        long intervalNanos = TimeUnit.SECONDS.toNanos(1) * settings.producers() / settings.recordsPerSecond();
        long begin = System.nanoTime();
        try {
            for (long n = 0; !stopping; n++) {
                while (!stopping && System.nanoTime() - begin < n * intervalNanos) {
                    Pauses.of(TICK);
                }
                Target target = targets.get((int) (n % targets.size()));
                send(producer, target, target.firstSequence() + n / targets.size(), random);
            }
        } catch (RuntimeException e) {
            failures.add(e);
        }
    }

    private void send(Producer<byte[], byte[]> producer, Target target, long sequence, Random random) {
        byte[] value = Payload.of(sequence, settings.valueBytes(), random);
        target.history().sending(sequence, Payload.hashOf(value));
        ProducerRecord<byte[], byte[]> record = ProducerRecord.<byte[], byte[]>of(
                        target.partition().topic(), value)
                .partition(target.partition().partition());
        long sent = System.nanoTime();
        producer.send(record, (metadata, failure) -> {
            if (metadata != null) {
                target.times().acknowledged(metadata.offset(), sent, System.nanoTime());
                target.history().acknowledged(sequence, metadata.offset());
                acknowledged.incrementAndGet();
            } else if (failure != null) {
                failed(target.history(), sequence, failure);
            }
        });
    }

    private void failed(PartitionHistory history, long sequence, VarveException failure) {
        failures.add(failure);
        if (failure.outcome() == Outcome.NOT_APPLIED) {
            history.refused(sequence);
        }
    }
}
