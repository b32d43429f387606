// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import com.google.common.util.concurrent.MoreExecutors;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Refusals;
import io.varve.broker.peer.LeaderRouter.Effect;
import io.varve.broker.peer.LeaderRouter.Route;
import io.varve.broker.security.Caller;
import io.varve.proto.internal.v1.ForwardConsumeRequest;
import io.varve.proto.internal.v1.ForwardReadRequest;
import io.varve.proto.internal.v1.ForwardReadResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.StoredRecord;
import io.varve.record.BatchCheck;
import io.varve.record.BatchHeader;
import io.varve.record.BatchTimes;
import io.varve.record.InvalidBatchException;
import io.varve.record.LogRecord;
import io.varve.record.RecordHeader;
import io.varve.replication.Append;
import io.varve.replication.Delivery;
import io.varve.replication.ReadIsolation;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One unary read. It waits until there is a record or its time is up, and decodes records on a call thread, never on the partition's loop.
 * <i>Thread-safe.</i>
 */
final class RecordRead implements ReadHandle.Listener {
    private static final int RECORDS_DEFAULT = 500;
    private static final int BYTES_DEFAULT = 1 << 20;

    /** Below the 4 MiB that gRPC clients accept in one message by default. */
    private static final int BYTES_MAX = 3 << 20;

    /** A read whose time is up passes this much of markers and aborted batches before it responds with only its next offset. */
    private static final int SKIPPED_BYTES_MAX = 1 << 20;

    /** What the offset, the timestamp, the epoch and the tags of a record take in a response. */
    private static final int FIELD_BYTES = 20;

    private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();
    private static final int HEAP_PER_BYTE = 12;

    private static final long WAIT_MAX_MILLIS = 30_000;

    /** A long poll leaves a quarter of the caller's time, and at most this much, for its response to arrive. */
    private static final long DEADLINE_MARGIN_MAX_MILLIS = 1_000;

    private final ReadSession session;
    private final String partition;
    private final long offset;
    private final int maxRecords;
    private final int maxBytes;
    private final ReadIsolation isolation;

    /** Records with another key are counted, but not copied. */
    private final byte @Nullable [] key;

    private final CompletableFuture<ReadResponse> response = new CompletableFuture<>();
    private final CompletableFuture<ReadHandle> handle = new CompletableFuture<>();

    /** Keeps deliveries in order, and guards the fields below. */
    private final Executor inOrder;

    private @Nullable ReadResponse empty;
    private boolean isTimeUp;
    private long skippedBytes;

    private RecordRead(ReadSession session, ReadRequest request) {
        this.session = session;
        this.partition = request.getTopic() + "-" + request.getPartition();
        this.offset = request.getOffset();
        this.maxRecords = request.getMaxRecords() == 0 ? RECORDS_DEFAULT : request.getMaxRecords();
        this.maxBytes = request.getMaxBytes() == 0 ? BYTES_DEFAULT : Math.min(request.getMaxBytes(), BYTES_MAX);
        this.isolation = PartitionQueries.isolation(request.getIsolation());
        this.key = request.hasKey() && !request.getFilter().getMatchDecoded()
                ? request.getKey().toByteArray()
                : null;
        this.inOrder =
                MoreExecutors.newSequentialExecutor(session.plane.resources().calls());
    }

    /** @throws BrokerException if the read is refused at once */
    static CompletableFuture<ReadResponse> start(
            ReadSession session, Caller caller, TopicAccess topic, ReadRequest request) {
        DataPlane plane = session.plane;
        String name = topic.image().name();
        RecordAppends.refuseWhileThrottled(caller, session.throttleMillis());
        ReadFilter filter = new ReadFilter(request);
        boolean forward = !request.hasAllowForward() || request.getAllowForward();
        Route route = plane.router().toPartition(name, request.getPartition(), forward);
        CompletableFuture<ReadResponse> read = route.isLocal()
                ? new RecordRead(session, request).local(caller, topic, request, 0, Append.ANY_EPOCH)
                : route.forward(
                                ForwardReadRequest.newBuilder()
                                        .setRequest(filter.forLeader())
                                        .build(),
                                ForwardReadResponse.class,
                                caller.timeLeft(),
                                Effect.QUERY)
                        .thenApply(ForwardReadResponse::getResponse);
        return read.thenComposeAsync(
                found -> {
                    session.sending(found.getSerializedSize());
                    return filter.apply(
                            found, caller, plane.decoder(), plane.resources().calls());
                },
                plane.resources().calls());
    }

