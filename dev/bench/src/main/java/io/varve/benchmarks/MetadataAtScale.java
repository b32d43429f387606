// SPDX-License-Identifier: Apache-2.0
package io.varve.benchmarks;

import com.sun.management.ThreadMXBean;
import io.varve.metadata.balance.Goal;
import io.varve.metadata.balance.Plan;
import io.varve.metadata.balance.Plan.PlannedMove;
import io.varve.metadata.balance.Planner;
import io.varve.metadata.command.CommandBody.FenceBrokers;
import io.varve.metadata.image.ImageCrc;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.SnapshotCodec;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * How much metadata the pure cores carry: no network, no disk, one thread, whose CPU time is told. The arguments are
 * the numbers of nodes, of partitions, and of replicas of each.
 */
public final class MetadataAtScale {

    private static final int RUNS = 3;

    private final int nodes;

    private MetadataAtScale(int nodes) {
        this.nodes = nodes;
    }

    public static void main(String[] args) throws Exception {
        int nodes = Integer.parseInt(args[0]);
        int partitions = Integer.parseInt(args[1]);
        int replicas = Integer.parseInt(args[2]);
        System.out.printf("%,d nodes, %,d partitions with %d replicas%n", nodes, partitions, replicas);
        new MetadataAtScale(nodes).run(partitions, replicas);
    }

    private void run(int partitions, int replicas) throws Exception {
        var cluster = new MetadataCluster();
        long empty = heapBytes();
        time("commands that make it", () -> {
            for (int node = 1; node <= nodes; node++) {
                cluster.join(node);
            }
            cluster.createTopics(partitions, replicas);
            return cluster.image();
        });
        System.out.printf("%-58s %8.0f MiB%n", "image in memory", mebibytes(heapBytes() - empty));
        snapshot(cluster);
        plans(cluster);
        new ControllerAtScale(cluster, nodes).run();
        var before = cluster.image();
        best("a node is fenced: one command, elections included", () -> {
            cluster.replace(before);
            cluster.apply(new FenceBrokers(List.of(cluster.ref(2)), "benchmark"));
            return cluster.image();
        });
    }

    private static void snapshot(MetadataCluster cluster) throws Exception {
        byte[] bytes = best("snapshot written", () -> SnapshotCodec.encode(cluster.image()));
        System.out.printf("%-58s %8.0f MiB%n", "snapshot", mebibytes(bytes.length));
        best("CRC of the image, by which voters compare theirs", () -> SnapshotCodec.crc(cluster.image()));
        var crc = new ImageCrc();
        var before = cluster.image();
        crc.of(before);
        best("the same when one partition has another leader", () -> {
            cluster.replace(before);
            cluster.moveALeader();
            return crc.of(cluster.image());
        });
        cluster.replace(before);
        long empty = heapBytes();
        MetadataImage read = best("snapshot read, with the image made of it", () -> decode(bytes));
        System.out.printf("%-58s %8.0f MiB%n", "that image in memory", mebibytes(heapBytes() - empty));
        if (!read.equals(cluster.image())) {
            throw new IllegalStateException("the image that was read is another one");
        }
        cluster.replace(read); // what nodes that have started again go on with
    }

    private static MetadataImage decode(byte[] bytes) {
        try {
            return SnapshotCodec.decode(bytes);
        } catch (SnapshotCodec.SnapshotException e) {
            throw new IllegalStateException(e);
        }
    }

    private void plans(MetadataCluster cluster) {
        var before = cluster.image();
        describe(best("plan for what ReplicaPlacement made", () -> plan(cluster.image(), Goal.EVEN)));
        cluster.join(nodes + 1);
        var joined = cluster.image();
        best("a node registers and is unfenced: two commands", () -> {
            cluster.replace(joined);
            cluster.join(nodes + 2);
            return cluster.image();
        });
        cluster.replace(joined);
        describe(best("plan after a node joined", () -> plan(cluster.image(), Goal.EVEN)));
        cluster.replace(before);
        var leaving = new Goal(Set.of(), Set.of(nodes / 2), false, 0);
        describe(best("plan to empty a node", () -> plan(cluster.image(), leaving)));
    }

    private static Plan plan(MetadataImage image, Goal goal) {
        return Planner.plan(image, MetadataAtScale::size, goal);
    }

    /** From 1 MiB to 1 GiB, as many between 1 and 2 as between 2 and 4 and so on. */
    private static long size(ReplicaId id) {
        long mixed = (id.topicId().getLeastSignificantBits() * 1_000_003 + id.partition()) * 0x9e3779b97f4a7c15L;
        return (long) Math.scalb(Math.pow(2, (mixed >>> 11) / (double) (1L << 53) * 10), 20);
    }

    private static void describe(Plan plan) {
        long bytes = plan.moves().stream().mapToLong(PlannedMove::bytes).sum();
        var replicas =
                plan.nodes().stream().mapToLong(node -> node.after().replicas()).summaryStatistics();
        System.out.printf(
                "%-58s %,d moves, %.0f GiB; nodes have %d to %d replicas%n",
                "", plan.moves().size(), bytes / (double) (1 << 30), replicas.getMin(), replicas.getMax());
    }

    /** Runs it a few times, and tells the best: what is compiled late counts for a node that has run for a while. */
    static <T> T best(String what, Supplier<T> work) {
        long least = Long.MAX_VALUE;
        T result = work.get();
        long allocated = 0;
        for (int run = 1; run < RUNS; run++) {
            long allocatedBefore = allocated();
            long began = cpuNanos();
            result = work.get();
            least = Math.min(least, cpuNanos() - began);
            allocated = allocated() - allocatedBefore;
        }
        print(what, least, allocated);
        return result;
    }

    static <T> T time(String what, Supplier<T> work) {
        long allocatedBefore = allocated();
        long began = cpuNanos();
        T result = work.get();
        print(what, cpuNanos() - began, allocated() - allocatedBefore);
        return result;
    }

    private static void print(String what, long nanos, long allocated) {
        System.out.printf("%-58s %8.1f ms, %,.0f MiB allocated%n", what, nanos / 1e6, mebibytes(allocated));
    }

    /** Of this thread: others may work on the same machine. */
    private static long cpuNanos() {
        return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    }

    private static long allocated() {
        return ((ThreadMXBean) ManagementFactory.getThreadMXBean()).getCurrentThreadAllocatedBytes();
    }

    private static double mebibytes(long bytes) {
        return bytes / (double) (1 << 20);
    }

    /** After a collection: what is in use. */
    private static long heapBytes() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
