// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.repair;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.record.BatchHeader;
import io.varve.record.TransactionMarker;
import io.varve.storage.Donation;
import io.varve.storage.IoPool.Step;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.LogRepair;
import io.varve.storage.ReadCache;
import io.varve.storage.segment.ColdReads;
import io.varve.storage.segment.HeaderWalk;
import io.varve.storage.segment.LogState;
import io.varve.storage.segment.LogWriter;
import io.varve.storage.segment.ProducerSnapshots;
import io.varve.storage.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** Decides which batches may enter a log's holes. See {@link LogRepair} for the contract. */
public record SegmentRepair(LogState state, LogWriter writer, ColdReads reads, ProducerSnapshots producers)
        implements LogRepair {
    @Override
    public Optional<Donation> donate(long offset, long endOffset, int leaderEpoch, int maxBytes) throws LogException {
        try {
            ByteBuffer batches = read(offset, maxBytes, endOffset);
            if (!batches.hasRemaining()) { // The first batch reaches beyond the end offset.
                batches = read(offset, 1, Long.MAX_VALUE);
            }
            // The mark is read last, because a pass raises its horizon before it removes anything.
            return batches.hasRemaining() && BatchHeader.partitionLeaderEpoch(batches, 0) == leaderEpoch
                    ? Optional.of(new Donation(batches, state.compaction.mark().changedEndOffset()))
                    : Optional.empty();
        } catch (LogException e) {
            if (e.kind() == Kind.DAMAGED || e.kind() == Kind.OUT_OF_RANGE) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private ByteBuffer read(long offset, int maxBytes, long endOffset) throws LogException {
        ByteBuf read = reads.read(offset, maxBytes, endOffset, UnpooledByteBufAllocator.DEFAULT, ReadCache.NONE);
        try {
            return ByteBuffer.allocate(read.readableBytes())
                    .put(read.nioBuffer())
                    .flip();
        } finally {
            read.release();
        }
    }

    @Override
    public CompletableFuture<Outcome> patch(long offset, Donation donation) throws LogException {
        Gap gap = state.holes.at(offset);
        if (gap == null) {
            return done(Outcome.DONE);
        }
        Patch offered = Patch.of(state, gap, donation.batches());
        if (offered.batches().isEmpty()) {
            return done(Outcome.REFUSED);
        }
        // H11: below either mark, a batch could bring back a deleted value or lack a tombstone.
        BooleanSupplier isUnchanged = () -> !state.compacting.get()
                && Math.max(state.compaction.mark().changedEndOffset(), donation.compactedEndOffset()) <= offset;
        boolean wasCompacting = state.compacting.get(); // The pass ends at its next step (H12).
        if (isUnchanged.getAsBoolean()) {
            Patch original = state.settings().compaction().enabled()
                    ? reads.withSegmentTransient(
                            gap.segment(),
                            (segment, file) ->
                                    offered.withSameLayout(segment.index().entries()))
                    : offered;
            if (!original.batches().isEmpty()) {
                return write(original, () -> state.holes.at(offset) == gap && isUnchanged.getAsBoolean());
            }
        }
        Patch identical = reads.withSegmentTransient(gap.segment(), (segment, file) -> offered.identical(file));
        return identical.batches().isEmpty()
                ? done(wasCompacting ? Outcome.RETRY : Outcome.REFUSED)
                : write(identical, () -> state.holes.at(offset) == gap);
    }

    /** @param isValid is checked last, serialized with the changes that invalidate a repair in flight */
    private CompletableFuture<Outcome> write(Patch patch, BooleanSupplier isValid) throws LogException {
        Segment segment = patch.gap().segment();
        if (segment == state.segments().last()) {
            return writer.submit(Step.CHANGE, () -> {
                writer.roll();
                return Outcome.APPLIED;
            });
        }
        PatchWriter change = new PatchWriter(state, patch);
        if (!change.isPossible()) {
            return done(Outcome.REFUSED);
        }
        int truncationStamp = state.offsets.truncationStamp();
        try {
            change.prepare(reads);
        } catch (IOException e) {
            change.discard();
            throw LogException.of("log " + state.id + ": copying " + segment.path(), e);
        }
        return writer.submit(Step.CHANGE, () -> {
            try {
                state.health.requireUsable();
                if (truncationStamp != state.offsets.truncationStamp()
                        || !state.segments().sealed().contains(segment)
                        || !isValid.getAsBoolean()) {
                    return Outcome.RETRY;
                }
                return change.commit(writer, reads) ? Outcome.APPLIED : Outcome.RETRY;
            } finally {
                change.discard();
            }
        });
    }

    @Override
    public CompletableFuture<Outcome> fill(ByteBuffer fillers) throws LogException {
        state.health.requireUsable();
        ByteBuffer all = fillers.slice();
        for (int at = 0; at < all.limit(); at += BatchHeader.sizeInBytes(all, at)) {
            ByteBuffer filler = all.slice(at, BatchHeader.sizeInBytes(all, at));
            long base = BatchHeader.baseOffset(filler, 0);
            long next = BatchHeader.nextOffset(filler, 0);
            if (!state.chain().matches(base, next, BatchHeader.partitionLeaderEpoch(filler, 0))) {
                continue; // This replica has other records there, which its leader will truncate (P8).
            }
            long end = Math.min(next, state.offsets.writtenEnd());
            for (long offset = Math.max(base, state.offsets.start()); offset < end; ) {
                Gap hole = state.holes.at(offset);
                int truncationStamp = state.offsets.truncationStamp();
                Gap gap = hole != null ? hole : intactRun(offset, end, filler);
                if (gap.endOffset() > offset && gap.endPosition() == gap.position() && hole == null) {
                    offset = gap.endOffset();
                    continue;
                }
                // A new file also keeps the replaced records out of the read cache.
                Patch patch = Patch.of(state, gap.inNewFile(), all);
                long from = offset;
                return patch.batches().isEmpty()
                        ? done(Outcome.RETRY) // The hole begins earlier, so a donor must patch that part first.
                        : write(
                                patch,
                                () -> state.holes.at(from) == hole
                                        && state.offsets.truncationStamp() == truncationStamp);
            }
        }
        return done(Outcome.DONE);
    }

    /**
     * Returns the batches from {@code offset} on that a filler must replace, within one segment. The result has no bytes if the first batch can
     * stay: it is a filler already, or compaction has reached it.
     */
    private Gap intactRun(long offset, long end, ByteBuffer filler) throws LogException {
        ByteBuffer first = read(offset, 1, Long.MAX_VALUE);
        if (!first.hasRemaining()) {
            throw new LogException(Kind.OUT_OF_RANGE, "log " + state.id + " was truncated below offset " + offset);
        }
        TransactionMarker marker = TransactionMarker.decode(filler, 0);
        boolean stays = Patch.isEmpty(first)
                || (marker != null && Objects.equals(marker, TransactionMarker.decode(first, 0)))
                || BatchHeader.nextOffset(first, 0) > end
                || state.compaction.mark().changedEndOffset() > offset;
        return reads.withSegmentTransient(reads.segmentOf(offset), (segment, file) -> {
            HeaderWalk walk = reads.finder().find(segment, file, offset);
            try (HoleSearch run = new HoleSearch(state, segment)) {
                run.seek(stays ? BatchHeader.nextOffset(first, 0) : walk.offset(), walk.position());
                if (!stays) {
                    run.verifyPast(end - 1);
                }
                return new Gap(
                        segment,
                        walk.offset(),
                        walk.position(),
                        run.offset(),
                        run.position(),
                        true,
                        "its records were abandoned");
            }
        });
    }

    @Override
    public CompletableFuture<Void> recheck() {
        return writer.submitAction(Step.CHANGE, () -> {
            state.health.requireReadable();
            reads.verifier().examineStartSnapshot(producers);
            for (Gap gap : state.holes.gaps()) {
                if (gap.equals(state.holes.at(gap.endOffset() - 1)) && isReadable(gap)) {
                    reads.verifier().rescan(gap);
                }
            }
        });
    }

    private boolean isReadable(Gap gap) throws IOException {
        try (HoleSearch search = new HoleSearch(state, gap.segment())) {
            search.seek(gap.baseOffset(), gap.position());
            return search.verifyPast(gap.baseOffset()) == null;
        }
    }

    @Override
    public boolean hasKeptFiles() {
        return state.kept.areDeletable();
    }

    @Override
    public CompletableFuture<Void> deleteKeptFiles() {
        return writer.submitAction(Step.CHANGE, state.kept::delete);
    }

    @Override
    public void abandonStartSnapshot() throws LogException {
        try {
            producers.deleteDamagedAtStart();
        } catch (IOException e) {
            throw LogException.of("log " + state.id + ": deleting a damaged producer snapshot", e);
        }
    }

    private static CompletableFuture<Outcome> done(Outcome outcome) {
        return CompletableFuture.completedFuture(outcome);
    }
}
