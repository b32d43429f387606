// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import io.varve.tools.Latencies;
import io.varve.tools.Ledger;
import io.varve.tools.Pace;
import io.varve.tools.Program;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The queue workloads of dev/bench/peer. Every system gets the same records, workers and checks; only the
 * {@link QueueDriver} differs. A run without time limits fails unless every record is processed. The result is one JSON object.
 * Several queues, separated by commas, run at once, and each has its own result.
 *
 * <pre>
 * QueueLoad drain|paced|delayed varve|kafka|rabbit SERVERS QUEUE NODE-PIDS NAME=NUMBER...
 *
 * records, warmup  how many records are measured, and how many come before them
 * warmup_s         drain: the warm-up ends after this many seconds at the latest
 * records_s        drain: the same for the measured records; the rest of the backlog is then left
 * workers, max     the number of workers, and how many records each takes at a time
 * confirm          1 if a worker waits for the confirmation of its acknowledgements
 * slow_ms          drain: how long one record in 1,000 takes
 * keys             drain, Varve alone: the number of keys, whose records must stay in order
 * rate             paced: records sent per second; delayed: records due per second
 * limit            the most records that the workers process per second
 * marks            1 to print the number of processed records when the measurement begins, and when it ends
 * kill             paced: the process that is killed after a quarter of the measured records
 * delay_ms         delayed, Varve alone: the time until the first record is due
 * </pre>
 */
final class QueueLoad {
    private static final int PARTITIONS = QueueDriver.PARTITIONS;
    private static final int VALUE_BYTES = 1024;
    private static final int SLOW_ONE_IN = 1000;
    private static final int LINGER_MILLIS = 5;
    /** Kafka's default. Workers are sent stored batches, so both producers must write batches of the same size. */
    private static final int BATCH_BYTES = 16 << 10;
    /** A worker holds its first records while it waits for the others, so this is below the lock duration. */
    private static final long JOIN_SECONDS = 15;

    private static final long SETTLE_MILLIS = 3000;

    private final QueueDriver driver;
    private final String topic;
    private final Options options;
    private final Nodes nodes;
    private final int warmUp;
    private final int records;
    private final int keys;
    private final int slowMillis;
    private final int total;
    private final Ledger ledger;
    private final Pace pace;
    /** By record: the time from when it was to be sent, or was due, until a worker first had it. */
    private final long[] latencyMicros;

    private final byte[] payload = new byte[VALUE_BYTES];
    private final List<Thread> workers = new ArrayList<>();
    private final CompletableFuture<Mark> began = new CompletableFuture<>();
    private final CompletableFuture<Mark> ended = new CompletableFuture<>();
    private final CountDownLatch over = new CountDownLatch(1);

    /** The clock, the nodes' CPU time and the number of processed records, at one end of the measurement. */
    private record Mark(long nanos, long nodeNanos, int count) {
        void print() {
            System.out.println(count);
        }
    }

    private QueueLoad(String[] args, String queue) {
        driver = args[1].equals("rabbit") ? new RabbitDriver(args[2]) : Driver.open(args[1], args[2]);
        topic = queue;
        nodes = Nodes.of(Arrays.stream(args[4].split(",")));
        options = Options.parse(args, 5);
        warmUp = options.number("warmup");
        records = options.number("records");
        keys = options.number("keys");
        slowMillis = options.number("slow_ms");
        // Workers run idle at the end of a backlog, so its last records are not measured.
        total = warmUp + records + (args[0].equals("drain") ? records / 10 : 0);
        pace = new Pace(options.number("limit"));
        ledger = new Ledger(keys);
        ledger.acknowledgedBelow(total);
        latencyMicros = new long[total];
        new Random(1).nextBytes(payload);
    }

    public static void main(String[] args) {
        Program.run(() -> {
            List<Thread> queues = Arrays.stream(args[3].split(","))
                    .map(queue -> Program.spawn(() -> new QueueLoad(args, queue).run(args[0])))
                    .toList();
            for (Thread queue : queues) {
                queue.join();
            }
        });
    }

