// SPDX-License-Identifier: Apache-2.0
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * The queue workloads of dev/bench/peer. Every system gets the same records, workers and checks; only the
 * {@link QueueClient} differs. A run without time limits fails unless every record is processed. The result is one JSON object.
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
 * kill             paced: the process that is killed after a quarter of the measured records
 * delay_ms         delayed, Varve alone: the time until the first record is due
 * </pre>
 */
final class QueueLoad {
    private static final int PARTITIONS = QueueClient.PARTITIONS;
    private static final int VALUE_BYTES = 1024;
    private static final int SLOW_ONE_IN = 1000;
    private static final Duration LINGER = Duration.ofMillis(5);
    /** A worker holds its first records while it waits for the others, so this is below the lock duration. */
    private static final long JOIN_SECONDS = 15;

    private static final long SETTLE_MILLIS = 3000;

    private final QueueClient client;
    private final Map<String, Integer> options;
    private final List<ProcessHandle> nodes;
    private final int warmUp;
    private final int records;
    private final int keys;
    private final int slowMillis;
    private final int total;
    private final Ledger ledger;
    /** By record: the time from when it was to be sent, or was due, until a worker first had it. */
    private final long[] latencyMicros;

    private final byte[] payload = new byte[VALUE_BYTES];
    private final List<Thread> workers = new ArrayList<>();
    private final CompletableFuture<Mark> began = new CompletableFuture<>();
    private final CompletableFuture<Mark> ended = new CompletableFuture<>();
    private final CountDownLatch over = new CountDownLatch(1);

    /** The clock, the nodes' CPU time and the number of processed records, at one end of the measurement. */
    private record Mark(long nanos, long nodeNanos, int count) {}

    private QueueLoad(QueueClient client, Map<String, Integer> options, List<ProcessHandle> nodes, boolean isDrain) {
        this.client = client;
        this.options = options;
        this.nodes = nodes;
        warmUp = option("warmup");
        records = option("records");
        keys = option("keys");
        slowMillis = option("slow_ms");
        // Workers run idle at the end of a backlog, so its last records are not measured.
        total = warmUp + records + (isDrain ? records / 10 : 0);
        ledger = new Ledger(total);
        latencyMicros = new long[total];
        new Random(1).nextBytes(payload);
    }

