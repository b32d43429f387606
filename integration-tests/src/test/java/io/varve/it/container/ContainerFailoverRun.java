// SPDX-License-Identifier: Apache-2.0
package io.varve.it.container;

import static org.awaitility.Awaitility.await;

import io.varve.client.NewTopic;
import io.varve.client.VarveClient;
import io.varve.it.cluster.ClusterView;
import io.varve.it.cluster.Runs;
import io.varve.it.load.SteadyLoad;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.testcontainers.DockerClientFactory;

/**
 * Measures how long writes pause when the container of a partition leader, or of the controller, is killed. The exit code is 1
 * if a send failed, a record was lost or, except at smoke size, a running node was fenced.
 * {@code dev/failover-run containers N} starts it. Confined to one thread.
 */
public final class ContainerFailoverRun {
    private static final String TOPIC = "events";
    private static final int PARTITIONS = 6;
    private static final SteadyLoad.Settings LOAD = new SteadyLoad.Settings(2, Runs.rate(2000), 500);

    /** A node logs this when it learns that it was fenced, which a killed one never does. */
    private static final String FENCED = "is fenced: the controller missed";

    private final ComposeProject project;
    private final ClusterView view;
    private final SteadyLoad load;

    private ContainerFailoverRun(ComposeProject project, ClusterView view, SteadyLoad load) {
        this.project = project;
        this.view = view;
        this.load = load;
    }

    public static void main(String[] args) throws IOException {
        boolean passed;
        try (ComposeCluster cluster = new ComposeCluster()) {
            cluster.start();
            passed = measure(cluster, Integer.parseInt(args[0]));
        }
        System.exit(passed ? 0 : 1);
    }

    private static boolean measure(ComposeCluster cluster, int rounds) throws IOException {
        try (VarveClient client = cluster.client()) {
            ClusterView view = new ClusterView(client, TOPIC);
            view.awaitAlive(ComposeCluster.NODES.size());
            client.admin()
                    .createTopic(NewTopic.of(TOPIC, PARTITIONS, 3).config("min.insync.replicas", 2))
                    .join();

            SteadyLoad load = new SteadyLoad(client, TOPIC, PARTITIONS, LOAD, 1);
            try {
                boolean passed = new ContainerFailoverRun(cluster.project(), view, load).repeat(rounds);
                return Runs.keptRecords(client, load) && passed;
            } finally {
                load.abandon();
                if (Boolean.getBoolean("varve.run.keep")) {
                    System.err.println(cluster.project().run("logs", "--no-color"));
                }
            }
        }
    }

    private boolean repeat(int rounds) throws IOException {
        List<Long> leaders = new ArrayList<>();
        List<Long> controllers = new ArrayList<>();
        for (int round = 0; round < rounds; round++) {
            leaders.add(kill(false));
            controllers.add(kill(true));
        }
        print("partition leader", leaders);
        print("controller", controllers);
        long fencings = project.run("logs", "--no-color")
                .lines()
                .filter(line -> line.contains(FENCED))
                .count();
        System.out.printf("%d fencings of running nodes%n", fencings);
        // A fencing means that heartbeats were late, and a smoke run judges no latency.
        return fencings == 0 || Runs.SMOKE;
    }

    /** Returns the longest pause between two acknowledgements of any partition, in milliseconds. */
    private long kill(boolean controller) throws IOException {
        view.awaitAlive(ComposeCluster.NODES.size());
        // On a busy machine a replica may leave the ISR, and it returns only after it has been stable for a while.
        await("every replica in the ISR")
                .atMost(Duration.ofMinutes(3))
                .ignoreExceptions()
                .until(() -> load.partitions().stream()
                        .allMatch(partition -> view.inSync(partition).size() == 3));
        view.balance();
        int active = view.controllerId();
        int victim = controller ? active : active % ComposeCluster.NODES.size() + 1;
        String container = project.container(ComposeCluster.NODES.get(victim - 1));
        var docker = DockerClientFactory.instance().client();
        awaitWrites();

        long signal = System.nanoTime();
        docker.killContainerCmd(container).exec();
        awaitWrites();
        long millis = load.longestPauseMillis(load.partitions(), signal);
        System.out.printf("%s  node %d%s: %d ms%n", Instant.now(), victim, controller ? " (controller)" : "", millis);
        docker.startContainerCmd(container).exec();
        return millis;
    }

    /** Returns when every partition has acknowledged a record that was sent after this call began. */
    private void awaitWrites() {
        long from = System.nanoTime();
        await("an acknowledgement in every partition")
                .atMost(Duration.ofMinutes(1))
                .until(() -> load.partitions().stream()
                        .allMatch(partition -> load.times(partition)
                                .firstAckOfRecordSentFrom(from)
                                .isPresent()));
    }

    private static void print(String victim, List<Long> millis) {
        List<Long> sorted = millis.stream().sorted().toList();
        int count = sorted.size();
        long median = (sorted.get((count - 1) / 2) + sorted.get(count / 2)) / 2;
        System.out.printf(
                "docker kill of the %s, %d times: median %d ms, worst %d ms%n",
                victim, count, median, sorted.get(count - 1));
    }
}
