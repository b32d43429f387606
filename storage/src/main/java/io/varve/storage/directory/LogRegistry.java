// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.directory;

import io.varve.storage.DataDirectory;
import io.varve.storage.EpochEntry;
import io.varve.storage.IoPool.Step;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import io.varve.storage.PartitionLog;
import io.varve.storage.file.IoAction;
import io.varve.storage.segment.Checkpoint;
import io.varve.storage.segment.EpochChain;
import io.varve.storage.segment.SegmentedLog;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * The logs of an open storage directory. It opens, creates, replaces and removes them, and keeps the catalogue, the epoch file, the
 * checkpoints and the journal consistent with each of those changes. See {@link DataDirectory} for the contracts.
 *
 * <p><i>Thread-safe.</i>
 */
final class LogRegistry implements Checkpoints.Source {
    private final OpenDirectory directory;
    private final Catalogue catalogue;
    private final EpochFile epochs;
    private final Checkpoints checkpoints;
    private final LogFolders folders;
    private final ConcurrentSkipListMap<LogId, SegmentedLog> logs = new ConcurrentSkipListMap<>();
    /** The checkpoints that damaged logs had at recovery. They stay in the checkpoint file, so that the next start detects the damage again. */
    private final Map<LogId, Checkpoint> damagedCheckpoints = new ConcurrentSkipListMap<>();
    /** The logs whose removal has begun. If it fails, the next attempt completes it. */
    private final Set<LogId> removing = ConcurrentHashMap.newKeySet();

    LogRegistry(
            OpenDirectory directory,
            Catalogue catalogue,
            EpochFile epochs,
            Checkpoints checkpoints,
            LogFolders folders) {
        this.directory = directory;
        this.catalogue = catalogue;
        this.epochs = epochs;
        this.checkpoints = checkpoints;
        this.folders = folders;
    }

    /** Returns a live, read-only view of the logs, ordered by id. */
    Map<LogId, SegmentedLog> logs() {
        return Collections.unmodifiableMap(logs);
    }

    /** Returns whether a log that recovery found damaged still exists. */
    boolean hasDamagedLogs() {
        return !damagedCheckpoints.isEmpty();
    }

    /**
     * Recovers the logs of the catalogue in parallel, and returns their epoch chains.
     *
     * @param found the stored checkpoints, or empty if their file was lost
     */
    Map<LogId, List<EpochEntry>> openAll(Optional<Map<LogId, Checkpoint>> found, LogSettings defaults)
            throws IOException {
        Map<LogId, CompletableFuture<SegmentedLog>> opening = new TreeMap<>();
        for (LogId id : catalogue.ids()) {
            Checkpoint checkpoint =
                    found.map(all -> all.getOrDefault(id, Checkpoint.NONE)).orElse(null);
            opening.put(
                    id,
                    CompletableFuture.supplyAsync(
                            () -> openLog(id, checkpoint, defaults),
                            task -> directory.ioPool().execute(Step.OPEN, task)));
        }
        Map<LogId, List<EpochEntry>> chains = new TreeMap<>();
        for (Map.Entry<LogId, CompletableFuture<SegmentedLog>> each : opening.entrySet()) {
            SegmentedLog log = directory.await(each.getValue());
            logs.put(each.getKey(), log);
            chains.put(each.getKey(), log.epochChain());
            if (log.damage().isPresent()) {
                damagedCheckpoints.put(
                        each.getKey(), found.map(all -> all.get(each.getKey())).orElse(Checkpoint.NONE));
            }
        }
        return chains;
    }

