// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.varve.record.BatchHeader;
import io.varve.storage.BatchVisitor;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.LogSettings;
import io.varve.storage.ReadCache;
import io.varve.storage.file.StoreFile;
import io.varve.storage.segment.repair.DamageVerifier;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Reads batches from segment files, concurrently with every other operation on the log. This is safe because a segment only grows at its
 * end, a deleted segment stays readable until its last reader releases it, and a read that races with a truncation is retried.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ColdReads {
    private static final int ATTEMPTS = 3;
    /** A read proceeds in steps of at least this size. */
    private static final int STEP_BYTES = 128 << 10;

    private final LogState state;
    private final DamageVerifier verifier;
    private final BatchFinder finder;
    private final ReadSharing sharing = new ReadSharing();

    ColdReads(LogState state, LogWriter writer) {
        this.state = state;
        verifier = new DamageVerifier(state, writer, this);
        finder = new BatchFinder(state, verifier);
    }

    public DamageVerifier verifier() {
        return verifier;
    }

    public BatchFinder finder() {
        return finder;
    }

    /** A read of one segment. It receives the requested segment, or the one that has replaced it through compaction. */
    public interface SegmentRead<T> {
        T read(Segment segment, StoreFile file) throws IOException;
    }

    public ByteBuf read(long offset, int maxBytes, long endOffsetExclusive, ByteBufAllocator allocator, ReadCache cache)
            throws LogException {
        for (int attempt = 1; ; attempt++) {
            int truncationStamp = state.offsets.truncationStamp();
            try {
                return readOnce(offset, maxBytes, endOffsetExclusive, allocator, cache);
            } catch (LogException e) {
                boolean racedWithTruncation =
                        state.offsets.truncationStamp() != truncationStamp || (truncationStamp & 1) == 1;
                boolean mayBeTransient = e.kind() == Kind.DAMAGED || e.kind() == Kind.IO;
                if (!mayBeTransient || !racedWithTruncation || attempt == ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private ByteBuf readOnce(
            long offset, int maxBytes, long endOffsetExclusive, ByteBufAllocator allocator, ReadCache cache)
            throws LogException {
        state.health.requireReadable();
        int truncationStamp = state.offsets.truncationStamp();
        long written = state.offsets.writtenEnd(); // read before the segments, which are published first
        long end = Math.min(endOffsetExclusive, written);
        if (offset < state.offsets.start() || offset > written) {
            throw new LogException(
                    Kind.OUT_OF_RANGE,
                    "log " + state.id + ": offset " + offset + " is outside the range [" + state.offsets.start() + ", "
                            + written + "]");
        }
        if (offset >= end) {
            return Unpooled.EMPTY_BUFFER;
        }
        return withSegment(segmentOf(offset), (segment, file) -> {
            if (cache.budgetBytes() == 0 || (truncationStamp & 1) == 1) {
                return batches(segment, file, finder.find(segment, file, offset), maxBytes, end, allocator);
            }
            var source = new ReadSharing.Source(segment, truncationStamp);
            sharing.begin(offset);
            try {
                ByteBuf cached = cache.read(source, offset, maxBytes, end, allocator);
                if (cached != null) {
                    sharing.foundSecondReader();
                    return cached;
                }
                HeaderWalk walk = finder.find(segment, file, offset);
                ByteBuf verified = batches(segment, file, walk, maxBytes, end, allocator); // P34
                if (sharing.recordRead(segment, walk.position(), cache.budgetBytes())) {
                    cache.add(source, verified);
                }
                return verified;
            } finally {
                sharing.end(offset);
            }
        });
    }

    private ByteBuf batches(
            Segment segment, StoreFile file, HeaderWalk from, int maxBytes, long end, ByteBufAllocator allocator)
            throws IOException {
        long position = from.position();
        long firstSize = BatchHeader.sizeInBytes(from.header(), from.at());
        if (firstSize > Math.max(state.settings().maxBatchBytes(), LogSettings.DEFAULT.maxBatchBytes())) {
            throw finder.damaged(segment, from.offset(), position, "a batch declares " + firstSize + " bytes");
        }
        int wanted = (int) Math.min(Math.max(firstSize, maxBytes), segment.sizeBytes() - position);
        ByteBuf buffer = allocator.directBuffer(wanted, wanted);
        try {
            ByteBuffer bytes = buffer.nioBuffer(0, wanted);
            int read = extend(file, position, bytes.limit(0), firstSize, wanted);
            EpochChain chain = state.chain();
            long offset = from.offset();
            int at = 0;
            if (read < BatchHeader.SIZE_BYTES) {
                throw finder.damaged(segment, offset, position, "the batch cannot be read");
            }
            while (at + BatchHeader.SIZE_BYTES <= read && offset < segment.endOffset()) {
                long size = (long) bytes.getInt(at + BatchHeader.LENGTH_AT) + BatchHeader.PREFIX_BYTES;
                if (size <= wanted - at) {
                    read = extend(file, position, bytes, at + size, wanted);
                }
                if (at > 0 && size > read - at) {
                    break; // the batch does not fit, or its length is corrupt, which the next read detects
                }
                String problem = BatchVerifier.problem(bytes, at, read - at, Integer.MAX_VALUE, offset, chain);
                if (problem != null) {
                    LogException damage = finder.damaged(segment, offset, position + at, problem);
                    if (at == 0) {
                        throw damage;
                    }
                    break; // H1: the batches before a hole are served.
                }
                if (BatchHeader.nextOffset(bytes, at) > end) {
                    break;
                }
                offset = BatchHeader.nextOffset(bytes, at);
                at += (int) size;
            }
            finder.remember(segment, offset, position + at);
            return buffer.writerIndex(at).retain();
        } finally {
            buffer.release();
        }
    }

    /**
     * Reads on from the buffer's limit until it has the batch that ends at {@code batchEnd} and the next header, and returns the new limit. A
     * large batch that does not fit is thus never read, and each checksum is computed while its batch is in the processor's cache.
     */
    private static int extend(StoreFile file, long position, ByteBuffer bytes, long batchEnd, int wanted)
            throws IOException {
        int read = bytes.limit();
        long needed = Math.min(wanted, batchEnd + BatchHeader.SIZE_BYTES);
        if (needed > read) {
            bytes.limit((int) Math.min(wanted, Math.max(needed, (long) read + STEP_BYTES)));
            read += file.read(bytes.slice(read, bytes.limit() - read), position + read);
            bytes.limit(read);
        }
        return read;
    }

    /** Visits the header of every batch that ends above {@code fromOffset} and at or below {@code endOffset}. */
    void replay(long fromOffset, long endOffset, BatchVisitor visitor) throws LogException {
        state.health.requireReadable();
        long written = state.offsets.writtenEnd();
        long end = Math.min(endOffset, written);
        long next = Math.max(fromOffset, state.offsets.start());
        while (next < end) {
            long from = next;
            next = withSegmentTransient(segmentOf(from), (segment, file) -> {
                HeaderWalk walk = finder.find(segment, file, from);
                while (walk.offset() < Math.min(end, segment.endOffset()) && walk.next()) {
                    long limit = Math.min(written, segment.endOffset());
                    if (walk.nextOffset() > limit) { // otherwise the following batches would be skipped silently
                        throw finder.damaged(
                                segment,
                                walk.offset(),
                                walk.position(),
                                "the batch ends at offset " + walk.nextOffset() + ", but the segment ends at " + limit);
                    }
                    if (walk.nextOffset() > end) {
                        return end;
                    }
                    if (BatchHeader.isControl(walk.header(), walk.at())) { // T17
                        visitor.visit(checkedMarker(segment, walk), 0);
                    } else {
                        visitor.visit(walk.header(), walk.at());
                    }
                    walk.step();
                }
                if (walk.problem() != null) {
                    throw finder.damaged(segment, walk);
                }
                return walk.offset();
            });
        }
    }

    /** Returns the walk's current batch, whole and verified, at index 0. It must be as small as a marker. */
    public ByteBuffer checkedMarker(Segment segment, HeaderWalk walk) throws IOException {
        ByteBuffer batch = walk.smallBatch();
        String problem =
                BatchVerifier.problem(batch, 0, batch.limit(), Integer.MAX_VALUE, walk.offset(), state.chain());
        if (problem != null) {
            throw finder.damaged(segment, walk.offset(), walk.position(), problem);
        }
        return batch;
    }

    <T> T withSegment(Segment segment, SegmentRead<T> reading) throws LogException {
        return withSegment(segment, true, reading);
    }

    /** Reads like {@link #withSegment}, but closes the file afterwards unless another reader has used it recently. */
    public <T> T withSegmentTransient(Segment segment, SegmentRead<T> reading) throws LogException {
        return withSegment(segment, false, reading);
    }

    private <T> T withSegment(Segment segment, boolean keepOpen, SegmentRead<T> reading) throws LogException {
        try {
            for (Segment current = newest(segment); ; current = newest(current)) {
                StoreFile file;
                try {
                    file = keepOpen ? current.acquire() : current.acquireTransient();
                } catch (LogException deleted) {
                    if (current.successor() != null) {
                        continue; // compaction has just replaced it
                    }
                    throw deleted;
                }
                try {
                    return reading.read(current, file);
                } finally {
                    current.release();
                }
            }
        } catch (IOException e) {
            throw LogException.of("log " + state.id + ": read of " + segment.path(), e);
        }
    }

    private static Segment newest(Segment segment) {
        Segment current = segment;
        for (Segment next = current.successor(); next != null; next = current.successor()) {
            current = next;
        }
        return current;
    }

    long estimateBytesFrom(long offset) {
        long bytes = 0;
        List<Segment> all = state.segments().all();
        for (int i = all.size() - 1; i >= 0 && all.get(i).endOffset() > offset; i--) {
            bytes += finder().estimateBytesFrom(all.get(i), offset);
        }
        return bytes;
    }

    public Segment segmentOf(long offset) throws LogException {
        Segments segments = state.segments();
        int index = segments.floorIndex(offset);
        if (index < 0) {
            throw new LogException(
                    Kind.OUT_OF_RANGE, "log " + state.id + ": offset " + offset + " was deleted during the read");
        }
        return segments.all().get(index);
    }
}
