// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.demo;

import io.varve.cli.CommandFailure;
import io.varve.cli.Console;
import io.varve.cli.Units;
import io.varve.cli.local.TemporaryCluster;
import io.varve.client.NewTopic;
import io.varve.client.PartitionListing;
import io.varve.client.VarveClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Runs the steps of the demo. Confined to one thread; the producer and each reader have their own threads. */
final class DemoRun {
    private static final String TOPIC = "demo";
    private static final int PARTITIONS = 6;
    private static final int REPLICAS = 3;
    private static final double LOAD_SECONDS = 10;
    private static final double MAX_RECORDS_PER_SECOND = 20_000;
    /** The fraction of the records that must complete before the kill. The second half is held back until just before the kill. */
    private static final double KILL_AFTER_SHARE = 0.3;

    /** A short session timeout detects the killed consumer quickly; a live member that expires rejoins. Frequent heartbeats speed up rebalances. */
    private static final String SETTINGS =
            "group.consumer.session.timeout.ms: 5000\ngroup.consumer.heartbeat.interval.ms: 200\n";

    private static final long DEAD_MILLIS = 2_000;
    private static final Duration START_LIMIT = Duration.ofMinutes(5);
    private static final Duration STEP_LIMIT = Duration.ofMinutes(3);
    private static final Duration REQUEST_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration LOAD_LIMIT = Duration.ofHours(1);
    private static final long TICK_NANOS = 20_000_000;

    private final Console console;
    private final TemporaryCluster cluster;
    private final Display display;
    private final SentRecords ledger;
    private final Pauses pauses = new Pauses(PARTITIONS);
    private final ReadingGroup read;
    private final AtomicBoolean ledgerWritten = new AtomicBoolean();
    private volatile @Nullable Load running; // volatile: a shutdown hook reads it
    private double startSeconds;

    DemoRun(Console console, TemporaryCluster cluster, int records) {
        this.console = console;
        this.cluster = cluster;
        this.display = new Display(console);
        this.ledger = new SentRecords(records, PARTITIONS);
        this.read = new ReadingGroup(cluster, display, records, PARTITIONS);
    }

    /** Runs the demo, prints its results, and returns whether all checks passed. */
    boolean run(RecordValues values) throws IOException {
        try {
            startSeconds = cluster.start(START_LIMIT, SETTINGS);
            display.event("three nodes are ready " + Units.seconds(startSeconds) + " after the first was started");
            String topicId = produceAndConsume(values);
            display.event("stopping the nodes to check their logs");
            cluster.stop(STEP_LIMIT);
            Map<String, Comparison> found = new TreeMap<>();
            for (int node : cluster.nodeIds()) {
                found.put(
                        "node " + node,
                        ReplicaLogs.read(cluster, node, topicId, ledger).compare(ledger));
            }
            return new Verdict(ledger, pauses, startSeconds, read.compare(ledger), found).print(console);
        } finally {
            display.clear();
        }
    }

    /** Any thread may call this. */
    void abandonSends() {
        Load load = running;
        if (load != null) {
            load.abandon();
        }
    }

