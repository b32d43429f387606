// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.fetch.core;

import io.varve.metadata.image.TopicMode.PauseReason;
import io.varve.mirror.api.Fetched;
import io.varve.record.BatchCopy;
import io.varve.record.BatchHeader;
import io.varve.record.CodecMissingException;
import io.varve.record.InvalidBatchException;
import io.varve.replication.AppendResult;
import io.varve.replication.LeaderState;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.OpenTransactions;
import io.varve.storage.Arrivals;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One attempt of a {@link PartitionCopy}, from a committed local log on. It compares that log's last batch with the source (X11), and then appends what
 * follows. All responses come from one leader of the source, over one connection. <i>Confined to the link's thread.</i>
 */
final class CopyRun {
    private static final long NONE = -1;
    private static final String RECOPY = "; force its promotion, or delete the topic to copy it again";

    /**
     * A high watermark of the source.
     *
     * @param wallMillis when it was asked for
     * @param decidedOffset every transaction that begins below this offset has its marker below the high watermark
     */
    private record Goal(long highWatermark, long wallMillis, long decidedOffset) {}

    private final PartitionCopy partition;
    private final PartitionCopy.Attempt attempt;
    private final FetchCore core;
    private final CopyProgress progress;
    private final @Nullable LastBatch lastBatch;
    private final List<OpenTransactions.Open> openAtFirst;

    private long startOffset;
    private long endOffset; // includes the appends in flight
    private long fetchOffset; // above the end if the source's log start has overtaken it (X12)
    private long sourceStartOffset = NONE;
    private long decidedOffset = NONE;
    private long checkedOffset = NONE; // No local transaction that begins below it is open.
    private @Nullable Goal goal;
    private boolean isComparing = true;
    private boolean hasEqualRecord;
    private boolean isListingOffsets;
    private boolean isTrimming;
    private boolean isCheckingTransactions;
    private long trimAtMillis = Long.MIN_VALUE;
    private long fetchAtMillis = Long.MIN_VALUE;

    // The source has reported this high watermark since that time, and has served nothing below it.
    private long withheldEndOffset = NONE;
    private long withheldSinceMillis;
    private long localOffset = NONE; // The source has withheld it, although it is not in a remote store.

    CopyRun(PartitionCopy partition, LeaderState log, @Nullable LastBatch lastBatch) {
        this.partition = partition;
        this.attempt = partition.attempt();
        this.core = partition.core;
        this.progress = partition.progress;
        this.lastBatch = lastBatch;
        this.openAtFirst = log.openTransactions();
        this.startOffset = log.logStartOffset();
        this.endOffset = log.logEndOffset();
        this.fetchOffset = lastBatch == null ? endOffset : lastBatch.baseOffset; // X11
    }

    long fetchOffset() {
        return fetchOffset;
    }

    long sourceStartOffset() {
        return sourceStartOffset;
    }

    boolean isComparing() {
        return isComparing;
    }

    boolean canFetch(long nowMillis) {
        return !isListingOffsets && nowMillis >= fetchAtMillis;
    }

    void onFetched(Fetched.Partition fetched, long sentWallMillis, boolean hadRoom) {
        if (fetched.highWatermark()
                < endOffset) { // A new leader can report an old high watermark, so this alone proves nothing.
            onOutOfRange();
            return;
        }
        progress.sourceEndOffset = fetched.highWatermark();
        sourceStartOffset = Math.max(sourceStartOffset, fetched.logStartOffset());
        // A header is enough to find a batch unusable.
        boolean hasBatch = fetched.records().remaining() >= BatchHeader.SIZE_BYTES
                || FetchedBatches.hasWholeBatch(fetched.records());
        if (isComparing && !compare(fetched, hasBatch, sentWallMillis, hadRoom)) {
            return;
        }
        long fetchedAt = fetchOffset;
        if (hasBatch) {
            copy(fetched.records());
        }
        if (attempt.isCurrent() && fetchOffset == fetchedAt && isWithheld(fetched, hadRoom)) {
            skipWithheldTail();
        }
        if (attempt.isCurrent()) {
            setGoal(fetched, sentWallMillis);
        }
    }

    /** The source's bounds are believed only directly after fresh metadata, and while nothing has been appended. */
    void onOutOfRange() {
        if (isComparing) {
            isListingOffsets = true;
            core.lookups.listOffsets(attempt);
        } else {
            partition.restart("");
        }
    }

