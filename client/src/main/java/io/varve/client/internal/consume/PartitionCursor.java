// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.varve.client.ErrorDetails;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.internal.Backoff;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** The read state of one partition. <i>Confined to the consumer's thread.</i> */
final class PartitionCursor {
    private static final Backoff BACKOFF = Backoff.upToMillis(1000);

    final TopicPartition partition;

    /** The lowest offset that poll may return next. It is valid only while {@link #unresolved} is null. */
    long position;

    /** The start position, until it has been resolved to an offset. */
    @Nullable
    Start unresolved;

    /** Whether to look up the group's committed offset, which takes precedence over {@link #unresolved}. */
    boolean needsCommittedOffset;

    /** Whether the position is only where the log started a moment ago, so that retention may pass it without a loss. */
    boolean isProvisional;

    /** Increases with every seek, so that the responses to earlier lookups are ignored. */
    int generation;

    boolean requesting;
    boolean paused;
    long retryAtNanos;
    int failures;
    long missingSinceNanos;
    boolean stale = true;

    /** The leader epoch of the last record before {@link #position}; 0 for none. */
    int lastReadEpoch;

    /** The leader epoch of the last record before {@link #fetchOffset}; 0 for none. The next node validates it (P32). */
    int lastFetchedEpoch;

    /** Unlike {@link #lastFetchedEpoch}, it outlasts skipped batches. */
    KnownEpoch knownEpoch = new KnownEpoch(0);

    /** The id of the topic that the offsets refer to, which detects a recreated topic. It is null before the first subscription. */
    @Nullable
    ByteString topicId;

    /** Thrown by the next poll. */
    @Nullable
    ErrorDetails failure;

    /** The last storage error that was logged, so that its retries are not. */
    String storageError = "";

    /** Whether the failure stays until a seek. */
    boolean stuck;

    /** The follower that the leader has chosen for this consumer; 0 to read from the leader (P56). A seek keeps it. */
    int follower;

    // Invariant: stream != null iff subscription > 0
    @Nullable
    SubscribeCall stream;

    int subscription;

    /** The most bytes that the node may send ahead. Credit is replenished when half of it has been consumed. */
    private long creditBytes;

    private long consumedBytes;
    private long bufferedBytes;

    /** The next offset that the node will send. It is never below {@link #position}. */
    long fetchOffset;

    private final ArrayDeque<FetchedBatches> fetched = new ArrayDeque<>();

    PartitionCursor(TopicPartition partition, Start start, boolean needsCommittedOffset) {
        this.partition = partition;
        this.unresolved = start;
        this.needsCommittedOffset = needsCommittedOffset;
    }

    /** Resets the read state, and returns the number of buffered bytes that were dropped. */
    long seek(Start start) {
        unsubscribe();
        long dropped = drop();
        generation++;
        needsCommittedOffset = false;
        requesting = false;
        failure = null;
        stuck = false;
        retryAtNanos = 0;
        failures = 0;
        lastReadEpoch = 0;
        lastFetchedEpoch = 0;
        topicId = null;
        if (start instanceof Start.Offset offset) {
            resolved(offset.offset());
        } else {
            unresolved = start;
        }
        return dropped;
    }

    void resolved(long offset) {
        resolved(offset, 0);
    }

    /** @param leaderEpoch of the record before the offset; 0 for none */
    void resolved(long offset, int leaderEpoch) {
        isProvisional = false;
        unresolved = null;
        position = offset;
        fetchOffset = offset;
        lastReadEpoch = leaderEpoch;
        lastFetchedEpoch = leaderEpoch;
        knownEpoch = new KnownEpoch(leaderEpoch);
    }

    /** Resets the backoff, because new leader metadata has arrived. */
    void retryNow() {
        failures = 0;
        retryAtNanos = 0;
        stale = false;
    }

    /** Records a new subscription and returns its initial credit, which excludes the bytes that are still buffered. */
    long subscribed(SubscribeCall newStream, int number, long totalCreditBytes) {
        stream = newStream;
        subscription = number;
        creditBytes = totalCreditBytes;
        consumedBytes = 0;
        return Math.max(1, totalCreditBytes - bufferedBytes);
    }

    void unsubscribe() {
        SubscribeCall s = stream;
        if (s != null) {
            s.remove(subscription);
            lost();
        }
    }

    /** Forgets a subscription that has ended. */
    void lost() {
        stream = null;
        subscription = 0;
    }

    /** Buffers the batches, and takes ownership of their reference. */
    void add(ByteBuf batches) {
        FetchedBatches more = new FetchedBatches(batches);
        fetched.add(more);
        bufferedBytes += more.sizeBytes;
        if (more.endOffset() > fetchOffset) {
            fetchOffset = more.endOffset();
            lastFetchedEpoch = more.lastLeaderEpoch();
        }
        failures = 0;
        missingSinceNanos = 0;
    }

    /** T16: the node has left out aborted batches up to this offset. Their leader epoch is not known. */
    void skipTo(long offset) {
        if (offset > fetchOffset) {
            fetchOffset = offset;
            lastFetchedEpoch = 0;
            catchUp();
        }
    }

    /** Moves the position past what was left out, once all records before it have been returned. */
    private void catchUp() {
        if (fetched.isEmpty() && position < fetchOffset) {
            position = fetchOffset;
            lastReadEpoch = lastFetchedEpoch;
        }
    }

    @Nullable
    FetchedBatches head() {
        return fetched.peek();
    }

    boolean hasFetched() {
        return !fetched.isEmpty();
    }

    /** Releases the first message, which has been read completely, and returns its size. */
    long removeHead() {
        FetchedBatches head = fetched.remove();
        head.release();
        bufferedBytes -= head.sizeBytes;
        consumedBytes += head.sizeBytes;
        catchUp();
        return head.sizeBytes;
    }

    /** Returns the consumed bytes to the node as credit, once they are worth a message. */
    void giveCredit() {
        SubscribeCall s = stream;
        if (s != null && consumedBytes > 0 && consumedBytes >= creditBytes / 2 && !s.isThrottled()) {
            s.credit(subscription, consumedBytes);
            consumedBytes = 0;
        }
    }

    /** Drops the buffered batches, and returns their size. */
    long drop() {
        long dropped = bufferedBytes;
        fetched.forEach(FetchedBatches::release);
        fetched.clear();
        bufferedBytes = 0;
        return dropped;
    }

    void backOff(long now) {
        failures++;
        retryAtNanos = now + BACKOFF.nanos(failures);
    }

    void fail(ErrorDetails error, boolean untilSeek) {
        failure = error;
        stuck = untilSeek;
    }
}