    public static void main(String[] args) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> fail(failure));
        Map<String, Integer> options = new HashMap<>();
        for (int i = 5; i < args.length; i++) {
            String[] option = args[i].split("=", 2);
            options.put(option[0], Integer.parseInt(option[1]));
        }
        List<ProcessHandle> nodes = Arrays.stream(args[4].split(","))
                .map(pid -> ProcessHandle.of(Long.parseLong(pid)).orElseThrow())
                .toList();
        QueueClient client = switch (args[1]) {
            case "varve" ->
                new NativeClient(
                        args[2], args[3], options.containsKey("keys") ? Map.of("queue.order", "key") : Map.of());
            case "kafka" -> new ShareClient(args[2], args[3]);
            case "rabbit" -> new RabbitClient(args[2], args[3]);
            default -> throw new IllegalArgumentException("there is no client " + args[1]);
        };
        QueueLoad load = new QueueLoad(client, options, nodes, args[0].equals("drain"));
        switch (args[0]) {
            case "drain" -> load.drain();
            case "paced" -> load.paced();
            case "delayed" -> load.delayed();
            default -> throw new IllegalArgumentException("there is no workload " + args[0]);
        }
        String result = load.finish();
        client.close();
        System.out.println(result);
        System.exit(0);
    }

    private static void fail(Throwable failure) {
        failure.printStackTrace();
        Runtime.getRuntime().halt(1);
    }

    private int option(String name) {
        return options.getOrDefault(name, 0);
    }

    /** Writes the backlog, and then starts the workers. */
    private void drain() throws Exception {
        try (QueueClient.Sender sender = client.sender(LINGER)) {
            for (int number = 0; number < total; number++) {
                sender.send(message(number, nowMicros(), 0));
            }
            sender.flush();
        }
        // Share consumers join over several seconds, and the first must not drain the backlog alone.
        boolean isEnoughForAll = total >= 4 * option("workers") * option("max");
        CountDownLatch joined = new CountDownLatch(isEnoughForAll ? option("workers") : 0);
        startWorkers(joined);
        if (option("records_s") > 0) {
            joined.await();
            markWithin(began, option("warmup_s"));
            markWithin(ended, option("records_s"));
        }
    }

    private void markWithin(CompletableFuture<Mark> mark, int seconds) {
        mark.copy().completeOnTimeout(null, seconds, TimeUnit.SECONDS).join();
        mark.complete(mark());
    }

    /** Sends at a fixed rate. A latency counts from the planned time, so it includes a stall of the producer. */
    private void paced() throws Exception {
        startWorkers(new CountDownLatch(0));
        try (QueueClient.Sender sender = client.sender(Duration.ZERO)) {
            // The clock starts when every partition has a worker.
            for (int number = 0; number < PARTITIONS; number++) {
                sender.send(message(number, nowMicros(), 0));
            }
            sender.flush();
            ledger.await(PARTITIONS);
            long firstMicros = nowMicros();
            for (int number = PARTITIONS; number < total; number++) {
                long plannedMicros = firstMicros + number * 1_000_000L / option("rate");
                for (long left = plannedMicros - nowMicros(); left > 0; left = plannedMicros - nowMicros()) {
                    LockSupport.parkNanos(left * 1000);
                }
                if (option("kill") != 0 && number == warmUp + records / 4) {
                    ProcessHandle.of(option("kill")).orElseThrow().destroyForcibly();
                }
                sender.send(message(number, plannedMicros, 0));
            }
            sender.flush();
        }
    }

    /** All records wait at the same time, and become due at a fixed rate, in an order unrelated to their offsets. */
    private void delayed() throws Exception {
        startWorkers(new CountDownLatch(0));
        long firstMillis = System.currentTimeMillis() + option("delay_ms");
        Random random = new Random(1);
        try (QueueClient.Sender sender = client.sender(LINGER)) {
            for (int number = 0; number < total; number++) {
                long dueMillis = firstMillis + random.nextLong(1 + total * 1000L / option("rate"));
                sender.send(message(number, dueMillis * 1000, dueMillis));
            }
            sender.flush();
        }
        long leftMillis = firstMillis - System.currentTimeMillis();
        if (leftMillis < 0) {
            throw new IllegalStateException("sending took " + (option("delay_ms") - leftMillis)
                    + " ms, but the first record was due after " + option("delay_ms") + " ms; raise delay_ms");
        }
        Thread.sleep(leftMillis);
    }

    private QueueClient.Message message(int number, long stampMicros, long dueMillis) {
        byte[] value = payload.clone();
        ByteBuffer.wrap(value).putInt(number).putLong(stampMicros);
        if (keys == 0) {
            return new QueueClient.Message(number % PARTITIONS, null, value, dueMillis);
        }
        int key = number % keys;
        return new QueueClient.Message(
                key % PARTITIONS, ByteBuffer.allocate(4).putInt(key).array(), value, dueMillis);
    }

    private void startWorkers(CountDownLatch joined) {
        for (int i = 0; i < option("workers"); i++) {
            int index = i;
            Thread thread = new Thread(() -> {
                try (QueueClient.Worker worker = client.worker(index, option("workers"), option("max"))) {
                    work(worker, joined);
                } catch (Exception e) {
                    fail(e);
                }
            });
            workers.add(thread);
            thread.start();
        }
    }

    private void work(QueueClient.Worker worker, CountDownLatch joined) throws Exception {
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
            for (byte[] value : values) {
                process(ByteBuffer.wrap(value));
            }
            if (option("confirm") == 1) {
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
        if (keys > 0 && number >= keys && !ledger.isProcessed(number - keys)) {
            throw new IllegalStateException("record " + number + " overtook record " + (number - keys) + " of its key");
        }
        // Every partition has the same share of slow records, at different offsets.
        if (slowMillis > 0 && number / PARTITIONS % SLOW_ONE_IN == number % PARTITIONS * SLOW_ONE_IN / PARTITIONS) {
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
        long nanos = System.nanoTime();
        long nodeNanos = 0;
        for (ProcessHandle node : nodes) {
            nodeNanos += node.info().totalCpuDuration().orElse(Duration.ZERO).toNanos();
        }
        return new Mark(nanos, nodeNanos, ledger.count());
    }

    /** Waits for the records, stops the workers, and returns the figures. */
    private String finish() throws InterruptedException {
        if (option("records_s") == 0) {
            ledger.await(total);
        }
        if (option("kill") != 0) {
            Thread.sleep(SETTLE_MILLIS); // A record whose acknowledgement was lost may still be on its way.
        }
        over.countDown();
        for (Thread worker : workers) {
            worker.join();
        }
        long[] micros = Arrays.copyOfRange(latencyMicros, warmUp, warmUp + records);
        Arrays.sort(micros);
        Map<String, Double> figures = new TreeMap<>();
        int measured = ended.join().count() - began.join().count();
        figures.put(
                "records/s",
                measured * 1e9 / (ended.join().nanos() - began.join().nanos()));
        figures.put("per_1000", (ended.join().nodeNanos() - began.join().nodeNanos()) / 1e3 / Math.max(1, measured));
        figures.put("p50", micros[records / 2] / 1e3);
        figures.put("p99", micros[(int) (records * 0.99)] / 1e3);
        figures.put("longest", micros[records - 1] / 1e3);
        figures.put("repeats", (double) ledger.repeats());
        figures.put("lost_acks", (double) ledger.lostAcks());
        return figures.entrySet().stream()
                .map(figure -> String.format(Locale.ROOT, "\"%s\": %.3f", figure.getKey(), figure.getValue()))
                .collect(Collectors.joining(", ", "{", "}"));
    }

    /** Due times follow the wall clock, so all latencies do. */
    private static long nowMicros() {
        Instant now = Instant.now();
        return now.getEpochSecond() * 1_000_000 + now.getNano() / 1000;
    }
}
