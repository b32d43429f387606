// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.port.ReplicaLog;
import io.varve.replication.port.ReplicationCounters.Reader;
import io.varve.replication.protocol.CatchUpPace;
import io.varve.replication.protocol.LeaderPosition;
import io.varve.replication.protocol.PeerStream;
import io.varve.replication.protocol.ReplicaMessage.Append;
import io.varve.replication.protocol.ReplicaMessage.ArrivalTimes;
import io.varve.replication.protocol.ReplicaMessage.Commit;
import io.varve.storage.Arrivals;
import io.varve.storage.Chunk;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sends one follower what it lacks, as far as its window and its credit (P58) allow: from the tail cache, before the batches are written (P14), or
 * else from the disk, one read at a time. A follower outside the ISR that needs the disk moves to the catch-up stream, so that it does not delay the
 * ISR members, and returns to the data stream when it has caught up or joined the ISR.
 *
 * <p>Owns the chunks that a read handed over until they are sent. <i>Confined to the partition loop.</i>
 */
final class Pusher {
    private static final int CHUNKS_MAX = 256; // per append
    private static final int THROTTLED_APPENDS_PER_SECOND = 4;

    /**
     * A new high watermark that no append carries is sent at the next multiple of this interval, so that those of all partitions share a frame. Only a
     * follower's consumers need it sooner.
     */
    private static final long COMMIT_INTERVAL_NANOS = 100_000_000;

    /** A follower retries a checkpoint that its disk refused only when it gets an event. */
    private static final long TRIM_RETRY_NANOS = 1_000_000_000L;

    private final FollowerSession follower;
    private final LedEpoch epoch;
    private final PushCredit credit;
    private final InFlight inFlight = new InFlight();
    private final CatchUpSpeed speed = new CatchUpSpeed();
    private CatchUpPace catchUpPace = CatchUpPace.RETURNING;
    private boolean mayHoldSlot; // It may have a slot in CatchUps, unless that has expired.
    private List<Chunk> fromDisk = List.of();
    private @Nullable CatchUpRead reading;
    private int reservedBytes; // charged to the throttle for the latest read
    private long readBytes; // of the read in progress, or of its result
    private long nextOffset;
    private int prevEpoch; // the epoch of the record before nextOffset
    private long sentHighWatermark; // the follower's high watermark once all sent messages have arrived
    private long sentLogStart;
    private long trimOffset; // the log start offset that the follower must store (P45)
    private long sentTrimOffset;
    private long sentTrimNanos;
    private int sentAdoptions; // -1 until the session has carried the arrival times
    private boolean isCommitDue;
    private long commitDueSinceNanos;

    Pusher(FollowerSession follower, LedEpoch epoch) {
        this.follower = follower;
        this.epoch = epoch;
        this.credit = new PushCredit(epoch, follower.node);
    }

    /** Sets the follower's priority and rate limit. */
    void pace(CatchUpPace now) {
        if (now.kind() != catchUpPace.kind()) {
            releaseSlot(); // Each kind has its own slots.
            if (follower.stream() == PeerStream.DATA) {
                speed.clear();
            }
        }
        catchUpPace = now;
    }

    void requireStart(long offset) {
        trimOffset = offset;
    }

    private void releaseSlot() {
        if (mayHoldSlot) {
            mayHoldSlot = false;
            epoch.port.push().catchUps().leave(this);
        }
    }

    /** Releases everything that the ended session holds. */
    void reset() {
        inFlight.clear();
        dropRead();
    }

    /** Releases what only further appends would need. */
    private void dropRead() {
        releaseSlot();
        reading = null;
        fromDisk.forEach(Chunk::release);
        fromDisk = List.of();
        readBytes = 0;
        credit.settle(inFlight.bytes());
    }

    /** Starts to stream at {@code offset}. The follower's record before that offset has the epoch {@code epochBefore}. */
    void startAt(long offset, int epochBefore) {
        nextOffset = offset;
        prevEpoch = epochBefore;
        sentHighWatermark = 0;
        sentLogStart = epoch.log.logStartOffset(); // The Open message carried it.
        sentTrimOffset = 0;
        sentAdoptions = -1;
        isCommitDue = false;
    }

