// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.varve.kafka.records.Topics.Named;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.KafkaConnection;
import io.varve.kafka.wire.StoredRecords;
import io.varve.proto.v1.Operation;
import io.varve.replication.Partition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.EpochEndOffset;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * All that one connection reads. One request is open at a time; it waits for records, for its time, or for an error. Kafka's own fetch sessions are not
 * offered: a client then names every partition in every request.
 *
 * <p>*Confined to the connection's event loop.*
 */
final class FetchSession implements KafkaConnection.State {
    /** Read ahead, by all partitions of a connection together. */
    private static final int WINDOW_BYTES = 8 << 20;

    private static final int WINDOW_MIN = 64 << 10;

    /**
     * A window takes a whole batch, and thousands of the smallest fill a node. So partitions that are behind are read in the order of the request, as far
     * as this goes. Clients name last what they were given, so that all have their turn.
     */
    private static final int TURN_BYTES = 2 * WINDOW_BYTES;

    /** What was read ahead beyond this is dropped: nobody knows the size of a batch before, nor where the next one is appended. */
    private static final int READY_BYTES_MAX = 2 * TURN_BYTES;

    /** Clients leave out partitions of which they have enough, and come back to them. */
    private static final long FORGOTTEN_NANOS = TimeUnit.SECONDS.toNanos(30);

    private record Place(UUID topic, int partition) {}

    /** One partition of a request; with an error, or where it is read. */
    private record Asked(
            Named topic, FetchPartition wanted, @Nullable FetchPosition position, Errors error) {}

    private final KafkaConnection connection;
    private final Topics topics;
    private final LeaderHints hints;
    private final Map<Place, FetchPosition> positions = new HashMap<>();
    private @Nullable Call open;
    private FetchRequestData request = new FetchRequestData();
    private List<List<Asked>> asked = List.of(); // in the order of the request's topics
    private boolean timeUp;
    private boolean collecting;
    private long readyBytes; // of all positions
    private int deliveryBytes = 1 << 20; // a guess at the next; it rises at once, and falls slowly
    private int askedSoFar; // partitions of the request
    private long turnBytes; // that partitions of the request have, or are about to get
    private boolean crowded; // some of them have to wait for their turn

    FetchSession(KafkaConnection connection, Topics topics, LeaderHints hints) {
        this.connection = connection;
        this.topics = topics;
        this.hints = hints;
    }

    void fetch(Call call, FetchRequestData wanted) {
        if (wanted.sessionEpoch() > 0) { // Epochs 0 and -1 mean a full fetch, whatever the session id.
            call.answer(new FetchResponseData().setErrorCode(Errors.FETCH_SESSION_ID_NOT_FOUND.code()));
            return;
        }
        open = call;
        request = wanted;
        timeUp = wanted.maxWaitMs() <= 0 || wanted.minBytes() <= 0;
        collecting = true;
        turnBytes = 0;
        askedSoFar = 0;
        crowded = false;
        long now = System.nanoTime();
        int count = wanted.topics().stream()
                .mapToInt(topic -> topic.partitions().size())
                .sum();
        int window = Math.max(WINDOW_MIN, WINDOW_BYTES / Math.max(1, count));
        asked = new ArrayList<>(wanted.topics().size());
        for (FetchTopic topic : wanted.topics()) {
            Named named = topics.find(call.caller(), Operation.OPERATION_READ, topic.topic(), topic.topicId());
            asked.add(topic.partitions().stream()
                    .map(partition -> ask(named, partition, window, now))
                    .toList());
        }
        forget(now);
        collecting = false;
        if (!timeUp) {
            connection.schedule(
                    () -> {
                        if (open == call) {
                            timeUp = true;
                            look();
                        }
                    },
                    wanted.maxWaitMs());
        }
        look();
    }

    private Asked ask(Named topic, FetchPartition wanted, int window, long now) {
        Partition partition = topics.here(topic, wanted.partition());
        if (partition == null) {
            return new Asked(topic, wanted, null, topic.whyMissing(wanted.partition()));
        }
        if (wanted.fetchOffset() < 0) {
            return new Asked(topic, wanted, null, Errors.OFFSET_OUT_OF_RANGE);
        }
        Place place = new Place(topic.id(), wanted.partition());
        FetchPosition position = positions.get(place);
        boolean behind = partition.highWatermark() > wanted.fetchOffset();
        if (position == null || !position.isAt(wanted.fetchOffset(), wanted.currentLeaderEpoch(), partition)) {
            if (position != null) {
                position.close();
            }
            position = new FetchPosition(
                    connection,
                    partition,
                    wanted.fetchOffset(),
                    wanted.currentLeaderEpoch(),
                    this::news,
                    this::readyChanged);
            positions.put(place, position);
            if (behind && turnBytes >= TURN_BYTES) {
                crowded = true;
                position.close();
                return new Asked(topic, wanted, position, Errors.NONE);
            }
            int credit = Math.max(1, Math.min(Math.min(wanted.partitionMaxBytes(), request.maxBytes()), window));
            position.start(wanted.lastFetchedEpoch(), credit, window);
        }
        turnBytes += behind ? Math.max(Math.max(window, deliveryBytes), position.readyBytes()) : 0;
        position.asked(now, askedSoFar++);
        return new Asked(topic, wanted, position, Errors.NONE);
    }