    private void run(String workload) throws Exception {
        driver.createQueue(topic, keys > 0);
        if (options.number("marks") == 1) {
            var unused = began.thenAccept(Mark::print).thenCompose(printed -> ended.thenAccept(Mark::print));
        }
        switch (workload) {
            case "drain" -> drain();
            case "paced" -> paced();
            case "delayed" -> delayed();
            default -> throw new IllegalArgumentException("there is no workload " + workload);
        }
        Map<String, Number> figures = finish();
        driver.close();
        System.out.println(Program.json(figures));
    }

    private QueueDriver.Writer writer(int lingerMillis) throws Exception {
        Options batching = new Options(Map.of("batch", "" + BATCH_BYTES, "linger", "" + lingerMillis));
        return driver.writer(topic, batching, Program::fail);
    }

    /** Writes the backlog, and then starts the workers. */
    private void drain() throws Exception {
        try (QueueDriver.Writer writer = writer(LINGER_MILLIS)) {
            for (int number = 0; number < total; number++) {
                send(writer, number, nowMicros(), 0);
            }
            writer.flush();
        }
        // Share consumers join over several seconds, and the first must not drain the backlog alone.
        boolean isEnoughForAll = total >= 4 * options.number("workers") * options.number("max");
        CountDownLatch joined = new CountDownLatch(isEnoughForAll ? options.number("workers") : 0);
        startWorkers(joined);
        if (options.number("records_s") > 0) {
            joined.await();
            markWithin(began, options.number("warmup_s"));
            markWithin(ended, options.number("records_s"));
        }
    }

    private void markWithin(CompletableFuture<Mark> mark, int seconds) {
        mark.copy().completeOnTimeout(null, seconds, TimeUnit.SECONDS).join();
        mark.complete(mark());
    }

    /** Sends at a fixed rate. A latency counts from the planned time, so it includes a stall of the producer. */
    private void paced() throws Exception {
        startWorkers(new CountDownLatch(0));
        try (QueueDriver.Writer writer = writer(0)) {
            // The clock starts when every partition has a worker.
            for (int number = 0; number < PARTITIONS; number++) {
                send(writer, number, nowMicros(), 0);
            }
            writer.flush();
            ledger.awaitFinished(PARTITIONS);
            long firstMicros = nowMicros();
            for (int number = PARTITIONS; number < total; number++) {
                long plannedMicros = firstMicros + number * 1_000_000L / options.number("rate");
                for (long left = plannedMicros - nowMicros(); left > 0; left = plannedMicros - nowMicros()) {
                    LockSupport.parkNanos(left * 1000);
                }
                if (options.number("kill") != 0 && number == warmUp + records / 4) {
                    ProcessHandle.of(options.number("kill")).orElseThrow().destroyForcibly();
                }
                send(writer, number, plannedMicros, 0);
            }
            writer.flush();
        }
    }

    /** All records wait at the same time, and become due at a fixed rate, in an order unrelated to their offsets. */
    private void delayed() throws Exception {
        startWorkers(new CountDownLatch(0));
        long firstMillis = System.currentTimeMillis() + options.number("delay_ms");
        Random random = new Random(1);
        try (QueueDriver.Writer writer = writer(LINGER_MILLIS)) {
            for (int number = 0; number < total; number++) {
                long dueMillis = firstMillis + random.nextLong(1 + total * 1000L / options.number("rate"));
                send(writer, number, dueMillis * 1000, dueMillis);
            }
            writer.flush();
        }
        long leftMillis = firstMillis - System.currentTimeMillis();
        if (leftMillis < 0) {
            throw new IllegalStateException("sending took " + (options.number("delay_ms") - leftMillis)
                    + " ms, but the first record was due after " + options.number("delay_ms") + " ms; raise delay_ms");
        }
        Thread.sleep(leftMillis);
    }

    private void send(QueueDriver.Writer writer, int number, long stampMicros, long dueMillis) throws Exception {
        byte[] value = payload.clone();
        ByteBuffer.wrap(value).putInt(number).putLong(stampMicros);
        byte[] key =
                keys == 0 ? null : ByteBuffer.allocate(4).putInt(number % keys).array();
        writer.send((keys == 0 ? number : number % keys) % PARTITIONS, key, value, dueMillis);
    }