    void acknowledged(long writtenEndOffset, long nowNanos) {
        long before = inFlight.bytes();
        inFlight.acknowledged(writtenEndOffset);
        if ((follower.stream() == PeerStream.CATCH_UP || isThrottled()) && inFlight.bytes() < before) {
            speed.add(before - inFlight.bytes(), epoch.log.stagedEndOffset() - writtenEndOffset, nowNanos);
        }
    }

    void push(long nowNanos) {
        if (sentAdoptions != epoch.log.adoptions()
                && follower.isStreaming()
                && epoch.members().allowsArrivals()) {
            sendArrivals();
        }
        while (follower.isStreaming() && hasRoom()) {
            if (!pushNext(nowNanos)) {
                break;
            }
        }
        credit.settle(inFlight.bytes() + readBytes);
        if (credit.isWaiting()) {
            follower.pace.awaitsFlush(nowNanos); // A stalled follower returns no credit.
        }
        if (follower.isStreaming()) {
            sendCommitIfDue(nowNanos);
        }
    }

    /** K13: otherwise the records that the follower copies would start their ages again. */
    private void sendArrivals() {
        sentAdoptions = epoch.log.adoptions();
        Arrivals arrivals = epoch.log.arrivals();
        if (arrivals.endOffset() > 0) {
            epoch.port.send(
                    follower.node,
                    follower.stream(),
                    new ArrivalTimes(epoch.partition, epoch.leaderEpoch, follower.session(), arrivals));
        }
    }

    /** Sends a follower with a full disk only the high watermark, the log start offset and trims (H14). */
    void pushOffsets(long nowNanos) {
        dropRead();
        sendCommitIfDue(nowNanos);
    }

    /** Returns whether a Commit message is due even if nothing else happens. */
    boolean isCommitDue() {
        return isCommitDue && follower.isStreaming();
    }

    /** Whether only other partitions can end this session's wait, by returning credit. */
    boolean waitsForOthers() {
        return credit.isWaiting() && inFlight.isEmpty();
    }

    private boolean hasRoom() {
        return inFlight.isEmpty() || inFlight.bytes() < follower.windowBytes();
    }

    /** Returns whether it sent an append. */
    private boolean pushNext(long nowNanos) {
        if (!fromDisk.isEmpty()) {
            return pushFromDisk(nowNanos);
        }
        if (reading != null) {
            return false;
        }
        boolean isAllSent = nextOffset >= epoch.log.stagedEndOffset();
        Chunk first = isAllSent ? null : epoch.log.tail(nextOffset);
        boolean isOnData = follower.stream() == PeerStream.DATA;
        // A follower that moved at the edge of the tail cache would lose that edge during the handshake.
        if (isAllSent || (first != null && !isOnData && isInSync())) {
            releaseSlot();
            if (!isOnData && inFlight.isEmpty()) {
                speed.clear();
                follower.move(PeerStream.DATA, nowNanos);
            }
        } else if (first != null) {
            return pushFromTail(first, nowNanos);
        } else if (isOnData && !isInSync()) {
            releaseSlot();
            if (nextOffset < epoch.log.writtenEndOffset() && inFlight.isEmpty()) {
                follower.move(PeerStream.CATCH_UP, nowNanos);
            }
        } else if (nextOffset < epoch.log.writtenEndOffset() && mayRead(nowNanos)) {
            read(nowNanos);
        }
        return false;
    }

    private boolean isInSync() {
        return catchUpPace.kind() == CatchUpPace.Kind.IN_SYNC;
    }

    private boolean pushFromTail(Chunk first, long nowNanos) {
        if (!isThrottled()) {
            releaseSlot();
        } else if (!mayRead(nowNanos)) { // P43: the limit also holds for records that are still in memory
            return false;
        }
        long roomBytes = credit.acquire(true, first.sizeBytes(), roomBytes());
        if (roomBytes == 0) {
            return false;
        }
        List<Chunk> chunks = new ArrayList<>();
        long bytes = 0;
        for (Chunk chunk = first;
                chunk != null && chunks.size() < CHUNKS_MAX && bytes + chunk.sizeBytes() <= roomBytes;
                chunk = epoch.log.tail(chunk.endOffset())) {
            chunks.add(chunk.retain());
            bytes += chunk.sizeBytes();
        }
        send(chunks, (int) bytes, true, nowNanos);
        charge((int) bytes, nowNanos);
        return true;
    }

