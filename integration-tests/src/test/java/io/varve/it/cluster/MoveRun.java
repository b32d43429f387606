// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import io.varve.client.TopicPartition;
import io.varve.client.VarveException;
import io.varve.it.load.SteadyLoad;
import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.Pauses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/**
 * Four nodes under a steady load, whose partitions move back and forth, while at any step of that one node is killed; then the judgement on the whole
 * history. Exit code 1 when a promise was broken, an unthrottled move did not end, or a throttled one could not be cancelled.
 * Started by {@code dev/failover-run move}. Confined to one thread.
 */
public final class MoveRun {
    private static final int NODES = 4;
    private static final SteadyLoad.Settings LOAD = new SteadyLoad.Settings(2, Runs.rate(2000), 500);
    private static final int STEP_MS_MAX = 1500;
    private static final int DOWN_MS_MAX = 3000;
    private static final long SLOW_BYTES = 2_000_000; // in a second: more than is written
    private static final Duration DEADLINE = Duration.ofSeconds(90);
    private static final Duration TICK = Duration.ofMillis(50);

    private final LoadedCluster cluster;
    private final Random random;

    private final List<Long> millis = new ArrayList<>();
    private int ended;
    private int givenUp;

    private MoveRun(LoadedCluster cluster, Random random) {
        this.cluster = cluster;
        this.random = random;
    }

    public static void main(String[] args) throws IOException {
        int rounds = Integer.parseInt(args[0]);
        long seed = Runs.seed(args, 1);
        Path directory = Files.createTempDirectory("varve-move-");
        System.out.printf(
                "%d moves with a kill; %d records/s of %d bytes, seed %d, in %s%n",
                rounds, LOAD.recordsPerSecond(), LOAD.valueBytes(), seed, directory);
        boolean passed;
        try (LoadedCluster cluster = LoadedCluster.start(ClusterProcesses.format(directory, NODES), LOAD, seed)) {
            MoveRun run = new MoveRun(cluster, new Random(seed));
            passed = Runs.completes(() -> {
                for (int round = 1; round <= rounds; round++) {
                    run.move(round);
                }
            });
            passed &= run.judge();
        }
        Runs.exit(directory, passed);
    }

    private void move(int round) throws IOException {
        cluster.nodes().startAll();
        cluster.view().awaitAlive(NODES);
        cluster.view().awaitInSync();
        Map<TopicPartition, List<Integer>> wanted = choose();
        long limit = random.nextInt(3) == 0 ? SLOW_BYTES : 0;
        long begin = System.nanoTime();
        Runs.requireAll(cluster.client().admin().placement().move(wanted, limit).join());
        int step = random.nextInt(STEP_MS_MAX);
        Pauses.of(Duration.ofMillis(step));
        long arrived = wanted.size() - left(wanted).size();
        int victim = 1 + random.nextInt(NODES);
        cluster.nodes().kill(victim);
        Pauses.of(Duration.ofMillis(random.nextInt(DOWN_MS_MAX)));
        cluster.nodes().launch(victim);
        cluster.nodes().awaitReady();
        Pauses.until(
                DEADLINE.minusNanos(System.nanoTime() - begin),
                TICK,
                () -> left(wanted).isEmpty());
        List<TopicPartition> left = left(wanted);
        if (!left.isEmpty()) {
            giveUp(left);
            if (limit == 0) {
                throw new AssertionError("the unthrottled moves of " + left + " did not end within " + DEADLINE);
            }
        }
        long took = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
        millis.add(took);
        ended += wanted.size() - left.size();
        givenUp += left.size();
        System.out.printf(
                "%3d  %d partitions%s, node %d killed after %d ms, when %d had moved; over after %d ms%s%n",
                round,
                wanted.size(),
                limit == 0 ? "" : " at " + limit + " B/s",
                victim,
                step,
                arrived,
                took,
                left.isEmpty() ? "" : ", given up: " + left);
    }

    /** Some partitions, each with three of the four nodes in any order. */
    private Map<TopicPartition, List<Integer>> choose() {
        Map<TopicPartition, List<Integer>> chosen = new LinkedHashMap<>();
        while (chosen.isEmpty()) {
            cluster.view().replicas().forEach((partition, replicas) -> {
                List<Integer> to = new ArrayList<>(cluster.nodes().ids());
                Collections.shuffle(to, random);
                to = List.copyOf(to.subList(0, LoadedCluster.REPLICAS));
                if (random.nextBoolean() && !to.equals(replicas)) {
                    chosen.put(partition, to);
                }
            });
        }
        return chosen;
    }

    private List<TopicPartition> left(Map<TopicPartition, List<Integer>> wanted) {
        Map<TopicPartition, List<Integer>> now;
        try {
            now = cluster.view().replicas();
        } catch (CompletionException | VarveException e) {
            return List.copyOf(wanted.keySet()); // asked again
        }
        return wanted.keySet().stream()
                .filter(partition -> !wanted.getOrDefault(partition, List.of()).equals(now.get(partition)))
                .toList();
    }

    private void giveUp(List<TopicPartition> partitions) throws IOException {
        System.out.println(
                "still moving: " + cluster.client().admin().placement().list().join());
        Runs.requireAll(cluster.client().admin().placement().cancel(partitions).join());
    }

    private boolean judge() throws IOException {
        LoadedCluster.Verdict verdict = cluster.judge();
        long[] sorted = millis.stream().mapToLong(Long::longValue).sorted().toArray();
        System.out.printf(
                "%n%d partitions moved, %d moves given up; ms of a round: %s%n",
                ended, givenUp, Arrays.toString(sorted));
        return verdict.print() == 0;
    }
}
