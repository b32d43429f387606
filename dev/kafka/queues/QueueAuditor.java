// SPDX-License-Identifier: Apache-2.0

import io.varve.client.NewQueue;
import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.QueueDescription;
import io.varve.client.Serde;
import io.varve.client.VarveClient;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Produces the jobs of dev/queue-run, keeps its workers running, and checks the result. It reads one command per line,
 * and answers each with a line that begins with "ok" or "error".
 */
final class QueueAuditor {
    private static final int PROCESSES = 5;
    private static final int CHUNK_JOBS = 500;
    private static final long CHUNK_MILLIS = 50;
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private final String bootstrap;
    private final String servers;
    private final Path work;
    private final boolean isOrdered;
    private final int jobs;
    private final int share;
    private final VarveClient client;
    private final Admin admin;
    private final List<Path> journals = new CopyOnWriteArrayList<>();
    private final AtomicInteger released = new AtomicInteger();
    private final AtomicInteger produced = new AtomicInteger();
    private final AtomicInteger crashes = new AtomicInteger();

    /** The arguments are the gRPC and the Kafka addresses, a directory, plain or ordered, the jobs and their shares. */
    private QueueAuditor(String[] args) {
        bootstrap = args[0];
        servers = args[1];
        work = Path.of(args[2]);
        isOrdered = args[3].equals("ordered");
        jobs = Integer.parseInt(args[4]);
        share = jobs / Integer.parseInt(args[5]);
        client = VarveClient.builder()
                .bootstrap(bootstrap)
                .requestTimeout(TIMEOUT)
                .build();
        admin = Admin.create(Map.of("bootstrap.servers", servers, "request.timeout.ms", 5_000));
    }