    /** Reads on this node for a consumer that knows leader epochs (P32). It throws as {@link #start} does. */
    static CompletableFuture<ReadResponse> startForMember(
            ReadSession session, Caller caller, TopicAccess topic, ForwardConsumeRequest request) {
        ReadRequest read = request.getRead();
        return new RecordRead(session, read)
                .local(caller, topic, read, request.getLastReadEpoch(), request.getLeaderEpoch());
    }

    private CompletableFuture<ReadResponse> local(
            Caller caller, TopicAccess topic, ReadRequest request, int lastReadEpoch, int leaderEpoch) {
        if (offset < 0) {
            throw invalid("offset must be 0 or more, but is " + offset);
        }
        if (maxRecords < 0 || maxBytes < 0 || request.getMaxWaitMs() < 0) {
            throw invalid("max_records, max_bytes and max_wait_ms must be 0 or more, but are " + request.getMaxRecords()
                    + ", " + request.getMaxBytes() + " and " + request.getMaxWaitMs());
        }
        var wanted =
                new io.varve.replication.ReadRequest(offset, lastReadEpoch, leaderEpoch, maxBytes, maxBytes, isolation);
        ReadHandle opened = session.open(topic, request.getPartition(), wanted, this);
        handle.complete(opened);
        long leftMillis = caller.timeLeft().toMillis();
        long waitMillis = Math.min(
                Math.min(request.getMaxWaitMs(), WAIT_MAX_MILLIS),
                leftMillis - Math.min(leftMillis / 4, DEADLINE_MARGIN_MAX_MILLIS));
        var timer = session.plane
                .resources()
                .timers()
                .schedule(() -> inOrder.execute(this::timeUp), waitMillis, TimeUnit.MILLISECONDS);
        return response.whenComplete((done, failure) -> {
            timer.cancel(false);
            opened.close();
        });
    }

    private BrokerException invalid(String problem) {
        return new BrokerException(ErrorReason.ERROR_REASON_INVALID_REQUEST, "partition " + partition + ": " + problem);
    }

    private void timeUp() {
        isTimeUp = true;
        respondIfEmpty();
    }

    /** A read that has only been waiting for the budget keeps waiting: an empty response would look like the end of the partition. */
    private void respondIfEmpty() {
        if (!isTimeUp || empty == null) {
            return;
        }
        long end = isolation == ReadIsolation.COMMITTED ? empty.getLastStableOffset() : empty.getHighWatermark();
        if (empty.getNextOffset() >= end || skippedBytes >= SKIPPED_BYTES_MAX) {
            response.complete(empty);
        }
    }

    @Override
    public void onDelivery(Delivery delivery) {
        inOrder.execute(() -> {
            try {
                if (!response.isDone()) {
                    decode(delivery);
                }
            } catch (RuntimeException | java.lang.Error e) { // The client must get a response in every case.
                response.completeExceptionally(e);
            } finally {
                delivery.batches().release();
            }
        });
    }

    @Override
    public void onEnd(Error error) {
        inOrder.execute(() -> response.completeExceptionally(new BrokerException(error)));
    }

    private void decode(Delivery delivery) {
        ReadResponse.Builder answer = numbers(delivery);
        answer.setNextOffset(decode(delivery, answer));
        if (answer.getRecordsCount() > 0 || answer.getScannedRecords() > 0) {
            response.complete(answer.build());
            return;
        }
        empty = answer.build();
        skippedBytes += delivery.sizeBytes();
        if (delivery.sizeBytes() > 0) { // These are markers, aborted batches, or batches that compaction has emptied.
            var unused = handle.thenAccept(opened -> {
                opened.sent(delivery);
                session.flushed(delivery.memoryBytes());
                opened.addCredit(delivery.sizeBytes());
            });
        }
        respondIfEmpty();
    }

