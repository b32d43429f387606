// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import io.varve.broker.data.AppendGate;
import io.varve.metadata.DiskSpace;
import io.varve.node.config.DiskConfig;
import io.varve.node.health.NodeHealth;
import io.varve.proto.HealthReason;
import io.varve.record.Sizes;
import io.varve.replication.DiskShortage;
import io.varve.storage.CompactionSpace.Reservation;
import io.varve.storage.LogException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the free space of the data directory's disk, and whether a write or flush has failed. Below the soft watermark, producers are increasingly
 * throttled. Below the hard one, appends are refused, which leaves room for checkpoints, deletions and the metadata log. <i>Thread-safe.</i>
 *
 * <p>The state is SOFT below the soft watermark, and FULL below the hard one. To avoid flapping, FULL ends only when free space is an eighth above
 * the hard watermark. It is also FULL while the disk refuses writes although it has
 * free bytes, as it does without inodes or beyond a quota. OFFLINE never ends.
 *
 * <p>Internal topics may use a quarter of the space that remains, so that applications can drain and commit (H14), and compaction half of it (H16).
 * Both shares are of the space that really remains, because a burst or another program can take the disk far below the watermark at once.
 */
public final class DiskWatch implements AppendGate {

    private static final Logger LOG = LoggerFactory.getLogger(DiskWatch.class);
    private static final String COMPONENT = "disk";
    /** The throttle time per response when free space has fallen to the hard watermark. */
    private static final int THROTTLE_MAX_MS = 1000;

    private final DiskConfig config;
    private final String subject;
    private final NodeHealth health;
    private final Consumer<Optional<DiskShortage>> onFull;
    private volatile Measurement now; // volatile: written by the timer, read on every append and by metrics
    private final Path directory;
    private volatile long totalBytes; // volatile: written by the timer, read by requests
    private long reservedBytes; // guarded by this
    private long reserveBytes; // guarded by this; the most that was free since the disk became full, up to the hard
    // watermark
    private String refused = ""; // guarded by this; why the disk has refused a write and the latest probe
    private boolean stopsInternalTopics; // guarded by this

    /** The condition of the disk. */
    public enum State {
        OK,
        SOFT,
        FULL,
        OFFLINE
    }

    /**
     * One measurement of the disk.
     *
     * @param freeBytes -1 before the first measurement
     * @param message why the state is not OK; empty if it is
     */
    public record Measurement(State state, long freeBytes, String message) {}

    /** @param onFull receives the shortage when it begins or changes for the internal topics, and empty when it ends */
    public DiskWatch(
            DiskConfig config, int nodeId, Path directory, NodeHealth health, Consumer<Optional<DiskShortage>> onFull) {
        this.config = config;
        this.directory = directory;
        this.subject = "node %d: the disk of %s".formatted(nodeId, directory);
        this.health = health;
        this.onFull = onFull;
        this.now = new Measurement(State.OK, -1, "");
    }

    /** Returns why appends must be refused with DISK_FULL, or null if they are accepted. */
    @Override
    public @Nullable String refusal() {
        Measurement last = now;
        return last.state == State.FULL ? last.message : null;
    }

    /** Returns how long a producer should wait before it sends more, in milliseconds; 0 above the soft watermark. */
    @Override
    public int throttleMillis() {
        Measurement last = now;
        return switch (last.state) {
            case OK, OFFLINE -> 0;
            case FULL -> THROTTLE_MAX_MS;
            case SOFT -> {
                double band = config.softFreeBytes() - config.hardFreeBytes();
                double used = band <= 0 ? 1 : (config.softFreeBytes() - last.freeBytes) / band;
                yield (int) Math.ceil(THROTTLE_MAX_MS * Math.min(1, Math.max(0, used)));
            }
        };
    }

    @Override
    public boolean isNearlyFull() {
        long free = now.freeBytes;
        return free >= 0 && free < config.softFreeBytes() + config.softFreeBytes() / 2;
    }

    /** Returns the state that heartbeats report. */
    public DiskSpace space() {
        return switch (now.state) {
            case OK -> DiskSpace.ENOUGH;
            case SOFT, OFFLINE -> DiskSpace.NEARLY_FULL;
            case FULL -> DiskSpace.FULL;
        };
    }

    /** Returns how much background work may still reserve. It must leave half of the hard watermark free, or half of what remains of it (H16). */
    public synchronized long reservableBytes() {
        long free = now.freeBytes < 0 ? Long.MAX_VALUE : now.freeBytes;
        return Math.max(0, free - Math.min(free, config.hardFreeBytes()) / 2 - reservedBytes);
    }

    /** Reserves space for temporary files, or returns null if they do not fit. Close the reservation once. */
    public synchronized @Nullable Reservation reserve(long bytes) {
        if (bytes > reservableBytes()) {
            return null;
        }
        reservedBytes += bytes;
        return () -> release(bytes);
    }

