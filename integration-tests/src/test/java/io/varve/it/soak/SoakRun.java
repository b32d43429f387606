// SPDX-License-Identifier: Apache-2.0
package io.varve.it.soak;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import io.grpc.Channel;
import io.grpc.netty.NettyChannelBuilder;
import io.varve.client.PartitionQuery;
import io.varve.client.TopicConfigChange;
import io.varve.client.VarveClient;
import io.varve.it.cluster.ClusterView;
import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.Directories;
import io.varve.it.process.NodeFiles;
import io.varve.it.process.Pauses;
import io.varve.proto.Ports;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.slf4j.LoggerFactory;

/** The main class of {@code dev/campaigns/soak}. One thread restarts the nodes, and samples and audits while it waits. */
public final class SoakRun {
    private static final int SAMPLE_SECONDS = 10;
    private static final int DOWN_SECONDS = 20;
    private static final int HEAP_SAMPLES = 60;
    private static final List<String> STATE_TOPICS =
            List.of("__consumer_offsets", "__transactions", "__queue_state", "__mqtt_state", "_schemas");

    private interface Condition {
        boolean holds() throws Exception;
    }

    private final SoakOptions options;
    private final ClusterProcesses nodes;
    private final VarveClient client;
    private final Workloads workloads;
    private final Charts charts = new Charts();
    private final Monitor monitor;
    private final MirrorLoad mirror;
    private long beganNanos = System.nanoTime();
    private long nextSample = SAMPLE_SECONDS;
    private long nextHeapSample = SAMPLE_SECONDS;
    private int stoppingNode;

    private SoakRun(SoakOptions options, ClusterProcesses nodes, Workloads workloads) throws IOException {
        this.options = options;
        this.nodes = nodes;
        this.workloads = workloads;
        client = Clients.connect(nodes.bootstrap(), "soak");
        monitor = new Monitor(nodes, options.store(), workloads, charts);
        mirror = new MirrorLoad(options);
    }

