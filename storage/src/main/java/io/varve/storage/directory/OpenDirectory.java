// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.directory;

import io.varve.storage.CompactionSpace;
import io.varve.storage.DataDirectory;
import io.varve.storage.DirectoryIdentity;
import io.varve.storage.DirectorySettings;
import io.varve.storage.Donation;
import io.varve.storage.EpochEntry;
import io.varve.storage.IoPool;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import io.varve.storage.PartitionLog;
import io.varve.storage.ScrubPosition;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.IoAction;
import io.varve.storage.journal.Journal;
import io.varve.storage.segment.Checkpoint;
import io.varve.storage.segment.LogHome;
import io.varve.storage.segment.SegmentedLog;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An open, locked storage directory. See {@link DataDirectory} for the contract. */
public final class OpenDirectory implements DataDirectory, LogHome {
    private static final Logger LOG = LoggerFactory.getLogger(OpenDirectory.class);

    /** H10: a follower that is reset repeatedly, and never gets in sync, must not fill the disk. */
    private static final int REPLACED_COPIES_MAX = 3;

    private final DirectorySpace files;
    private final Path path;
    private final DirectorySettings settings;
    private final DirectoryIdentity identity;
    private final Closeable lock;
    private final Catalogue catalogue;
    private final EpochFile epochs;
    private final Checkpoints checkpoints;
    private final LogFolders folders;
    private final FlushFailureMark flushFailureMark;
    private final LogRegistry registry;
    private final Journal journal;
    private final boolean flushFailedBefore;
    private final CleanStopMark cleanStop;
    private final TimersFile timers;
    private final ArrivalsFile arrivals;
    private volatile CompactionSpace rewriteSpace = CompactionSpace.UNLIMITED; // volatile: set once, read by any thread
    private boolean closedCleanly;

    private @Nullable LogException failure; // guarded by this
    private @Nullable Consumer<LogException> offlineListener; // guarded by this
    private boolean closed; // guarded by this

    private OpenDirectory(
            FileStore disk, Path path, DirectorySettings settings, DirectoryIdentity identity, Closeable lock)
            throws IOException {
        files = new DirectorySpace(disk, path);
        this.path = path;
        this.settings = settings;
        this.identity = identity;
        this.lock = lock;
        flushFailureMark = new FlushFailureMark(files, path);
        flushFailedBefore = flushFailureMark.isSet();
        cleanStop = new CleanStopMark(files, path);
        timers = new TimersFile(files, path);
        arrivals = new ArrivalsFile(files, path);
        folders = new LogFolders(files, logsDirectory(), settings.clock());
        catalogue = Catalogue.open(files, path.resolve("catalogue"));
        epochs = EpochFile.open(files, path.resolve("epochs"));
        checkpoints = new Checkpoints(files, path);
        registry = new LogRegistry(this, catalogue, epochs, checkpoints, folders);
        journal = Journal.open(
                files,
                path.resolve("journal"),
                identity.directoryId(),
                settings.journal(),
                settings.ioPool(),
                new JournaledLogs(registry.logs(), this));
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
        files.deleteProbe();
        closedCleanly = cleanStop.take() && found.isPresent();
        journal.discardScanIf(closedCleanly);
        // A crash may have left the checkpoint file's rename unflushed. It must be durable before recovery deletes
        // segments that it declares obsolete.
        files.forceDirectory(path);
        catalogue.compact(folders.reconcile(catalogue), flushFailedBefore);
        Map<LogId, List<EpochEntry>> chains = registry.openAll(found, settings.logDefaults());
        timers.load(registry.logs());
        arrivals.load(registry.logs());
        epochs.compact(chains, flushFailedBefore);
        checkpointChange();
        journal.start(registry.hasDamagedLogs());
        closedCleanly = false;
        flushFailureMark.clear();
    }

    <T> T await(CompletableFuture<T> future) throws IOException {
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
        return Collections.unmodifiableMap(new TreeMap<>(registry.logs())); // sorted, for repeatable simulations
    }

    @Override
    public Optional<PartitionLog> find(LogId id) {
        return Optional.ofNullable(registry.logs().get(id));
    }

    @Override
    public PartitionLog create(LogId id, LogSettings logSettings) throws LogException {
        return registry.create(id, logSettings);
    }

    @Override
    public void createAll(Map<LogId, LogSettings> wanted) throws LogException {
        registry.createAll(wanted);
    }

    @Override
    public void delete(LogId id) throws LogException {
        registry.delete(id);
    }

    @Override
    public void setAside(LogId id) throws LogException {
        registry.setAside(id);
    }

    @Override
    public PartitionLog startAfresh(LogId id) throws LogException {
        return registry.startAfresh(id);
    }

    @Override
    public PartitionLog resume(LogId id) throws LogException {
        return registry.resume(id);
    }

    @Override
    public Set<LogId> replacedLogs() throws LogException {
        Set<LogId> ids = new TreeSet<>(folders.replaced().keySet());
        registry.logs().values().stream()
                .filter(log -> log.repair().hasKeptFiles())
                .forEach(log -> ids.add(log.id()));
        return ids;
    }

    @Override
    public Optional<Donation> donateReplaced(LogId id, long offset, long endOffset, int leaderEpoch, int maxBytes)
            throws LogException {
        return folders.donateReplaced(id, offset, endOffset, leaderEpoch, maxBytes);
    }