    private synchronized void release(long bytes) {
        reservedBytes -= bytes;
    }

    public Measurement now() {
        return now;
    }

    public DiskConfig watermarks() {
        return config;
    }

    /** Returns the size of the disk, or 0 if it is unknown. */
    public long totalBytes() {
        return totalBytes;
    }

    /** Reads the size of the disk, which can grow. It blocks while the disk hangs. */
    void measureSize() {
        totalBytes = directory.toFile().getTotalSpace();
    }

    /** Takes a new measurement, together with the result of {@link io.varve.storage.DataDirectory#probeSpace}. */
    public synchronized void update(long measuredFreeBytes, Optional<String> refusal) {
        refused = refusal.orElse("");
        update(measuredFreeBytes);
    }

    /** Takes a new measurement. */
    public synchronized void update(long measuredFreeBytes) {
        Measurement before = now;
        if (before.state == State.OFFLINE) {
            now = new Measurement(State.OFFLINE, measuredFreeBytes, before.message);
            return;
        }
        State next = next(before.state, measuredFreeBytes);
        boolean stoppedInternalTopics = stopsInternalTopics;
        updateReserve(next, measuredFreeBytes);
        String message = message(next, measuredFreeBytes);
        now = new Measurement(next, measuredFreeBytes, message);
        if (next != before.state || stopsInternalTopics != stoppedInternalTopics) {
            changed(next, before.state, message);
        } else if (next != State.OK) {
            warn(next, message); // This updates the free bytes in the warning.
        }
    }

    private void updateReserve(State state, long free) {
        long hard = config.hardFreeBytes();
        reserveBytes = state == State.FULL ? Math.min(hard, Math.max(reserveBytes, Math.max(free, hard / 16))) : 0;
        long floor = reserveBytes - reserveBytes / (stopsInternalTopics ? 8 : 4);
        // Reserved space is free again when the work ends.
        stopsInternalTopics = !refused.isEmpty() || free < floor - reservedBytes;
    }

    private void changed(State next, State before, String message) {
        switch (next) {
            case OK -> {
                health.clear(COMPONENT);
                LOG.info("{} has {} free again", subject, Sizes.of(now.freeBytes));
            }
            case SOFT -> {
                warn(next, message);
                LOG.warn(
                        "{}: producers are throttled, and appends will be refused below {}",
                        message,
                        Sizes.of(config.hardFreeBytes()));
            }
            case FULL -> {
                warn(next, message);
                LOG.warn("{}", message);
            }
            case OFFLINE -> throw new IllegalStateException("a change in free space cannot take a directory offline");
        }
        if (next == State.FULL) {
            onFull.accept(Optional.of(new DiskShortage(message, stopsInternalTopics)));
        } else if (before == State.FULL) {
            onFull.accept(Optional.empty());
        }
    }

    /** Marks the disk as offline after a failed write or flush. Only recovery at a restart can determine what it holds (P36). */
    public synchronized void failed(LogException cause) {
        String message = "%s failed and is offline: %s".formatted(subject, cause.getMessage());
        now = new Measurement(State.OFFLINE, now.freeBytes, message);
        health.clear(COMPONENT);
        health.reportFatal(COMPONENT, "KAFKA_STORAGE_ERROR", message);
        LOG.error("{}; its partition leaderships move to other nodes; repair the disk, then restart the node", message);
    }

    private void warn(State state, String message) {
        health.warn(COMPONENT, state == State.FULL ? HealthReason.DISK_FULL : HealthReason.DISK_NEARLY_FULL, message);
    }

    private String message(State state, long free) {
        if (!refused.isEmpty() && free >= resumeFreeBytes()) {
            return "%s has %s free, but a write failed with '%s', so it refuses appends until a test write succeeds; check its inodes and its quota"
                    .formatted(subject, Sizes.of(free), refused);
        }
        return switch (state) {
            case OK, OFFLINE -> "";
            case SOFT ->
                "%s has %s free, less than disk.watermark.soft.bytes (%s)"
                        .formatted(
                                subject,
                                Sizes.of(free, config.softFreeBytes()),
                                Sizes.of(config.softFreeBytes(), free));
            case FULL ->
                "%s has %s free and refuses appends%s until %s are free, an eighth more than disk.watermark.hard.bytes"
                        .formatted(
                                subject,
                                Sizes.of(free, resumeFreeBytes()),
                                stopsInternalTopics ? ", even to internal topics," : "",
                                Sizes.of(resumeFreeBytes(), free));
        };
    }

    private long resumeFreeBytes() {
        return config.hardFreeBytes() + config.hardFreeBytes() / 8;
    }

    private State next(State before, long free) {
        long enough = before == State.FULL ? resumeFreeBytes() : config.hardFreeBytes();
        if (free < enough || !refused.isEmpty()) {
            return State.FULL;
        }
        return free < config.softFreeBytes() ? State.SOFT : State.OK;
    }
}
