// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.Arrivals;
import io.varve.storage.Damage;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import io.varve.storage.file.TolerantFile;
import io.varve.storage.segment.compaction.CompactionFile;
import io.varve.storage.segment.recovery.LogRecovery;
import io.varve.storage.segment.repair.KeptFiles;
import io.varve.storage.segment.repair.LogHoles;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The state that a log's loop side, I/O task and readers share. Any thread may read it; each part documents which thread may change it. */
public final class LogState {
    public final LogId id;
    public final Path directory;
    public final LogHome home;
    public final LogOffsets offsets;
    public final LogHealth health;
    public final LogHoles holes = new LogHoles(this);
    public final KeptFiles kept = new KeptFiles(this);

    /** Has an offset checked for damage. It is set once, before the log is used. */
    LongConsumer suspect = offset -> {};

    /** It is set once, before the log is used. */
    public Supplier<Arrivals> arrivals = () -> Arrivals.NONE;

    /** The progress of compaction. */
    public final CompactionFile compaction;
    /** Whether a compaction pass is running. */
    public final AtomicBoolean compacting = new AtomicBoolean();

    /** When a pass is due in order to remove markers. It is stored with the {@link LogTimers}. */
    public volatile long markersDueMillis = Long.MAX_VALUE;

    private int rewrites; // guarded by this
    private volatile LogSettings settings;
    private volatile Segments segments = Segments.NONE;
    private volatile EpochChain chain = EpochChain.EMPTY;

    LogState(LogId id, LogHome home, LogSettings settings) {
        this.id = id;
        this.home = home;
        this.settings = settings;
        directory = home.logsDirectory().resolve(id.toString());
        offsets = new LogOffsets(home);
        health = new LogHealth(id, offsets);
        compaction = new CompactionFile(this);
    }

    public LogSettings settings() {
        return settings;
    }

    public Segments segments() {
        return segments;
    }

    public EpochChain chain() {
        return chain;
    }

    /**
     * Returns whether a failure concerns only this log: one of its files is missing or denies access, or its directory cannot be listed. Only an
     * operation on a name fails like this, never the flush of an open file (P36).
     */
    public boolean isFaultOfItsFiles(Throwable failure) {
        if (!(failure instanceof FileSystemException e)
                || !Path.of(String.valueOf(e.getFile())).startsWith(directory)) {
            return false;
        }
        try {
            TolerantFile.requireFaultOfFile(e);
            boolean isRefused = e instanceof NoSuchFileException
                    || e instanceof AccessDeniedException
                    || "Operation not permitted".equals(e.getReason());
            return (isRefused || !canList(directory)) && canList(home.logsDirectory());
        } catch (IOException faultOfNode) {
            return false;
        }
    }

    private boolean canList(Path folder) throws IOException {
        try {
            home.files().list(folder);
            return true;
        } catch (IOException e) {
            TolerantFile.requireFaultOfFile(e);
            return false;
        }
    }

    /** Numbers the temporary files of rewrites, of which several can be written for one segment at a time. */
    public synchronized int nextRewrite() {
        return rewrites++ & Integer.MAX_VALUE;
    }

    void discardDeferred() {
        Segment last = segments.last();
        if (last != null) {
            last.deferred().discard();
        }
    }

    /** Replaces the settings. Any thread may call it. */
    void configure(LogSettings next) {
        settings = next;
    }

    /**
     * Replaces the list of segments. Readers get the written end offset first and then look up the segment, so the I/O task must add a
     * segment before that offset rises into it, and remove a segment only after that offset has fallen below it.
     */
    public void publish(Segments next) {
        segments = next;
    }

    /** Updates the epoch file, which has the chain {@code known}, to match the recovered chain. */
    void storeChain(EpochChain known) throws IOException {
        EpochChain truncated = known.truncatedTo(offsets.writtenEnd());
        if (truncated != known) {
            home.truncateEpochs(id, offsets.writtenEnd());
        }
        if (truncated.entries().isEmpty()) { // the chain was lost, and has been rebuilt from the batches
            for (EpochEntry entry : chain.entries()) {
                home.appendEpoch(id, entry);
            }
        }
    }

    /** Adds a leader epoch. Only the partition loop calls it. */
    void addEpoch(EpochEntry epoch) {
        chain = chain.with(epoch);
    }

    /** Removes the epochs that start at or above {@code end}, first on disk and then in memory. The I/O task calls it while the loop waits. */
    void truncateEpochs(long end) throws IOException {
        EpochChain truncated = chain.truncatedTo(end);
        if (truncated != chain) {
            home.truncateEpochs(id, end);
            chain = truncated;
        }
    }

    /**
     * Applies the result of recovery. It is called when the log is opened, or by the I/O task while the loop waits. Damage is recorded
     * first, so that no checkpoint describes the remainder as an intact log.
     *
     * @param before the checkpoint to keep if the log is damaged, or null to keep the stored one
     */
    void recovered(LogRecovery.Recovered found, @Nullable Checkpoint before) {
        Damage damage = found.damage();
        if (damage != null) {
            health.damaged(damage, before);
        }
        segments = found.segments();
        chain = found.chain();
        offsets.recovered(found);
    }
}
