// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cluster;

import io.varve.client.TopicPartition;
import io.varve.it.load.SteadyLoad;
import io.varve.it.process.Pauses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/**
 * All three nodes lose their power at once under load, again and again; then every record is checked. Exit code 1 when a promise was broken. Started by
 * {@code dev/failover-run power-loss ROUNDS [SEED]}. Confined to one thread.
 */
public final class PowerLossRun {
    private static final SteadyLoad.Settings LOAD =
            new SteadyLoad.Settings(2, Runs.rate(1000), Integer.getInteger("varve.run.valueBytes", 500));
    private static final int DISK_MIB = 4096;
    private static final int RUNNING_MS_MAX = 4000;

    private PowerLossRun() {}

    public static void main(String[] args) throws IOException {
        int rounds = Integer.parseInt(args[0]);
        long seed = Runs.seed(args, 1);
        Path directory = Files.createTempDirectory("varve-power-loss-");
        System.out.printf(
                "power loss of all three nodes, %d times; %d records/s of %d bytes, seed %d, in %s%n",
                rounds, LOAD.recordsPerSecond(), LOAD.valueBytes(), seed, directory);
        boolean passed;
        try (ClusterPowerLoss power = ClusterPowerLoss.start(directory, DISK_MIB, LOAD, seed)) {
            passed = Runs.completes(() -> repeat(power, rounds, new Random(seed)));
            LoadedCluster.Verdict verdict = power.cluster().judge();
            System.out.println();
            passed &= verdict.print() == 0;
        }
        Runs.exit(directory, passed);
    }

    private static void repeat(ClusterPowerLoss power, int rounds, Random random) throws IOException {
        LoadedCluster cluster = power.cluster();
        long[] back = new long[rounds];
        for (int round = 0; round < rounds; round++) {
            cluster.view().awaitAlive(LoadedCluster.NODES);
            cluster.view().awaitInSync();
            Pauses.of(Duration.ofMillis(random.nextInt(RUNNING_MS_MAX)));
            long before = cluster.load().acknowledged();
            System.out.printf("%3d  %,d records acknowledged  ", round + 1, before);
            System.out.flush();
            String disks = power.strike(round % 4 == 3);
            long ready = System.nanoTime();
            Map<TopicPartition, Long> took =
                    cluster.awaitTakeover(cluster.load().partitions(), ready);
            back[round] = TimeUnit.NANOSECONDS.toMillis(Collections.max(took.values()));
            System.out.printf("all ready, and all acknowledge %d ms later  [%s]%n", back[round], disks);
        }
        Arrays.sort(back);
        System.out.printf(
                "%d of %d power losses; from the last node's readiness to an acknowledgement in every partition:"
                        + " median %d ms, longest %d ms%n",
                rounds, rounds, back[rounds / 2], back[rounds - 1]);
    }
}
