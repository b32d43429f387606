// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub.member;

import com.google.protobuf.ByteString;
import io.varve.broker.data.ReadHandle;
import io.varve.broker.error.Refusals;
import io.varve.broker.pubsub.member.Cursor.Step;
import io.varve.proto.DeletedRecords;
import io.varve.proto.internal.v1.ForwardConsumeRequest;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.ConsumeAck;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.FetchOffsetsRequest;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import io.varve.proto.v1.PartitionName;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.StoredRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the start of a member's partitions, reads them and delivers their records within the caller's {@link Window}.
 *
 * <p>No record is buffered. Partitions with a backlog take turns, and reserve a part of the window for each read. The others wait at their leaders
 * without a reservation. Records that arrive without room for them are dropped, and their partition joins the turns.
 */
final class PartitionReads {
    private static final int WAIT_MILLIS = 10_000;
    private static final int READ_BYTES_MIN = 32 << 10;
    private static final int READ_BYTES_MAX = 1 << 20;

    /** A read that takes longer no longer keeps other partitions from using a small window. */
    private static final int SLOW_READ_MILLIS = 1_000;

    /** Bounds the messages that one read leaves in the transport, whose overhead no budget counts. */
    private static final int RESPONSES_PER_READ_MAX = 100;

    /** In the order of their turns. */
    final Map<Cursor.Key, Cursor> cursors = new LinkedHashMap<>();

    private final MemberSettings settings;
    private final Map<ByteString, Integer> partitionsAtStart;
    private final MemberPorts ports;
    private final Alarm alarm;
    private final Consumer<Error> onFailure;
    private final Window window;
    private int unacked;
    private int reserved;
    private boolean hasWaitingBacklog;
    private boolean isStopped;
    private long progressMillis;
    private long sentMillis;
    private long responses;

    /** The records that were unacknowledged when partitions were revoked, less all that were acknowledged since. */
    private int owed;

    private long releaseProgressMillis;

    /** It follows the size of the responses, so a leader reads little more than it returns, and a stream that stalls early holds little. */
    private int readBytes = READ_BYTES_MIN;

    /** @param onFailure receives an error that no retry can remove */
    PartitionReads(
            MemberSettings settings,
            Map<ByteString, Integer> partitionsAtStart,
            MemberPorts ports,
            Alarm alarm,
            Consumer<Error> onFailure) {
        this.settings = settings;
        this.partitionsAtStart = partitionsAtStart;
        this.ports = ports;
        this.alarm = alarm;
        this.onFailure = onFailure;
        this.window = new Window(settings);
    }

    int unacked() {
        return unacked;
    }

    /** Returns since when the caller has had records without acknowledging any. */
    long progressMillis() {
        return progressMillis;
    }

    /** Returns a revoked partition that has unacknowledged records, or null. */
    @Nullable
    Cursor unreleased() {
        for (Cursor cursor : cursors.values()) {
            if (cursor.isRevoked && cursor.unacked > 0) {
                return cursor;
            }
        }
        return null;
    }

    /** Notes that partitions may have been revoked. The caller may first process all records that it holds. */
    void beginRelease() {
        owed = unacked;
        releaseProgressMillis = alarm.nowMillis;
    }

    /** Returns since when the caller has come no closer to finishing the revoked partitions. */
    long releaseProgressMillis() {
        return releaseProgressMillis;
    }

    long sentMillis() {
        return sentMillis;
    }

    void stop() {
        isStopped = true;
    }

    void send(ConsumeResponse.Builder response) {
        sentMillis = alarm.nowMillis;
        ports.send(response.build());
    }

    /** Returns what is wrong with the acknowledgement, or null. One for a partition that was released repeats an earlier one. */
    @Nullable
    String acknowledge(ConsumeAck ack) {
        if (!settings.topics().contains(ack.getTopic())) {
            return "the acknowledgement is for the topic \"" + ack.getTopic()
                    + "\", which this stream does not consume";
        }
        Cursor cursor = cursors.get(new Cursor.Key(ack.getTopic(), ack.getPartition()));
        if (cursor == null || cursor.position < 0 || isOfOtherTopic(ack.getTopicId(), cursor)) {
            return null;
        }
        if (ack.getOffset() >= cursor.position) {
            return "the acknowledgement for " + cursor + " has offset " + ack.getOffset()
                    + ", but only the offsets below " + cursor.position + " were delivered";
        }
        int before = cursor.unacked;
        if (cursor.acknowledge(ack)) {
            acknowledged(cursor, ack.getOffset(), before - cursor.unacked);
        }
        return null;
    }

