// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.Chunk;
import io.varve.storage.Damage;
import io.varve.storage.Durability;
import io.varve.storage.EpochEntry;
import io.varve.storage.IoPool;
import io.varve.storage.IoPool.Step;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.LogId;
import io.varve.storage.LogListener;
import io.varve.storage.file.IoAction;
import io.varve.storage.journal.Journal;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The I/O task of one log. It takes the staged chunks as a group, writes them with one gathering write per segment, flushes once if the
 * durability is {@code flushed}, and reports the progress. Chunks that are staged during a flush form the next group (group commit). The
 * directory's journal flushes small groups instead, those of all logs together.
 *
 * <p>The pool runs one task per log at a time. A log that still has work after a few groups moves to the end of the pool's queue. In a
 * stepwise {@link IoPool}, each run is one step.
 *
 * <p>After a failed write or flush, the log drops its staged chunks and refuses new ones until it is reopened. It cannot be reopened after
 * a failed flush (P36).
 *
 * <p><i>Confined to the log's I/O task</i>, except for {@link #work()} and {@link #attach}.
 */
public final class LogWriter implements Runnable, Journal.FlushRequest {
    private static final Logger LOG = LoggerFactory.getLogger(LogWriter.class);
    private static final int STEPS_PER_RUN = 16;
    private static final int GROUP_CAPACITY_RETAINED = 32;

    private final LogState state;
    private final ActiveSegment active;
    private final StagedWork work;
    private final boolean stepwise;
    private List<Chunk> group = new ArrayList<>();
    /** The size of the group that is being written or flushed. */
    private long groupBytes;
    /** Whether a group has been written and must be flushed next. */
    private boolean flushDue;

    private boolean journalDeclined;

    /** The writer that publishes the group when the journal has made it durable. It is null if the group is in the log's own file. */
    private @Nullable SegmentWriter deferredTo;

    private volatile LogListener listener = LogListener.NONE; // volatile: set by any thread

    /** The written end offset at the previous call of {@link #closeIfIdle}. */
    private long endLastSeen = -1;

    LogWriter(LogState state) {
        this.state = state;
        active = new ActiveSegment(state, baseOffset -> notifyListener(listener -> listener.onRoll(baseOffset)));
        work = new StagedWork(state.home.ioPool(), this);
        stepwise = state.home.ioPool().stepwise();
    }

    StagedWork work() {
        return work;
    }

    void attach(LogListener next) {
        listener = next;
    }

    public <T> CompletableFuture<T> submit(Step step, Change.Body<T> body) {
        Change<T> change = new Change<>(step, body);
        work.enqueue(change);
        return change.result();
    }

    public CompletableFuture<Void> submitAction(Step step, IoAction action) {
        return submit(step, () -> {
                    action.run();
                    return Boolean.TRUE;
                })
                .thenAccept(done -> {});
    }

    @Override
    public void run() {
        boolean nothingLeft = false;
        boolean handedOver = false;
        try {
            for (int step = 0; step < (stepwise ? 1 : STEPS_PER_RUN) && !nothingLeft && !handedOver; step++) {
                // After a hand-over, the journal owns the log until it calls onComplete().
                if (flushDue && mayJournal()) {
                    handedOver = true;
                    state.home.journal().submit(this);
                } else if (flushDue) {
                    flushGroup();
                } else if (deferGroup()) {
                    handedOver = true;
                } else {
                    next();
                }
                nothingLeft = !handedOver && !flushDue && work.finished();
            }
        } finally {
            if (!nothingLeft && !handedOver) { // also if a listener threw an Error, which must not stop the log
                work.reschedule(flushDue);
            }
        }
    }

    /**
     * Hands the next group to the journal without writing it to the segment. This does no I/O, so the thread that would schedule the task
     * calls it first. If it returns false, the task must run, and writes any chunks that this method has taken.
     */
    boolean deferGroup() {
        Journal journal = state.home.journal();
        SegmentWriter writer = active.openWriter();
        if (writer == null
                || !journal.defersWritesTo(writer.segment().sizeBytes())
                || state.settings().durability() != Durability.FLUSHED
                || !state.health.isUsable()) {
            return false;
        }
        work.nextChunks(group);
        groupBytes = Chunks.sizeBytes(group);
        if (!mayJournal()
                || Chunks.tombstoneHorizon(group) > 0
                || writer.fitting(group, 0, state.settings().segmentSizeBytes()) < group.size()
                || !writer.segment().deferred().reserve(group, journal.writeBehind())) {
            return false;
        }
        deferredTo = writer;
        journal.submit(this);
        return true;
    }

