// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.varve.node.clock.ClusterClock;
import io.varve.node.health.NodeHealth;
import io.varve.node.logging.NodeLogging;
import io.varve.node.partition.MetadataFollower;
import io.varve.node.upkeep.Compactor;
import io.varve.node.upkeep.DiskForecast;
import io.varve.node.upkeep.DiskWatch;
import io.varve.node.upkeep.Scrubber;
import io.varve.node.upkeep.TaskHealth;
import io.varve.proto.HealthReason;
import io.varve.replication.BackgroundPace;
import io.varve.storage.Chunk;
import io.varve.storage.DataDirectory;
import java.io.File;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import java.util.function.ToDoubleFunction;

/** Registers the gauges and counters that describe the whole node. */
public final class NodeGauges {

    private final MeterRegistry registry;

    public NodeGauges(MeterRegistry registry) {
        this.registry = registry;
    }

    public void bindVoter(NodeHealth health) {
        gauge(
                "varve.voter.unwritable",
                "1 while this node's voter is stopped because it cannot write to its disk, otherwise 0.",
                () -> health.hasWarning(HealthReason.VOTER_CANNOT_WRITE) ? 1 : 0);
    }

    /** @param directory any directory on the watched disk */
    public void bindDisk(DiskWatch disk, Path directory) {
        File onDisk = directory.toFile();
        gauge("varve.disk.total.bytes", "Total size of the storage directory's disk.", onDisk::getTotalSpace);
        gauge(
                "varve.disk.free.bytes",
                "Free space on the storage directory's disk.",
                () -> disk.now().freeBytes());
        gauge(
                "varve.disk.full",
                "1 while appends are refused with DISK_FULL, otherwise 0.",
                () -> disk.refusal() != null ? 1 : 0);
        gauge(
                "varve.disk.throttle.seconds",
                "Throttle time per produce response because the disk is nearly full.",
                () -> disk.throttleMillis() / 1000.0);
        gauge(
                "varve.disk.offline",
                "1 if the storage directory is offline after a failed write or flush, otherwise 0.",
                () -> disk.now().state() == DiskWatch.State.OFFLINE ? 1 : 0);
    }

    public void bindForecast(DiskForecast forecast) {
        gauge(
                "varve.disk.time.left.seconds",
                "Forecast of the time until the disk reaches disk.watermark.hard.bytes. It is 30 days at most, and without a sustained trend.",
                forecast::secondsLeft);
    }

    public void bindClock(ClusterClock clock) {
        gauge(
                "varve.clock.offset.seconds",
                "How far this node's clock is ahead of the cluster time, which a majority of the voters' clocks decides. It is negative if the clock is behind.",
                () -> clock.offsetMillis() / 1000.0);
        gauge(
                "varve.clock.gap.seconds",
                "The time that does not count towards the age of older data yet, because all clocks jumped or the cluster was down. It falls by one each second.",
                () -> clock.reading().gapMillis() / 1000.0);
    }

    public void bindFlushes(DataDirectory directory) {
        count(
                "varve.flush.batches",
                "Batches that were appended to replicas with durability=flushed. Divide by the number of flushes to see how well they are grouped.",
                directory,
                DataDirectory::flushedLogBatches);
    }

    public void bindMetadata(MetadataFollower follower) {
        gauge(
                "varve.metadata.applied.index",
                "Index of the metadata log that all replicas on this node have applied.",
                follower::appliedIndex);
    }

    public void bindBackgroundWork(Compactor compactor, BackgroundPace pace) {
        gauge(
                "varve.compaction.backlog.bytes",
                "Uncompacted bytes of the logs that are due for compaction.",
                compactor::backlogBytes);
        count(
                "varve.compaction.io.bytes",
                "Bytes that compaction has read and written.",
                compactor,
                Compactor::movedBytes);
        gauge(
                "varve.background.limit.bytes.per.second",
                "Rate that backlog reads, compaction and scrubbing may share; 0 while there is no limit.",
                () -> Double.isInfinite(pace.bytesPerSecond()) ? 0 : pace.bytesPerSecond());
    }

    public void bindScrub(Scrubber scrubber) {
        count(
                "varve.scrub.bytes",
                "Bytes of record batches that the scrubber has verified.",
                scrubber,
                Scrubber::bytes);
        count("varve.scrub.passes", "Completed scrub passes over all logs.", scrubber, Scrubber::passes);
        count("varve.scrub.repaired.files", "Damaged files that the scrubber rebuilt.", scrubber, Scrubber::repaired);
        count("varve.scrub.damaged.logs", "Logs that the scrubber found damaged.", scrubber, Scrubber::damaged);
        gauge("varve.scrub.logs.left", "Logs that remain to be checked in the current scrub pass.", scrubber::logsLeft);
        gauge(
                "varve.scrub.overdue.seconds",
                "Time by which the running scrub pass has exceeded a week; otherwise 0.",
                scrubber::overdueSeconds);
    }

    public void bindCertificates(BooleanSupplier isExpiring, DoubleSupplier secondsLeft) {
        gauge(
                "varve.certificate.expiring",
                "1 if the node's certificate or its CA is due for renewal or has expired, otherwise 0.",
                () -> isExpiring.getAsBoolean() ? 1 : 0);
        gauge(
                "varve.certificate.time.left.seconds",
                "Time until the node's certificate or its CA expires; infinite without TLS.",
                secondsLeft);
    }

    public void bindTasks(TaskHealth tasks) {
        gauge(
                "varve.tasks.failing",
                "Periodic tasks, such as retention and compaction, whose last run failed.",
                tasks::failing);
        count("varve.task.failures", "Failed runs of periodic tasks.", tasks, TaskHealth::failures);
    }

    public void bindAccess(LongSupplier refusedConnections, LongSupplier uncheckedCalls) {
        // A meter holds its source weakly but its function strongly, so the functions capture the suppliers.
        count(
                "varve.connections.refused",
                "Connections that were closed because their address exceeded connections.per.address.",
                registry,
                any -> refusedConnections.getAsLong());
        count(
                "varve.unchecked.calls",
                "gRPC calls that were aborted because they responded without an authorization check. Any value above 0 indicates a bug.",
                registry,
                any -> uncheckedCalls.getAsLong());
        count(
                "varve.audit.lines.dropped",
                "Audit log lines that were dropped because standard output was too slow.",
                registry,
                any -> NodeLogging.droppedAuditLines());
    }

    public void bindChunks() {
        gauge("varve.chunks.open", "Record batches held in memory.", Chunk::openCount);
        gauge("varve.chunks.open.bytes", "Bytes of the record batches held in memory.", Chunk::openBytes);
    }

    /** @param source must be referenced elsewhere: the registry holds it weakly, and the counter silently stops once it is collected */
    private <T> void count(String name, String meaning, T source, ToDoubleFunction<T> number) {
        FunctionCounter.builder(name, source, number).description(meaning).register(registry);
    }

    private void gauge(String name, String meaning, DoubleSupplier number) {
        Gauge.builder(name, number::getAsDouble).description(meaning).register(registry);
    }
}
