// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub;

import io.varve.broker.clients.ClientActivity;
import io.varve.broker.data.MemoryBudget;
import io.varve.broker.data.PartitionQueries;
import io.varve.broker.data.ReadSession;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Refusals;
import io.varve.broker.pubsub.member.StreamMember;
import io.varve.broker.quota.QuotaType;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.StoredRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the committed records of a topic from a {@link ReadCursor}, one step at a time and each from one partition. It reads only when it is asked,
 * and holds one step, which is charged to the read budget until the next is asked for.
 *
 * <p>A partition is <i>ready</i> if it may have records, <i>failing</i> until its next attempt, and otherwise at its end. <i>Thread-safe</i>: events run on
 * call threads under this object's lock, which may be held while the budget's lock is taken.
 */
public final class TopicReader implements AutoCloseable {
    private static final int STEP_RECORDS_MAX = 2_000;
    private static final int STEP_BYTES_MAX = 256 << 10;
    private static final long RETRY_MILLIS = 250;
    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(5);

    /** A step waits at least this long for memory, for the quota, or for the end of an election. */
    private static final long OBSTACLE_MILLIS = 10_000;

    /** Where a reader begins. */
    public sealed interface Start {
        record Beginning() implements Start {}

        record End() implements Start {}

        record Time(long millis) implements Start {}

        /** Only for a reader of one partition. */
        record Offset(long offset) implements Start {}

        record Cursor(ReadCursor cursor) implements Start {}
    }

    /**
     * @param records empty if none arrived in time
     * @param before the position before these records, which belongs to the caller
     */
    public record Step(int partition, List<StoredRecord> records, ReadCursor before) {}

    /** @param emptyAtNanos when to give up at the end of the topic; {@code failAtNanos} is the same for any obstacle */
    private record Demand(
            CompletableFuture<Step> step,
            int maxRecords,
            boolean follows,
            boolean waitsForLeaders,
            long emptyAtNanos,
            long failAtNanos) {}

    private final PubSub node;
    private final Caller caller;
    private final String topic;
    private final ReadCursor cursor;
    private final ReadSession memory;
    private final BitSet ready = new BitSet();
    private final BitSet failing = new BitSet();
    private final BitSet watched = new BitSet();
    private final IntConsumer onRecords = partition -> post(() -> woken(partition));
    private final Runnable onTurn = () -> post(() -> this.hasTurn = true);
    private @Nullable Demand demand;
    private @Nullable Error lastError;
    private int permits;
    private int heldBytes;
    private long unflushedBytes;
    private boolean hasTurn;
    private boolean isReading;
    private boolean isTimerSet;
    private boolean isInterrupted;
    private boolean isClosed;

    private TopicReader(PubSub node, Caller caller, String topic, ReadCursor cursor, Runnable onStall) {
        this.node = node;
        this.caller = caller;
        this.topic = topic;
        this.cursor = cursor;
        reserve(cursor.size());
        this.memory = node.plane.reads(caller, (_, othersWait) -> {
            if (othersWait) {
                onStall.run();
            }
        });
    }

