// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.varve.broker.data.ReadHandle;
import io.varve.broker.data.ReadSession;
import io.varve.broker.data.TopicAccess;
import io.varve.broker.error.BrokerException;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Ids;
import io.varve.kafka.wire.KafkaConnection;
import io.varve.proto.v1.Error;
import io.varve.replication.ReadIsolation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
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
 * Everything that one connection reads. One request is open at a time, and it waits for records, for its timeout or for an error. Kafka's
 * incremental fetch sessions are not offered, so a client names every partition in every request.
 *
 * <p><i>Confined to the connection's event loop.</i>
 */
final class FetchSession implements KafkaConnection.State {
    /** The read-ahead of all partitions of a connection together. */
    private static final int WINDOW_BYTES = 8 << 20;

    private static final int WINDOW_MIN = 64 << 10;

    /** Clients leave out the partitions for which they have enough, and return to them. */
    private static final long UNUSED_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long SWEEP_MILLIS = 1_000;
    private static final short FIRST_VERSION_WITH_DIVERGING_EPOCH = 12;

    private record Key(UUID topic, int partition) {}

    /** One partition of a request, with either its position or an error. */
    private record Item(
            UUID topic,
            FetchPartition wanted,
            @Nullable FetchPosition position,
            @Nullable Error refusal) {}

    private final KafkaConnection connection;
    private final ReadSession reads;
    private final LeaderHints hints;
    private final Map<Key, FetchPosition> positions = new HashMap<>();
    private @Nullable Call open;
    private FetchRequestData request = new FetchRequestData();
    private ReadIsolation isolation = ReadIsolation.UNCOMMITTED;
    private List<List<Item>> items = List.of(); // in the order of the request's topics
    private Future<?> timeout = CompletableFuture.completedFuture(null);
    private long requestNanos;
    private boolean isTimeUp;
    private boolean isSweepSet;

    FetchSession(KafkaConnection connection, LeaderHints hints) {
        this.connection = connection;
        this.reads = connection.reads();
        this.hints = hints;
    }

    void fetch(Call call, FetchRequestData wanted) {
        if (wanted.sessionEpoch() > 0) { // Epochs 0 and -1 mean a full fetch, whatever the session id.
            call.answer(new FetchResponseData().setErrorCode(Errors.FETCH_SESSION_ID_NOT_FOUND.code()));
            return;
        }
        isolation = IsolationLevels.of(wanted.isolationLevel());
        reads.identify(call.caller());
        open = call;
        request = wanted;
        requestNanos = System.nanoTime();
        isTimeUp = wanted.maxWaitMs() <= 0 || wanted.minBytes() <= 0;
        int count = wanted.topics().stream()
                .mapToInt(topic -> topic.partitions().size())
                .sum();
        int window = Math.max(WINDOW_MIN, WINDOW_BYTES / Math.max(1, count));
        items = new ArrayList<>(wanted.topics().size());
        for (FetchTopic named : wanted.topics()) {
            TopicAccess topic = reads.topic(Objects.requireNonNullElse(named.topic(), ""), Ids.ours(named.topicId()));
            items.add(named.partitions().stream()
                    .map(partition -> item(topic, partition, window))
                    .toList());
        }
        scheduleSweep();
        respondIfReady();
        if (open == call && !isTimeUp) {
            timeout = connection.network().schedule(this::timeUp, wanted.maxWaitMs());
        }
    }

    private void timeUp() {
        isTimeUp = true;
        respondIfReady();
    }

    /** Cancels the timer too: a busy client would otherwise pile up timers for its whole maximum wait. */
    private void endRequest() {
        open = null;
        timeout.cancel(false);
    }

    private Item item(TopicAccess topic, FetchPartition wanted, int window) {
        Key key = new Key(topic.id(), wanted.partition());
        FetchPosition position = positions.get(key);
        if (position == null || !position.isAt(wanted, isolation)) {
            if (position != null) {
                positions.remove(key);
                position.close();
            }
            int credit = Math.max(1, Math.min(Math.min(wanted.partitionMaxBytes(), request.maxBytes()), window));
            try {
                position = new FetchPosition(
                        connection, topic, wanted, isolation, request.rackId(), credit, window, this::respondIfReady);
            } catch (BrokerException refusal) {
                return new Item(topic.id(), wanted, null, refusal.error());
            }
            positions.put(key, position);
        }
        position.requested(true, requestNanos);
        return new Item(topic.id(), wanted, position, null);
    }

    private void scheduleSweep() {
        if (!isSweepSet && !positions.isEmpty()) {
            isSweepSet = true;
            connection.schedule(this::sweep, SWEEP_MILLIS);
        }
    }

