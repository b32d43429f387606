// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.audit;

import io.varve.client.NewQueue;
import io.varve.client.ProducerRecord;
import io.varve.client.QueueDescription;
import io.varve.client.Serde;
import io.varve.client.VarveClient;
import io.varve.tools.Audit;
import io.varve.tools.Ledger;
import io.varve.tools.Program;
import io.varve.tools.TopicReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** Produces the jobs of dev/campaigns/queue-run, keeps its workers running, and checks their journals and the dead letters. */
final class QueueAudit extends Audit {
    private static final int PROCESSES = 5;
    private static final int CHUNK_JOBS = 500;
    private static final long CHUNK_MILLIS = 50;

    private final String bootstrap;
    private final String servers;
    private final Path work;
    private final boolean isOrdered;
    private final int jobs;
    private final int share;
    private final List<Path> journals = new CopyOnWriteArrayList<>();
    private final AtomicInteger started = new AtomicInteger();
    private final AtomicInteger released = new AtomicInteger();
    private final AtomicInteger produced = new AtomicInteger();
    private final AtomicInteger crashes = new AtomicInteger();

    QueueAudit(List<String> args) {
        super(args.get(0));
        bootstrap = args.get(0);
        servers = args.get(1);
        work = Path.of(args.get(2));
        isOrdered = args.get(3).equals("ordered");
        jobs = Integer.parseInt(args.get(4));
        share = jobs / Integer.parseInt(args.get(5));
    }

    @Override
    public String answer(String[] command) throws Exception {
        switch (command[0]) {
            case "start" -> start();
            case "in-sync" -> require("some replicas did not rejoin the ISR", this::isInSync);
            case "flow" -> { // The next share of the jobs is in flight when the fault comes.
                released.addAndGet(share);
                long target = events() + share / 2;
                require("the workers made no progress", () -> events() >= target);
            }
            case "progress" -> awaitProgress();
            case "check" -> {
                return check();
            }
            default -> throw new IllegalArgumentException("unknown command " + command[0]);
        }
        return status();
    }

    @Override
    protected String status() {
        return "%,d jobs produced, %d worker processes killed".formatted(produced.get(), crashes.get());
    }

    private void start() throws Exception {
        createTopic(Job.TOPIC);
        NewQueue queue = NewQueue.of(Job.QUEUE, Job.TOPIC)
                .config("queue.order", isOrdered ? "key" : "none")
                .config("queue.backoff.ms", "100")
                .config("share.record.lock.duration.ms", Integer.toString(Job.LOCK_MILLIS))
                .config("share.delivery.count.limit", Integer.toString(Job.DELIVERY_LIMIT));
        client.admin().queues().create(queue).join();
        for (int i = 0; i < PROCESSES; i++) {
            Program.spawn(this::superviseWorkers);
        }
        Program.spawn(this::produce);
    }

    private void superviseWorkers() throws Exception {
        while (true) {
            Path journal = work.resolve("journal-" + started.getAndIncrement());
            journals.add(journal);
            Path log = Path.of(journal + ".log");
            List<String> command = new ArrayList<>(List.of("nice", "java", "-Xmx192m", "-XX:+UseSerialGC"));
            command.addAll(List.of("-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path")));
            command.addAll(List.of(Workers.class.getName(), bootstrap, servers, journal.toString()));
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

    /** The producer has a client of its own, whose requests outlast every fault. */
    private void produce() throws InterruptedException {
        try (var patient = VarveClient.builder()
                        .bootstrap(bootstrap)
                        .requestTimeout(TIMEOUT)
                        .build();
                var producer = patient.producer(Serde.string(), Serde.string())
                        .deliveryTimeout(TIMEOUT)
                        .build()) {
            while (produced.get() < jobs) {
                int end = Math.min(released.get(), produced.get() + CHUNK_JOBS);
                var results = new ArrayList<CompletableFuture<?>>();
                for (int job = produced.get(); job < end; job++) {
                    results.add(producer.send(ProducerRecord.of(Job.TOPIC, Job.key(job), Integer.toString(job))));
                }
                Thread.sleep(CHUNK_MILLIS);
                results.forEach(CompletableFuture::join);
                produced.set(end);
            }
        }
    }

    private long events() {
        return journals.stream().mapToLong(path -> path.toFile().length()).sum() / Journal.EVENT_BYTES;
    }

    private QueueDescription describe() {
        return client.admin().queues().describe(Job.QUEUE).join();
    }

    /** Waits until every partition has a leader that has opened the queue's state, and jobs are flowing or have run out. */
    private void awaitProgress() throws Exception {
        int target = produced.get() + 2 * CHUNK_JOBS;
        require("the producer made no progress", () -> produced.get() >= Math.min(released.get(), target));
        require(
                "the queue did not open on all leaders",
                () -> describe().partitions().stream().allMatch(QueueAudit::isOpen));
    }

    private static boolean isOpen(QueueDescription.Partition partition) {
        return partition.workers() > 0
                && partition.error().isEmpty()
                && partition.stall().orElse(null) != QueueDescription.Stall.OPENING;
    }

    private String check() throws Exception {
        released.set(jobs);
        require("the producer did not finish", () -> produced.get() == jobs);
        require("the queue did not drain", () -> describe().lag().orElse(1) == 0);
        Ledger ledger = new Ledger(isOrdered ? Job.KEYS : 0);
        ledger.acknowledgedBelow(jobs);
        for (Path journal : journals) {
            if (Files.exists(journal)) {
                Journal.read(journal, ledger);
            }
        }
        TopicReader.readText(
                servers, "dlq." + Job.QUEUE, Map.of(), dead -> ledger.seen(Integer.parseInt(dead.value())));
        ledger.requireNoFaults("jobs");
        Ledger.Totals totals = ledger.totals();
        return "%,d jobs, %,d deliveries, %,d confirmed, %,d dead letters, %d worker processes killed"
                .formatted(jobs, totals.deliveries(), totals.confirmed(), totals.seen(), crashes.get());
    }
}