    private SegmentedLog openLog(LogId id, @Nullable Checkpoint checkpoint, LogSettings defaults) {
        EpochChain chain = epochs.damaged() ? null : epochs.chain(id);
        try {
            return SegmentedLog.open(id, directory, defaults, checkpoint, chain);
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }

    PartitionLog create(LogId id, LogSettings logSettings) throws LogException {
        createAll(Map.of(id, logSettings));
        return directory.find(id).orElseThrow(() -> beingRemoved(id));
    }

    void createAll(Map<LogId, LogSettings> wanted) throws LogException {
        Map<LogId, SegmentedLog> created = new TreeMap<>();
        try {
            for (Map.Entry<LogId, LogSettings> each : wanted.entrySet()) {
                LogId id = each.getKey();
                SegmentedLog existing = logs.get(id);
                if (removing.contains(id)) {
                    throw beingRemoved(id);
                } else if (existing != null) {
                    existing.configure(each.getValue());
                } else {
                    directory.requireOpen();
                    checkpoints.purge(id, this);
                    created.put(
                            id, SegmentedLog.open(id, directory, each.getValue(), Checkpoint.NONE, EpochChain.EMPTY));
                }
            }
            catalogue.add(created.keySet());
        } catch (IOException e) {
            throw directory.failed("creating logs", e);
        }
        created.forEach(logs::putIfAbsent);
    }

    private static LogException beingRemoved(LogId id) {
        return new LogException(Kind.CLOSED, "log " + id + " is being removed, and its files still exist");
    }

    private SegmentedLog existing(LogId id) throws LogException {
        directory.requireOpen();
        SegmentedLog log = logs.get(id);
        if (log == null) {
            throw new LogException(Kind.CLOSED, "log " + id + " does not exist in this directory");
        }
        return log;
    }

    PartitionLog startAfresh(LogId id) throws LogException {
        SegmentedLog damaged = existing(id);
        try {
            directory.await(damaged.abandon());
            directory.journal().truncate(id, 0);
            // Until the next checkpoint, a restart finds the log damaged, because it has no files.
            folders.setAsideDamaged(id);
            epochs.truncate(id, 0);
            SegmentedLog fresh =
                    SegmentedLog.open(id, directory, damaged.settings(), Checkpoint.NONE, EpochChain.EMPTY);
            logs.put(id, fresh); // first, so that every checkpoint has an entry for this id
            damagedCheckpoints.remove(id);
            directory.checkpointChange();
            return fresh;
        } catch (IOException e) {
            throw directory.failed("recreating log " + id, e);
        }
    }

    PartitionLog resume(LogId id) throws LogException {
        SegmentedLog damaged = existing(id);
        try {
            directory.await(damaged.abandon());
            directory.journal().truncate(id, 0);
            Checkpoint stored = Objects.requireNonNullElse(
                    damaged.checkpoint(), damagedCheckpoints.getOrDefault(id, Checkpoint.NONE));
            damagedCheckpoints.put(id, stored);
            SegmentedLog resumed = damaged.resumed(stored.equals(Checkpoint.NONE) ? null : stored);
            logs.put(id, resumed);
            if (resumed.damage().isEmpty()) {
                damagedCheckpoints.remove(id);
                directory.checkpointChange();
            }
            return resumed;
        } catch (IOException e) {
            throw directory.failed("resuming log " + id, e);
        }
    }

    void delete(LogId id) throws LogException {
        remove(id, () -> folders.delete(id));
    }

    void setAside(LogId id) throws LogException {
        remove(id, () -> folders.setAside(id));
    }

    /**
     * Closes the log, removes it from the catalogue, and then removes its files and epochs. The next start completes a removal that a crash
     * interrupted.
     */
    private void remove(LogId id, IoAction files) throws LogException {
        SegmentedLog log = logs.get(id);
        if (log == null && !removing.contains(id)) {
            return;
        }
        directory.requireOpen();
        try {
            if (log != null) {
                if (!removing.contains(id)) {
                    directory.await(log.abandon());
                    removing.add(id);
                }
                // The entry must precede the files even on a full disk: a start would take a listed log without files
                // for damaged.
                directory.borrowBallast(() -> recordRemoval(id));
                logs.remove(id);
            }
            files.run();
            directory.truncateEpochs(id, 0);
            damagedCheckpoints.remove(id);
            checkpoints.markRemoved(id);
            removing.remove(id);
        } catch (IOException e) {
            throw directory.failed("removing log " + id, e);
        }
    }

    private void recordRemoval(LogId id) throws IOException {
        catalogue.remove(id);
        directory.journal().truncate(id, 0); // otherwise a log recreated under this id would recover the old batches
    }

    @Override
    public void checkpointStored(LogId id, Checkpoint checkpoint) {
        SegmentedLog log = logs.get(id);
        if (log != null) {
            log.checkpointStored(checkpoint);
        }
    }

    @Override
    public Map<LogId, Checkpoint> currentCheckpoints() {
        Map<LogId, Checkpoint> all = new TreeMap<>(damagedCheckpoints);
        logs.forEach((id, log) -> {
            Checkpoint checkpoint = log.checkpoint();
            if (checkpoint != null) {
                all.put(id, checkpoint);
            }
        });
        return all;
    }
}
