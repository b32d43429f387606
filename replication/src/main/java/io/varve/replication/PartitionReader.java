// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.Unpooled;
import io.varve.record.BatchHeader;
import io.varve.replication.port.ReplicationCounters.Reader;
import io.varve.replication.producer.AbortedRanges;
import io.varve.storage.AbortedRange;
import io.varve.storage.Chunk;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads the committed batches of one partition continuously and in order, from an offset on. Batches in the tail cache are read on the
 * loop. Older ones are read from the files on another thread (a cold read), one read at a time. The position changes only on the loop, so a
 * switch between the two sources neither repeats nor skips a batch.
 *
 * <p>Three limits apply: the consumer's credit, the window of bytes that were delivered but not yet {@link #consumed}, and the listener's
 * {@link ReadListener#permit permit}. Each allows one whole batch as long as it is not exhausted.
 *
 * <p>The public methods are <i>thread-safe</i>. All others are <i>confined to the partition loop</i>.
 */
public final class PartitionReader {
    /** The most that one delivery carries, unless a single batch is larger. */
    static final int DELIVERY_BYTES_MAX = 1 << 20;

    private static final int CHUNKS_MAX = 256; // components of one delivery

    private final ReadSource source;
    private final ReadRequest request;
    private final ReadListener listener;
    private final IntPredicate canFollowerServe;
    private final ReaderPace pace;
    private final AtomicLong grantedBytes;
    private final AtomicLong consumedBytes = new AtomicLong();
    private final List<Chunk> gathered = new ArrayList<>();
    // The loop sets this before it checks the two counters a last time, and a thread that raises a counter reads it
    // afterwards. At least one of them sees the other's write, so no wake-up is lost.
    private volatile boolean starved;
    private volatile boolean closed; // read by the loop, set by any thread
    private long position;
    private long deliveredBytes;
    private boolean announced;
    private boolean epochChecked; // whether the consumer's last read epoch was checked against the log
    private boolean ended;
    private boolean reading; // whether a cold read, or the pause before one, is in progress
    private boolean paused; // The last read was not permitted, or its permit is still pending.
    private long readStartNanos;

    PartitionReader(ReadSource source, ReadRequest request, ReadListener listener) {
        this.source = source;
        this.request = request;
        this.listener = listener;
        this.pace = new ReaderPace(source.runtime().backlog().pace());
        this.canFollowerServe = node -> source.canFollowerServe(node, position);
        this.grantedBytes = new AtomicLong(request.creditBytes());
        this.position = request.offset();
    }

    /** Allows the reader to deliver {@code bytes} more, which must be at least 1. */
    public void addCredit(long bytes) {
        if (bytes < 1) {
            throw new IllegalArgumentException("the credit is " + bytes + " bytes, but it must be at least 1");
        }
        grantedBytes.accumulateAndGet(bytes, PartitionReader::plusSaturated);
        wakeIfStarved();
    }

    /** Reports that the receiver has sent or released this many delivered bytes, which reopens the window. */
    public void consumed(long bytes) {
        consumedBytes.addAndGet(bytes);
        wakeIfStarved();
    }

    /** Lets a reader whose read was not permitted ask again. */
    public void resume() {
        source.loop().post(() -> {
            paused = false;
            pumpGuarded();
        });
    }

    /** Closes the reader without notifying the listener. A delivery in flight may still arrive. Idempotent. */
    public void close() {
        closed = true;
        source.loop().post(() -> source.remove(this));
    }

    private void wakeIfStarved() {
        if (starved) {
            starved = false;
            source.loop().post(this::pumpGuarded);
        }
    }

    private static long plusSaturated(long a, long b) {
        long sum = a + b;
        return sum < 0 ? Long.MAX_VALUE : sum;
    }

    private void pumpGuarded() {
        try {
            pump();
        } catch (Throwable t) {
            source.failed(t);
        }
    }

    /** Delivers batches until it reaches a limit or the visible end of the log, or starts a cold read. */
    void pump() {
        source.loop().assertInLoop();
        while (!closed && !ended && !reading) {
            OffsetAnswer.Refused refused = source.whyNotReadable(request.leaderEpoch(), request.allowsFollower());
            // Committed records are safe to serve from a deposed leader (I11). A reader that needs more must look for a
            // newer leader.
            if (refused == null
                    && source.isLeader()
                    && (position >= visibleEnd() || request.lastReadEpoch() > source.leaderEpoch())) {
                refused = source.whyEndUnknown();
            }
            if (refused == null && isTruncated()) {
                return;
            }
            if (refused == null) {
                refused = outOfRange();
            }
            if (refused != null) {
                end(refused.reason(), refused.message());
                return;
            }
            if (isRedirected()) {
                return;
            }
            if (paused || position >= visibleEnd()) {
                // P17, P18: a reader between the high watermark and the log end offset waits too.
                announce();
                return;
            }
            long room = roomBytes();
            if (room > 0) {
                deliverUpTo((int) Math.min(room, DELIVERY_BYTES_MAX));
                continue;
            }
            starved = true;
            if (roomBytes() <= 0) {
                return;
            }
            starved = false;
        }
    }

    /** Whether the listener has sent its consumer to a follower; then the reader has ended (P56). */
    private boolean isRedirected() {
        int follower = source.isLeader() ? listener.redirect(position, canFollowerServe) : 0;
        if (follower != 0) {
            ended = true;
            source.remove(this);
            source.redirectedTo(follower);
        }
        return follower != 0;
    }

    /** P55: a follower's log may differ from the leader's at both ends, so it never gives an answer that would move or stop a consumer. */
    private void deferToLeader() {
        end(
                RejectReason.NOT_LEADER_OR_FOLLOWER,
                "partition " + source.name() + ": this follower cannot serve offset " + position);
    }

    private long visibleEnd() {
        return request.isolation() == ReadIsolation.COMMITTED
                ? source.lastStableOffset()
                : source.highWatermark(); // T16
    }

    /**
     * Returns whether this log diverges from what the consumer has read, as after an unclean election; the reader has then ended (P32). One
     * check is enough, because a truncation ends all readers.
     */
    private boolean isTruncated() {
        int epoch = request.lastReadEpoch();
        if (epochChecked || epoch == 0) {
            return false;
        }
        epochChecked = true;
        PartitionLog log = source.log();
        long start = log.logStartOffset();
        boolean same = position <= start || (position <= log.stagedEndOffset() && log.epochAt(position - 1) == epoch);
        if (same) {
            return false;
        }
        if (!source.isLeader()) {
            deferToLeader();
            return true;
        }
        long end = Math.max(start, Math.min(position, endOfEpoch(log, epoch)));
        ended = true;
        source.remove(this);
        listener.onTruncated(
                end,
                "partition " + source.name() + ": the record read before offset " + position + " had leader epoch "
                        + epoch + ", which ends at offset " + end
                        + " on this leader: the records read from there on were truncated");
        return true;
    }

    /** Returns the offset at which the records of this epoch and of older ones end. */
    private static long endOfEpoch(PartitionLog log, int epoch) {
        for (EpochEntry entry : log.epochChain()) {
            if (entry.leaderEpoch() > epoch) {
                return entry.startOffset();
            }
        }
        return log.stagedEndOffset();
    }

    private OffsetAnswer.@Nullable Refused outOfRange() {
        long start = source.log().logStartOffset();
        long end = source.log().stagedEndOffset();
        if (position >= start && position <= end) {
            return null;
        }
        return new OffsetAnswer.Refused(
                source.isLeader() ? RejectReason.OFFSET_OUT_OF_RANGE : RejectReason.NOT_LEADER_OR_FOLLOWER, // P55
                "partition " + source.name() + ": offset " + position + " is outside the range " + start + " to "
                        + end);
    }

    private long roomBytes() {
        long credit = grantedBytes.get() - deliveredBytes;
        long window = request.windowBytes() - (deliveredBytes - consumedBytes.get());
        return Math.min(credit, window);
    }

    /** Sends the first delivery, with only the offsets, if there are no records to read yet. */
    private void announce() {
        if (!announced) {
            announced = true;
            listener.onDelivery(delivery(Unpooled.EMPTY_BUFFER, List.of(), 0));
        }
    }

    private void deliverUpTo(int wantedBytes) {
        long visibleEnd = visibleEnd();
        AbortedRanges.View ranges = request.isolation() == ReadIsolation.COMMITTED
                ? source.aborted().view()
                : null;
        // The tail can still have aborted batches that compaction removed from the files, and whose ranges were
        // dropped.
        Chunk first = ranges == null || ranges.isInMemoryFrom(position)
                ? source.tail().find(position)
                : null;
        if (first == null || first.endOffset() > visibleEnd) {
            if (!pausesForPace()) {
                readCold(wantedBytes, visibleEnd, ranges);
            }
            return;
        }
        pace.caughtUp();
        int maxBytes = listener.permit(wantedBytes);
        if (maxBytes == 0) {
            paused = true;
            return;
        }
        long end = position;
        int bytes = 0;
        for (Chunk chunk = first;
                chunk != null
                        && chunk.endOffset() <= visibleEnd
                        && gathered.size() < CHUNKS_MAX
                        && (gathered.isEmpty() || bytes + chunk.sizeBytes() <= maxBytes);
                chunk = source.tail().find(end)) {
            gathered.add(chunk);
            bytes += chunk.sizeBytes();
            end = chunk.endOffset();
        }
        ByteBuf batches = share();
        listener.onRead(batches.capacity());
        List<AbortedRange> aborted =
                ranges == null ? List.of() : AbortedIndex.amongRecent(batches, position, end, ranges);
        position = end;
        deliver(batches, aborted, 0);
    }

    /** Returns one buffer that shares the memory of the gathered chunks. */
    private ByteBuf share() {
        try {
            if (gathered.size() == 1) {
                return gathered.get(0).buffer().retainedSlice();
            }
            CompositeByteBuf all = source.runtime().allocator().compositeDirectBuffer(gathered.size());
            for (Chunk chunk : gathered) {
                all.addComponent(true, chunk.buffer().retainedSlice());
            }
            return all;
        } finally {
            gathered.clear();
        }
    }

    private void deliver(ByteBuf batches, List<AbortedRange> aborted, long readNanos) {
        announced = true;
        deliveredBytes += batches.readableBytes();
        listener.onDelivery(delivery(batches, aborted, readNanos));
    }

    private Delivery delivery(ByteBuf batches, List<AbortedRange> aborted, long readNanos) {
        return new Delivery(
                batches,
                position,
                source.highWatermark(),
                source.log().logStartOffset(),
                source.leaderEpoch(),
                readNanos,
                source.lastStableOffset(),
                aborted);
    }

    /** The pause comes before the listener's permit, so the reader holds no memory and no turn of its connection meanwhile. */
    private boolean pausesForPace() {
        long nanos = pace.takePauseNanos(source.loop().nowNanos());
        if (nanos > 0) {
            reading = true;
            source.loop().schedule(nanos, () -> {
                reading = false;
                pumpGuarded();
            });
        }
        return nanos > 0;
    }

    private void readCold(int wantedBytes, long visibleEnd, AbortedRanges.@Nullable View ranges) {
        reading = true;
        paused = true; // Set in advance, so that a resume that overtakes the refusal is not lost.
        readStartNanos = System.nanoTime();
        long from = position;
        BacklogReads backlog = source.runtime().backlog();
        Executor threads = listener.isUrgent() ? source.runtime().coldReads() : backlog.threads();
        threads.execute(() -> {
            ByteBuf batches = null;
            List<AbortedRange> aborted = List.of();
            Throwable failure = null;
            try {
                int maxBytes = closed ? 0 : listener.permit(wantedBytes);
                if (maxBytes > 0) {
                    int rebuilds = source.aborted().rebuilds();
                    batches = source.log()
                            .read(from, maxBytes, visibleEnd, source.runtime().allocator(), backlog.cache());
                    if (ranges != null) {
                        long end = endOffsetOf(batches);
                        aborted = source.aborted().among(batches, from, end, ranges);
                        if (source.aborted().rebuilds() != rebuilds) { // I33: the ranges cover what is in the log now.
                            ByteBuf stale = batches;
                            batches = readAgain(from, end, maxBytes);
                            stale.release();
                        }
                    }
                    listener.onRead(batches.capacity());
                    source.loop().push().counters().missedTail(Reader.CONSUMER, batches.readableBytes());
                }
            } catch (Throwable t) {
                failure = t;
                if (batches != null) {
                    batches.release();
                    batches = null;
                }
            }
            ByteBuf read = batches;
            List<AbortedRange> found = aborted;
            Throwable cause = failure;
            source.loop().post(() -> finishColdGuarded(read, found, cause));
        });
    }

    /** Reads the batches that begin below {@code end}. Only an empty batch that compaction has made can reach beyond it. */
    private ByteBuf readAgain(long from, long end, int maxBytes) throws LogException {
        ByteBuf batches = source.log()
                .read(from, maxBytes, Long.MAX_VALUE, source.runtime().allocator());
        ByteBuffer bytes = batches.nioBuffer();
        int at = 0;
        while (at < bytes.limit() && BatchHeader.baseOffset(bytes, at) < end) {
            at += BatchHeader.sizeInBytes(bytes, at);
        }
        return batches.writerIndex(batches.readerIndex() + at);
    }

    private void finishColdGuarded(@Nullable ByteBuf batches, List<AbortedRange> aborted, @Nullable Throwable failure) {
        try {
            finishCold(batches, aborted, failure);
        } catch (Throwable t) {
            source.failed(t);
        }
    }

    private void finishCold(@Nullable ByteBuf batches, List<AbortedRange> aborted, @Nullable Throwable failure) {
        reading = false;
        if (closed || ended || batches == null) {
            if (batches != null) {
                batches.release();
            } else if (failure != null && !closed && !ended) {
                endByColdFailure(failure);
            } else {
                pump();
            }
            return;
        }
        long end = endOffsetOf(batches);
        if (end <= position) {
            batches.release();
            if (!source.isLeader()) { // After a restart, its high watermark can lie inside a compacted batch.
                deferToLeader();
                return;
            }
            throw new InvariantException("partition " + source.name() + ": a read at " + position
                    + " below the high watermark ended at " + end);
        }
        position = end;
        paused = false;
        if (!listener.isUrgent()) {
            pace.read(batches.readableBytes(), visibleEnd() - end, source.loop().nowNanos());
        }
        deliver(batches, aborted, System.nanoTime() - readStartNanos);
        pump();
    }

    private void endByColdFailure(Throwable failure) {
        if (!source.isLeader()) {
            deferToLeader();
            return;
        }
        if (!(failure instanceof LogException storage)) {
            end(RejectReason.UNKNOWN_SERVER_ERROR, "partition " + source.name() + ": a read failed: " + failure);
            return;
        }
        switch (storage.kind()) {
            // Retention has deleted the records meanwhile.
            case OUT_OF_RANGE -> end(RejectReason.OFFSET_OUT_OF_RANGE, message(storage));
            case DAMAGED -> end(source.damagedReason(), message(storage)); // P34: damaged data is never sent.
            case CLOSED -> end(RejectReason.NOT_LEADER_OR_FOLLOWER, message(storage));
            default -> end(RejectReason.KAFKA_STORAGE_ERROR, message(storage));
        }
    }

    private String message(LogException cause) {
        return "partition " + source.name() + ": " + cause.getMessage();
    }

    private static long endOffsetOf(ByteBuf batches) {
        ByteBuffer bytes = batches.nioBuffer();
        long end = Long.MIN_VALUE;
        for (int at = 0; at < bytes.limit(); at += BatchHeader.sizeInBytes(bytes, at)) {
            end = BatchHeader.nextOffset(bytes, at);
        }
        return end;
    }

    /** Ends the reader, and tells the listener why. */
    void end(RejectReason reason, String message) {
        if (!ended && !closed) {
            ended = true;
            source.remove(this);
            listener.onEnd(reason, message);
        }
    }
}
