// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import io.varve.client.NewTopic;
import io.varve.client.VarveClient;
import io.varve.it.load.SteadyLoad;
import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.Pauses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Four nodes and two topics under load: one has no replica on node 4, of the other each partition has. How long the first one's records take, with node 4
 * stopped (SIGSTOP) and running, in turns. Exit code 1 when a send failed, a record was lost, or a node logged an error.
 * Started by {@code dev/failover-run stop-other ROUNDS}. Confined to one thread.
 */
public final class StoppedNodeRun {
    private static final int NODES = 4;
    private static final int VICTIM = 4;
    private static final Duration WINDOW = Duration.ofSeconds(Runs.SMOKE ? 4 : 15);
    private static final Duration SETTLING = Duration.ofSeconds(3);
    private static final Duration WARM_UP = Duration.ofSeconds(Runs.SMOKE ? 2 : 40);
    private static final SteadyLoad.Settings LOAD = new SteadyLoad.Settings(1, Runs.rate(500), 500);
    private static final List<List<Integer>> APART = List.of(List.of(1, 2, 3), List.of(2, 3, 1), List.of(3, 1, 2));
    private static final List<List<Integer>> TOUCHED = List.of(List.of(4, 1, 2), List.of(1, 4, 3), List.of(2, 3, 4));

    private StoppedNodeRun() {}

    public static void main(String[] args) throws IOException {
        int rounds = Integer.parseInt(args[0]);
        Path directory = Files.createTempDirectory("varve-stop-other-");
        boolean failed;
        try (ClusterProcesses nodes = ClusterProcesses.format(directory, NODES)) {
            nodes.startAll();
            try (VarveClient apartClient = nodes.client();
                    VarveClient touchedClient = nodes.client();
                    SteadyLoad apart = load(apartClient, "apart", APART);
                    SteadyLoad touched = load(touchedClient, "touched", TOUCHED)) {
                ClusterView view = new ClusterView(touchedClient, "touched");
                Pauses.of(WARM_UP);
                List<Double> ratios = new ArrayList<>();
                for (int round = 1; round <= rounds; round++) {
                    long running = apart.measureP99Micros(WINDOW);
                    nodes.freeze(VICTIM);
                    long stopped = apart.measureP99Micros(WINDOW);
                    nodes.thaw(VICTIM);
                    view.awaitInSync();
                    nodes.stop(VICTIM); // started anew, it is not kept out for having stopped before
                    nodes.startAll();
                    view.awaitInSync();
                    view.balance();
                    Pauses.of(SETTLING);
                    ratios.add((double) stopped / running);
                    System.out.printf(
                            "%d  p99 of the topic apart: %d us with all nodes, %d us with node %d stopped, ratio %.2f%n",
                            round, running, stopped, VICTIM, (double) stopped / running);
                }
                ratios.sort(null);
                System.out.printf("median ratio %.2f of %s%n", ratios.get(ratios.size() / 2), ratios);
                failed = !Runs.keptRecords(apartClient, apart) || !Runs.keptRecords(touchedClient, touched);
            }
            failed |= Runs.loggedErrors(nodes);
        }
        Runs.exit(directory, !failed);
    }

    private static SteadyLoad load(VarveClient client, String topic, List<List<Integer>> assignments) {
        new ClusterView(client, topic).awaitAlive(NODES);
        client.admin().createTopic(NewTopic.assigned(topic, assignments)).join();

        return new SteadyLoad(client, topic, assignments.size(), LOAD, 1);
    }
}