    private void read(long nowNanos) {
        long roomBytes = roomBytes();
        long maxBytes = Math.max(roomBytes, epoch.maxBatchBytes); // A read returns at least one whole batch.
        readBytes = credit.acquire(isInSync(), maxBytes, maxBytes);
        if (readBytes == 0) {
            return;
        }
        reading = new CatchUpRead(nowNanos);
        // Charged before the read, or every partition would start one within the same allowance.
        reservedBytes = isThrottled() ? (int) roomBytes : 0;
        charge(reservedBytes, nowNanos);
        // The log start offset may lie inside the batch that the follower needs next.
        epoch.read(Math.max(nextOffset, epoch.log.logStartOffset()), (int) roomBytes, reading);
    }

    private boolean pushFromDisk(long nowNanos) {
        if (follower.hasMissedTombstones(nextOffset)) {
            follower.restart(nowNanos, 0); // The new session resets the follower's log.
            return false;
        }
        List<Chunk> chunks = fromDisk;
        fromDisk = List.of();
        readBytes = 0;
        int bytes = 0;
        for (Chunk chunk : chunks) {
            bytes += chunk.sizeBytes();
        }
        epoch.port.push().counters().missedTail(isInSync() ? Reader.ISR_FOLLOWER : Reader.OTHER_FOLLOWER, bytes);
        send(chunks, bytes, false, nowNanos);
        charge(bytes - reservedBytes, nowNanos);
        return true;
    }

    private boolean mayRead(long nowNanos) {
        mayHoldSlot = true;
        boolean isJoining = catchUpPace.bytesPerSecond() > 0 && !isThrottled();
        return epoch.port.push().catchUps().mayRead(this, isJoining ? CatchUpPace.IN_SYNC : catchUpPace, nowNanos);
    }

    /** The limit ends when the leader proposes the follower for the ISR, because commits wait for it from then on (P22). */
    private boolean isThrottled() {
        return catchUpPace.bytesPerSecond() > 0 && !epoch.acks.counts(follower.node);
    }

    private void charge(int bytes, long nowNanos) {
        if (isThrottled()) {
            epoch.port.push().catchUps().sent(bytes, catchUpPace, nowNanos);
        }
    }

    private long roomBytes() {
        long room = Math.min(epoch.bounds.appendBytesMax(), follower.windowBytes() - inFlight.bytes());
        return Math.max(
                1, isThrottled() ? Math.min(room, catchUpPace.bytesPerSecond() / THROTTLED_APPENDS_PER_SECOND) : room);
    }

    private void send(List<Chunk> chunks, int bytes, boolean areCached, long nowNanos) {
        Chunk last = chunks.get(chunks.size() - 1);
        long base = chunks.get(0).baseOffset();
        int before = base == nextOffset ? prevEpoch : epoch.epochBefore(base);
        long leaderEnd = epoch.log.stagedEndOffset();
        long highWatermark = epoch.acks.highWatermark();
        nextOffset = last.endOffset();
        prevEpoch = last.leaderEpoch();
        inFlight.sent(nextOffset, bytes);
        follower.pace.sent(leaderEnd, nowNanos);
        sentHighWatermark = Math.max(sentHighWatermark, Math.min(highWatermark, nextOffset));
        sentLogStart = epoch.log.logStartOffset();
        epoch.port.send(
                follower.node,
                follower.stream(),
                new Append(
                        epoch.partition,
                        epoch.leaderEpoch,
                        follower.session(),
                        base,
                        before,
                        chunks,
                        new LeaderPosition(highWatermark, sentLogStart, leaderEnd, horizonFor(chunks, areCached))));
    }

    /**
     * X10: compaction raises the log's horizon before it removes a tombstone, so a value that is read after the batches covers them. A cached batch
     * may not be written yet, but it still has the horizon with which it was staged.
     */
    private long horizonFor(List<Chunk> chunks, boolean areCached) {
        long horizon = -1;
        for (int i = 0; i < chunks.size(); i++) {
            Chunk chunk = chunks.get(i);
            if (chunk.isSparse()) {
                horizon = Math.max(horizon, areCached ? chunk.tombstoneHorizon() : epoch.log.tombstoneHorizon());
            }
        }
        return horizon >= 0 ? horizon : LeaderPosition.HORIZON_NOT_SENT;
    }