    private void sweep() {
        isSweepSet = false;
        dropUnused(reads.isFull() ? TimeUnit.MILLISECONDS.toNanos(SWEEP_MILLIS) : UNUSED_NANOS);
        respondIfReady();
        scheduleSweep();
    }

    /** Closes the readers that the open request does not name, and that no request has used for this long. */
    private void dropUnused(long nanos) {
        long now = System.nanoTime();
        positions.values().removeIf(position -> {
            boolean isNamed = open != null && position.requestedNanos() == requestNanos;
            boolean isUnused = !isNamed && now - position.requestedNanos() >= nanos;
            if (isUnused) {
                position.close();
            }
            return isUnused;
        });
    }

    private void respondIfReady() {
        Call call = open;
        if (call == null) {
            return;
        }
        long bytes = 0;
        boolean allAnswered = true;
        boolean hasFailed = items.isEmpty();
        for (List<Item> topic : items) {
            for (Item item : topic) {
                if (item.position == null) {
                    hasFailed = true;
                } else {
                    bytes += Math.min(item.position.readyBytes(), Math.max(1, item.wanted.partitionMaxBytes()));
                    allAnswered &= item.position.hasAnswered();
                    hasFailed |= item.position.error() != null;
                }
            }
        }
        if ((bytes > 0 && (bytes >= request.minBytes() || reads.isFull()))
                || ((hasFailed || isTimeUp) && allAnswered)) {
            endRequest();
            call.answer(response(call.version()));
        } else if (bytes == 0 && allAnswered && reads.isFull()) {
            dropUnused(0); // The read-ahead of other partitions must not keep these from being read.
        }
    }

    private FetchResponseData response(short version) {
        FetchResponseData response = new FetchResponseData();
        long now = System.nanoTime();
        int left = request.maxBytes();
        boolean isEmpty = true;
        for (int i = 0; i < items.size(); i++) {
            FetchTopic named = request.topics().get(i);
            FetchableTopicResponse topic =
                    new FetchableTopicResponse().setTopic(named.topic()).setTopicId(named.topicId());
            response.responses().add(topic);
            for (Item item : items.get(i)) {
                PartitionData data = offsets(item, version);
                topic.partitions().add(data);
                if (data.errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code()
                        || data.errorCode() == Errors.FENCED_LEADER_EPOCH.code()) {
                    hints.add(response, data, item.topic, version);
                }
                if (item.position == null) {
                    continue;
                }
                item.position.requested(false, now);
                int bytes = item.position.take(data, Math.min(left, item.wanted.partitionMaxBytes()), isEmpty);
                left -= bytes;
                isEmpty &= bytes == 0;
            }
        }
        items = List.of();
        return response.setThrottleTimeMs(reads.throttleMillis());
    }

    private static PartitionData offsets(Item item, short version) {
        PartitionData data = new PartitionData()
                .setPartitionIndex(item.wanted.partition())
                .setRecords(MemoryRecords.EMPTY)
                .setAbortedTransactions(null)
                .setHighWatermark(-1);
        if (item.position == null) {
            return refuse(data, Objects.requireNonNull(item.refusal));
        }
        Error error = item.position.error();
        if (error != null) {
            item.position.errorSent();
        }
        if (error == null || error.containsMetadata(ReadHandle.PREFERRED_REPLICA)) {
            long lastStableOffset = item.position.lastStableOffset(); // The two are published separately.
            data.setHighWatermark(Math.max(lastStableOffset, item.position.highWatermark()))
                    .setLastStableOffset(lastStableOffset)
                    .setLogStartOffset(item.position.logStartOffset());
            return error == null ? data : refuse(data, error);
        }
        if (version >= FIRST_VERSION_WITH_DIVERGING_EPOCH && error.containsMetadata(ReadHandle.END_OFFSET)) {
            return data.setDivergingEpoch(new EpochEndOffset()
                    .setEpoch(item.wanted.lastFetchedEpoch())
                    .setEndOffset(Long.parseLong(error.getMetadataOrThrow(ReadHandle.END_OFFSET))));
        }
        return refuse(data, error);
    }

    /** In Kafka's protocol a redirect is not an error (KIP-392). The versions that lack its field cannot name a rack either. */
    private static PartitionData refuse(PartitionData data, Error error) {
        return error.containsMetadata(ReadHandle.PREFERRED_REPLICA)
                ? data.setPreferredReadReplica(Integer.parseInt(error.getMetadataOrThrow(ReadHandle.PREFERRED_REPLICA)))
                : data.setErrorCode(Codes.read(error).code());
    }

    @Override
    public void close() {
        endRequest();
        dropUnused(0);
    }
}
