// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.rewrite;

import io.varve.record.BatchHeader;
import io.varve.record.BatchTimes;
import io.varve.storage.IoPool.Step;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.FullDisk;
import io.varve.storage.file.StoreFile;
import io.varve.storage.segment.Change;
import io.varve.storage.segment.ColdReads;
import io.varve.storage.segment.FlushFailedException;
import io.varve.storage.segment.LogState;
import io.varve.storage.segment.LogWriter;
import io.varve.storage.segment.Segment;
import io.varve.storage.segment.SegmentIndex;
import io.varve.storage.segment.SegmentNames;
import io.varve.storage.segment.Segments;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a new file, and replaces one or more adjacent sealed segments with it. Compaction, repair and erasure supply only its bytes, and
 * share these rules:
 *
 * <ul>
 *   <li><b>Verification.</b> {@link #append Batches} come from a {@code BatchCursor}, which has verified them, and must cover their offsets
 *       without a gap (I9). Only a repair {@link #write copies bytes}, because it has to keep the other holes as they are.
 *   <li><b>Space.</b> The file grows only into reserved space (H16).
 *   <li><b>Flushes.</b> It is flushed in pieces, so that the flushes of appends never wait for a whole segment. A failed flush takes the
 *       directory offline (P36).
 *   <li><b>Staleness.</b> It is dropped if the log was truncated, or if an old segment was patched, replaced or deleted, since its bytes
 *       could first have been read. It would otherwise bring back what that change has removed.
 * </ul>
 *
 * <p>The replacement takes effect with one rename, which is durable before any reader sees the new segment:
 *
 * <ul>
 *   <li>One segment with the same base offset is renamed over.
 *   <li>A new first segment with a higher base offset gets its own name. The log start offset is durable before, so recovery deletes the
 *       old segment as one that lies below it.
 *   <li>For several segments, the file is renamed to {@code BASE-END.swap}, and recovery completes the rest: it deletes all old segments
 *       except the first, flushes the directory, and renames the file over the first.
 * </ul>
 *
 * <p><i>Confined to one thread at a time.</i> {@link #commit} runs on the log's I/O task.
 */
public final class SegmentRewrite implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SegmentRewrite.class);

    public static final long FLUSH_BYTES = 4 << 20;

    private static final int BUFFER_BYTES = 256 << 10;

    /** The result of {@link #commit}. */
    public enum Outcome {
        DONE,
        /** The index of an old segment is being rebuilt, so the caller must try again. */
        BUSY,
        /** The old segments have changed meanwhile. */
        STALE
    }

    /** What a repair does after the new file has its name, and before readers see it. */
    public interface Preparation {
        Preparation NONE = next -> {};

        void prepare(Segment next) throws IOException;
    }

    private final LogState state;
    private final FileStore files;
    private final ReservedSpace reserved;
    private final int truncationStamp;
    private final List<Segment> replaced = new ArrayList<>();
    private final Path temporary;
    private final StoreFile file;
    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);

    private long revisions; // the sum of those that the old segments had when they were included
    private long position; // of the buffer's first byte
    private long unflushedBytes;
    private long baseOffset = -1;
    private long endOffset;
    private long newestTimestamp = SegmentIndex.NO_TIMESTAMP;
    private @Nullable Segment next;
    private @Nullable CompletableFuture<Outcome> pending;

    /**
     * Begins a rewrite. No byte of the old segment may have been read for it yet.
     *
     * @param reserved it grows with the file, and is released by {@link #close} or by a failure of this constructor
     */
    public SegmentRewrite(LogState state, Segment first, ReservedSpace reserved) throws IOException {
        this.state = state;
        this.reserved = reserved;
        files = state.home.files();
        truncationStamp = state.offsets.truncationStamp();
        include(first);
        temporary = state.directory.resolve(
                SegmentNames.of(first.baseOffset(), "." + state.nextRewrite() + SegmentNames.REWRITE));
        try {
            file = files.open(temporary, FileStore.Mode.REPLACE);
        } catch (IOException | RuntimeException e) {
            reserved.release();
            throw e;
        }
    }

    private void include(Segment segment) {
        revisions += segment.revision();
        replaced.add(segment);
    }

    /** Returns whether one segment of {@code sizeBytes} may cover the offsets from {@code first} to {@code last}. */
    public static boolean fits(LogState state, Segment first, Segment last, long sizeBytes) {
        return sizeBytes <= state.settings().segmentSizeBytes()
                && last.endOffset() - first.baseOffset() < Integer.MAX_VALUE;
    }

    /** Also replaces the following segment, unless a segment or the disk has no room for a file of this size. */
    public boolean tryInclude(Segment segment, long sizeBytes) {
        boolean hasRoom = fits(state, replaced.getFirst(), segment, sizeBytes) && reserved.growTo(sizeBytes);
        if (hasRoom) {
            include(segment);
        }
        return hasRoom;
    }

    long sizeBytes() {
        return position + buffer.position();
    }

    /** Appends the next batch. */
    public void append(ByteBuffer batch, int at) throws IOException {
        long offset = BatchHeader.baseOffset(batch, at);
        if (baseOffset >= 0 && offset != endOffset) {
            throw new IllegalStateException(
                    temporary + ": a batch at offset " + offset + " cannot follow offset " + endOffset);
        }
        baseOffset = baseOffset < 0 ? offset : baseOffset;
        endOffset = BatchHeader.nextOffset(batch, at);
        newestTimestamp = Math.max(newestTimestamp, BatchTimes.newestOfStored(batch, at));
        write(batch.duplicate().limit(at + BatchHeader.sizeInBytes(batch, at)).position(at), sizeBytes());
    }

    /** Writes bytes at or beyond the end of the file. Skipped bytes read as zeros. */
    public void write(ByteBuffer bytes, long at) throws IOException {
        if (at != sizeBytes()) {
            drain();
            position = at;
        }
        while (bytes.hasRemaining()) {
            int count = Math.min(bytes.remaining(), buffer.remaining());
            buffer.put(bytes.slice(bytes.position(), count));
            bytes.position(bytes.position() + count);
            if (!buffer.hasRemaining()) {
                drain();
            }
        }
    }

    private void drain() throws IOException {
        long end = sizeBytes();
        if (end > Integer.MAX_VALUE) {
            throw new IOException(temporary + " would have more than " + Integer.MAX_VALUE + " bytes");
        }
        if (!reserved.add(buffer.position())) {
            throw new LogException(
                    Kind.DISK_FULL,
                    temporary + " would reach into the disk's reserve; free some space, and it is written again");
        }
        unflushedBytes += buffer.position();
        file.writeFully(buffer.flip(), position);
        position = end;
        buffer.clear();
        if (unflushedBytes >= FLUSH_BYTES) {
            force();
        }
    }

    private void force() throws LogException {
        try {
            file.force();
            unflushedBytes = 0;
        } catch (IOException e) {
            var cause = new LogException(Kind.IO, temporary + ": flush failed: " + e.getMessage(), e);
            state.home.goOffline(cause);
            throw cause;
        }
    }

    /** Completes a file of {@link #append appended} batches. Idempotent. */
    public void finish() throws IOException {
        if (next == null) {
            finish(baseOffset, endOffset, sizeBytes(), newestTimestamp);
        }
    }

    /** Completes the file, and makes its bytes durable. */
    public void finish(long base, long end, long sizeBytes, long newest) throws IOException {
        drain();
        force();
        file.close();
        Segment written = new Segment(files, state.directory, base, temporary);
        written.publish(end, sizeBytes, newest);
        next = written;
    }

    /**
     * Has the log's I/O task commit the finished file, and then builds its index, which is only a hint. It never waits: it returns false
     * until the commit is done, and the caller must call again.
     *
     * @throws LogException OUT_OF_RANGE if the file is stale
     */
    public boolean replace(LogWriter writer, ColdReads reads) throws IOException {
        CompletableFuture<Outcome> commit =
                pending == null ? writer.submit(Step.CHANGE, () -> commit(writer, false, Preparation.NONE)) : pending;
        pending = commit.isDone() ? null : commit;
        if (pending != null) {
            return false;
        }
        return switch (Change.resultOf(commit)) {
            case BUSY -> false;
            case STALE ->
                throw new LogException(
                        Kind.OUT_OF_RANGE,
                        "log " + state.id + " has changed during the rewrite of " + replaced.getFirst());
            case DONE ->
                reads.withSegmentTransient(Objects.requireNonNull(next), (segment, bytes) -> {
                    reads.finder().rebuild(segment, bytes);
                    return true;
                });
        };
    }

    /** Returns a future that completes when no commit can use the file any more. */
    public CompletableFuture<?> settled() {
        return pending == null ? CompletableFuture.completedFuture(null) : pending;
    }

    /**
     * Replaces the old segments with the finished file.
     *
     * @param keepsOld whether the old file has batches that the new one lacks, so that it stays as a donor (H5)
     */
    public Outcome commit(LogWriter writer, boolean keepsOld, Preparation preparation) throws IOException {
        state.health.requireUsable();
        if (isStale()) {
            return Outcome.STALE;
        }
        List<Segment> locked = new ArrayList<>();
        List<Segment> held = new ArrayList<>();
        try {
            for (Segment segment : replaced) { // A concurrent rebuild would overwrite the new segment's index.
                if (!segment.index().beginRebuild()) {
                    return Outcome.BUSY;
                }
                locked.add(segment);
            }
            // While a file is open, its readers never look it up by a name that has changed, and its space is freed in
            // the background.
            for (Segment segment : replaced) {
                segment.acquireTransient();
                held.add(segment);
            }
            swap(writer, keepsOld, preparation);
            return Outcome.DONE;
        } finally {
            locked.forEach(segment -> segment.index().endRebuild());
            if (!held.isEmpty()) {
                state.home.ioPool().execute(Step.DELETE, () -> release(held));
            }
        }
    }

    private boolean isStale() {
        Segment written = Objects.requireNonNull(next);
        Segments segments = state.segments();
        return truncationStamp != state.offsets.truncationStamp()
                || revisions != replaced.stream().mapToLong(Segment::revision).sum()
                || segments.replacing(replaced, written) == null
                || segments.last() == replaced.getLast()
                || written.endOffset() != replaced.getLast().endOffset();
    }

    private void swap(LogWriter writer, boolean keepsOld, Preparation preparation) throws IOException {
        Segment written = Objects.requireNonNull(next);
        Segment first = replaced.getFirst();
        boolean isMerge = replaced.size() > 1;
        boolean movesBase = written.baseOffset() != first.baseOffset();
        Path target = state.directory.resolve(SegmentNames.of(written.baseOffset(), SegmentNames.LOG));
        if (movesBase && state.offsets.start() > state.offsets.durableStart()) {
            state.offsets.checkpointStart();
        }
        boolean hasBegun = keepsOld;
        try {
            if (keepsOld) {
                state.kept.keep(first);
            }
            written.rename(
                    isMerge
                            ? state.directory.resolve(SegmentNames.swap(first.baseOffset(), written.endOffset()))
                            : target);
            hasBegun = true;
            files.forceDirectory(state.directory);
            preparation.prepare(written);
            state.publish(Objects.requireNonNull(state.segments().replacing(replaced, written)));
            for (Segment segment : replaced) {
                segment.replacedBy(written);
            }
            for (Segment segment : replaced.subList(movesBase ? 0 : 1, replaced.size())) {
                segment.delete();
            }
            if (isMerge) {
                files.forceDirectory(
                        state.directory); // Otherwise a deleted segment could reappear and overlap the new one.
                written.rename(target);
                files.forceDirectory(state.directory);
            }
        } catch (IOException e) {
            throw !hasBegun && FullDisk.isCauseOf(e) ? e : writer.offline("replacing " + first, e);
        }
    }

    private static void release(List<Segment> held) {
        for (Segment segment : held) {
            try {
                segment.release();
            } catch (IOException e) {
                LOG.warn("{}: could not close the replaced segment: {}", segment, e.toString());
            }
        }
    }

    /** Deletes the file unless it has become a segment, as soon as it is {@link #settled}. */
    @Override
    public void close() {
        var unused = settled().whenComplete((outcome, failure) -> {
            try {
                file.close();
                if (files.exists(temporary)) {
                    files.delete(temporary);
                }
            } catch (IOException e) {
                LOG.warn("could not delete {}; the next start deletes it: {}", temporary, e.toString());
            } finally {
                reserved.release();
            }
        });
    }

    /** Completes the swaps that a crash interrupted. Recovery calls it before it lists the segments. */
    public static void finishInterrupted(FileStore files, Path directory) throws IOException {
        for (String name : files.list(directory)) {
            OptionalLong base = SegmentNames.swapBase(name);
            if (base.isPresent()) {
                finish(files, directory, name, base.getAsLong());
            }
        }
    }

    private static void finish(FileStore files, Path directory, String swap, long base) throws IOException {
        long end = SegmentNames.swapEnd(swap).orElseThrow();
        for (String name : files.list(directory)) {
            OptionalLong other = SegmentNames.offset(name, SegmentNames.LOG);
            if (other.isPresent() && other.getAsLong() > base && other.getAsLong() < end) {
                new Segment(files, directory, other.getAsLong()).delete();
            }
        }
        FlushFailedException.forceDirectory(files, directory);
        files.rename(directory.resolve(swap), directory.resolve(SegmentNames.of(base, SegmentNames.LOG)));
        FlushFailedException.forceDirectory(files, directory);
        LOG.info("{}: completing the interrupted replacement of segments {} to {}", directory, base, end);
    }
}
