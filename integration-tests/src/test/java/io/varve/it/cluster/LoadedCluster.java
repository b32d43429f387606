// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.NewTopic;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.it.history.AcknowledgedRecordsChecker;
import io.varve.it.history.ConsumedRecord;
import io.varve.it.history.Finding;
import io.varve.it.history.LiveReads;
import io.varve.it.history.ReplicaLogs;
import io.varve.it.load.LiveReader;
import io.varve.it.load.ReadBack;
import io.varve.it.load.SteadyLoad;
import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.Pauses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Three nodes or more, a topic of three replicas, producers and consumers that go on through whatever happens, and the judgement at the end.
 * Confined to one thread.
 */
public final class LoadedCluster implements AutoCloseable {
    public static final String TOPIC = "events";
    public static final int NODES = 3;
    static final int REPLICAS = NODES;
    /** With 16 or more, a node's logs flush together, through its journal. */
    private static final int PARTITIONS = Integer.getInteger("varve.run.partitions", 6);

    private static final int READERS = 2;
    private static final int FIRST_RECORDS = 200;
    private static final Duration TICK = Duration.ofMillis(5);
    private static final Duration PROGRESS_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(30);

    private final ClusterProcesses nodes;
    private final VarveClient client;
    private final ClusterView view;
    private final SteadyLoad load;
    private final List<LiveReader> readers = new ArrayList<>();
    private final Map<TopicPartition, Long> ends = new LinkedHashMap<>();
    private final Map<TopicPartition, List<Integer>> replicas = new LinkedHashMap<>();
    private String topicId = "";

    /**
     * What the end showed.
     *
     * @param findings broken promises
     * @param failures of sends and of polls
     */
    public record Verdict(
            long acknowledged, List<Finding> findings, List<Throwable> failures, List<String> errorLines) {
        private static final int SHOWN = 20;

        Verdict assertPromisesKept(long seed) {
            assertThat(findings).as("seed %s", seed).isEmpty();
            assertThat(failures).as("seed %s: errors that clients saw", seed).isEmpty();
            return this;
        }

        /** Prints the findings and the errors of clients and nodes, and returns their number. */
        int print() {
            System.out.printf(
                    "%d records acknowledged; %d findings, %d errors that clients saw, %d error lines of nodes%n",
                    acknowledged, findings.size(), failures.size(), errorLines.size());
            Stream.of(findings, failures, errorLines)
                    .forEach(list -> list.stream().limit(SHOWN).forEach(System.out::println));
            return findings.size() + failures.size() + errorLines.size();
        }
    }

    private LoadedCluster(ClusterProcesses nodes, VarveClient client, ClusterView view, SteadyLoad load) {
        this.nodes = nodes;
        this.client = client;
        this.view = view;
        this.load = load;
    }

    /** Returns when records are acknowledged. */
    public static LoadedCluster start(Path directory, SteadyLoad.Settings settings, long seed) throws IOException {
        return start(ClusterProcesses.format(directory, NODES), settings, seed);
    }

    /** The same on nodes that were formatted and do not run yet. Takes them over. */
    public static LoadedCluster start(ClusterProcesses nodes, SteadyLoad.Settings settings, long seed)
            throws IOException {
        try {
            return onto(nodes, TOPIC, settings, seed);
        } catch (IOException | RuntimeException | AssertionError e) {
            nodes.close();
            throw e;
        }
    }

    /**
     * The same with a topic of its own, on nodes that others use before and after it; starts those that do not run. Ends
     * with {@link #closeClients}.
     */
    public static LoadedCluster onto(ClusterProcesses nodes, String topic, SteadyLoad.Settings settings, long seed)
            throws IOException {
        return onto(nodes, VarveClient.builder().bootstrap(nodes.bootstrap()), topic, settings, seed);
    }

    /** The same through another way in. */
    static LoadedCluster onto(
            ClusterProcesses nodes, VarveClient.Builder way, String topic, SteadyLoad.Settings settings, long seed)
            throws IOException {
        nodes.startAll();
        VarveClient client = way.build();
        ClusterView view = new ClusterView(client, topic);
        view.awaitAlive(nodes.ids().size());
        client.admin()
                .createTopic(NewTopic.of(topic, PARTITIONS, REPLICAS).config("min.insync.replicas", 2))
                .join();

        LoadedCluster cluster =
                new LoadedCluster(nodes, client, view, new SteadyLoad(client, topic, PARTITIONS, settings, seed));
        for (int number = 1; number <= READERS; number++) {
            cluster.readers.add(new LiveReader("reader-" + number, client, cluster.load.partitions()));
        }
        cluster.awaitAcknowledged(FIRST_RECORDS);
        view.awaitInSync();
        return cluster;
    }

    public ClusterProcesses nodes() {
        return nodes;
    }

    public VarveClient client() {
        return client;
    }

    public ClusterView view() {
        return view;
    }

    public SteadyLoad load() {
        return load;
    }

    /** The folder of a partition's log on a node. */
    public Path log(int node, TopicPartition partition) {
        String topicId = client.admin().describeTopic(partition.topic()).join().topicId();
        return nodes.files(node).dataDirectory().resolve("logs").resolve(topicId + "-" + partition.partition());
    }