    private void next() {
        Object other = work.next(group);
        if (!group.isEmpty()) {
            writeGroup();
        } else if (other instanceof EpochEntry epoch) {
            startEpoch(epoch);
        } else if (other instanceof Change<?> change) {
            apply(change);
        }
    }

    private void writeGroup() {
        long before = state.offsets.writtenEnd();
        groupBytes = Chunks.sizeBytes(group);
        try {
            state.health.requireRunning();
            raiseHorizonIfCompacted();
            active.write(group);
            flushDue = state.settings().durability() == Durability.FLUSHED;
        } catch (Throwable e) { // any failure must be reported, or the log would stall silently
            fail("write at " + before + " in " + state.directory, e);
        }
        if (!flushDue) {
            endGroup();
        } else if (stepwise) {
            reportProgress();
        }
    }

    /**
     * Raises the tombstone horizon for batches that another replica has compacted. They may lack tombstones, which matters to later
     * followers of this replica.
     */
    private void raiseHorizonIfCompacted() throws IOException {
        long horizon = Chunks.tombstoneHorizon(group); // X10
        if (horizon > 0) {
            active.createDirectory();
            state.compaction.raiseHorizon(horizon);
        }
    }

    private void flushGroup() {
        flushDue = false;
        try {
            state.health.requireRunning();
            active.flush();
        } catch (Throwable e) {
            fail("flush at " + state.offsets.writtenEnd(), e);
        }
        endGroup();
    }

    /** Returns whether the group should go to the journal. That makes the whole log durable only if all earlier batches are flushed. */
    private boolean mayJournal() {
        return !journalDeclined
                && !group.isEmpty()
                && state.offsets.flushedEnd() >= group.get(0).baseOffset()
                && state.home.journal().wants(groupBytes);
    }

    @Override
    public LogId id() {
        return state.id;
    }

    @Override
    public List<Chunk> chunks() {
        return group;
    }

    /** Receives the journal's result, and resumes the log's I/O task. */
    @Override
    public void onComplete(Journal.Outcome outcome, @Nullable LogException cause) {
        SegmentWriter writer = deferredTo;
        deferredTo = null;
        if (outcome == Journal.Outcome.DECLINED) {
            journalDeclined = true;
            work.reschedule(flushDue);
            return;
        }
        flushDue = false;
        try {
            if (outcome == Journal.Outcome.DURABLE) {
                journaled(writer);
            } else {
                String why = cause == null ? "the journal failed" : String.valueOf(cause.getMessage());
                fail("flush at " + state.offsets.writtenEnd(), new LogException(Kind.IO, why));
            }
            endGroup();
        } finally { // also if a listener threw an Error
            if (!work.finished() && !deferGroup()) {
                work.reschedule(false);
            }
        }
    }

    private void journaled(@Nullable SegmentWriter deferring) {
        try {
            if (deferring != null) { // P14: only now, because what is reported as written must survive a crash.
                deferring.defer(group);
                state.offsets.written(deferring.segment().endOffset());
            }
            state.offsets.journaled();
        } catch (Throwable e) {
            fail("write at " + state.offsets.writtenEnd(), e);
        }
    }

    /** Releases the group and reports the progress, whether or not the group was written. */
    private void endGroup() {
        journalDeclined = false;
        releaseGroup();
        work.written(groupBytes);
        reportProgress();
    }

    void reportProgress() {
        if (state.health.failure() == null) {
            notifyListener(listener -> listener.onProgress(state.offsets.writtenEnd(), state.offsets.flushedEnd()));
        }
    }

    /** Releases the group's chunks. A simulated crash also calls it, for a group that is still in flight. */
    void releaseGroup() {
        group.forEach(Chunk::release);
        if (group.size() <= GROUP_CAPACITY_RETAINED) {
            group.clear();
        } else {
            group = new ArrayList<>(); // otherwise thousands of logs would each keep their largest array
        }
    }

    /** Tries to flush a log that is being taken out of service, because its files may be kept. A failure is only logged. */
    void flushIfPossible() {
        if (!state.health.isRunning() && !SegmentWriter.canWriteDeferred(state)) {
            return;
        }
        try {
            active.flush();
        } catch (IOException | RuntimeException e) {
            LOG.warn(
                    "log {}: could flush only up to offset {}: {}",
                    state.id,
                    state.offsets.segmentFlushedEnd(),
                    e.toString());
        }
    }

    /** Flushes the active segment, and fails the log if that does not succeed. */
    void flushOrFail() throws LogException {
        state.health.requireRunning();
        try {
            active.flush();
        } catch (IOException | RuntimeException e) {
            failAndThrow("flush", e);
        }
    }

