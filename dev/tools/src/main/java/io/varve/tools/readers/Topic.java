// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.readers;

import io.varve.client.Consumer;
import io.varve.client.ConsumerRecord;
import io.varve.client.Outcome;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.RecordMetadata;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.Transaction;
import io.varve.client.VarveException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A topic's name with its two producers, which outlive every recreation, and the ledger of what they have sent. A
 * record's value is its id, and ids increase with the time of the send. <i>Thread-safe.</i>
 */
final class Topic {
    final String name;
    final Run.Outage deletions = new Run.Outage();
    volatile int partitions;

    /** The writers use this many keys, so that few keys leave partitions quiet. */
    volatile int keys = 1;

    private final Run run;
    private final Producer<String, String> producer;
    private final Producer<String, String> transactional;
    private final ReadWriteLock writing = new ReentrantReadWriteLock(true);
    private final AtomicInteger nextId = new AtomicInteger();
    private final Set<Integer> pending = ConcurrentHashMap.newKeySet();
    private final Set<Integer> aborted = ConcurrentHashMap.newKeySet();
    private final Set<Integer> reported = ConcurrentHashMap.newKeySet();

    /** The acknowledged records that must be in the log, by id. */
    private final Map<Integer, RecordMetadata> acknowledged = new ConcurrentHashMap<>();

    /** A record with a lower id was sent before the topic's creation returned, so it may have gone to its predecessor. */
    private volatile int firstId;

    /** The latest changes, for the report of a violation. */
    private final List<String> history = new ArrayList<>(); // guarded by this

    Topic(Run run, String name) {
        this.run = run;
        this.name = name;
        var producers = run.client.producer(Serde.string(), Serde.string()).deliveryTimeout(run.timeout);
        this.producer = producers.build();
        this.transactional = producers
                .transactionalId(name)
                .transactionTimeout(Duration.ofMinutes(1))
                .build();
    }

    synchronized void note(String event) {
        Run.log(name + " " + event);
        history.add(Run.now() + " " + event);
        history.subList(0, Math.max(0, history.size() - 6)).clear();
    }

    @Override
    public synchronized String toString() {
        return name + " " + history;
    }

    int nextId() {
        return nextId.get();
    }

    boolean isAborted(int id) {
        return aborted.contains(id);
    }

    void created() {
        firstId = nextId.get();
        acknowledged.keySet().removeIf(id -> id < firstId);
        deletions.end();
    }

    /** Stops the two writers until the same thread calls {@link #resume}, and waits for the outcome of every send. */
    void pause() {
        writing.writeLock().lock();
        run.await("send hangs", name, () -> pending.isEmpty() ? null : "no outcome for the ids " + pending);
        pending.clear();
    }

    void resume() {
        writing.writeLock().unlock();
    }

    void write(Random random) {
        repeat(250, () -> IntStream.range(0, 5).forEach(i -> send(key(random), null)));
    }

    void writeTransactions(Random random) {
        repeat(1_500, () -> transact(random));
    }

    private void repeat(long pauseMillis, Runnable step) {
        while (true) {
            writing.readLock().lock();
            try {
                step.run();
            } finally {
                writing.readLock().unlock();
            }
            Run.sleep(pauseMillis);
        }
    }

    private String key(Random random) {
        return "k" + random.nextInt(keys);
    }

    void send(String key, @Nullable Integer partition) {
        long startNanos = System.nanoTime();
        int id = nextId.getAndIncrement();
        pending.add(id);
        producer.send(new ProducerRecord<>(name, partition, null, key, Integer.toString(id), List.of()))
                .whenComplete((stored, failure) -> {
                    if (stored != null) {
                        acknowledge(id, stored);
                    } else {
                        failed("id " + id + " for " + (partition == null ? key : partition), startNanos, failure);
                    }
                    pending.remove(id);
                });
    }

    private void acknowledge(int id, RecordMetadata stored) {
        acknowledged.put(id, stored);
        run.count("acknowledged", 1);
    }

