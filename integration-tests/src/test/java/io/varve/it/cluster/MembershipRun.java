// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import io.varve.client.VarveException;
import io.varve.it.load.SteadyLoad;
import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.Directories;
import io.varve.it.process.OperatorCommand;
import io.varve.it.process.Pauses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.function.IntPredicate;

/**
 * Four nodes under a steady load. Again and again one gives its vote to another and is taken out for good, and a new one joins, each by the command that an
 * operator has for it; while it runs, one of the nodes is killed. Then the judgement on the whole history. Exit code 1 when a promise was broken, or a command
 * did not come to its end. Started by {@code dev/failover-run members}. Confined to one thread.
 */
public final class MembershipRun {
    private static final int NODES = 4;
    /** Every round copies all that was written before it. */
    private static final SteadyLoad.Settings LOAD = new SteadyLoad.Settings(2, Runs.rate(200), 500);
    /** The command alone takes a second to start. */
    private static final int STEP_MS_MAX = 4000;

    private static final int DOWN_MS_MAX = 3000;
    private static final Duration DEADLINE = Duration.ofMinutes(5);
    private static final Duration TICK = Duration.ofMillis(50);

    private final LoadedCluster cluster;
    private final Path said;
    private final Random random;

    private int kills;
    private int saidAgain;

    private MembershipRun(LoadedCluster cluster, Path said, Random random) {
        this.cluster = cluster;
        this.said = said;
        this.random = random;
    }

    public static void main(String[] args) throws IOException {
        int kills = Integer.parseInt(args[0]);
        long seed = Runs.seed(args, 1);
        Path directory = Files.createTempDirectory("varve-members-");
        System.out.printf(
                "nodes replaced until %d kills have hit; %d records/s of %d bytes, seed %d, in %s%n",
                kills, LOAD.recordsPerSecond(), LOAD.valueBytes(), seed, directory);
        boolean passed;
        try (LoadedCluster cluster = LoadedCluster.start(ClusterProcesses.format(directory, NODES), LOAD, seed)) {
            MembershipRun run = new MembershipRun(cluster, directory.resolve("commands.log"), new Random(seed));
            passed = Runs.completes(() -> {
                for (int joining = NODES + 1; run.kills < kills; joining++) {
                    run.replaceOne(joining);
                }
            });
            passed &= run.judge();
        }
        Runs.exit(directory, passed);
    }

    private void replaceOne(int joining) throws IOException {
        cluster.view().awaitAlive(NODES);
        cluster.view().awaitInSync();
        List<Integer> voters = ids(true);
        int leaving = voters.get(random.nextInt(voters.size()));
        int heir = ids(false).get(0);
        System.out.printf("vote of node %d to node %d: ", leaving, heir);
        underKill(List.of("quorum", "replace", "" + leaving, "" + heir, "--yes"), id -> false);
        cluster.nodes().askFirst(ids(true));
        System.out.printf("; node %d removed: ", leaving);
        underKill(List.of("broker", "remove", "" + leaving, "--yes"), id -> id == leaving && isEmpty(id));
        Directories.delete(cluster.nodes().leave(leaving).workDirectory());
        cluster.nodes().join(joining);
        cluster.view().awaitAlive(NODES);
        System.out.printf("; node %d gets its share: ", joining);
        underKill(List.of("reassign", "apply", "--yes"), id -> false);
        System.out.println();
    }

    /**
     * Returns when the command has done its work, and all nodes run that should. One that fails is said again.
     *
     * @param mayGo whether a node is done with, and to be stopped
     */
    private void underKill(List<String> command, IntPredicate mayGo) throws IOException {
        List<Integer> ids = List.copyOf(cluster.nodes().ids());
        int victim = ids.get(random.nextInt(ids.size()));
        long begin = System.nanoTime();
        long killAfter = random.nextInt(STEP_MS_MAX) * 1_000_000L;
        long startAfter = killAfter + random.nextInt(DOWN_MS_MAX) * 1_000_000L;
        boolean killed = false;
        OperatorCommand running = OperatorCommand.start(cluster.nodes().bootstrap(), said, command);
        try {
            while (running.isRunning() || running.exitCode() != 0) {
                long passed = System.nanoTime() - begin;
                if (passed > DEADLINE.toNanos()) {
                    throw new AssertionError("not within " + DEADLINE + ": " + command + "; it said:\n"
                            + running.output() + cluster.view().describe());
                }
                if (!running.isRunning()) {
                    saidAgain++;
                    running = OperatorCommand.start(cluster.nodes().bootstrap(), said, command);
                }
                if (!killed
                        && passed > killAfter
                        && cluster.nodes().runningIds().contains(victim)) {
                    cluster.nodes().kill(victim);
                    killed = true;
                    kills++;
                    System.out.printf("node %d killed after %d ms, ", victim, passed / 1_000_000);
                }
                for (int id : ids) {
                    boolean runs = cluster.nodes().runningIds().contains(id);
                    if (mayGo.test(id)) {
                        if (runs) {
                            cluster.nodes().stop(id);
                        }
                    } else if (!runs && passed > startAfter) {
                        cluster.nodes().launch(id);
                    }
                }
                Pauses.of(TICK);
            }
        } finally {
            running.close();
        }
        System.out.printf("%d ms", (System.nanoTime() - begin) / 1_000_000);
        for (int id : ids) {
            if (!mayGo.test(id) && !cluster.nodes().runningIds().contains(id)) {
                cluster.nodes().launch(id);
            }
        }
        cluster.nodes().awaitReady();
    }

    private List<Integer> ids(boolean voters) {
        return cluster.client().admin().cluster().describeNodes().join().stream()
                .filter(node -> node.voter() == voters)
                .map(node -> node.node().id())
                .toList();
    }

    /** Whether a node holds nothing, or is forgotten already. */
    private boolean isEmpty(int id) {
        try {
            return cluster.client().admin().cluster().describeNodes().join().stream()
                    .filter(node -> node.node().id() == id)
                    .allMatch(node -> node.partitions().held() == 0);
        } catch (CompletionException | VarveException e) {
            return false; // asked again
        }
    }

    private boolean judge() throws IOException {
        LoadedCluster.Verdict verdict = cluster.judge();
        System.out.printf("%n%d kills; commands that failed and were said again: %d%n", kills, saidAgain);
        return verdict.print() == 0;
    }
}