    static CompletableFuture<TopicReader> open(
            PubSub node,
            Caller caller,
            TopicImage topic,
            @Nullable Integer only,
            Start start,
            Retries retries,
            Runnable onStall) {
        ReadCursor cursor = start instanceof Start.Cursor(ReadCursor given) ? given : newCursor(topic, only);
        if (!cursor.topicId.equals(topic.id())) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE,
                    "the cursor is for another topic than " + topic.name() + ", or for a deleted one of that name",
                    "start again at the beginning or the end");
        }
        if (start instanceof Start.Offset(long offset)) {
            cursor.set(0, offset, 0);
        }
        return locate(node, topic.name(), cursor, start, retries).thenApply(found -> {
            var reader = new TopicReader(node, caller, topic.name(), cursor, onStall);
            for (int i = 0; i < found.size(); i++) {
                OffsetResult result = found.get(i);
                boolean isEnd = !(start instanceof Start.Beginning || start instanceof Start.Time);
                reader.ready.set(i, !isEnd || result.hasError() || result.getOffset() != cursor.offset(i));
            }
            return reader;
        });
    }

    private static ReadCursor newCursor(TopicImage topic, @Nullable Integer only) {
        int count = topic.partitions().size();
        if (only != null && (only < 0 || only >= count)) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION,
                    "topic " + topic.name() + " has the partitions 0 to " + (count - 1) + ", and not " + only);
        }
        ReadCursor cursor = new ReadCursor(topic.id(), only == null ? -1 : only);
        cursor.extend(only == null ? partitionsOf(topic) : 1);
        return cursor;
    }

    private static int partitionsOf(TopicImage topic) {
        if (topic.partitions().size() > ReadCursor.PARTITIONS_MAX) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "topic " + topic.name() + " has " + topic.partitions().size()
                            + " partitions, and a cursor holds at most " + ReadCursor.PARTITIONS_MAX,
                    "read each partition with a request of its own");
        }
        return topic.partitions().size();
    }

    /** Sets the cursor. If it is given, the ends are looked up instead, which saves a read for each partition without news. */
    private static CompletableFuture<List<OffsetResult>> locate(
            PubSub node, String topic, ReadCursor cursor, Start start, Retries retries) {
        List<OffsetQuery> queries = new ArrayList<>();
        for (int i = 0; i < cursor.size(); i++) {
            var query =
                    PartitionQueries.query(topic, cursor.partition(i)).setIsolation(Isolation.ISOLATION_READ_COMMITTED);
            queries.add((switch (start) {
                        case Start.Beginning _ -> query.setBeginning(true);
                        case Start.Time(long millis) -> query.setTimestampMs(millis);
                        default -> query.setEnd(true);
                    })
                    .build());
        }
        return node.plane.queries().find(queries, LOOKUP_TIMEOUT).thenCompose(found -> {
            for (int i = 0;
                    i < found.size() && !(start instanceof Start.Cursor || start instanceof Start.Offset);
                    i++) {
                OffsetResult result = found.get(i);
                if (result.hasError() && result.getError().getRetriable() && retries.mayContinue()) {
                    return retries.pause()
                            .thenComposeAsync(
                                    _ -> locate(node, topic, cursor, start, retries),
                                    node.plane.resources().calls());
                }
                BrokerException.throwIfSet(result.getError());
                cursor.set(i, result.getOffset(), result.getPreviousEpoch());
            }
            return CompletableFuture.completedFuture(found);
        });
    }

    private void reserve(int partitions) {
        if (!node.ends.partitions.tryAcquire(partitions)) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                    "the HTTP readers of this node would exceed their limit of " + EndWatches.PARTITIONS_MAX
                            + " partitions",
                    "spread them over more nodes, or close unused ones");
        }
        permits += partitions;
    }

    /**
     * Reads the next records, once the socket has taken those of the previous step. After a failure whose error is retriable, the reader can go on.
     *
     * @param waitMillis how long to wait at the end of the topic
     * @param waitsForLeaders whether a failing partition is waited for, instead of counting as one at its end
     */
    public synchronized CompletableFuture<Step> next(int maxRecords, long waitMillis, boolean waitsForLeaders) {
        memory.flushed(unflushedBytes);
        unflushedBytes = 0;
        long now = System.nanoTime();
        Demand next = new Demand(
                new CompletableFuture<>(),
                Math.min(maxRecords, STEP_RECORDS_MAX),
                waitMillis > 0,
                waitsForLeaders,
                now + TimeUnit.MILLISECONDS.toNanos(waitMillis),
                now + TimeUnit.MILLISECONDS.toNanos(Math.max(waitMillis, OBSTACLE_MILLIS)));
        demand = next;
        post(this::followTopic);
        return next.step;
    }

    /** Charges the encoded form of the last step instead of its records. */
    public synchronized void sending(int bytes) {
        memory.releaseHeld(heldBytes);
        heldBytes = 0;
        memory.sending(bytes);
        unflushedBytes += bytes;
    }

    /** Returns the position after the last step. */
    public synchronized String cursor() {
        return cursor.toString();
    }

    /** Returns whether a partition that can be read may have more records. */
    public synchronized boolean hasBacklog() {
        return !ready.isEmpty();
    }

    /** Returns whether each partition was read to an end that it had since the reader's start. */
    public synchronized boolean isAtEnd() {
        return ready.isEmpty() && failing.isEmpty();
    }

    /** Makes this and every later step return without waiting. */
    public void interrupt() {
        post(() -> isInterrupted = true);
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        watched.stream().forEach(index -> node.ends.forget(end(index), onRecords));
        watched.clear();
        node.ends.partitions.release(permits);
        permits = 0;
        sending(0);
        memory.close();
    }

    private void post(Runnable event) {
        try {
            node.plane.resources().calls().execute(() -> run(event));
        } catch (RejectedExecutionException shuttingDown) {
            // The reader ends with its connection.
        }
    }

    private synchronized void run(Runnable event) {
        try {
            event.run();
            if (demand != null && !isReading && !isClosed) {
                serve(demand);
            }
        } catch (RuntimeException e) {
            take().ifPresent(step -> step.completeExceptionally(new BrokerException(BrokerException.errorOf(e))));
        }
        if (hasTurn) {
            hasTurn = false;
            node.turns.giveBack();
        }
    }

    private Optional<CompletableFuture<Step>> take() {
        Optional<Demand> taken = Optional.ofNullable(demand);
        demand = null;
        return taken.map(Demand::step);
    }

    private void followTopic() {
        caller.require(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, topic);
        TopicImage image = node.plane.lookup().topic(cursor.topicId);
        int before = cursor.size();
        if (cursor.only < 0 && partitionsOf(image) > before && !isClosed) {
            reserve(partitionsOf(image) - before);
            cursor.extend(partitionsOf(image));
            ready.set(before, cursor.size());
        }
    }

    private void woken(int partition) {
        int index = cursor.only < 0 ? partition : 0;
        watched.clear(index);
        ready.set(index);
    }

    private void serve(Demand wanted) {
        for (int i = 0; wanted.follows && i < cursor.size(); i++) {
            if (!ready.get(i) && !failing.get(i) && !watched.get(i)) {
                watched.set(i);
                node.ends.watch(end(i), onRecords);
            }
        }
        long now = System.nanoTime();
        boolean hasObstacle = !ready.isEmpty() || (wanted.waitsForLeaders && !failing.isEmpty());
        long leftNanos = (hasObstacle ? wanted.failAtNanos : wanted.emptyAtNanos) - now;
        boolean isRetry = ready.intersects(failing) && ready.stream().allMatch(failing::get);
        int bytes = ready.isEmpty() || isInterrupted || (isRetry && leftNanos <= 0) ? 0 : admit();
        if (bytes > 0) {
            int after = ready.nextSetBit(cursor.turn);
            read(after < 0 ? ready.nextSetBit(0) : after, wanted.maxRecords, bytes);
        } else if (isInterrupted || (leftNanos <= 0 && !hasObstacle)) {
            take().ifPresent(step -> step.complete(new Step(-1, List.of(), cursor.copy())));
        } else if (leftNanos <= 0) {
            throw new BrokerException(obstacle());
        } else if (!isTimerSet) {
            isTimerSet = true;
            long millis = Math.min(TimeUnit.NANOSECONDS.toMillis(leftNanos) + 1, isAtEnd() ? 1_000 : RETRY_MILLIS);
            node.plane.resources().schedule(() -> post(() -> isTimerSet = false), millis);
        }
    }

    private Error obstacle() {
        int throttleMillis = memory.throttleMillis();
        if (throttleMillis > 0) {
            return caller.quotaExceeded(QuotaType.CONSUME, throttleMillis);
        }
        return lastError != null && !failing.isEmpty()
                ? Retries.asRetriable(lastError)
                : Refusals.of(
                        ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                        "the node had no memory for a read of topic " + topic + " for " + OBSTACLE_MILLIS / 1000 + " s",
                        "try again soon, or raise " + MemoryBudget.Kind.READ.setting());
    }

    /** Takes a turn and returns the bytes that a read may ask for, or returns 0. A client with a quota gets at most a second's worth. */
    private int admit() {
        long room = memory.throttleMillis() > 0 ? 0 : memory.roomBytes(STEP_BYTES_MAX, () -> post(() -> {}));
        if (room == 0 || !(hasTurn || node.turns.tryTake(onTurn))) {
            return 0;
        }
        hasTurn = false;
        return (int) Math.min(room, caller.consumeQuota() == 0 ? room : caller.consumeQuota());
    }

    private EndWatches.End end(int index) {
        return new EndWatches.End(topic, cursor.topicId, cursor.partition(index), cursor.offset(index));
    }

    private void read(int index, int maxRecords, int maxBytes) {
        isReading = true;
        var request = EndWatches.request(end(index), maxRecords, maxBytes, 0).setLastReadEpoch(cursor.epoch(index));
        node.endTurnAfter(node.read(request.build()).handle((found, failure) -> {
            // The records are charged or dropped here, so that the queue of the call threads stays within the budget.
            boolean isHeld = failure == null && memory.tryHold(found.getSerializedSize(), STEP_BYTES_MAX);
            ReadResponse kept = isHeld ? found : null;
            post(() -> {
                isReading = false;
                if (kept != null) {
                    arrived(index, kept);
                } else if (failure != null) {
                    failed(index, BrokerException.errorOf(failure));
                }
            });
            return null;
        }));
    }

    private void arrived(int index, ReadResponse found) {
        heldBytes += found.getSerializedSize();
        if (isClosed || demand == null || found.getRecordsCount() == 0) {
            sending(0);
        }
        if (demand == null) { // The step has failed meanwhile, so the cursor must not pass its records.
            return;
        }
        caller.require(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, topic);
        ReadCursor before = cursor.copy();
        if (found.getNextOffset() > cursor.offset(index)) {
            cursor.set(index, found.getNextOffset(), found.getLastLeaderEpoch());
        }
        cursor.turn = (index + 1) % cursor.size();
        failing.clear(index);
        ready.set(index, cursor.offset(index) < found.getLastStableOffset());
        ClientActivity.Traffic traffic = caller.activity().in(topic);
        if (found.getRecordsCount() > 0) {
            caller.consumed(found.getSerializedSize());
            traffic.consumed(found.getSerializedSize());
            take().ifPresent(step -> step.complete(new Step(cursor.partition(index), found.getRecordsList(), before)));
        }
    }

    private void failed(int index, Error error) {
        if (!StreamMember.isTemporary(error)) {
            throw new BrokerException(error);
        }
        lastError = error;
        cursor.turn = (index + 1) % cursor.size();
        ready.clear(index);
        failing.set(index);
        node.plane.resources().schedule(() -> post(() -> ready.set(index)), RETRY_MILLIS);
    }
}
