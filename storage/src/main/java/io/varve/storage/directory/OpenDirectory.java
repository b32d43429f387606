// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.directory;

import io.varve.storage.DataDirectory;
import io.varve.storage.DirectoryIdentity;
import io.varve.storage.DirectorySettings;
import io.varve.storage.EpochEntry;
import io.varve.storage.IoPool;
import io.varve.storage.IoPool.Step;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import io.varve.storage.PartitionLog;
import io.varve.storage.file.FileStore;
import io.varve.storage.journal.Journal;
import io.varve.storage.segment.Checkpoint;
import io.varve.storage.segment.EpochChain;
import io.varve.storage.segment.LogHome;
import io.varve.storage.segment.SegmentedLog;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An open, locked storage directory. See {@link DataDirectory} for the contract. */
public final class OpenDirectory implements DataDirectory, LogHome {
    private static final Logger LOG = LoggerFactory.getLogger(OpenDirectory.class);

    private final FileStore files;
    private final Path path;
    private final DirectorySettings settings;
    private final DirectoryIdentity identity;
    private final Closeable lock;
    private final Catalogue catalogue;
    private final EpochFile epochs;
    private final Checkpoints checkpoints;
    private final LogFolders folders;
    private final FlushFailureMark flushFailureMark;
    private final Journal journal;
    private final boolean flushFailedBefore;
    private final CleanStopMark cleanStop;
    private boolean closedCleanly;
    private final ConcurrentSkipListMap<LogId, SegmentedLog> logs = new ConcurrentSkipListMap<>();
    /** The checkpoints that damaged logs had at recovery. They stay in the checkpoint file, so that the next start detects the damage again. */
    private final Map<LogId, Checkpoint> damagedCheckpoints = new ConcurrentSkipListMap<>();
    /** The logs whose removal has begun. If it fails, the next attempt completes it. */
    private final Set<LogId> removing = ConcurrentHashMap.newKeySet();

    private @Nullable LogException failure; // guarded by this
    private @Nullable Consumer<LogException> offlineListener; // guarded by this
    private boolean closed; // guarded by this

    private OpenDirectory(
            FileStore files, Path path, DirectorySettings settings, DirectoryIdentity identity, Closeable lock)
            throws IOException {
        this.files = files;
        this.path = path;
        this.settings = settings;
        this.identity = identity;
        this.lock = lock;
        flushFailureMark = new FlushFailureMark(files, path);
        flushFailedBefore = flushFailureMark.isSet();
        cleanStop = new CleanStopMark(files, path);
        folders = new LogFolders(files, logsDirectory(), settings.clock());
        catalogue = Catalogue.open(files, path.resolve("catalogue"));
        epochs = EpochFile.open(files, path.resolve("epochs"));
        checkpoints = new Checkpoints(files, path);
        journal = Journal.open(
                files,
                path.resolve("journal"),
                identity.directoryId(),
                settings.journal(),
                settings.ioPool(),
                new JournaledLogs(logs, this));
    }

    public static DataDirectory open(FileStore files, Path path, DirectorySettings settings) throws LogException {
        MetaFile.read(files, path); // before locking, which would leave a file in a foreign directory
        Closeable lock = DirectoryLock.take(files, path);
        boolean opened = false;
        try {
            OpenDirectory directory = new OpenDirectory(files, path, settings, MetaFile.read(files, path), lock);
            directory.recover();
            opened = true;
            return directory;
        } catch (IOException e) {
            new FlushFailureMark(files, path).set(); // the failed operation may have been a flush
            throw LogException.of(path + ": opening", e);
        } finally {
            if (!opened) {
                DirectoryLock.release(lock);
            }
        }
    }

    private void recover() throws IOException {
        Optional<Map<LogId, Checkpoint>> found = checkpoints.read();
        if (found.isEmpty() && !catalogue.ids().isEmpty()) {
            LOG.warn("{}: no checkpoints were found; checking the last segment of every log in full", path);
        }
        closedCleanly = cleanStop.take() && found.isPresent();
        journal.discardScanIf(closedCleanly);
        // A crash may have left the checkpoint file's rename unflushed. It must be durable before recovery deletes
        // segments that it declares obsolete.
        files.forceDirectory(path);
        catalogue.compact(folders.reconcile(catalogue), flushFailedBefore);
        Map<LogId, CompletableFuture<SegmentedLog>> opening = new TreeMap<>();
        for (LogId id : catalogue.ids()) {
            Checkpoint checkpoint =
                    found.map(all -> all.getOrDefault(id, Checkpoint.NONE)).orElse(null);
            opening.put(
                    id,
                    CompletableFuture.supplyAsync(
                            () -> openLog(id, checkpoint),
                            task -> settings.ioPool().execute(Step.OPEN, task)));
        }
        Map<LogId, List<EpochEntry>> chains = new TreeMap<>();
        for (Map.Entry<LogId, CompletableFuture<SegmentedLog>> each : opening.entrySet()) {
            SegmentedLog log = await(each.getValue());
            logs.put(each.getKey(), log);
            chains.put(each.getKey(), log.epochChain());
            if (log.damage().isPresent()) {
                damagedCheckpoints.put(each.getKey(), found.map(all -> all.get(each.getKey())).orElse(Checkpoint.NONE));
            }
        }
        epochs.compact(chains, flushFailedBefore);
        checkpoint();
        journal.start(!damagedCheckpoints.isEmpty());
        closedCleanly = false;
        flushFailureMark.clear();
        checkpoints.ensureBallast();
    }

