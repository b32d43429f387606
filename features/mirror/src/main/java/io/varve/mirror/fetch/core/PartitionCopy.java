// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.fetch.core;

import io.varve.metadata.image.TopicMode.PauseReason;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Fetched;
import io.varve.mirror.api.SourceFailure;
import io.varve.mirror.api.SourcePartition;
import io.varve.proto.internal.v1.MirrorPartitionProgress;
import io.varve.replication.LeaderState;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The copy of one partition in one local leader epoch. It proceeds in attempts. Each waits until the local log is committed, reads its last batch,
 * finds the source's leader, and then fetches over one connection until anything fails (X5, X11). {@link CopyRun} decides what an attempt does with the
 * responses. <i>Confined to the link's thread.</i>
 */
final class PartitionCopy {
    private static final long NO_CONNECTION = Long.MIN_VALUE;
    private static final long NEVER = Long.MIN_VALUE;

    /** Identifies an attempt, so that the answers to an earlier one are ignored. */
    record Attempt(PartitionCopy partition, long number) {
        boolean isCurrent() {
            return partition.attempts == number;
        }

        void run(Consumer<PartitionCopy> step) {
            if (isCurrent()) {
                step.accept(partition);
            }
        }
    }

    final FetchCore core;
    final TopicCopy topic;
    final LogId log;
    final int leaderEpoch;
    final CopyProgress progress = new CopyProgress();

    /** The appends without a result, of this attempt or an earlier one. */
    int appendsInFlight;

    /** No tombstone or marker that the local records need was removed before this time (X13). */
    long completeAtMillis;

    /** A log start that every electable replica has confirmed (P45). The leader's own can be higher. */
    long trimmedOffset;

    /** Whether X11 has found what a topic in {@code mustMatch} needs, since the last pause. */
    boolean hasMatched;

    private long attempts;
    private boolean isWaiting = true;
    private long retryAtMillis = NEVER;
    private int failures;
    private @Nullable SourceFailure sourceFailure;

    // It is kept for later attempts at the same log end, so that a source that is down does not cause reads without
    // end.
    private @Nullable LastBatch lastBatch;
    private long lastBatchReadAt;

    private @Nullable CopyRun run;
    private @Nullable SourcePartition source;
    private long olderEpochSinceMillis = NEVER;
    private @Nullable Lane lane;
    private long connection = NO_CONNECTION;
    private long respondedMillis;
    private boolean isFetchedSingly;

    PartitionCopy(FetchCore core, TopicCopy topic, int partition, int leaderEpoch) {
        this.core = core;
        this.topic = topic;
        this.log = new LogId(topic.image().id(), partition);
        this.leaderEpoch = leaderEpoch;
    }

    String name() {
        return topic.name() + ":" + log.partition();
    }

    Attempt attempt() {
        return new Attempt(this, attempts);
    }

    void tick(long nowMillis) {
        if (isWaiting && appendsInFlight == 0 && nowMillis >= retryAtMillis && !topic.isStopped()) {
            isWaiting = false;
            Attempt attempt = attempt();
            core.port.leaderState(log, state -> attempt.run(self -> onLeaderState(state)));
        } else if (run != null) {
            run.trim(nowMillis);
        }
    }

    private void onLeaderState(Optional<LeaderState> answer) {
        LeaderState state =
                answer.filter(found -> found.leaderEpoch() == leaderEpoch).orElse(null);
        if (state == null) {
            restart("the local leader is not ready yet");
        } else if (!state.isCommitted()) { // X5
            restart("the local log waits for its in-sync replicas");
        } else {
            progress.committedEndOffset = state.logEndOffset();
            if (lastBatch != null
                    && lastBatchReadAt == state.logEndOffset()
                    && lastBatch.endOffset > state.logStartOffset()) {
                begin(state);
            } else {
                core.readLastBatch(attempt(), batch -> onLastBatch(state, batch));
            }
        }
    }

    private void onLastBatch(LeaderState state, Optional<ByteBuffer> batch) {
        lastBatch = batch.map(bytes -> new LastBatch(bytes, core.settings.maxBatchBytes()))
                .orElse(null);
        lastBatchReadAt = state.logEndOffset();
        begin(state);
    }

    private void begin(LeaderState state) {
        run = new CopyRun(this, state, lastBatch);
        core.lookups.locate(attempt());
    }

    /** Receives the source's leader from metadata that was requested during this attempt. */
    void onLocated(SourcePartition found) {
        long now = core.port.nowMillis();
        if (source != null && found.leaderEpoch() < source.leaderEpoch()) {
            // A deposed leader can have a lower end, which is no divergence. But a source that was restored keeps its
            // older epochs.
            olderEpochSinceMillis = olderEpochSinceMillis == NEVER ? now : olderEpochSinceMillis;
            if (now - olderEpochSinceMillis < core.settings.silenceMillis()) {
                restart("the source reports leader epoch " + found.leaderEpoch() + " after " + source.leaderEpoch());
                return;
            }
        }
        olderEpochSinceMillis = NEVER;
        source = found;
        connection = NO_CONNECTION;
        respondedMillis = now;
        lane = core.laneTo(found.leader());
        lane.members.add(this);
    }

