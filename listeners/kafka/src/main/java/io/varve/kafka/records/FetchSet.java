// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.varve.broker.data.ReadSession;
import io.varve.broker.error.BrokerException;
import io.varve.kafka.wire.KafkaConnection;
import io.varve.metadata.image.MetadataImage;
import io.varve.replication.ReadIsolation;
import io.varve.storage.Arrivals;
import java.lang.ref.WeakReference;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.jspecify.annotations.Nullable;

/**
 * The partitions that one connection fetches, which are its members. A request visits only the pending members: those that it names, that
 * have records or an error, or whose reader has reported new offsets. The readers of the others wait at the end of their logs.
 *
 * <p>A former member keeps its reader for a while, because clients leave out the partitions for which they have enough, and return to them.
 *
 * <p><i>Confined to the connection's event loop.</i>
 */
final class FetchSet {
    private static final int WINDOW_MIN = 64 << 10;

    private final ReadSession reads;
    private final Supplier<MetadataImage> image;
    private final ReaderEvents events;
    private final Map<Object, FetchedTopic> topics = new LinkedHashMap<>();
    private final Set<FetchedPartition> former = new LinkedHashSet<>(); // in the order in which they left
    private Set<FetchedPartition> pending = new LinkedHashSet<>(); // in the order in which they are served
    private @Nullable WeakReference<MetadataImage> resolvedFor; // An idle connection must not keep an old image.
    private ReadIsolation isolation = ReadIsolation.UNCOMMITTED;
    private long memberBytes;
    private long requestNumber;

    // The open request, and its totals over the pending members.
    private @Nullable FetchRequestData request;
    private final Queue<FetchPosition> starting = new ArrayDeque<>(0); // the readers that it has opened, and waits for
    private long readyBytes;
    private int awaited;
    private boolean hasFailed;

    /** @param onChange runs when the open request may have become ready */
    FetchSet(KafkaConnection connection, Supplier<MetadataImage> image, Runnable onChange) {
        this.reads = connection.reads();
        this.image = image;
        this.events = new ReaderEvents(connection.network()::enqueue, onChange);
    }

    /** Returns the estimated heap size of the members, or 0 if there are none. */
    long memberBytes() {
        return memberBytes;
    }

    /** Returns whether the set has neither members nor readers. */
    boolean isEmpty() {
        return topics.isEmpty();
    }

    /** Adds members, or updates their fetch parameters. */
    void add(List<FetchTopic> namedTopics) {
        for (FetchTopic named : namedTopics) {
            if (named.partitions().isEmpty()) {
                continue;
            }
            FetchedTopic topic = topics.computeIfAbsent(
                    FetchedTopic.key(named.topic(), named.topicId()),
                    key -> new FetchedTopic(named.topic(), named.topicId()));
            for (FetchPartition wanted : named.partitions()) {
                FetchedPartition partition =
                        topic.partitions.computeIfAbsent(wanted.partition(), i -> new FetchedPartition(topic, i));
                if (!partition.isMember) {
                    former.remove(partition);
                    memberBytes += partition.heapBytes();
                }
                partition.want(wanted);
                pending.add(partition);
            }
        }
    }

    void forget(List<ForgottenTopic> namedTopics) {
        long now = System.nanoTime();
        for (ForgottenTopic named : namedTopics) {
            FetchedTopic topic = topics.get(FetchedTopic.key(named.topic(), named.topicId()));
            for (int index : named.partitions()) {
                FetchedPartition partition = topic == null ? null : topic.partitions.get(index);
                if (partition != null) {
                    leave(partition, now);
                }
            }
        }
    }

    /** Removes all members, and abandons the open request. */
    void forgetAll() {
        request = null;
        starting.clear();
        if (memberBytes > 0) {
            long now = System.nanoTime();
            List<FetchedPartition> all = new ArrayList<>();
            topics.values().forEach(topic -> all.addAll(topic.partitions.values()));
            all.forEach(partition -> leave(partition, now));
        }
    }