    private SegmentedLog openLog(LogId id, @Nullable Checkpoint checkpoint) {
        EpochChain chain = epochs.damaged() ? null : epochs.chain(id);
        try {
            return SegmentedLog.open(id, this, settings.logDefaults(), checkpoint, chain);
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }

    private <T> T await(CompletableFuture<T> future) throws IOException {
        try {
            return settings.ioPool().await(future);
        } catch (CompletionException e) {
            if (e.getCause() instanceof IOException io) {
                throw io;
            }
            throw e;
        }
    }

    @Override
    public DirectoryIdentity identity() {
        return identity;
    }

    @Override
    public Path path() {
        return path;
    }

    @Override
    public Map<LogId, PartitionLog> logs() {
        return Collections.unmodifiableMap(new TreeMap<>(logs)); // sorted, so that simulations are repeatable
    }

    @Override
    public Optional<PartitionLog> find(LogId id) {
        return Optional.ofNullable(logs.get(id));
    }

    @Override
    public PartitionLog create(LogId id, LogSettings logSettings) throws LogException {
        createAll(Map.of(id, logSettings));
        return find(id).orElseThrow(() -> beingRemoved(id));
    }

    @Override
    public void createAll(Map<LogId, LogSettings> wanted) throws LogException {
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
                    requireOpen();
                    checkpoints.purge(id, this::currentCheckpoints);
                    created.put(id, SegmentedLog.open(id, this, each.getValue(), Checkpoint.NONE, EpochChain.EMPTY));
                }
            }
            catalogue.add(created.keySet());
        } catch (IOException e) {
            throw failed("creating logs", e);
        }
        created.forEach(logs::putIfAbsent);
    }

    private static LogException beingRemoved(LogId id) {
        return new LogException(Kind.CLOSED, "log " + id + " is being removed, and its files still exist");
    }

    @Override
    public void delete(LogId id) throws LogException {
        remove(id, () -> folders.delete(id));
    }

    @Override
    public void setAside(LogId id) throws LogException {
        remove(id, () -> folders.setAside(id));
    }

    @Override
    public PartitionLog startAfresh(LogId id) throws LogException {
        requireOpen();
        SegmentedLog damaged = logs.get(id);
        if (damaged == null) {
            throw new LogException(Kind.CLOSED, "log " + id + " does not exist in this directory");
        }
        try {
            await(damaged.abandon());
            journal.truncate(id, 0);
            // Until the next checkpoint, a restart finds the log damaged, because it has no files.
            folders.setAsideDamaged(id);
            epochs.truncate(id, 0);
            SegmentedLog fresh = SegmentedLog.open(id, this, damaged.settings(), Checkpoint.NONE, EpochChain.EMPTY);
            logs.put(id, fresh); // first, so that every checkpoint has an entry for this id
            damagedCheckpoints.remove(id);
            checkpoint();
            return fresh;
        } catch (IOException e) {
            throw failed("recreating log " + id, e);
        }
    }

    @Override
    public int deleteDamaged(Duration age, int most) throws LogException {
        return folders.deleteDamaged(age, most);
    }

    @Override
    public List<String> scrub() throws LogException {
        requireOpen();
        try {
            return new DirectoryScrub(files, path, identity).run(catalogue, epochs, () -> {
                boolean intact = checkpoints.isIntact();
                checkpoint();
                return intact;
            });
        } catch (IOException e) {
            throw failed("checking its shared files", e);
        }
    }

    private interface IoAction {
        void run() throws IOException;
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
        requireOpen();
        try {
            if (log != null) {
                if (!removing.contains(id)) {
                    await(log.abandon());
                    removing.add(id);
                }
                unregister(id);
                logs.remove(id);
            }
            files.run();
            epochs.truncate(id, 0);
            damagedCheckpoints.remove(id);
            checkpoints.markRemoved(id);
            removing.remove(id);
        } catch (IOException e) {
            throw failed("removing log " + id, e);
        }
    }

    private void unregister(LogId id) throws IOException {
        try {
            recordRemoval(id);
        } catch (IOException e) {
            if (!checkpoints.releaseBallastIfFull(e)) {
                throw e;
            }
            recordRemoval(id);
        }
    }

    private void recordRemoval(LogId id) throws IOException {
        catalogue.remove(id);
        journal.truncate(id, 0); // otherwise a log recreated under this id would recover the old batches
    }

    /**
     * Wraps a failure, and takes the directory offline after an I/O error. The catalogue accepts no writes after a failed flush (P36), so
     * only an operation that found the disk full can be retried.
     */
    private LogException failed(String doing, IOException e) {
        LogException cause = LogException.of(path + ": " + doing, e);
        if (cause.kind() == Kind.IO) {
            goOffline(cause);
        }
        return cause;
    }

    @Override
    public int deleteStrays(Duration age) throws LogException {
        return folders.deleteStrays(age);
    }

    @Override
    public void checkpoint() throws LogException {
        try {
            checkpoints.write(this::currentCheckpoints);
        } catch (IOException e) {
            throw LogException.of(path + ": writing checkpoints", e);
        }
    }

    private Map<LogId, Checkpoint> currentCheckpoints() {
        Map<LogId, Checkpoint> all = new TreeMap<>(damagedCheckpoints);
        logs.forEach((id, log) -> {
            Checkpoint checkpoint = log.checkpoint();
            if (checkpoint != null) {
                all.put(id, checkpoint);
            }
        });
        return all;
    }

    @Override
    public long freeBytes() throws LogException {
        try {
            return files.freeBytes(path);
        } catch (IOException e) {
            throw LogException.of(path + ": reading the free space", e);
        }
    }

    @Override
    public synchronized Optional<LogException> failure() {
        return Optional.ofNullable(failure);
    }

    @Override
    public void onOffline(Consumer<LogException> listener) {
        Optional<LogException> already;
        synchronized (this) {
            offlineListener = listener;
            already = failure();
        }
        already.ifPresent(listener);
    }

    @Override
    public void goOffline(LogException cause) {
        Consumer<LogException> listener;
        synchronized (this) {
            if (failure != null) {
                return;
            }
            failure = cause;
            listener = offlineListener;
        }
        LOG.error("{} is offline: {}", path, cause.getMessage());
        flushFailureMark.set();
        logs.values().forEach(log -> log.failOffline(cause));
        if (listener != null) {
            listener.accept(cause);
        }
    }

    private synchronized void requireOpen() throws LogException {
        LogException offline = failure;
        if (offline != null) {
            throw new LogException(Kind.IO, path + " is offline: " + offline.getMessage(), offline);
        }
        if (closed) {
            throw new LogException(Kind.CLOSED, path + " is closed");
        }
    }

    @Override
    public FileStore files() {
        return files;
    }

    @Override
    public Path logsDirectory() {
        return path.resolve("logs");
    }

    @Override
    public IoPool ioPool() {
        return settings.ioPool();
    }

    @Override
    public boolean closedCleanly() {
        return closedCleanly;
    }

    @Override
    public Journal journal() {
        return journal;
    }

    @Override
    public boolean flushFailedBefore() {
        return flushFailedBefore;
    }

    @Override
    public void appendEpoch(LogId id, EpochEntry entry) throws IOException {
        epochs.append(id, entry);
    }

    @Override
    public void truncateEpochs(LogId id, long endOffset) throws IOException {
        epochs.truncate(id, endOffset);
    }

    @Override
    public void deleteFiles(LogId id) throws IOException {
        folders.delete(id);
    }

    @Override
    public void abandon() {
        logs.values().forEach(SegmentedLog::simulateCrash);
    }

    @Override
    public void close() throws LogException {
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
        }
        Map<LogId, CompletableFuture<Void>> closing = new TreeMap<>();
        logs.forEach((id, log) -> closing.put(id, log.close()));
        IOException first = null;
        for (CompletableFuture<Void> each : closing.values()) {
            first = attempt(first, () -> await(each));
        }
        if (failure().isEmpty()) { // nothing is written again after a failed flush (P36)
            first = attempt(first, this::checkpoint);
        }
        first = attempt(first, journal::close);
        first = attempt(first, catalogue::close);
        first = attempt(first, epochs::close);
        boolean clean = first == null
                && failure().isEmpty()
                && logs.values().stream().noneMatch(log -> log.failure().isPresent());
        if (clean) {
            first = attempt(first, cleanStop::set);
        }
        first = attempt(first, lock::close);
        if (first != null) {
            throw LogException.of(path + ": closing", first);
        }
    }

    private static @Nullable IOException attempt(@Nullable IOException before, IoAction action) {
        try {
            action.run();
            return before;
        } catch (IOException e) {
            return before != null ? before : e;
        }
    }
}