    /** Receives the source's log start and high watermark from ListOffsets, which a leader answers only when it knows its end. */
    void onBounds(long sourceStart, long sourceEnd) {
        progress.sourceEndOffset = sourceEnd;
        sourceStartOffset = Math.max(sourceStartOffset, sourceStart);
        if (sourceEnd < endOffset) { // X11
            partition.pause(
                    PauseReason.DIVERGED,
                    "ends at offset " + endOffset + " here, but at " + sourceEnd
                            + " on the source, which has lost records" + RECOPY);
        } else if (sourceStart > endOffset
                && partition.trimmedOffset
                        < endOffset) { // X12: the kept records can lack their markers and tombstones.
            core.port.trim(partition.log, partition.leaderEpoch, endOffset, ifCurrent(this::onEverythingTrimmed));
        } else if (sourceStart > endOffset && sourceStart == sourceEnd) { // X9
            fetchOffset = sourceStart;
            if (fillTo(sourceStart)) {
                partition.restart("");
            }
        } else {
            isListingOffsets = false;
            if (sourceStart
                    <= fetchOffset) { // The leader has raised its high watermark meanwhile, or contradicts itself.
                fetchAtMillis = core.port.nowMillis() + core.settings.tickMillis();
            }
            fetchOffset = Math.max(fetchOffset, sourceStart);
            partition.fetchAgain();
        }
    }

    private void onEverythingTrimmed(OffsetAnswer answer) {
        if (answer instanceof OffsetAnswer.Found found) {
            partition.trimmedOffset = found.offset();
        }
        partition.restart(answer instanceof OffsetAnswer.Refused refused ? refused.message() : "");
    }

    /** X11. Returns whether the comparison is complete, and copying may continue. */
    private boolean compare(Fetched.Partition fetched, boolean hasBatch, long sentWallMillis, boolean hadRoom) {
        if (lastBatch == null) {
            partition.completeAtMillis =
                    sentWallMillis; // X13: there is no record that could miss a tombstone or a marker.
        } else if (fetchOffset < lastBatch.endOffset) {
            long fetchedAt = fetchOffset;
            if (hasBatch) {
                compareBatches(lastBatch, fetched.records());
            }
            if (!attempt.isCurrent()) {
                return false;
            }
            // An empty response proves nothing, unless the source persists in it.
            if (fetchOffset < lastBatch.endOffset && (fetchOffset > fetchedAt || !isWithheld(fetched, hadRoom))) {
                return false;
            }
        }
        boolean isEqual = lastBatch == null || hasEqualRecord;
        if (!isEqual && endOffset > sourceStartOffset && partition.topic.mode().mustMatch() && !partition.hasMatched) {
            partition.pause( // X14, X23
                    PauseReason.DIVERGED,
                    "cannot be shown to match the source, which no longer has its last records below offset "
                            + endOffset + RECOPY);
            return false;
        }
        if (!isEqual) {
            progress.note = "partition " + partition.name() + " was not compared with the source at offset " + endOffset
                    + ", because the source no longer has the records before it";
        }
        core.port.adopt( // X29: a source that keeps no arrivals deletes by the timestamps.
                partition.log,
                partition.leaderEpoch,
                Objects.requireNonNullElse(
                        fetched.arrivals(), Arrivals.byTimestamps(fetched.highWatermark(), core.port.wallMillis())));
        partition.hasMatched = true;
        isComparing = false;
        withheldEndOffset = NONE;
        fetchOffset = Math.max(fetchOffset, endOffset);
        return true;
    }

    private void compareBatches(LastBatch last, ByteBuffer records) {
        BatchCopy theirs = new BatchCopy(last.baseOffset, core.settings.maxBatchBytes());
        RuntimeException unusable = addAll(theirs, records);
        OptionalLong difference = last.compare(theirs.batches(), () -> hasEqualRecord = true);
        if (difference.isPresent()) {
            diverged(difference.getAsLong());
        } else if (unusable != null && theirs.endOffset() <= fetchOffset) {
            pauseFor(unusable, records, last.baseOffset);
        } else if (theirs.endOffset() > fetchOffset) {
            fetchOffset = Math.min(theirs.endOffset(), endOffset);
            withheldEndOffset = NONE;
        }
    }

    private void copy(ByteBuffer records) {
        boolean isOvertaken = fetchOffset > endOffset;
        BatchCopy copy = new BatchCopy(endOffset, core.settings.maxBatchBytes());
        long gapEnd = isOvertaken ? Math.max(endOffset, FetchedBatches.firstOffset(records, fetchOffset)) : endOffset;
        if (!abortOpenTransactions(copy, gapEnd)) {
            return;
        }
        long afterAborts = copy.endOffset();
        RuntimeException unusable = addAll(copy, records);
        if (copy.endOffset() == afterAborts) { // Otherwise the next fetch begins with the unusable batch.
            if (unusable != null) {
                pauseFor(unusable, records, endOffset);
            }
        } else if (copy.removedOffsets() == 0 || !pauseIfStale()) {
            append(copy, Math.min(gapEnd, fetchOffset));
        }
    }