    private void leave(FetchedPartition partition, long nowNanos) {
        if (!partition.isMember) {
            return;
        }
        partition.isMember = false;
        partition.leftNanos = nowNanos;
        memberBytes -= partition.heapBytes();
        pending.remove(partition);
        if (partition.position == null) {
            drop(partition);
        } else {
            former.add(partition);
        }
    }

    /** Closes the readers of the partitions that have not been members for this long. */
    void dropFormer(long nanos) {
        long now = System.nanoTime();
        while (!former.isEmpty() && now - former.iterator().next().leftNanos >= nanos) {
            drop(former.iterator().next());
        }
    }

    private void drop(FetchedPartition partition) {
        partition.closePosition();
        former.remove(partition);
        FetchedTopic topic = partition.topic;
        topic.partitions.remove(partition.wanted.partition());
        if (topic.partitions.isEmpty()) {
            topics.remove(FetchedTopic.key(topic.name, topic.id));
        }
    }

    /** Releases what the members have read ahead. Call it between requests; the next one opens their readers again. */
    void dropReadAhead() {
        pending.forEach(FetchedPartition::closePosition);
    }

    /** Opens a request for the current members. */
    void begin(FetchRequestData next, ReadIsolation level, boolean isIncremental) {
        events.apply();
        request = next;
        requestNumber++;
        // A quiet topic can be deleted or denied only by a change of the metadata.
        if (hasNewMetadata() || level != isolation) {
            resolvedFor = new WeakReference<>(image.get());
            if (isIncremental) {
                topics.values().forEach(topic -> resolve(topic, true, level != isolation));
            }
        }
        isolation = level;
        for (FetchedPartition partition : List.copyOf(pending)) {
            resolve(partition.topic, isIncremental, false);
        }
        readyBytes = 0;
        awaited = 0;
        hasFailed = memberBytes == 0;
        for (FetchedPartition partition : pending) {
            seek(partition, next);
            demand(partition);
        }
    }

    private boolean hasNewMetadata() {
        return resolvedFor == null || !resolvedFor.refersTo(image.get());
    }

    private void resolve(FetchedTopic topic, boolean isIncremental, boolean isStale) {
        if (topic.resolve(reads, requestNumber, isIncremental) || isStale) {
            for (FetchedPartition partition : topic.partitions.values()) {
                partition.closePosition();
                if (partition.isMember) {
                    pending.add(partition);
                }
            }
        }
    }

    private void seek(FetchedPartition partition, FetchRequestData open) {
        if (partition.position != null && partition.position.isAt(partition.wanted, isolation)) {
            return;
        }
        partition.closePosition();
        try {
            partition.position = new FetchPosition(
                    reads,
                    events,
                    partition.topic.access(),
                    partition.wanted,
                    isolation,
                    open.rackId(),
                    creditBytes(partition, open),
                    () -> changed(partition));
            starting.add(partition.position);
        } catch (BrokerException refusal) {
            partition.refusal = refusal.error();
        }
    }

    private int creditBytes(FetchedPartition partition, FetchRequestData open) {
        int window = Math.max(WINDOW_MIN, FetchPosition.WINDOW_BYTES / pending.size());
        return Math.max(1, Math.min(Math.min(partition.wanted.partitionMaxBytes(), open.maxBytes()), window));
    }

    private void changed(FetchedPartition partition) {
        if (partition.isMember) {
            pending.add(partition);
            if (request != null) {
                demand(partition);
            }
        }
    }

    /** Lets the open request wait for a pending member, and updates that member's part of the totals. */
    private void demand(FetchedPartition partition) {
        hasFailed |= partition.hasFailed();
        FetchPosition position = partition.position;
        if (position == null) {
            return;
        }
        position.requested();
        int bytes = Math.min(position.readyBytes(), Math.max(1, partition.wanted.partitionMaxBytes()));
        readyBytes += bytes - partition.countedBytes;
        partition.countedBytes = bytes;
        awaited += (position.hasAnswered() ? 0 : 1) - (partition.isAwaited ? 1 : 0);
        partition.isAwaited = !position.hasAnswered();
    }