    /**
     * Sends a Commit if no append has carried the new high watermark for a while, or if the log start offset has moved. A follower adopts
     * the high watermark only as far as it has records (P16), so it gets the value again when it has more.
     */
    private void sendCommitIfDue(long nowNanos) {
        long highWatermark = epoch.acks.highWatermark();
        long effective = Math.min(highWatermark, epoch.acks.writtenEndOffset(follower.node));
        long logStart = epoch.log.logStartOffset();
        long trim = follower.durableStartOffset() < trimOffset ? trimOffset : 0;
        boolean trimDue = trim > sentTrimOffset || (trim > 0 && nowNanos - sentTrimNanos >= TRIM_RETRY_NANOS);
        boolean startMoved = logStart > sentLogStart || trimDue;
        if (effective <= sentHighWatermark && !startMoved) {
            isCommitDue = false;
            return;
        }
        if (!isCommitDue) {
            isCommitDue = true;
            commitDueSinceNanos = nowNanos;
        }
        // Consumers that read from this follower see nothing new until it has the high watermark (P56).
        boolean isAwaited = epoch.port.hasConsumers(follower.node);
        boolean isTime = Math.floorDiv(nowNanos, COMMIT_INTERVAL_NANOS)
                != Math.floorDiv(commitDueSinceNanos, COMMIT_INTERVAL_NANOS);
        if (startMoved || isAwaited || isTime) {
            isCommitDue = false;
            sentHighWatermark = Math.max(effective, sentHighWatermark);
            sentLogStart = logStart;
            sentTrimOffset = trim;
            sentTrimNanos = nowNanos;
            epoch.port.send(
                    follower.node,
                    PeerStream.CONTROL,
                    new Commit(epoch.partition, epoch.leaderEpoch, follower.session(), highWatermark, logStart, trim));
        }
    }

    long nextOffset() {
        return nextOffset;
    }

    FollowerView.@Nullable CatchUp catchUp() {
        return speed.view();
    }

    long inFlightBytes() {
        return inFlight.bytes();
    }

    /** Compaction may have merged empty batches across the follower's log end offset. The follower then gets the rest of that batch. */
    private List<Chunk> startingAtNextOffset(List<Chunk> chunks) {
        Chunk first = chunks.get(0);
        if (first.baseOffset() == nextOffset || first.recordCount() > 0 || first.producerId() >= 0) {
            return List.copyOf(chunks);
        }
        List<Chunk> shortened = new ArrayList<>(chunks);
        shortened.set(0, Chunk.restOfEmpty(first, nextOffset));
        first.release();
        return shortened;
    }

    /** Receives the result of a read. A result that arrives after its session has ended is released. */
    private final class CatchUpRead implements ReplicaLog.ReadCompletion {
        private final long requestedNanos;

        CatchUpRead(long requestedNanos) {
            this.requestedNanos = requestedNanos;
        }

        @Override
        public void read(List<Chunk> chunks) {
            boolean isCurrent = reading == this;
            // A read returns nothing if the log start offset has reached the end of the log.
            long firstOffset = chunks.isEmpty()
                    ? epoch.log.logStartOffset()
                    : chunks.get(0).baseOffset();
            boolean hasGap = isCurrent && firstOffset > nextOffset;
            boolean isUsable = isCurrent
                    && !chunks.isEmpty()
                    && chunks.get(0).baseOffset() <= nextOffset
                    && chunks.get(chunks.size() - 1).endOffset() > nextOffset;
            if (isCurrent) {
                reading = null;
            }
            if (isUsable) {
                fromDisk = startingAtNextOffset(chunks);
            } else {
                chunks.forEach(Chunk::release);
                readBytes = isCurrent ? 0 : readBytes;
            }
            if (hasGap) { // Retention has deleted the records in between.
                follower.readFailed(requestedNanos);
            }
        }

        @Override
        public void failed() {
            if (reading == this) {
                reading = null;
                follower.readFailed(requestedNanos);
            }
        }
    }
}