    /** Starts a new segment. If the disk has no room for it, this throws without failing the log. */
    public void roll() throws LogException {
        if (!tryRoll(false)) {
            throw new LogException(
                    Kind.DISK_FULL, "log " + state.id + ": the disk has no room for a new segment; free some space");
        }
    }

    /** See {@link ActiveSegment#roll}. */
    boolean tryRoll(boolean freesSpace) throws LogException {
        state.health.requireRunning();
        try {
            return active.roll(freesSpace);
        } catch (IOException | RuntimeException e) {
            String doing = "roll at " + state.offsets.writtenEnd();
            fail(doing, e);
            throw asStorageException(doing, e);
        }
    }

    private void startEpoch(EpochEntry epoch) {
        if (state.health.failure() != null) {
            return;
        }
        try {
            state.home.appendEpoch(state.id, epoch);
        } catch (Throwable e) {
            fail("starting leader epoch " + epoch.leaderEpoch() + " at offset " + epoch.startOffset(), e);
        }
    }

    private void apply(Change<?> change) {
        Runnable completion;
        try {
            completion = change.run();
        } catch (Throwable e) {
            if (e instanceof Error) {
                fail("change", e); // an Error may have interrupted the change at any point
            }
            LogException cause = asStorageException("change", e);
            completion = () -> change.fail(cause);
        }
        completion.run();
    }

    /** Fails the log after a change could not write, and throws the cause. */
    void failAndThrow(String doing, Exception e) throws LogException {
        fail(doing, e);
        throw asStorageException(doing, e);
    }

    /**
     * Fails the log and takes the directory offline. The failed operation may have been a flush, so the contents of the disk are unknown
     * (P36). A fault of the log's own files only damages the log.
     */
    public LogException offline(String doing, IOException e) {
        if (state.isFaultOfItsFiles(e)) {
            return failDamaged(doing, e);
        }
        LogException cause = asStorageException(doing, e);
        state.home.goOffline(cause);
        fail(doing, cause);
        return cause;
    }

    /** H10: the replica finds the damage when it tries to reopen the log, and is then resumed or rebuilt. */
    private LogException failDamaged(String doing, Throwable e) {
        Damage damage = state.health.mark(doing + " failed: " + e);
        DamageMark.tryWrite(state, damage);
        LogException cause = state.health.exception(damage);
        fail(doing, cause);
        return cause;
    }

    public void fail(String doing, Throwable e) {
        if (state.health.failure() != null) {
            return;
        }
        if (state.isFaultOfItsFiles(e)) {
            var unused = failDamaged(doing, e);
            return;
        }
        LogException cause = asStorageException(doing, e);
        String message = "log %s: failed after writing up to offset %d and flushing up to offset %d: %s"
                .formatted(state.id, state.offsets.writtenEnd(), state.offsets.flushedEnd(), cause.getMessage());
        if (state.home.failure().filter(known -> known == cause).isPresent()) {
            LOG.debug(message); // the directory has logged the cause, and thousands of logs fail with it
        } else {
            LOG.error(message, e instanceof IOException ? null : e);
        }
        state.health.failed(cause);
        work.refuse();
        closeActive();
        if (e instanceof IOException && cause.kind() == Kind.IO) {
            state.home.goOffline(cause); // P36; after a full disk the log can be reopened
        }
        notifyListener(listener -> listener.onFailure(cause, state.offsets.writtenEnd(), state.offsets.flushedEnd()));
    }

    private LogException asStorageException(String doing, Throwable e) {
        return e instanceof IOException io
                ? LogException.of("log " + state.id + ": " + doing, io)
                : new LogException(Kind.IO, "log " + state.id + ": " + doing + " failed: " + e, e);
    }

    /** Calls the listener. An exception from it is logged, and does not stop the log. */
    public void notifyListener(Consumer<LogListener> event) {
        try {
            event.accept(listener);
        } catch (RuntimeException e) {
            LOG.error("log {}: its listener failed", state.id, e);
        }
    }

    /** Flushes and closes the active segment if nothing was written since the previous call, so that idle logs hold no file descriptor. */
    void closeIfIdle() throws LogException {
        SegmentWriter writer = active.openWriter();
        boolean idle = endLastSeen == state.offsets.writtenEnd();
        endLastSeen = state.offsets.writtenEnd();
        if (!idle || writer == null) {
            return;
        }
        flushOrFail();
        try {
            writer.segment().index().writePending();
        } catch (IOException e) {
            LOG.warn("{}: could not write index entries, so reads will be slower: {}", writer.segment(), e.toString());
        }
        closeActive();
    }

    boolean hasOpenFile() {
        return active.openWriter() != null;
    }

    /** Closes the active segment's file. The next write reopens it. */
    void closeActive() {
        active.close();
    }
}