    /** Partitions led by this node. */
    public List<TopicPartition> ledBy(int node) {
        return view.leaders().entrySet().stream()
                .filter(leader -> leader.getValue() == node)
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns a node that leads a partition and is not the controller. */
    int leaderThatIsNotController() {
        int controller = view.controllerId();
        return view.leaders().values().stream()
                .filter(leader -> leader != controller && leader != 0)
                .findFirst()
                .orElseThrow(() -> new AssertionError("the controller leads everything: " + view.describe()));
    }

    void moveLeadershipAway(int node) {
        int other = nodes.ids().stream().filter(id -> id != node).findFirst().orElseThrow();
        ledBy(node).forEach(partition -> view.transfer(partition, other));
    }

    /** Starts a node that does not run, and returns when all replicas are in sync. */
    void bringBack(int node) throws IOException {
        nodes.launch(node);
        nodes.awaitReady();
        view.awaitInSync();
    }

    /** Returns when so many records more were acknowledged. */
    public void awaitAcknowledged(long more) {
        long target = load.acknowledged() + more;
        if (!Pauses.until(PROGRESS_TIMEOUT, TICK, () -> load.acknowledged() >= target)) {
            throw new AssertionError("not within %s: %d records acknowledged after %d; failures %s; %s"
                    .formatted(PROGRESS_TIMEOUT, more, load.acknowledged(), load.failures(), view.describe()));
        }
    }

    /**
     * For each of these partitions, how long after the given moment a record was acknowledged that was sent after it; waits for that.
     *
     * @return nanoseconds
     */
    public Map<TopicPartition, Long> awaitTakeover(List<TopicPartition> partitions, long sinceNanos) {
        Map<TopicPartition, Long> found = new LinkedHashMap<>();
        boolean isComplete = Pauses.until(PROGRESS_TIMEOUT, TICK, () -> {
            for (TopicPartition partition : partitions) {
                if (!found.containsKey(partition)) {
                    load.times(partition)
                            .firstAckOfRecordSentFrom(sinceNanos)
                            .ifPresent(at -> found.put(partition, at - sinceNanos));
                }
            }
            return found.size() == partitions.size();
        });
        if (!isComplete) {
            throw new AssertionError("not within %s: a record acknowledged in each of %s, but in %s; failures %s; %s"
                    .formatted(PROGRESS_TIMEOUT, partitions, found.keySet(), load.failures(), view.describe()));
        }
        return found;
    }

    /** Ends the load, reads everything, stops all nodes, and compares. */
    public Verdict judge() throws IOException {
        Verdict read = judgeWhatIsRead();
        nodes.stopAll();
        List<Finding> findings = new ArrayList<>(read.findings());
        findings.addAll(compareReplicas());
        return new Verdict(read.acknowledged(), findings, read.failures(), nodes.errorLines());
    }

    /** Ends the load, reads everything and compares that; the nodes go on. */
    public Verdict judgeWhatIsRead() throws IOException {
        nodes.startAll();
        load.close();
        view.awaitInSync();
        Map<TopicPartition, List<ConsumedRecord>> log = ReadBack.all(client, Set.copyOf(load.partitions()));
        log.forEach((partition, records) -> ends.put(partition, (long) records.size()));
        replicas.putAll(view.replicas());
        List<Finding> findings = new ArrayList<>();
        List<Throwable> failures = new ArrayList<>(load.failures());
        log.forEach((partition, records) -> findings.addAll(
                AcknowledgedRecordsChecker.check(partition.toString(), load.histories(partition), records)));
        for (LiveReader reader : readers) {
            reader.await(ends, DRAIN_TIMEOUT);
            reader.close();
            failures.addAll(reader.failures());
            log.forEach((partition, records) -> findings.addAll(
                    LiveReads.check(partition.toString(), reader.name(), reader.read(partition), records)));
        }
        topicId = client.admin()
                .describeTopic(load.partitions().get(0).topic())
                .join()
                .topicId();
        client.close();
        return new Verdict(load.acknowledged(), findings, failures, nodes.errorLines());
    }

    /** Whether the replicas keep what was read, and nobody else has anything of it; the nodes are stopped by now. */
    public List<Finding> compareReplicas() throws IOException {
        List<Finding> findings = new ArrayList<>();
        for (TopicPartition partition : load.partitions()) {
            Map<Integer, Path> folders = new LinkedHashMap<>();
            for (int id : nodes.ids()) {
                Path folder =
                        nodes.files(id).dataDirectory().resolve("logs").resolve(topicId + "-" + partition.partition());
                if (replicas.getOrDefault(partition, List.of()).contains(id)) {
                    folders.put(id, folder);
                } else if (Files.exists(folder)) {
                    findings.add(new Finding(
                            Finding.Kind.REPLICAS_DIFFER,
                            partition + ": node " + id + " holds no replica, and has its files"));
                }
            }
            findings.addAll(ReplicaLogs.compare(partition.toString(), folders, ends.getOrDefault(partition, 0L)));
        }
        return findings;
    }

    /** Leaves no process and no thread. */
    @Override
    public void close() {
        nodes.close();
        closeClients();
    }

    /** Leaves the nodes as they are. */
    public void closeClients() {
        load.abandon();
        readers.forEach(LiveReader::close);
        client.close();
    }
}