    private void forget(long now) {
        positions.values().removeIf(position -> {
            boolean old = now - position.askedNanos() > FORGOTTEN_NANOS;
            if (old) {
                position.close();
            }
            return old;
        });
    }

    private void readyChanged(int bytes) {
        readyBytes += bytes;
        if (bytes > 0) {
            deliveryBytes = Math.max(bytes, deliveryBytes - deliveryBytes / 16);
        }
    }

    private void news() {
        while (readyBytes > READY_BYTES_MAX) {
            FetchPosition least = positions.values().stream()
                    .filter(position -> position.readyBytes() > 0)
                    .min(FetchPosition.LEAST_WANTED)
                    .orElseThrow();
            if (least.readyBytes() == readyBytes) {
                break; // a batch of that size has to be served, too
            }
            least.close();
            crowded = true;
        }
        look();
    }

    /** Answers if there is enough to tell. */
    private void look() {
        Call call = open;
        if (call == null || collecting || connection.isClosed()) {
            return;
        }
        long bytes = 0;
        boolean allHeard = true;
        boolean failed = asked.isEmpty();
        for (List<Asked> topic : asked) {
            for (Asked one : topic) {
                if (one.position == null) {
                    failed = true;
                } else {
                    bytes += Math.min(one.position.readyBytes(), Math.max(1, one.wanted.partitionMaxBytes()));
                    allHeard &= one.position.isHeard();
                    failed |= one.position.error() != Errors.NONE;
                }
            }
        }
        boolean noMore = failed || timeUp || (crowded && bytes > 0);
        if ((bytes > 0 && bytes >= request.minBytes()) || (noMore && allHeard)) {
            open = null;
            call.answer(answer(call));
        }
    }

    private FetchResponseData answer(Call call) {
        FetchResponseData answer = new FetchResponseData();
        int left = request.maxBytes();
        boolean empty = true;
        for (int i = 0; i < asked.size(); i++) {
            FetchTopic named = request.topics().get(i);
            FetchableTopicResponse topic =
                    new FetchableTopicResponse().setTopic(named.topic()).setTopicId(named.topicId());
            answer.responses().add(topic);
            for (Asked one : asked.get(i)) {
                PartitionData data = numbers(one, call.version());
                topic.partitions().add(data);
                if (data.errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code()
                        || data.errorCode() == Errors.FENCED_LEADER_EPOCH.code()) {
                    hints.add(answer, data, one.topic.id(), call.version());
                }
                StoredRecords records = one.position == null || data.errorCode() != Errors.NONE.code()
                        ? null
                        : one.position.take(Math.min(left, one.wanted.partitionMaxBytes()), empty);
                if (records != null) {
                    data.setRecords(records);
                    left -= records.sizeInBytes();
                    empty = false;
                    if (crowded && one.position != null) {
                        one.position.close();
                    }
                }
            }
        }
        asked = List.of();
        return answer.setThrottleTimeMs(call.caller().consumed((long) request.maxBytes() - left));
    }

    private PartitionData numbers(Asked one, short version) {
        PartitionData data = new PartitionData()
                .setPartitionIndex(one.wanted.partition())
                .setRecords(MemoryRecords.EMPTY)
                .setAbortedTransactions(null)
                .setHighWatermark(-1);
        Errors error = one.position == null ? one.error : one.position.error();
        if (one.position != null && error == Errors.NONE) {
            data.setHighWatermark(one.position.highWatermark())
                    .setLastStableOffset(one.position.highWatermark()) // equal while there are no transactions
                    .setLogStartOffset(one.position.logStartOffset());
        } else if (version >= 12 && one.position != null && one.position.truncatedTo() >= 0) {
            data.setDivergingEpoch(new EpochEndOffset()
                    .setEpoch(one.wanted.lastFetchedEpoch())
                    .setEndOffset(one.position.truncatedTo()));
        } else {
            data.setErrorCode(error.code());
        }
        return data;
    }

    @Override
    public void close() {
        open = null;
        positions.values().forEach(FetchPosition::close);
        positions.clear();
    }
}
