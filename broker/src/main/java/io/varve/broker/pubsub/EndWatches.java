// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub;

import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.ForwardConsumeRequest;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.ReadRequest;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.function.IntConsumer;

/**
 * Tells readers when a partition may have a committed record at their offset. All readers that wait at one offset share one long poll, and they
 * read the records themselves when they have memory for them. <i>Thread-safe.</i>
 */
final class EndWatches {
    private static final int POLL_MILLIS = 10_000;
    private static final int POLL_BYTES = 1 << 10;

    /** Readers that cannot have a long poll are woken after this time. */
    private static final int RETRY_MILLIS = 250;

    /** Bounds the partitions of all readers of a node together, each of which can be an entry here. */
    static final int PARTITIONS_MAX = 100_000;

    record End(String topic, UUID topicId, int partition, long offset) {}

    final Semaphore partitions = new Semaphore(PARTITIONS_MAX);

    private final PubSub node;
    private final Map<End, Set<IntConsumer>> waiting = new HashMap<>(); // guarded by this; each has a poll or a timer

    EndWatches(PubSub node) {
        this.node = node;
    }

    /** @param wake receives the partition once, on any thread; it must only enqueue */
    void watch(End end, IntConsumer wake) {
        boolean isFirst;
        synchronized (this) {
            isFirst = !waiting.containsKey(end);
            waiting.computeIfAbsent(end, _ -> new HashSet<>()).add(wake);
        }
        if (isFirst) {
            poll(end);
        }
    }

    synchronized void forget(End end, IntConsumer wake) {
        Set<IntConsumer> readers = waiting.get(end);
        if (readers != null) {
            readers.remove(wake);
        }
    }

    private void poll(End end) {
        if (!node.consumed.tryAcquire()) {
            node.plane.resources().schedule(() -> wake(end), RETRY_MILLIS);
            return;
        }
        var unused = node.read(request(end, 1, POLL_BYTES, POLL_MILLIS).build()).whenComplete((found, failure) -> {
            node.consumed.release();
            if (failure != null) {
                node.plane.resources().schedule(() -> wake(end), RETRY_MILLIS);
            } else if (found.getNextOffset() > end.offset) {
                wake(end);
            } else if (isAwaited(end)) {
                poll(end);
            }
        });
    }

    static ForwardConsumeRequest.Builder request(End from, int maxRecords, int maxBytes, int waitMillis) {
        return ForwardConsumeRequest.newBuilder()
                .setTopicId(Uuids.toBytes(from.topicId))
                .setRead(ReadRequest.newBuilder()
                        .setTopic(from.topic)
                        .setPartition(from.partition)
                        .setOffset(from.offset)
                        .setMaxRecords(maxRecords)
                        .setMaxBytes(maxBytes)
                        .setMaxWaitMs(waitMillis)
                        .setIsolation(Isolation.ISOLATION_READ_COMMITTED));
    }

    private synchronized boolean isAwaited(End end) {
        return !waiting.remove(end, Set.of());
    }

    private void wake(End end) {
        Set<IntConsumer> readers;
        synchronized (this) {
            readers = Objects.requireNonNull(waiting.remove(end));
        }
        readers.forEach(reader -> reader.accept(end.partition));
    }
}