    /** Receives the source's leader from periodic metadata. A leader that is cut off from its cluster keeps answering in its old epoch. */
    void onRefreshed(SourcePartition found) {
        if (found.leaderEpoch() > source().leaderEpoch()) {
            restart("");
        }
    }

    boolean isLocated() {
        return lane != null;
    }

    SourcePartition source() {
        return Objects.requireNonNull(source);
    }

    CopyRun run() {
        return Objects.requireNonNull(run);
    }

    long fetchOffset() {
        return run().fetchOffset();
    }

    long respondedMillis() {
        return respondedMillis;
    }

    boolean isFetchedSingly() {
        return isFetchedSingly;
    }

    /** X24 */
    boolean canFetch(long nowMillis) {
        return appendsInFlight < 2 && run().canFetch(nowMillis);
    }

    /** X11: the source can have lost and rewritten records meanwhile. */
    boolean restartIfSilent(long nowMillis) {
        boolean isSilent = nowMillis - respondedMillis > core.settings.silenceMillis() && !run().isComparing();
        if (isSilent) {
            restart("");
        }
        return isSilent;
    }

    /** @param hadRoom whether the response's size limit cannot have kept records of this partition out */
    void onFetched(Answer<Fetched.Partition> answer, long overConnection, long sentWallMillis, boolean hadRoom) {
        if (connection != NO_CONNECTION && connection != overConnection) { // X11
            restart("");
            return;
        }
        connection = overConnection;
        respondedMillis = core.port.nowMillis();
        if (answer.isOk()) {
            run().onFetched(answer.value(), sentWallMillis, hadRoom);
        } else if (answer.failedAs(SourceFailure.Reason.OFFSET_OUT_OF_RANGE)) {
            run().onOutOfRange();
        } else if (!answer.failedAs(SourceFailure.Reason.THROTTLED)) { // The source delays the next fetch by itself.
            core.sourceErrors++;
            restart(answer.failure());
        }
    }

    /** X25 */
    void onOversized(SourceFailure failure, boolean wasAlone) {
        isFetchedSingly = true;
        if (wasAlone) {
            pause(
                    PauseReason.UNUSABLE_BATCH,
                    "cannot be fetched at offset " + fetchOffset() + ", because " + failure.message());
        }
    }

    /** Reports that new records were committed, or that there are none. */
    void onProgress() {
        failures = 0;
        sourceFailure = null;
        progress.blocker = "";
    }

    /** Reports that the fetches have passed the offsets that can have caused an oversized response. */
    void shareFetchesAgain() {
        isFetchedSingly = false;
    }

    /** Kafka before 4.2 reads only the first remote partition of a fetch. */
    void yieldTurn() {
        Objects.requireNonNull(lane).moveToEnd(this);
    }

    void fetchAgain() {
        if (lane != null) {
            lane.fetch();
        }
    }

    /** @param problem continues a sentence that begins with the partition's name */
    void pause(PauseReason reason, String problem) {
        topic.pause(reason, "partition " + name() + " " + problem);
    }

    void restart(SourceFailure failure) {
        restart(failure.message());
        sourceFailure = failure;
        if (failure.reason() == SourceFailure.Reason.UNKNOWN_TOPIC) { // X14: the last end may be of another log.
            progress.sourceEndOffset = CopyProgress.UNKNOWN;
        }
    }

    /** Ends the attempt. The next begins after a delay that grows with consecutive failures. */
    void restart(String blocker) {
        endAttempt();
        sourceFailure = null;
        progress.blocker = blocker;
        long delayMillis = failures == 0 ? 0 : (long) core.settings.tickMillis() << Math.min(failures - 1, 16);
        failures++;
        retryAtMillis = core.port.nowMillis() + Math.min(delayMillis, core.settings.maxRetryMillis());
    }

    /** Ends the attempt because the topic is paused, or because this node no longer copies the partition. */
    void stop() {
        endAttempt();
        onProgress();
        retryAtMillis = NEVER;
        hasMatched = false;
        progress.caughtUpMillis = 0;
    }

    private void endAttempt() {
        attempts++;
        isWaiting = true;
        run = null;
        if (lane != null) {
            lane.members.remove(this);
            lane = null;
        }
    }

    @Nullable
    SourceFailure sourceFailure() {
        return sourceFailure;
    }

    MirrorPartitionProgress.Builder describe() {
        MirrorPartitionProgress.Builder described = progress.describe()
                .setTopic(topic.name())
                .setPartition(log.partition())
                .setLeaderEpoch(leaderEpoch)
                .setSourceStartOffset(run == null ? CopyProgress.UNKNOWN : run.sourceStartOffset());
        return topic.isStopped() ? described.setBlocker(topic.blocker()) : described;
    }
}