    public static void main(String[] arguments) throws IOException {
        System.setProperty("java.awt.headless", "true");
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext logging) {
            logging.getLoggerList().forEach(logger -> logger.setLevel(Level.OFF)); // The clients warn at every restart.
        }
        SoakOptions options;
        try {
            options = SoakOptions.parse(arguments);
        } catch (IllegalArgumentException e) {
            System.err.println("error: " + e.getMessage() + "; see dev/campaigns/soak --help");
            System.exit(2);
            return;
        }
        System.out.println("seed " + options.seed() + "; starting three nodes in " + options.directory());
        Runtime.getRuntime()
                .addShutdownHook(
                        new Thread(() -> ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly)));
        int kafkaPort = Ports.run(3);
        Files.createDirectory(options.store());
        ClusterProcesses nodes = ClusterProcesses.format(options.directory(), 3, (id, plain) -> {
            NodeFiles files = plain.withKafka(kafkaPort + id - 1)
                    .withMqtt()
                    .withSchemaRegistry()
                    .with("mirror.allow.bootstrap", true)
                    .with("remote.url", options.store().toUri());
            for (var setting : options.settings().entrySet()) {
                files = files.with(setting.getKey(), setting.getValue());
            }
            return files;
        });
        String kafka = nodes.ids().stream()
                .map(id -> "127.0.0.1:" + (kafkaPort + id - 1))
                .collect(Collectors.joining(","));
        var errorLog =
                new PrintStream(options.directory().resolve("clients.log").toFile(), StandardCharsets.UTF_8);
        SoakRun run = new SoakRun(options, nodes, new Workloads(options.seed(), errorLog));
        try {
            run.run(kafka);
        } catch (Exception | AssertionError e) {
            run.workloads.log("the run", e);
            run.workloads.violation("the run ended early: " + e);
        }
        int status = 1;
        try {
            status = run.report() ? 0 : 1;
        } catch (IOException | RuntimeException e) {
            e.printStackTrace();
        } finally {
            System.exit(status); // The readers never end by themselves.
        }
    }

    private void run(String kafkaBootstrap) throws Exception {
        for (int id : nodes.ids()) {
            nodes.launch(id, options.launcher());
        }
        Awaitility.await("the start of the nodes")
                .atMost(Ledger.DEADLINE)
                .pollInterval(Duration.ofSeconds(1))
                .pollInSameThread()
                .until(() ->
                        nodes.ids().stream().map(nodes::process).allMatch(node -> node.isReady() || !node.isAlive()));
        nodes.awaitReady(); // This shows the log of a node that has exited.
        new ClusterView(client, "grpc").awaitAlive(3);
        Clients clients = new Clients(client, nodes.bootstrap(), kafkaBootstrap, workloads);
        new MqttLoad(
                        workloads,
                        nodes.ids().stream()
                                .map(id -> nodes.files(id).mqttPort())
                                .toList())
                .start(options.rate());
        new QueueLoad(clients).start(options.rate());
        List<NodeFiles> files = nodes.ids().stream().map(nodes::files).toList();
        List<Channel> channels = files.stream().map(SoakRun::channel).toList();
        new StubLoad(clients, channels).start();
        new SchemaLoad(
                        clients,
                        channels,
                        files.stream().map(NodeFiles::schemaRegistryUrl).toList())
                .start();
        mirror.start(clients);
        LogLoad logs = new LogLoad(clients, options.rate());
        logs.start();
        compactStateTopicsEarly();

        beganNanos = System.nanoTime();
        long end = options.duration().toSeconds();
        for (int round = 0; second() < end; round++) {
            long due = Math.min(end, second() + options.restartEvery().toSeconds());
            watchUntil(() -> second() >= due);
            if (due < end) {
                restart(2 + round % 2, round % 4 == 1 || round % 4 == 2);
            }
        }
        print("waiting for the remaining deliveries");
        workloads.stopWriting();
        watchUntil(() -> !workloads.isWriting() && workloads.audit() == 0);
        logs.checkCompacted();
        check();
    }

    /**
     * The nodes create these topics without {@code topic.default.*}. At the run's rates, their first segments would take hours to fill, and their
     * tombstones a day to expire, so compaction would never bound them.
     */
    private void compactStateTopicsEarly() {
        for (String topic : STATE_TOPICS) {
            var change = TopicConfigChange.of(topic).set("segment.ms", 120_000).set("delete.retention.ms", 300_000);
            Awaitility.await("the creation of " + topic)
                    .atMost(Ledger.DEADLINE)
                    .pollInterval(Duration.ofSeconds(1))
                    .ignoreExceptions()
                    .untilAsserted(() ->
                            client.admin().configs().alterTopicConfigs(change).join());
        }
    }

    private static Channel channel(NodeFiles node) {
        return NettyChannelBuilder.forAddress("127.0.0.1", node.publicPort())
                .usePlaintext()
                .build();
    }

    private void restart(int id, boolean kills) throws Exception {
        long began = second();
        print((kills ? "killing" : "stopping") + " node " + id);
        if (kills) {
            nodes.kill(id);
        } else {
            stoppingNode = id;
            nodes.process(id).terminate();
            await("node " + id + " did not stop", () -> !nodes.isAlive(id));
            stoppingNode = 0;
            int code = nodes.awaitEnd(id);
            if (code != 0) {
                workloads.violation("node " + id + " stopped with exit code " + code);
            }
        }
        long due = second() + Math.min(DOWN_SECONDS, options.restartEvery().toSeconds());
        watchUntil(() -> second() >= due);
        nodes.launch(id, options.launcher());
        await("the ISRs did not fill", () -> nodes.process(id).isReady() && isInSync());
        charts.outage(began, second());
        print("the ISRs are full, " + (second() - due) + " s after the start of node " + id);
    }

    private boolean isInSync() throws InterruptedException {
        PartitionQuery query = PartitionQuery.ALL.withInternal().where(PartitionQuery.Condition.UNDER_REPLICATED);
        try {
            return client.admin()
                    .cluster()
                    .findPartitions(query)
                    .get(5, TimeUnit.SECONDS)
                    .found()
                    .isEmpty();
        } catch (ExecutionException | TimeoutException e) {
            return false;
        }
    }

    private void await(String failure, Condition condition) throws Exception {
        long deadline = second() + Ledger.DEADLINE.toSeconds();
        watchUntil(() -> {
            if (second() > deadline) {
                throw new AssertionError(failure + " within " + Ledger.DEADLINE.toMinutes() + " minutes");
            }
            return condition.holds();
        });
    }

    private void watchUntil(Condition condition) throws Exception {
        while (!condition.holds()) {
            Pauses.of(Duration.ofSeconds(1));
            if (second() < nextSample) {
                continue;
            }
            nextSample = second() + SAMPLE_SECONDS;
            check();
            String progress = monitor.sample(second());
            if (second() >= nextHeapSample) {
                long began = second();
                nodes.runningIds().forEach(id -> monitor.sampleHeap(id, second()));
                // A sample pauses each node, which can cost it its ISRs, so sampling gets a tenth of the time at most.
                long interval = Math.max(20, options.duration().toSeconds() / HEAP_SAMPLES);
                nextHeapSample = began + Math.max(interval, 10 * (second() - began));
                charts.write(options.directory(), second());
                print(progress);
            }
        }
    }

    /** Ends the run at the first violation, while the logs and the data still show its cause. */
    private void check() throws IOException {
        workloads.audit();
        nodes.failedAllocations().forEach(line -> workloads.violation("an allocation failed on " + line));
        for (int id : nodes.runningIds()) {
            if (id != stoppingNode && !nodes.isAlive(id)) {
                workloads.violation("node " + id + " exited by itself with code " + nodes.awaitEnd(id));
            }
        }
        if (!workloads.violations().isEmpty()) {
            throw new AssertionError("a check failed");
        }
    }

    private boolean report() throws IOException {
        List<String> violations = new ArrayList<>(workloads.violations());
        nodes.errorLines().stream().limit(5).forEach(violations::add);
        System.out.println(workloads.summary());
        nodes.close();
        mirror.close();
        List<String> names = nodes.ids().stream().map(Monitor::name).toList();
        long seconds = Math.min(second(), options.duration().toSeconds());
        violations.addAll(Resource.judge(charts, names, seconds, System.out::println));
        violations.forEach(violation -> System.out.println("error: " + violation));
        charts.write(options.directory(), second());
        if (violations.isEmpty()) {
            for (int id : nodes.ids()) {
                Directories.delete(nodes.files(id).dataDirectory());
            }
            Directories.delete(options.directory().resolve("source/node-1/data"));
            Directories.delete(options.store());
        }
        System.out.printf(
                "%s with seed %d; the plots are in %s%n",
                violations.isEmpty() ? "PASSED" : "FAILED",
                options.seed(),
                options.directory().resolve("soak.png"));
        return violations.isEmpty();
    }

    private long second() {
        return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - beganNanos);
    }

    private void print(String text) {
        System.out.printf("%3d:%02d %s%n", second() / 60, second() % 60, text);
    }
}
