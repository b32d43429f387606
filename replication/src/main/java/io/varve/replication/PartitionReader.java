// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.Unpooled;
import io.varve.replication.port.ReplicationCounters.Reader;
import io.varve.replication.producer.AbortedRanges;
import io.varve.storage.AbortedRange;
import io.varve.storage.Chunk;
import io.varve.storage.LogException;
import io.varve.storage.ReadCache;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads the committed batches of one partition continuously and in order, from an offset on. Batches in the tail cache are read on the
 * loop. Older ones are read from the files or the object store on another thread (a cold read), one read at a time. The position changes only
 * on the loop, so a switch between the sources neither repeats nor skips a batch.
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

    /** A reader that has waited this long for the object store lets other readers go first, and reports the partition's offsets. */
    private static final long STORE_WAIT_NANOS = 100_000_000;

    private final Readers source;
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
    private long announcedOffsets = -1; // their sum, which changes with any of them because none decreases
    private boolean epochChecked; // whether the consumer's last read epoch was checked against the log
    private boolean ended;
    private boolean reading; // whether a cold read, or the pause before one, is in progress
    private boolean paused; // The last read was not permitted, or its permit is still pending.
    private boolean wasRemote; // whether the last cold read was from the object store
    private long readStartNanos;

    PartitionReader(Readers source, ReadRequest request, ReadListener listener) {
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
        boolean isLocal = position >= source.log().localStartOffset(); // O10: followers serve no remote records.
        int follower = isLocal && source.isLeader() ? listener.redirect(position, canFollowerServe) : 0;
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
        // A committed reader stops before the first transaction that may still be aborted (T16).
        return request.isolation() == ReadIsolation.COMMITTED ? source.lastStableOffset() : source.highWatermark();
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
        OffsetAnswer divergence = source.tiers().divergence(position, epoch);
        if (divergence == null) {
            return false;
        }
        if (!source.isLeader()) {
            deferToLeader();
            return true;
        }
        // Without the manifest, the reader must retry, and not be told that the log was truncated (O9).
        if (divergence instanceof OffsetAnswer.Refused unknown) {
            end(unknown.reason(), unknown.message());
            return true;
        }
        long end = ((OffsetAnswer.Found) divergence).offset();
        ended = true;
        source.remove(this);
        listener.onTruncated(
                end,
                source.tiers().epochBefore(end),
                "partition " + source.name() + ": the record read before offset " + position + " had leader epoch "
                        + epoch + ", which ends at offset " + end
                        + " on this leader: the records read from there on were truncated");
        return true;
    }

    private OffsetAnswer.@Nullable Refused outOfRange() {
        // Only the leader reads from the store, so a follower's log begins at its local start (O9).
        long start = source.isLeader()
                ? source.tiers().logStartOffset()
                : source.log().localStartOffset();
        long end = source.log().stagedEndOffset();
        if (position >= start && position <= end) {
            return null;
        }
        // A follower may just be behind, so it sends the reader to the leader instead of resetting it (P55).
        return new OffsetAnswer.Refused(
                source.isLeader() ? RejectReason.OFFSET_OUT_OF_RANGE : RejectReason.NOT_LEADER_OR_FOLLOWER,
                "partition " + source.name() + ": offset " + position + " is outside the range " + start + " to "
                        + end);
    }

    private long roomBytes() {
        long credit = grantedBytes.get() - deliveredBytes;
        long window = request.windowBytes() - (deliveredBytes - consumedBytes.get());
        return Math.min(credit, window);
    }

    /** Sends the first delivery, with only the offsets, if there are no records to read yet. Later it reports their changes. */
    private void announce() {
        long start = source.tiers().logStartOffset();
        long offsets = source.highWatermark() + source.lastStableOffset() + start;
        if (announcedOffsets == -1) {
            deliver(Unpooled.EMPTY_BUFFER, List.of(), 0);
        } else if (offsets != announcedOffsets) {
            announcedOffsets = offsets;
            listener.onOffsets(source.highWatermark(), source.lastStableOffset(), start);
        }
    }

    private void deliverUpTo(int wantedBytes) {
        if (position < source.log().localStartOffset() && source.isLeader()) {
            OffsetAnswer.Refused unknown = source.tiers().whyStartUnknown();
            // The offset may be in the store, so the reader must retry instead of skipping it (O9).
            if (unknown != null) {
                end(unknown.reason(), unknown.message());
            } else if (!pausesForPace()) {
                readRemote(wantedBytes);
            }
            return;
        }
        long visibleEnd = visibleEnd();
        AbortedRanges.View ranges = request.isolation() == ReadIsolation.COMMITTED
                ? source.aborted().view()
                : null;
        // The tail can still have records that compaction removed from the files: deleted values, and aborted
        // batches whose ranges were dropped.
        boolean isTailCurrent =
                position >= source.log().compactedEndOffset() && (ranges == null || ranges.isInMemoryFrom(position));
        Chunk first = isTailCurrent ? source.tail().find(position) : null;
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
        deliveredBytes += batches.readableBytes();
        Delivery delivery = new Delivery(
                batches,
                position,
                source.highWatermark(),
                source.tiers().logStartOffset(),
                source.leaderEpoch(),
                readNanos,
                source.lastStableOffset(),
                aborted);
        announcedOffsets = delivery.highWatermark() + delivery.lastStableOffset() + delivery.logStartOffset();
        listener.onDelivery(delivery);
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
        beginCold(false);
        long from = position;
        ReadCache cache = source.runtime().backlog().cache();
        threads()
                .execute(() -> runCold(
                        wantedBytes, maxBytes -> ColdRead.ofFiles(source, from, maxBytes, visibleEnd, ranges, cache)));
    }

    /** O10: the permit comes after the block, so a slow store holds no memory of the read budget. */
    private void readRemote(int wantedBytes) {
        long from = position;
        long localStart = source.log().localStartOffset();
        CompletableFuture<RemoteLog.Block> loading = source.tiers().read(from, wasRemote);
        beginCold(true);
        if (!loading.isDone()) {
            source.loop().schedule(STORE_WAIT_NANOS, () -> {
                if (!loading.isDone() && !closed && !ended) {
                    listener.onStoreWait();
                    announce();
                }
            });
        }
        var unused = loading.whenCompleteAsync(
                (block, failure) -> {
                    if (failure != null) {
                        source.loop().post(() -> finishColdGuarded(null, failure));
                        return;
                    }
                    try {
                        runCold(
                                wantedBytes,
                                max -> ColdRead.ofBlock(source, block, from, max, localStart, request.isolation()));
                    } finally {
                        block.release();
                    }
                },
                threads());
    }

    private void beginCold(boolean isRemote) {
        reading = true;
        paused = true; // Set in advance, so that a resume that overtakes the refusal is not lost.
        wasRemote = isRemote;
        readStartNanos = System.nanoTime();
    }

    private Executor threads() {
        return listener.isUrgent()
                ? source.runtime().coldReads()
                : source.runtime().backlog().threads();
    }

    private interface PermittedRead {
        ColdRead upTo(int maxBytes) throws LogException;
    }

    /** Runs on one of the {@link #threads}. */
    private void runCold(int wantedBytes, PermittedRead permitted) {
        ColdRead read = null;
        Throwable failure = null;
        try {
            int maxBytes = closed ? 0 : listener.permit(wantedBytes);
            if (maxBytes > 0) {
                read = permitted.upTo(maxBytes);
                listener.onRead(read.buffer().capacity());
                int bytes = read.buffer().readableBytes();
                source.loop().push().counters().missedTail(Reader.CONSUMER, bytes);
            }
        } catch (Throwable t) {
            failure = t;
            if (read != null) {
                read.release();
                read = null;
            }
        }
        ColdRead result = read;
        Throwable cause = failure;
        source.loop().post(() -> finishColdGuarded(result, cause));
    }

    private void finishColdGuarded(@Nullable ColdRead read, @Nullable Throwable failure) {
        try {
            finishCold(read, failure);
        } catch (Throwable t) {
            source.failed(t);
        }
    }

    private void finishCold(@Nullable ColdRead read, @Nullable Throwable failure) {
        reading = false;
        if (closed || ended || read == null) {
            if (read != null) {
                read.release();
            } else if (failure != null && !closed && !ended) {
                onColdFailure(failure);
            } else {
                pump();
            }
            return;
        }
        ByteBuf batches = read.buffer();
        long end = read.endOffset();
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
        deliver(batches, read.aborted(), System.nanoTime() - readStartNanos);
        pump();
    }

    private void onColdFailure(Throwable failure) {
        if (!source.isLeader()) {
            deferToLeader();
            return;
        }
        Tiers tiers = source.tiers();
        if (wasRemote
                ? position < tiers.logStartOffset()
                : tiers.spansStore() && position < source.log().localStartOffset()) {
            paused = false; // O10: retention has overtaken the read, which continues remotely or is out of range.
            pump();
            return;
        }
        // A missing object is not a deletion, so its error must not make the reader skip records (O9).
        OffsetAnswer.Refused refused = wasRemote ? tiers.refusal(failure) : ColdRead.refusal(source, failure);
        end(refused.reason(), refused.message());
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