    private void startWorkers(CountDownLatch joined) {
        for (int i = 0; i < options.number("workers"); i++) {
            int index = i;
            workers.add(Program.spawn(() -> {
                try (QueueDriver.Worker worker =
                        driver.worker(topic, index, options.number("workers"), options.number("max"))) {
                    work(worker, joined);
                }
            }));
        }
    }

    private void work(QueueDriver.Worker worker, CountDownLatch joined) throws Exception {
        boolean hasJoined = false;
        while (over.getCount() > 0) {
            List<byte[]> values = worker.receive();
            if (values.isEmpty()) {
                continue;
            }
            if (!hasJoined) {
                hasJoined = true;
                joined.countDown();
                if (!joined.await(JOIN_SECONDS, TimeUnit.SECONDS)) {
                    startWithoutTheRest(joined);
                }
            }
            pace.await(values.size());
            for (byte[] value : values) {
                process(ByteBuffer.wrap(value));
            }
            if (options.number("confirm") == 1) {
                worker.acceptAndConfirm(index ->
                        ledger.confirm(ByteBuffer.wrap(values.get(index)).getInt()));
            } else {
                worker.accept();
            }
        }
    }

    private static synchronized void startWithoutTheRest(CountDownLatch joined) {
        if (joined.getCount() > 0) {
            System.err.println("starting although " + joined.getCount() + " workers have not received a record yet");
        }
        while (joined.getCount() > 0) {
            joined.countDown();
        }
    }

    private void process(ByteBuffer value) throws InterruptedException {
        int number = value.getInt();
        long latency = nowMicros() - value.getLong();
        if (latency < 0) {
            throw new IllegalStateException("record " + number + " was delivered " + -latency + " microseconds early");
        }
        // Every partition has the same share of slow records, at different offsets.
        if (slowMillis > 0 && number / PARTITIONS % SLOW_ONE_IN == number % PARTITIONS * SLOW_ONE_IN / PARTITIONS) {
            ledger.requireInOrder(number); // The previous record could finish during the wait.
            over.await(slowMillis, TimeUnit.MILLISECONDS);
        }
        int count = ledger.process(number);
        if (count > 0) {
            latencyMicros[number] = latency;
        }
        if (count == Math.max(1, warmUp)) {
            began.complete(mark());
        } else if (count == warmUp + records) {
            ended.complete(mark());
        }
    }

    private Mark mark() {
        return new Mark(System.nanoTime(), nodes.cpuNanos(), ledger.totals().finished());
    }

    /** Waits for the records, stops the workers, and returns the figures. */
    private Map<String, Number> finish() throws InterruptedException {
        if (options.number("records_s") == 0) {
            ledger.awaitFinished(total);
        }
        if (options.number("kill") != 0) {
            Thread.sleep(SETTLE_MILLIS); // A record whose acknowledgement was lost may still be on its way.
        }
        over.countDown();
        for (Thread worker : workers) {
            worker.join();
        }
        Latencies latencies = new Latencies();
        Arrays.stream(latencyMicros, warmUp, warmUp + records).forEach(micros -> latencies.add(1000 * micros));
        Mark first = began.join();
        Mark last = ended.join();
        int measured = last.count() - first.count();
        Map<String, Number> figures = latencies.percentiles();
        figures.put("sent", total);
        figures.put("longest", latencies.millisAt(1));
        figures.put("records/s", measured * 1e9 / (last.nanos() - first.nanos()));
        figures.put("per_1000", (last.nodeNanos() - first.nodeNanos()) / 1e3 / Math.max(1, measured));
        figures.put("repeats", ledger.totals().deliveries() - ledger.totals().finished());
        figures.put("lost_acks", ledger.find(Ledger.Fault.REDELIVERED).length);
        return figures;
    }

    /** Due times follow the wall clock, so all latencies do. */
    private static long nowMicros() {
        Instant now = Instant.now();
        return now.getEpochSecond() * 1_000_000 + now.getNano() / 1000;
    }
}