    @Override
    public void deleteReplaced(LogId id) throws LogException {
        folders.deleteReplaced(id);
        SegmentedLog log = registry.logs().get(id);
        if (log != null && log.repair().hasKeptFiles()) {
            var unused = log.repair().deleteKeptFiles().exceptionally(failure -> {
                LOG.warn("log {}: could not delete its replaced files: {}", id, failure.toString());
                return null;
            });
        }
    }

    @Override
    public List<String> scrub() throws LogException {
        requireOpen();
        try {
            List<String> damaged = new ArrayList<>();
            noteScrubbed("catalogue", catalogue.scrub(), damaged);
            noteScrubbed("epochs", epochs.scrub(), damaged);
            noteScrubbed(MetaFile.NAME, MetaFile.scrub(files, path, identity), damaged);
            boolean hasCheckpoints = checkpoints.isIntact();
            checkpoint();
            noteScrubbed("checkpoints", hasCheckpoints, damaged);
            return damaged;
        } catch (IOException e) {
            throw failed("checking its shared files", e);
        }
    }

    private void noteScrubbed(String name, boolean wasIntact, List<String> damaged) {
        if (!wasIntact) {
            LOG.warn("{} was damaged and has been rewritten", path.resolve(name));
            damaged.add(name);
        }
    }

    /**
     * Wraps a failure, and takes the directory offline after an I/O error. The catalogue accepts no writes after a failed flush (P36), so
     * only an operation that found the disk full can be retried.
     */
    LogException failed(String doing, IOException e) {
        LogException cause = LogException.of(path + ": " + doing, e);
        if (cause.kind() == Kind.IO) {
            goOffline(cause);
        }
        return cause;
    }

    @Override
    public ScrubPosition scrubPosition() {
        return timers.scrub();
    }

    @Override
    public void setScrubPosition(ScrubPosition position) {
        timers.setScrub(position);
    }

    @Override
    public void storeTimers() {
        timers.store(registry.logs());
        arrivals.store(registry.logs());
    }

    @Override
    public boolean deleteOldestStray(long beforeMillis) throws LogException {
        return folders.deleteOldestStray(beforeMillis);
    }

    @Override
    public void eraseJournal() throws LogException {
        journal.erase();
        boolean isRepaired = registry.logs().values().stream()
                .allMatch(log -> log.damage().isEmpty() && log.holes().isEmpty());
        if (isRepaired && replacedLogs().isEmpty()) {
            try {
                journal.deleteKept();
            } catch (IOException e) {
                throw LogException.of(path + ": deleting the damaged journal", e);
            }
        }
    }

    @Override
    public void checkpoint() throws LogException {
        checkpoint(() -> checkpoints.write(registry));
    }

    @Override
    public void checkpointChange() throws LogException {
        checkpoint(() -> files.borrow(() -> checkpoints.write(registry)));
    }

    private void checkpoint(IoAction write) throws LogException {
        try {
            write.run();
            files.keepRoomFor(checkpoints.sizeBytes());
        } catch (IOException e) {
            throw LogException.of(path + ": writing checkpoints", e);
        }
    }

    @Override
    public void borrowBallast(IoAction write) throws IOException {
        files.borrow(write);
    }

    @Override
    public void spendBallast(IoAction write) throws IOException {
        files.spend(write);
    }

    @Override
    public Optional<String> probeSpace() throws LogException {
        try {
            return files.probe();
        } catch (IOException e) {
            throw LogException.of(path + ": probing for space", e);
        }
    }

    @Override
    public void limitRewrites(CompactionSpace space) {
        rewriteSpace = space;
    }

    @Override
    public CompactionSpace rewriteSpace() {
        return rewriteSpace;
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
        registry.logs().values().forEach(log -> log.failOffline(cause));
        if (listener != null) {
            listener.accept(cause);
        }
    }

    synchronized void requireOpen() throws LogException {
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
    public long flushedLogBatches() {
        return journal.batches().sum();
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
        files.borrow(() -> epochs.append(id, entry)); // H15: only a leader applies retention.
    }

    @Override
    public void truncateEpochs(LogId id, long endOffset) throws IOException {
        files.borrow(() -> epochs.truncate(id, endOffset));
    }

    @Override
    public void removeFiles(LogId id, boolean setsAside) throws IOException {
        if (setsAside && folders.replaced().getOrDefault(id, List.of()).size() < REPLACED_COPIES_MAX) {
            folders.setAsideDamaged(id);
        } else {
            folders.delete(id);
        }
    }

    @Override
    public void abandon() {
        registry.logs().values().forEach(SegmentedLog::simulateCrash);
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
        registry.logs().forEach((id, log) -> closing.put(id, log.close()));
        IOException first = null;
        for (CompletableFuture<Void> each : closing.values()) {
            first = attempt(first, () -> await(each));
        }
        if (failure().isEmpty()) { // nothing is written again after a failed flush (P36)
            first = attempt(first, this::checkpointChange);
            storeTimers();
        }
        first = attempt(first, journal::close);
        first = attempt(first, catalogue::close);
        first = attempt(first, epochs::close);
        boolean clean = first == null
                && failure().isEmpty()
                && registry.logs().values().stream()
                        .noneMatch(
                                log -> log.failure().isPresent() || log.damage().isPresent());
        if (clean) {
            first = attempt(first, () -> files.spend(cleanStop::set));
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