    private static boolean isOfOtherTopic(ByteString topicId, Cursor cursor) {
        return !topicId.isEmpty() && !topicId.equals(cursor.topicId);
    }

    private void acknowledged(Cursor cursor, long offset, int records) {
        unacked -= records;
        progressMillis = alarm.nowMillis;
        if (owed > 0 || cursor.isRevoked) {
            owed = Math.max(0, owed - records);
            releaseProgressMillis = alarm.nowMillis;
        }
        if (cursor.sampleNumber != 0 && offset >= cursor.sampleOffset) {
            window.responseAcknowledged(cursor.sampleNumber, offset > cursor.sampleOffset);
            cursor.sampleNumber = 0;
        }
        window.acknowledged(records, alarm.nowMillis);
    }

    /** Starts the calls that are due. */
    void pump() {
        List<Cursor> unstarted = new ArrayList<>();
        List<Cursor> unlocated = new ArrayList<>();
        List<Cursor> behind = new ArrayList<>();
        for (Cursor cursor : cursors.values()) {
            if (cursor.hasCallInFlight || cursor.isRevoked || !alarm.isDue(cursor.retryAtMillis)) {
                continue;
            }
            switch (cursor.step) {
                case FETCH_COMMITTED -> unstarted.add(cursor);
                case FIND_BEGINNING, FIND_END -> unlocated.add(cursor);
                case READ -> {
                    if (cursor.isStarted()) { // P71
                        behind.add(cursor);
                    }
                }
                case WAIT -> read(cursor, readBytes, 0);
            }
        }
        fetchCommitted(unstarted);
        locate(unlocated);
        if (!behind.isEmpty() && isCallerSilent()) {
            window.open();
            progressMillis = alarm.nowMillis; // The caller may have been waiting for these records.
            endTurn(behind.get(0));
            behind.add(behind.remove(0));
        }
        readBacklogs(behind);
    }

    private boolean isCallerSilent() {
        return unacked > 0
                && window.size() - unacked < window.recordsPerRead()
                && window.canOpen(unacked)
                && alarm.isDue(progressMillis + window.silenceMillis());
    }

    /** An open window is filled from one partition after the other, so that the rest can move to another member at once. */
    private void readBacklogs(List<Cursor> behind) {
        hasWaitingBacklog = false;
        int expected = expected();
        for (Cursor cursor : behind) {
            int room = window.isOpen() && expected > 0 ? 0 : room(expected);
            int roomBytes = room < window.recordsPerRead() ? 0 : ports.admitRead();
            if (roomBytes == 0) {
                hasWaitingBacklog = true;
                return;
            }
            if (!window.isOpen()) {
                endTurn(cursor);
            }
            read(cursor, Math.min(readBytes, roomBytes), Math.min(room, recordsPerRead()));
            expected += cursor.reservation;
            alarm.isDue(cursor.readMillis + SLOW_READ_MILLIS);
        }
    }

    private void endTurn(Cursor cursor) {
        cursors.remove(cursor.key);
        cursors.put(cursor.key, cursor);
    }

    private int recordsPerRead() {
        int most = RESPONSES_PER_READ_MAX * window.recordsPerResponse();
        return window.isOpen() ? most : Math.min(most, window.recordsPerRead());
    }

    /** Returns the reservations of the reads that are expected to return soon. */
    private int expected() {
        int records = 0;
        for (Cursor cursor : cursors.values()) {
            if (cursor.reservation > 0 && !alarm.isDue(cursor.readMillis + SLOW_READ_MILLIS)) {
                records += cursor.reservation;
            }
        }
        return records;
    }

    private int room(int expected) {
        return Math.max(0, Math.min(window.size() - expected, settings.unackedMax() - reserved) - unacked);
    }