    public static void main(String[] args) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            System.out.println("error " + failure);
            Runtime.getRuntime().halt(1);
        });
        QueueAuditor auditor = new QueueAuditor(args);
        var commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String command; (command = commands.readLine()) != null; ) {
            System.out.println("ok " + auditor.run(command));
        }
        Runtime.getRuntime().halt(0);
    }

    private String run(String command) throws Exception {
        switch (command) {
            case "start" -> start();
            case "in-sync" -> await("some replicas did not rejoin the ISR", this::isInSync);
            case "flow" -> { // The next share of the jobs is on its way when the fault comes.
                released.addAndGet(share);
                awaitEvents(share / 2);
            }
            case "progress" -> awaitProgress();
            case "check" -> {
                return check();
            }
            default -> throw new IllegalArgumentException("unknown command " + command);
        }
        return String.format("%,d jobs produced, %d worker processes killed", produced.get(), crashes.get());
    }

    private void start() throws Exception {
        await("the nodes did not start", this::isInSync);
        client.admin().createTopics(List.of(NewTopic.of(Job.TOPIC, 3))).join();
        NewQueue queue = NewQueue.of(Job.QUEUE, Job.TOPIC)
                .config("queue.order", isOrdered ? "key" : "none")
                .config("queue.backoff.ms", "100")
                .config("share.record.lock.duration.ms", Integer.toString(Job.LOCK_MILLIS))
                .config("share.delivery.count.limit", Integer.toString(Job.DELIVERY_LIMIT));
        client.admin().queues().create(queue).join();
        for (int i = 0; i < PROCESSES; i++) {
            spawn(this::superviseWorkers);
        }
        spawn(this::produce);
    }

    private static void spawn(Callable<Void> task) {
        new Thread(() -> {
                    try {
                        task.call();
                    } catch (Exception e) {
                        throw new IllegalStateException(e);
                    }
                })
                .start();
    }

    private Void superviseWorkers() throws Exception {
        while (true) {
            Path journal;
            synchronized (journals) {
                journal = work.resolve("journal-" + journals.size());
                journals.add(journal);
            }
            Path log = Path.of(journal + ".log");
            List<String> command = new ArrayList<>(List.of("nice", "java", "-Xmx192m", "-XX:+UseSerialGC"));
            command.addAll(List.of("-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path")));
            command.addAll(List.of("Workers", bootstrap, servers, journal.toString()));
            Process workers = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(log.toFile())
                    .start();
            if (workers.waitFor() != Workers.CRASH_STATUS) {
                throw new IllegalStateException("a worker failed: see " + log);
            }
            crashes.incrementAndGet();
        }
    }

    private Void produce() throws Exception {
        try (Producer<String, String> producer = client.producer(Serde.string(), Serde.string())
                .deliveryTimeout(TIMEOUT)
                .build()) {
            while (produced.get() < jobs) {
                int end = Math.min(released.get(), produced.get() + CHUNK_JOBS);
                var results = new ArrayList<CompletableFuture<?>>();
                for (int job = produced.get(); job < end; job++) {
                    results.add(producer.send(ProducerRecord.of(Job.TOPIC, Job.key(job), Integer.toString(job))));
                }
                Thread.sleep(CHUNK_MILLIS);
                results.forEach(result -> result.join());
                produced.set(end);
            }
        }
        return null;
    }

    private long events() {
        return journals.stream().mapToLong(path -> path.toFile().length()).sum() / Journal.EVENT_BYTES;
    }

    private void awaitEvents(int count) throws Exception {
        long target = events() + count;
        await("the workers made no progress", () -> events() >= target);
    }

    /** Waits until every partition has a leader that has opened the queue's state, and jobs are flowing or have run out. */
    private void awaitProgress() throws Exception {
        int before = produced.get();
        await(
                "the producer made no progress",
                () -> produced.get() >= Math.min(released.get(), before + 2 * CHUNK_JOBS));
        await(
                "the queue did not open on all leaders",
                () -> client.admin().queues().describe(Job.QUEUE).join().partitions().stream()
                        .allMatch(one -> one.workers() > 0
                                && one.error().isEmpty()
                                && one.stall()
                                        .filter(stall -> stall == QueueDescription.Stall.OPENING)
                                        .isEmpty()));
    }

    private boolean isInSync() throws Exception {
        var names = admin.listTopics(new ListTopicsOptions().listInternal(true))
                .names()
                .get();
        return admin.describeCluster().nodes().get().size() == 3
                && admin.describeTopics(names).allTopicNames().get().values().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .allMatch(one -> one.isr().size() == one.replicas().size());
    }

    private String check() throws Exception {
        released.set(jobs);
        await("the producer did not finish", () -> produced.get() == jobs);
        await(
                "the queue did not drain",
                () -> client.admin().queues().describe(Job.QUEUE).join().lag().orElse(1) == 0);
        Verdict verdict = new Verdict(jobs);
        for (Path journal : journals) {
            if (journal.toFile().exists()) {
                Journal.read(journal, verdict::add);
            }
        }
        readDeadLetters(verdict);
        return verdict.judge(isOrdered) + ", " + crashes + " worker processes killed";
    }

    private void readDeadLetters(Verdict verdict) {
        Map<String, Object> config = Map.of("bootstrap.servers", servers);
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            List<TopicPartition> partitions = consumer.partitionsFor("dlq." + Job.QUEUE).stream()
                    .map(one -> new TopicPartition(one.topic(), one.partition()))
                    .toList();
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
            while (partitions.stream().anyMatch(one -> consumer.position(one) < ends.get(one))) {
                consumer.poll(Duration.ofSeconds(1))
                        .forEach(one -> verdict.addDeadLetter(Integer.parseInt(one.value())));
            }
        }
    }

    private static void await(String otherwise, Callable<Boolean> condition) throws Exception {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        for (Exception latest = null; ; Thread.sleep(200)) {
            try {
                if (condition.call()) {
                    return;
                }
            } catch (Exception e) {
                latest = e;
            }
            if (System.nanoTime() > deadline) {
                throw new IllegalStateException(otherwise + " within " + TIMEOUT.toSeconds() + " s", latest);
            }
        }
    }
}