    private void transact(Random random) {
        long startNanos = System.nanoTime();
        boolean aborts = random.nextInt(5) < 2;
        Map<Integer, CompletableFuture<RecordMetadata>> sent = new TreeMap<>();
        try (Transaction<String, String> transaction = transactional.begin()) {
            for (int i = 0; i < 4; i++) {
                int id = nextId.getAndIncrement();
                if (aborts) {
                    aborted.add(id);
                }
                sent.put(id, transaction.send(ProducerRecord.of(name, key(random), Integer.toString(id))));
            }
            sent.values().forEach(CompletableFuture::join);
            Run.sleep(random.nextInt(300));
            if (aborts) {
                transaction.abort();
                run.count("aborted", sent.size());
            } else {
                commit(transaction, sent.keySet());
                sent.forEach((id, stored) -> acknowledge(id, stored.join()));
            }
        } catch (RuntimeException e) {
            failed("the transaction of the ids " + sent.keySet(), startNanos, e);
        }
    }

    private void commit(Transaction<String, String> transaction, Set<Integer> ids) {
        try {
            transaction.commit();
        } catch (VarveException e) {
            if (e.outcome() == Outcome.NOT_APPLIED) {
                aborted.addAll(ids);
            }
            throw e;
        }
    }

    /** A send may fail while its topic does not exist, and it may time out while a node is down. */
    private void failed(String what, long startNanos, @Nullable Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        String reason = cause instanceof VarveException known ? known.reason() : "";
        boolean timedOut = reason.contains("TIMED_OUT") && run.kills.since(startNanos);
        if (timedOut || (!reason.isEmpty() && deletions.since(startNanos))) {
            Run.log(name + ": " + what + " has an excused failure: " + cause);
            run.count("excused sends", 1);
        } else {
            long millis = (System.nanoTime() - startNanos) / 1_000_000;
            run.violation("send failed", what + " after " + millis + " ms: " + reason + " " + cause + "; " + this);
        }
    }

    List<TopicPartition> allPartitions() {
        return IntStream.range(0, partitions)
                .mapToObj(number -> TopicPartition.of(name, number))
                .toList();
    }

    /** Reads the committed records with a new consumer, checks them, and returns them by id. The writers must be paused. */
    NavigableMap<Integer, ConsumerRecord<String, String>> readLog() {
        NavigableMap<Integer, ConsumerRecord<String, String>> log = new TreeMap<>();
        acknowledged.keySet().removeIf(id -> id < firstId);
        run.await("log unreadable", name, () -> {
            log.clear();
            return readInto(log);
        });
        BitSet lost = new BitSet();
        acknowledged.forEach((id, stored) -> {
            ConsumerRecord<String, String> found = log.get(id);
            boolean isThere = found != null
                    && found.partition() == stored.partition()
                    && (!stored.hasOffset() || found.offset() == stored.offset());
            lost.set(id, !isThere);
        });
        if (!lost.isEmpty()) {
            RecordMetadata first = acknowledged.get(lost.nextSetBit(0));
            run.violation(
                    "not in the log",
                    "the acknowledged ids " + lost + ", of which the first is " + first + "; " + this);
        }
        acknowledged.keySet().removeIf(lost::get);
        return log;
    }

    private @Nullable String readInto(Map<Integer, ConsumerRecord<String, String>> log) {
        long deadline = System.nanoTime() + run.timeout.toNanos();
        var ends = run.operator
                .admin()
                .listOffsets(allPartitions().stream().collect(Collectors.toMap(p -> p, p -> Start.LATEST)))
                .join();
        try (Consumer<String, String> consumer = run.operator
                .consumer(Serde.string(), Serde.string())
                .startFrom(Start.EARLIEST)
                .build()) {
            consumer.assign(ends.keySet());
            while (ends.entrySet().stream()
                    .anyMatch(end ->
                            consumer.position(end.getKey()) < end.getValue().offset())) {
                if (System.nanoTime() - deadline >= 0) {
                    return "a new consumer has not reached " + ends + "; " + this;
                }
                for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(200))) {
                    int id = Integer.parseInt(Objects.requireNonNull(record.value()));
                    ConsumerRecord<String, String> earlier = log.put(id, record);
                    if ((earlier != null || isAborted(id)) && reported.add(id)) {
                        String kind = earlier == null ? "aborted record" : "stored twice";
                        run.violation(kind, "id " + id + " at " + record + ", and at " + earlier + "; " + this);
                    }
                }
            }
        }
        return null;
    }
}