    private void fetchCommitted(List<Cursor> unstarted) {
        if (unstarted.isEmpty()) {
            return;
        }
        // The previous owner's transaction may be about to commit later offsets.
        var request =
                FetchOffsetsRequest.newBuilder().setGroup(settings.group()).setRequireStable(true);
        for (Cursor cursor : unstarted) {
            cursor.hasCallInFlight = true;
            request.addPartitions(
                    PartitionName.newBuilder().setTopic(cursor.key.topic()).setPartition(cursor.key.partition()));
        }
        ports.fetchOffsets(
                request.build(),
                response -> {
                    Map<Cursor.Key, CommittedOffset> found = new HashMap<>();
                    response.getOffsetsList()
                            .forEach(one -> found.put(new Cursor.Key(one.getTopic(), one.getPartition()), one));
                    unstarted.forEach(cursor -> startAt(cursor, found.get(cursor.key)));
                },
                error -> unstarted.forEach(cursor -> failed(cursor, error)));
    }

    /** @param committed null if the caller has just lost the permission for the topic, which the next heartbeat reports */
    private void startAt(Cursor cursor, @Nullable CommittedOffset committed) {
        cursor.hasCallInFlight = false;
        if (committed == null || isOfOtherTopic(committed.getTopicId(), cursor)) {
            cursor.backOff(alarm.nowMillis);
        } else if (committed.hasError()) {
            failed(cursor, committed.getError());
        } else if (committed.getOffset() >= 0) {
            cursor.committed = committed.getOffset();
            cursor.seek(committed.getOffset(), committed.getLeaderEpoch());
        } else {
            // All records of an added partition or a recreated topic are newer than the stream, even where P74 does not
            // apply.
            boolean isOld = cursor.key.partition() < partitionsAtStart.getOrDefault(cursor.topicId, 0);
            cursor.step = settings.fromEnd() && isOld ? Step.FIND_END : Step.FIND_BEGINNING;
        }
    }

    private void locate(List<Cursor> unlocated) {
        if (unlocated.isEmpty()) {
            return;
        }
        List<OffsetQuery> queries = new ArrayList<>();
        for (Cursor cursor : unlocated) {
            cursor.hasCallInFlight = true;
            var query = OffsetQuery.newBuilder()
                    .setTopic(cursor.key.topic())
                    .setPartition(cursor.key.partition())
                    .setIsolation(settings.isolation());
            queries.add((cursor.step == Step.FIND_END ? query.setEnd(true) : query.setBeginning(true)).build());
        }
        ports.listOffsets(
                queries,
                results -> {
                    for (int i = 0; i < unlocated.size(); i++) {
                        located(unlocated.get(i), results.get(i));
                    }
                },
                error -> unlocated.forEach(cursor -> failed(cursor, error)));
    }

    /** A position that retention has passed ends the stream, unless the caller skips. One beyond the end is treated like a missing offset. */
    private void located(Cursor cursor, OffsetResult found) {
        cursor.hasCallInFlight = false;
        if (found.hasError()) {
            failed(cursor, found.getError());
        } else if (cursor.step == Step.FIND_BEGINNING && settings.fromEnd() && cursor.position > found.getOffset()) {
            cursor.step = Step.FIND_END;
        } else if (cursor.position >= 0
                && cursor.position < found.getOffset()
                && cursor.step == Step.FIND_BEGINNING
                && !cursor.isProvisional
                && !settings.skipsDeleted()) {
            Cursor.Key key = cursor.key;
            failed(
                    cursor,
                    Refusals.of(
                            ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE,
                            DeletedRecords.message(
                                    "group " + settings.group(),
                                    key.topic(),
                                    key.partition(),
                                    cursor.position,
                                    found.getOffset()),
                            DeletedRecords.remedy(settings.group(), key.topic()) + ", or set skip_deleted"));
        } else {
            cursor.isProvisional = cursor.step == Step.FIND_BEGINNING;
            cursor.seek(found.getOffset(), found.getPreviousEpoch());
        }
    }