    /** Returns whether the open request must be answered now. If it must wait for memory, this releases that of the former members. */
    boolean isReady(boolean isTimeUp) {
        if (awaitsNewReaders()) {
            return false;
        }
        int minBytes = Objects.requireNonNull(request).minBytes();
        if ((readyBytes > 0 && (readyBytes >= minBytes || reads.isFull()))
                || ((hasFailed || isTimeUp) && awaited == 0)) {
            return true;
        }
        if (readyBytes == 0 && awaited == 0 && reads.isFull()) {
            dropFormer(0);
        }
        return false;
    }

    /**
     * Returns whether the open request waits for the first records of a reader that it has opened. Kafka reads all partitions before it responds,
     * so applications expect a consumer's first poll to return the records of each.
     */
    boolean awaitsNewReaders() {
        while (!starting.isEmpty() && !starting.element().isStarting()) {
            starting.remove();
        }
        return !starting.isEmpty()
                && readyBytes < Objects.requireNonNull(request).maxBytes()
                && !reads.isFull();
    }

    void stopAwaitingNewReaders() {
        starting.clear();
    }

    /** Ends the open request. The response has the members that are new, or that have records, an error or other offsets than before. */
    FetchResponseData respond(short version, LeaderHints hints) {
        FetchRequestData open = Objects.requireNonNull(request);
        request = null;
        starting.clear();
        if (hasNewMetadata()) { // An ACL may have been revoked while the request waited.
            pending.forEach(partition -> partition.refuseIfDenied(reads));
        }
        FetchResponseData response = new FetchResponseData();
        Set<FetchedPartition> next = new LinkedHashSet<>();
        List<FetchedPartition> served = new ArrayList<>();
        int left = open.maxBytes();
        boolean wantsArrivals =
                open.unknownTaggedFields().stream().anyMatch(field -> field.tag() == Arrivals.KAFKA_TAG);
        for (FetchedPartition partition : pending) {
            partition.countedBytes = 0;
            partition.isAwaited = false;
            boolean isFailed = partition.hasFailed();
            PartitionData data = partition.encode(version);
            if (data.errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code()
                    || data.errorCode() == Errors.FENCED_LEADER_EPOCH.code()) {
                hints.add(response, data, partition.topic.resolvedId(), version);
            }
            FetchPosition position = partition.position;
            int maxBytes = Math.min(left, partition.wanted.partitionMaxBytes());
            int bytes = position == null
                    ? 0
                    : position.take(data, maxBytes, served.isEmpty(), creditBytes(partition, open));
            left -= bytes;
            if (wantsArrivals && position != null) { // X29
                data.unknownTaggedFields()
                        .add(new RawTaggedField(
                                Arrivals.KAFKA_TAG, position.arrivals().encode()));
            }
            if (partition.report(data) || isFailed || bytes > 0) {
                append(response.responses(), partition.topic, data);
            }
            if (bytes > 0) {
                served.add(partition);
            } else if (position == null || isFailed || position.isBehind()) {
                next.add(partition);
            }
        }
        // The served members go last, so that all get a turn under the size limit. They stay pending, because a client
        // that does not advance an offset must get the same records again.
        next.addAll(served);
        pending = next;
        return response;
    }

    private static void append(List<FetchableTopicResponse> responses, FetchedTopic topic, PartitionData data) {
        FetchableTopicResponse last = responses.isEmpty() ? null : responses.get(responses.size() - 1);
        if (last == null || !last.topic().equals(topic.name) || !last.topicId().equals(topic.id)) {
            last = new FetchableTopicResponse().setTopic(topic.name).setTopicId(topic.id);
            responses.add(last);
        }
        last.partitions().add(data);
    }
}