    private static @Nullable RuntimeException addAll(BatchCopy copy, ByteBuffer records) {
        try {
            copy.addAll(records.duplicate());
            return null;
        } catch (InvalidBatchException | CodecMissingException unusable) {
            return unusable;
        }
    }

    private void pauseFor(RuntimeException unusable, ByteBuffer records, long boundary) {
        if (FetchedBatches.spans(records, boundary)) { // X11: a copy keeps the boundaries of batches.
            diverged(boundary);
        } else { // X14
            partition.pause(
                    PauseReason.UNUSABLE_BATCH,
                    "has reached something that it cannot store (" + unusable.getMessage()
                            + "); correct that, and resume the topic");
        }
    }

    private void diverged(long offset) {
        partition.pause(PauseReason.DIVERGED, "differs from the source at offset " + offset + RECOPY);
    }

    /** X13 */
    private boolean pauseIfStale() {
        long retentionMillis = partition.topic.deleteRetentionMillis();
        long storedMillis = partition.topic.mode().caughtUpMillis();
        if (partition.topic.mode().mustMatch() && lastBatch != null) {
            // X13: after a forced failover, the source took writes long before this topic was demoted.
            storedMillis = Math.min(storedMillis, lastBatch.newestMillis);
        }
        long behindMillis = core.port.wallMillis() - Math.max(partition.completeAtMillis, storedMillis);
        if (behindMillis <= retentionMillis || partition.topic.mode().acceptLoss()) {
            return false;
        }
        partition.pause(
                PauseReason.STALE,
                "may have been behind for " + behindMillis + " ms, and delete.retention.ms is " + retentionMillis
                        + ", so it may have missed tombstones or transaction markers; delete the topic to copy it again,"
                        + " or resume it with --accept-loss");
        return true;
    }

    /** X12: the markers of the open transactions can be among the offsets that the source has deleted. Returns false if the topic was paused. */
    private boolean abortOpenTransactions(BatchCopy copy, long gapEnd) {
        if (gapEnd == endOffset) {
            return true;
        }
        if (openAtFirst.size() > gapEnd - endOffset) {
            partition.pause(
                    PauseReason.OPEN_TRANSACTION,
                    "has " + openAtFirst.size() + " open transactions, and the " + (gapEnd - endOffset)
                            + " offsets that the source deleted leave no room to abort them" + RECOPY);
            return false;
        }
        openAtFirst.forEach(open -> copy.abort(open.producerId(), open.producerEpoch(), core.port.wallMillis()));
        return true;
    }

    /** Closes a gap that no batch follows. Returns false if the topic was paused. */
    private boolean fillTo(long offset) {
        BatchCopy copy = new BatchCopy(endOffset, core.settings.maxBatchBytes());
        if (!abortOpenTransactions(copy, fetchOffset > endOffset ? offset : endOffset)) {
            return false;
        }
        try {
            copy.fillTo(offset);
        } catch (InvalidBatchException tooLarge) {
            pauseFor(tooLarge, ByteBuffer.allocate(0), endOffset);
            return false;
        }
        append(copy, offset);
        return true;
    }

    /** Returns whether the source has served nothing for {@code silenceMillis}, although it reports records at the fetch offset. */
    private boolean isWithheld(Fetched.Partition fetched, boolean hadRoom) {
        if (!hadRoom || fetched.highWatermark() <= fetchOffset) {
            return false;
        }
        long now = core.port.nowMillis();
        if (withheldEndOffset == NONE) {
            withheldEndOffset = fetched.highWatermark();
            withheldSinceMillis = now;
        } else if (now - withheldSinceMillis > core.settings.maxWaitMillis()) { // Kafka answers such a fetch at once.
            fetchAtMillis = now + core.settings.tickMillis();
        }
        if (now - withheldSinceMillis < core.settings.silenceMillis()) {
            return false;
        }
        if (localOffset != fetchOffset) {
            isListingOffsets = true;
            core.lookups.localStart(attempt, this::onLocalStart);
        }
        return localOffset == fetchOffset;
    }

    /** X9: a tiered source answers a slow or throttled remote read with no records and no error. */
    private void onLocalStart(long localStart) {
        isListingOffsets = false;
        if (localStart <= fetchOffset) {
            localOffset = fetchOffset;
        } else {
            withheldEndOffset = NONE;
            progress.blocker = "the source has not read offset " + fetchOffset
                    + " from its remote store in time; check that store, its read quota"
                    + " and the source's remote.fetch.max.wait.ms";
            partition.yieldTurn();
        }
        partition.fetchAgain();
    }