    /** @param reservation the records that the read may deliver for certain; 0 for a read that waits for records */
    private void read(Cursor cursor, int maxBytes, int reservation) {
        cursor.hasCallInFlight = true;
        cursor.reservation = reservation;
        cursor.readMillis = alarm.nowMillis;
        reserved += reservation;
        ports.read(
                ForwardConsumeRequest.newBuilder()
                        .setTopicId(cursor.topicId)
                        .setLastReadEpoch(cursor.lastReadEpoch) // P32
                        .setRead(ReadRequest.newBuilder()
                                .setTopic(cursor.key.topic())
                                .setPartition(cursor.key.partition())
                                .setOffset(cursor.position)
                                .setMaxRecords(reservation == 0 ? recordsPerRead() : reservation)
                                .setMaxBytes(maxBytes)
                                .setMaxWaitMs(reservation == 0 ? WAIT_MILLIS : 0)
                                .setIsolation(settings.isolation()))
                        .build(),
                response -> {
                    reserved -= reservation;
                    cursor.reservation = 0;
                    cursor.hasCallInFlight = false;
                    // Without a reservation, a busy partition could take all the room that a backlog waits for.
                    deliver(cursor, response, reservation > 0 || hasWaitingBacklog ? reservation : room(expected()));
                },
                error -> {
                    reserved -= reservation;
                    cursor.reservation = 0;
                    readFailed(cursor, error);
                });
    }

    private void deliver(Cursor cursor, ReadResponse read, int room) {
        if (isStopped || cursor.isRevoked) {
            return;
        }
        int perResponse = window.recordsPerResponse();
        int count = Math.min(read.getRecordsCount(), Math.min(room, RESPONSES_PER_READ_MAX * perResponse));
        List<StoredRecord> records = read.getRecordsList().subList(0, count);
        boolean isWhole = records.size() == read.getRecordsCount();
        if (isWhole || !records.isEmpty()) {
            cursor.advance(records, isWhole ? read.getNextOffset() : last(records) + 1, read.getLastLeaderEpoch());
        }
        long end = settings.isolation() == Isolation.ISOLATION_READ_COMMITTED
                ? read.getLastStableOffset()
                : read.getHighWatermark();
        cursor.step = cursor.position < end ? Step.READ : Step.WAIT;
        if (records.isEmpty()) {
            return;
        }
        if (unacked == 0) {
            progressMillis = alarm.nowMillis;
            window.becameBusy(alarm.nowMillis);
        }
        unacked += records.size();
        readBytes = (int) Math.max(READ_BYTES_MIN, Math.min(READ_BYTES_MAX, 2L * read.getSerializedSize()));
        for (int from = 0; from < count; from += perResponse) {
            respond(cursor, records.subList(from, Math.min(count, from + perResponse)));
        }
    }

    private void respond(Cursor cursor, List<StoredRecord> records) {
        responses++;
        if (cursor.sampleNumber == 0) {
            cursor.sampleNumber = responses;
            cursor.sampleOffset = last(records);
        }
        send(ConsumeResponse.newBuilder()
                .setTopic(cursor.key.topic())
                .setPartition(cursor.key.partition())
                .addAllRecords(records)
                .setAck(ConsumeAck.newBuilder()
                        .setTopic(cursor.key.topic())
                        .setTopicId(cursor.topicId)
                        .setPartition(cursor.key.partition())
                        .setOffset(last(records))));
    }

    private static long last(List<StoredRecord> records) {
        return records.get(records.size() - 1).getOffset();
    }

    private void readFailed(Cursor cursor, Error error) {
        if (error.getReason() == ErrorReason.ERROR_REASON_UNKNOWN_LEADER_EPOCH) {
            cursor.epochRefused();
        }
        boolean isTruncated = error.getReason() == ErrorReason.ERROR_REASON_LOG_TRUNCATED;
        if (!isTruncated && error.getReason() != ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE) {
            failed(cursor, error);
            return;
        }
        cursor.hasCallInFlight = false;
        cursor.backOff(alarm.nowMillis);
        if (cursor.unacked == 0 && isTruncated) {
            cursor.seek(
                    Long.parseLong(error.getMetadataOrThrow(ReadHandle.END_OFFSET)),
                    Integer.parseInt(error.getMetadataOrDefault(ReadHandle.PREVIOUS_EPOCH, "0")));
        } else if (cursor.unacked == 0) {
            cursor.step = Step.FIND_BEGINNING;
        }
    }

    private void failed(Cursor cursor, Error error) {
        cursor.hasCallInFlight = false;
        cursor.backOff(alarm.nowMillis);
        if (!cursor.isRevoked && !StreamMember.isTemporary(error)) {
            onFailure.accept(error);
        }
    }
}
