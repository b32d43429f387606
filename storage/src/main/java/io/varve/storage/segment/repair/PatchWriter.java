// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.repair;

import io.varve.record.Sizes;
import io.varve.storage.CompactionSpace;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import io.varve.storage.file.TolerantFile;
import io.varve.storage.segment.ColdReads;
import io.varve.storage.segment.FlushFailedException;
import io.varve.storage.segment.IndexEntry;
import io.varve.storage.segment.LogState;
import io.varve.storage.segment.LogWriter;
import io.varve.storage.segment.Segment;
import io.varve.storage.segment.rewrite.ReservedSpace;
import io.varve.storage.segment.rewrite.SegmentRewrite;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Writes one patch into a sealed segment (H3). A patch that fits overwrites only the gap's bytes, so a crash leaves at worst the same hole.
 * Otherwise it supplies the bytes of a {@link SegmentRewrite}. That copy is not paced, because producers may be waiting for it.
 *
 * <p>{@link #prepare} runs on any thread, and {@link #commit} afterwards on the log's I/O task.
 */
final class PatchWriter {
    private static final int COPY_BYTES = 256 << 10;

    private final LogState state;
    private final FileStore files;
    private final Patch patch;
    private final Gap gap;
    private final Segment old;
    private final boolean copies;
    private final long position; // of the patch in the new file
    private final long replacedEnd; // of the old bytes that the patch replaces
    private final long shiftBytes; // by which the bytes after those move
    private @Nullable SegmentRewrite copy;
    private final NavigableSet<Long> skipped = new TreeSet<>(); // the old positions at which the copy could not read

    PatchWriter(LogState state, Patch patch) {
        this.state = state;
        this.patch = patch;
        files = state.home.files();
        gap = patch.gap();
        old = gap.segment();
        copies = gap.needsNewFile() || !patch.fits();
        position = patch.beginsSegment() ? 0 : gap.position();
        replacedEnd = patch.fits() ? position + patch.sizeBytes() : gap.endPosition();
        shiftBytes = position + patch.sizeBytes() - replacedEnd;
    }

    private long newSizeBytes() {
        long patchEnd = position + patch.sizeBytes();
        return patch.endOffset() == old.endOffset() ? patchEnd : Math.max(patchEnd, old.sizeBytes() + shiftBytes);
    }

    /** Returns whether an index can describe the patched segment. */
    boolean isPossible() {
        return newSizeBytes() <= Integer.MAX_VALUE && old.endOffset() - old.baseOffset() <= Integer.MAX_VALUE;
    }

    /** Writes the copy of the segment, if one is needed. Appends continue meanwhile. */
    void prepare(ColdReads reads) throws IOException {
        if (!copies) {
            return;
        }
        reads.withSegmentTransient(old, (segment, source) -> {
            long bytes = source.size() + patch.sizeBytes();
            CompactionSpace space = state.home.rewriteSpace();
            ReservedSpace reserved = new ReservedSpace(space);
            if (!reserved.growTo(bytes)) {
                throw new LogException(
                        Kind.DISK_FULL,
                        "log %s: a repair of %s needs %s, but the disk can spare only %s; free some space"
                                .formatted(state.id, old.path(), Sizes.of(bytes), Sizes.of(space.reservableBytes())));
            }
            SegmentRewrite target = new SegmentRewrite(state, old, reserved);
            copy = target;
            copy(source, 0, position, target, 0);
            long at = position;
            for (ByteBuffer batch : patch.batches()) {
                target.write(batch.duplicate(), at);
                at += batch.limit();
            }
            copy(source, replacedEnd, newSizeBytes() - shiftBytes, target, shiftBytes);
            target.finish(
                    patch.beginsSegment() ? patch.baseOffset() : old.baseOffset(),
                    old.endOffset(),
                    newSizeBytes(),
                    Math.max(old.newestTimestamp(), patch.newestTimestamp()));
            return true;
        });
    }

    /** Leaves zeros for the blocks that cannot be read. They need not belong to a known hole. */
    private void copy(StoreFile source, long from, long until, SegmentRewrite target, long shift) throws IOException {
        long end = Math.min(until, source.size());
        ByteBuffer block = ByteBuffer.allocate(COPY_BYTES);
        for (long at = from; at < end; ) {
            int read = source.read(block.clear().limit((int) Math.min(COPY_BYTES, end - at)), at);
            target.write(block.flip(), at + shift);
            if (read == 0) {
                skipped.add(at);
            }
            at = read > 0 ? at + read : nextToTry(at);
        }
        if (Math.max(from, end) < until) {
            skipped.add(Math.max(from, end));
        }
    }

    private long nextToTry(long unreadable) {
        return state.holes.in(old).stream()
                .mapToLong(Gap::endPosition)
                .filter(end -> end > unreadable)
                .reduce(unreadable + TolerantFile.BLOCK_BYTES - unreadable % TolerantFile.BLOCK_BYTES, Math::min);
    }

    /** Returns false if the log is changing, so that the patch must be made again. */
    boolean commit(LogWriter writer, ColdReads reads) throws IOException {
        keepTail(writer);
        List<Long> suspects = skippedOffsets();
        Segment patched = copy == null ? overwrite(writer) : swap(writer, copy);
        if (patched == null) {
            return false;
        }
        reads.verifier().rescan(rest(patched, patch.baseOffset(), position));
        suspects.forEach(reads.verifier()::examine);
        Gap again = state.holes.at(patch.endOffset() - 1);
        if (again != null) {
            state.holes.replace(again.baseOffset(), again.endOffset(), List.of(again.inNewFile()));
            throw new IOException("the patch cannot be read back: " + again.detail());
        }
        if (state.holes.in(patched).isEmpty()) {
            reads.withSegmentTransient(patched, (segment, file) -> {
                if (segment.newestTimestamp() == Long.MAX_VALUE
                        || !segment.index().isIntact(segment.endOffset(), segment.sizeBytes())) {
                    reads.finder().rebuildIfWalkable(segment, file);
                }
                return true;
            });
        }
        return true;
    }

    /** H9: a segment that was sealed at the recovery point can have batches beyond its end, which the patch would cut off. */
    private void keepTail(LogWriter writer) throws IOException {
        // Empty batches have other sizes than those they replace, so their end may lie inside a payload (H1).
        boolean showsEnd = patch.endOffset() == old.endOffset()
                && !patch.beginsSegment()
                && patch.batches().stream().noneMatch(Patch::isEmpty);
        try {
            state.kept.copyTailIfMissing(old, showsEnd ? newSizeBytes() : old.sizeBytes());
        } catch (FlushFailedException e) {
            throw writer.offline("copying the end of " + old, e); // P36
        }
    }

    /** Returns the last offset of each index interval in which the copy has skipped bytes. */
    private List<Long> skippedOffsets() throws IOException {
        if (skipped.isEmpty()) {
            return List.of();
        }
        List<Long> offsets = new ArrayList<>();
        long from = 0;
        for (IndexEntry entry : old.index().entries()) {
            if (entry.position() > from && entry.offset() < old.endOffset()) {
                if (!skipped.subSet(from, (long) entry.position()).isEmpty()) {
                    offsets.add(entry.offset() - 1);
                }
                from = entry.position();
            }
        }
        if (skipped.last() >= from) {
            offsets.add(old.endOffset() - 1);
        }
        return offsets;
    }

    /** Returns the gap from this batch on, as it lies in the patched segment. */
    private Gap rest(Segment patched, long offset, long at) {
        long endPosition = Math.max(position + patch.sizeBytes(), gap.endPosition() + shiftBytes);
        return new Gap(patched, offset, at, gap.endOffset(), endPosition, false, gap.detail());
    }

    private Segment overwrite(LogWriter writer) throws IOException {
        try (StoreFile file = files.open(old.path(), FileStore.Mode.WRITE)) {
            patch.writeTo(file, position);
            if (file.size() > newSizeBytes()) {
                file.truncate(newSizeBytes());
            }
            FlushFailedException.force(file);
        } catch (FlushFailedException e) {
            throw writer.offline("patching " + old, e); // P36
        } catch (IOException e) {
            TolerantFile.requireFaultOfFile(e);
            state.holes.replace(gap.baseOffset(), gap.endOffset(), List.of(gap.inNewFile()));
            throw e;
        } finally {
            old.overwritten();
        }
        old.publish(old.endOffset(), newSizeBytes(), Math.max(old.newestTimestamp(), patch.newestTimestamp()));
        return old;
    }

    private @Nullable Segment swap(LogWriter writer, SegmentRewrite rewrite) throws IOException {
        List<IndexEntry> entries = movedEntries();
        List<Gap> before = state.holes.in(old);
        // The old file may have batches that the copy lacks, and may become readable again.
        boolean keepsOld = !skipped.isEmpty() || (gap.needsNewFile() && patch.endOffset() < gap.endOffset());
        SegmentRewrite.Outcome outcome = rewrite.commit(writer, keepsOld, next -> {
            if (shiftBytes == 0 && !patch.beginsSegment()) {
                next.index().openDamaged();
            } else {
                next.index().replace(entries);
            }
        });
        if (outcome != SegmentRewrite.Outcome.DONE) {
            return null;
        }
        Segment next = Objects.requireNonNull(old.successor());
        List<Gap> others = new ArrayList<>();
        for (Gap other : before) {
            if (other.baseOffset() != gap.baseOffset()) {
                others.add(other.movedTo(next, other.baseOffset() > gap.baseOffset() ? shiftBytes : 0));
            }
        }
        if (patch.endOffset() < gap.endOffset()) {
            others.add(rest(next, patch.endOffset(), position + patch.sizeBytes()));
        }
        state.holes.replace(old.baseOffset(), old.endOffset(), others);
        return next;
    }

    /** H1: the index of the copy keeps the bounds of the other holes, which no walk could find again. */
    private List<IndexEntry> movedEntries() throws IOException {
        List<IndexEntry> moved = new ArrayList<>();
        for (IndexEntry entry : old.index().entries()) {
            if (entry.offset() >= gap.endOffset() && entry.offset() < old.endOffset()) {
                long newest = Math.max(entry.newestBefore(), patch.newestTimestamp());
                moved.add(new IndexEntry(entry.offset(), (int) (entry.position() + shiftBytes), newest));
            } else if (entry.offset() <= gap.baseOffset() && entry.position() > 0 && !patch.beginsSegment()) {
                moved.add(entry);
            }
        }
        return moved;
    }

    /** Deletes a copy that has not become the segment. */
    void discard() {
        if (copy != null) {
            copy.close();
        }
    }
}