    /** Writes the records sent so far to the cluster's directory. Any thread may call this, and only the first call has an effect. */
    void writeLedger() {
        try {
            if (ledgerWritten.compareAndSet(false, true)) {
                ledger.write(cluster.root().resolve("ledger.csv"), read);
                console.err()
                        .println("kept " + cluster.root() + ": ledger.csv, and the nodes' data and logs (varve local up"
                                + " --dir " + cluster.root() + " starts them again)");
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the id of the topic. */
    private String produceAndConsume(RecordValues values) throws IOException {
        try (VarveClient client = VarveClient.builder()
                .bootstrap(cluster.bootstrap())
                .clientId("varve-demo")
                .requestTimeout(REQUEST_TIMEOUT)
                .build()) {
            String topicId = client.admin()
                    .createTopic(NewTopic.of(TOPIC, PARTITIONS, REPLICAS).config("min.insync.replicas", 2))
                    .join()
                    .topicId();
            double perSecond = perSecond();
            display.event("topic %s: %d partitions, %d replicas; sending %s records with acks=all, %s per second"
                    .formatted(
                            TOPIC,
                            PARTITIONS,
                            REPLICAS,
                            Units.grouped(ledger.records()),
                            Units.grouped(Math.max(1, Math.round(perSecond)))));
            Load load = new Load(() -> Load.producer(client), TOPIC, values, perSecond, ledger, pauses);
            running = load;
            read.start(TOPIC);
            Thread.ofPlatform().daemon().name("demo-load").start(load);
            killAndRestart(load);
            return topicId;
        }
    }

    private double perSecond() {
        return Math.min(ledger.records() / LOAD_SECONDS, MAX_RECORDS_PER_SECOND);
    }

    private void killAndRestart(Load load) {
        await(
                "records are acknowledged",
                LOAD_LIMIT,
                () -> load.hasEnded()
                        || ledger.acknowledgedCount() + ledger.failedCount()
                                >= Math.max(1, KILL_AFTER_SHARE * ledger.records()));
        int busiest = ledger.busiestPartition();
        int victim;
        Takeover takeover;
        try (DemoTopic before = new DemoTopic(cluster.bootstrap(), TOPIC)) {
            await("all partitions have leaders", STEP_LIMIT, () -> before.isFullyReplicated(PARTITIONS));
            await("two consumers share the partitions", STEP_LIMIT, () -> read.isShared(before));
            List<PartitionListing> partitions = before.lastSeen();
            victim = partitions.get(busiest).leader();
            takeover = new Takeover(cluster, display, pauses, partitions, victim);
            boolean controller = before.controller() == victim;
            load.releaseSecondHalf();
            await("both consumers receive records", STEP_LIMIT, () -> read.isConsuming() || load.hasEnded());
            read.killOne();
            takeover.kill(busiest, controller);
        }
        try (DemoTopic survivors = new DemoTopic(cluster.bootstrapWithout(victim), TOPIC)) {
            await("other replicas become leaders", STEP_LIMIT, () -> {
                takeover.poll(survivors.partitions());
                read.poll(survivors);
                return takeover.isComplete() || (takeover.hasLeaders() && load.hasEnded());
            });
            await("the node has been down long enough", STEP_LIMIT, () -> takeover.millisSinceKill() > DEAD_MILLIS);
            display.event("starting node " + victim + " again");
            long began = System.nanoTime();
            cluster.restart(victim);
            await("node " + victim + " is ready", START_LIMIT, () -> {
                read.poll(survivors);
                return cluster.isReady(victim);
            });
            display.event("node " + victim + " is ready again after " + since(began));
            await("all replicas are in sync", STEP_LIMIT, () -> {
                read.poll(survivors);
                return survivors.isFullyReplicated(PARTITIONS);
            });
            display.event("all " + REPLICAS + " replicas of all partitions are in sync again after " + since(began));
            await("the other consumer takes over", STEP_LIMIT, () -> {
                read.poll(survivors);
                return read.hasTakenOver();
            });
            await("every send has completed", LOAD_LIMIT, load::hasEnded);
            await("every record is read", STEP_LIMIT, () -> survivors.isRead(ReadingGroup.NAME, PARTITIONS));
            read.end();
            await("the consumers have stopped", STEP_LIMIT, read::hasEnded);
            display.event("the group has read every acknowledged record");
        }
    }

    private static String since(long beganNanos) {
        return Display.span((System.nanoTime() - beganNanos) / 1_000_000);
    }

    private void await(String what, Duration limit, BooleanSupplier condition) {
        long deadline = System.nanoTime() + limit.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                throw CommandFailure.timedOut(
                        "timed out after " + Units.span(limit.toMillis()) + " while waiting until " + what,
                        "see the nodes' logs in " + cluster.root());
            }
            display.progress(ledger, read, pauses);
            LockSupport.parkNanos(TICK_NANOS);
        }
    }
}