    /** Adds the requested records of these batches, and returns the next offset. */
    private long decode(Delivery delivery, ReadResponse.Builder answer) {
        int expandedBytesMax = expandedBytesMax();
        long next = empty == null ? offset : empty.getNextOffset();
        answer.setLastLeaderEpoch(empty == null ? 0 : empty.getLastLeaderEpoch());
        ByteBuffer wanted = key == null ? null : ByteBuffer.wrap(key);
        int taken = 0;
        int count = 0;
        for (var cursor = new BatchCursor(delivery); cursor.next(); ) {
            try {
                int records = BatchHeader.recordCount(cursor.header(), 0);
                boolean isPassed = key != null
                        && cursor.baseOffset() >= offset
                        && records > 0
                        && records <= maxRecords - count
                        && cursor.sizeBytes() <= maxBytes - taken
                        && cursor.lacksKey(key);
                if (isPassed) {
                    count += records;
                    taken += cursor.sizeBytes();
                    answer.setScannedRecords(count).setScannedBytes(taken);
                }
                for (LogRecord record; !isPassed && (record = cursor.nextRecord(offset, expandedBytesMax)) != null; ) {
                    StoredRecord stored = wanted == null || wanted.equals(record.key())
                            ? StoredRecords.of(record, cursor.header(), 0)
                            : null;
                    taken += stored == null ? sizeBytes(record) : stored.getSerializedSize();
                    if (count == maxRecords
                            || (count > 0 && taken > maxBytes)) { // At least one record goes out, however large.
                        return next;
                    }
                    count++;
                    if (maxRecords == 1) {
                        answer.setProducerId(BatchHeader.producerId(cursor.header(), 0));
                    }
                    if (stored != null) {
                        answer.addRecords(stored);
                    }
                    if (key != null) {
                        answer.setScannedRecords(count).setScannedBytes(taken);
                    }
                    answer.setLastLeaderEpoch(cursor.leaderEpoch());
                    next = record.offset() + 1;
                    if (taken > BYTES_MAX) { // The next batch would be decompressed in vain, and may be as large.
                        return next;
                    }
                }
            } catch (InvalidBatchException e) {
                if (count > 0) {
                    return next; // The next read reports the batch, so skipping it then loses no readable record.
                }
                throw corrupt(cursor.baseOffset(), cursor.endOffset(), e);
            }
            if (cursor.endOffset() > next) {
                next = cursor.endOffset();
                answer.setLastLeaderEpoch(cursor.leaderEpoch());
            }
        }
        return next;
    }

    /** Covers every record that a leader accepts, with the headers of a dead letter. The copies of a larger one could exhaust the heap. */
    private int expandedBytesMax() {
        long accepted = Math.max(
                BatchTimes.DECOMPRESSED_BYTES_MAX, session.plane.writer().maxBatchBytes(Long.MAX_VALUE));
        return (int)
                Math.min(StoredRecords.DECOMPRESSED_MAX, Math.max(accepted + (1 << 20), HEAP_BYTES / HEAP_PER_BYTE));
    }

    private BrokerException corrupt(long baseOffset, long endOffset, InvalidBatchException cause) {
        boolean needsMemory =
                cause.kind() == BatchCheck.Kind.TOO_LARGE && expandedBytesMax() < StoredRecords.DECOMPRESSED_MAX;
        return new BrokerException(Refusals.of(
                ErrorReason.ERROR_REASON_CORRUPT_MESSAGE,
                "partition " + partition + ": the batch at offset " + baseOffset
                        + (needsMemory ? " is too large for this node: " : " is corrupt: ") + cause.detail(),
                (needsMemory ? "read it with varve consume, or raise VARVE_MEMORY; " : "")
                        + "to skip it, read from offset " + endOffset,
                Map.of("offset", Long.toString(baseOffset), ReadSession.BATCH_END_OFFSET, Long.toString(endOffset))));
    }

    /** Estimates the size of the record in a response. */
    private static int sizeBytes(LogRecord record) {
        int bytes = FIELD_BYTES + length(record.key()) + length(record.value());
        for (RecordHeader header : record.headers()) {
            bytes += header.key().length() + length(header.value());
        }
        return bytes;
    }

    private static int length(@Nullable ByteBuffer bytes) {
        return bytes == null ? 0 : bytes.remaining();
    }

    private static ReadResponse.Builder numbers(Delivery delivery) {
        return ReadResponse.newBuilder()
                .setHighWatermark(delivery.highWatermark())
                .setLastStableOffset(delivery.lastStableOffset())
                .setLogStartOffset(delivery.logStartOffset());
    }
}