    /** X9, X14: only an operator may decide that the records do not exist. */
    private void skipWithheldTail() {
        if (partition.topic.mode().acceptLoss()) {
            fillTo(withheldEndOffset);
        } else {
            partition.pause(
                    PauseReason.MISSING_TAIL,
                    "ends at offset " + withheldEndOffset + " on the source, which serves nothing from offset "
                            + fetchOffset + "; if a consumer cannot read them there either, resume the topic with"
                            + " --accept-loss to skip those offsets");
        }
    }

    /** @param skippedTo the offsets from the log end up to this one are lost */
    private void append(BatchCopy copy, long skippedTo) {
        long skipped = endOffset == 0 ? 0 : skippedTo - endOffset; // A first copy begins wherever the source does.
        long sizeBytes = copy.sizeBytes();
        long offsets = offsetsWithRecords(copy.batches());
        long newEnd = copy.endOffset();
        endOffset = newEnd;
        fetchOffset = newEnd;
        withheldEndOffset = NONE;
        partition.shareFetchesAgain();
        partition.appendsInFlight++;
        core.throttle(sizeBytes);
        core.port.append(partition.log, partition.leaderEpoch, copy.batches(), result -> {
            partition.appendsInFlight--;
            if (result instanceof AppendResult.Appended) {
                progress.committedEndOffset = Math.max(progress.committedEndOffset, newEnd);
                progress.copied(sizeBytes, offsets);
                progress.skippedOffsets += skipped;
                core.copiedBytes += sizeBytes;
                core.skippedOffsets += skipped;
            }
            attempt.run(self -> onAppended(result));
        });
    }

    private static long offsetsWithRecords(List<ByteBuffer> batches) {
        long offsets = 0;
        for (ByteBuffer batch : batches) {
            int at = batch.position();
            offsets += BatchHeader.recordCount(batch, at) == 0 ? 0 : BatchHeader.lastOffsetDelta(batch, at) + 1L;
        }
        return offsets;
    }

    private void onAppended(AppendResult result) {
        if (result instanceof AppendResult.Rejected rejected) { // X5
            partition.restart(rejected.message());
        } else if (result instanceof AppendResult.Indeterminate unknown) {
            partition.restart(unknown.message());
        } else {
            partition.onProgress();
            checkGoal();
            partition.fetchAgain();
        }
    }

    /** A fixed goal is reached even if the source is written to without a break. */
    private void setGoal(Fetched.Partition fetched, long sentWallMillis) {
        // Kafka reads the high watermark before the last stable offset, so only that of an earlier response is known to
        // fit it. Kafka also raises it
        // to the log start while a transaction that began below is still open.
        long decided = decidedOffset > sourceStartOffset ? decidedOffset : NONE;
        decidedOffset = fetched.lastStableOffset();
        if (goal == null) {
            goal = new Goal(fetched.highWatermark(), sentWallMillis, decided);
        }
        if (fetched.highWatermark() == progress.committedEndOffset) {
            partition.onProgress();
            partition.shareFetchesAgain();
        }
        checkGoal();
    }

    private void checkGoal() {
        Goal reached = goal;
        if (reached == null || progress.committedEndOffset < reached.highWatermark()) {
            return;
        }
        goal = null;
        progress.caughtUpMillis = reached.wallMillis();
        partition.completeAtMillis = Math.max(partition.completeAtMillis, reached.wallMillis());
        if (!isCheckingTransactions && reached.decidedOffset() > checkedOffset) {
            isCheckingTransactions = true;
            core.port.leaderState(partition.log, ifCurrent(state -> {
                isCheckingTransactions = false;
                state.ifPresent(log -> checkTransactions(log, reached.decidedOffset()));
            }));
        }
    }

    /** X14 */
    private void checkTransactions(LeaderState log, long decided) {
        checkedOffset = decided;
        for (OpenTransactions.Open open : log.openTransactions()) {
            if (open.firstOffset() < decided) {
                partition.pause(
                        PauseReason.OPEN_TRANSACTION,
                        "has an open transaction from offset " + open.firstOffset()
                                + " that the source has ended without serving its marker" + RECOPY);
                return;
            }
        }
    }

    /** X12: the source's log start is the mirror's retention. */
    void trim(long nowMillis) {
        long offset = Math.min(sourceStartOffset, progress.committedEndOffset);
        if (isComparing || isTrimming || offset <= startOffset || nowMillis < trimAtMillis) {
            return;
        }
        isTrimming = true;
        core.port.trim(partition.log, partition.leaderEpoch, offset, answer -> {
            isTrimming = false;
            if (answer instanceof OffsetAnswer.Found) {
                startOffset = offset;
            } else {
                trimAtMillis = core.port.nowMillis() + core.settings.maxRetryMillis();
            }
        });
    }

    private <T> Consumer<T> ifCurrent(Consumer<T> step) {
        return value -> attempt.run(self -> step.accept(value));
    }
}
