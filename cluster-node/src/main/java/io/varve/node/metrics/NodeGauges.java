// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.varve.node.logging.NodeLogging;
import io.varve.node.partition.MetadataFollower;
import io.varve.node.upkeep.DiskWatch;
import io.varve.node.upkeep.Scrubber;
import io.varve.node.upkeep.TaskHealth;
import io.varve.storage.Chunk;
import java.io.File;
import java.nio.file.Path;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import java.util.function.ToDoubleFunction;

/** Numbers of the node as a whole. */
public final class NodeGauges {

    private NodeGauges() {}

    /** @param directory on the disk */
    public static void bindDisk(MeterRegistry registry, DiskWatch disk, Path directory) {
        File onDisk = directory.toFile();
        gauge(registry, "varve.disk.total.bytes", "size of the data directory's disk", onDisk::getTotalSpace);
        gauge(
                registry,
                "varve.disk.free.bytes",
                "free space on the data directory's disk",
                () -> disk.now().freeBytes());
        gauge(
                registry,
                "varve.disk.full",
                "1 while appends are refused with DISK_FULL",
                () -> disk.refusal() != null ? 1 : 0);
        gauge(
                registry,
                "varve.disk.throttle.seconds",
                "what producers are asked to wait between two answers because the disk fills",
                () -> disk.throttleMillis() / 1000.0);
        gauge(registry, "varve.disk.throttle.ms", "the same in milliseconds", disk::throttleMillis);
        gauge(
                registry,
                "varve.disk.offline",
                "1 when a write or flush has failed and the data directory is not used any more",
                () -> disk.now().state() == DiskWatch.State.OFFLINE ? 1 : 0);
    }

    public static void bindMetadata(MeterRegistry registry, MetadataFollower follower) {
        gauge(
                registry,
                "varve.metadata.applied.index",
                "index of the metadata log that all replicas here have applied",
                follower::appliedIndex);
    }

    public static void bindScrub(MeterRegistry registry, Scrubber scrubber) {
        count(registry, "varve.scrub.bytes", "bytes of batches that were read again", scrubber, Scrubber::bytes);
        count(registry, "varve.scrub.passes", "passes over everything that is sealed", scrubber, Scrubber::passes);
        count(
                registry,
                "varve.scrub.repaired.files",
                "damaged files that were built anew",
                scrubber,
                Scrubber::repaired);
        count(registry, "varve.scrub.damaged.logs", "logs that were found damaged", scrubber, Scrubber::damaged);
        gauge(registry, "varve.scrub.logs.left", "logs that the present pass has before it", scrubber::logsLeft);
    }

    public static void bindTasks(MeterRegistry registry, TaskHealth tasks) {
        gauge(
                registry,
                "varve.tasks.failing",
                "periodic tasks (retention, compaction, checks, ...) that failed when they last ran",
                tasks::failing);
        count(registry, "varve.task.failures", "runs of periodic tasks that failed", tasks, TaskHealth::failures);
    }

    public static void bindAccess(
            MeterRegistry registry, LongSupplier refusedConnections, LongSupplier uncheckedCalls) {
        // Meters keep what they count weakly, and how they count it for good.
        count(
                registry,
                "varve.connections.refused",
                "connections that were closed for connections.per.address",
                registry,
                any -> refusedConnections.getAsLong());
        count(
                registry,
                "varve.unchecked.calls",
                "gRPC calls that were aborted because they responded without a permission check: a defect",
                registry,
                any -> uncheckedCalls.getAsLong());
        count(
                registry,
                "varve.audit.lines.dropped",
                "lines of the audit log that standard output did not take in time",
                registry,
                any -> NodeLogging.droppedAuditLines());
    }

    public static void bindChunks(MeterRegistry registry) {
        gauge(registry, "varve.chunks.open", "batches in memory", Chunk::openCount);
        gauge(registry, "varve.chunks.open.bytes", "bytes of batches in memory", Chunk::openBytes);
    }

    /** @param source is kept alive by somebody else: the registry of counters does not, and would stand still without a word */
    private static <T> void count(
            MeterRegistry registry, String name, String meaning, T source, ToDoubleFunction<T> number) {
        FunctionCounter.builder(name, source, number).description(meaning).register(registry);
    }

    private static void gauge(MeterRegistry registry, String name, String meaning, DoubleSupplier number) {
        Gauge.builder(name, number::getAsDouble).description(meaning).register(registry);
    }
}
