// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.state;

import io.varve.proto.Uuids;
import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.coordinator.v1.QueuePage;
import io.varve.proto.coordinator.v1.StoredRun;
import io.varve.proto.coordinator.v1.StoredState;
import io.varve.proto.internal.v1.NumberedPage;
import io.varve.proto.internal.v1.QueuePosition;
import io.varve.proto.internal.v1.QueuePositions;
import io.varve.proto.internal.v1.StoredQueuePartition;
import io.varve.proto.v1.QueueCounts;
import io.varve.proto.v1.QueuePartitionDescription;
import io.varve.proto.v1.QueueTotals;
import io.varve.queue.core.PageBitmaps;
import io.varve.queue.core.QueuePartition;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The stored state of one partition. <i>Immutable.</i>
 *
 * @param pages in ascending order
 */
public record StoredPartition(QueuePartition partition, QueueHead head, List<NumberedPage> pages) {
    private static final int PAGE_OFFSETS = 1024; // Q1

    /** Parses the pages, and applies their bitmaps. */
    public SortedMap<Long, QueuePage> parsedPages() {
        SortedMap<Long, QueuePage> parsed = new TreeMap<>();
        pages.forEach(page -> parsed.put(page.getNumber(), StateMessages.parse(page)));
        return PageBitmaps.apply(parsed);
    }

    /** Counts the unfinished records. This parses every page, so it should not run on the coordinator's loop. */
    public StoredQueuePartition summary(long wallMillis) {
        QueueCounts.Builder counts = QueueCounts.newBuilder();
        long firstUnfinished = head.getEndOffset();
        for (Map.Entry<Long, QueuePage> page : parsedPages().entrySet()) {
            for (StoredRun run : page.getValue().getRunsList()) {
                long first = page.getKey() * PAGE_OFFSETS + run.getFirst();
                long count = Math.min(run.getCount(), head.getEndOffset() - first);
                if (count > 0) {
                    firstUnfinished = Math.min(firstUnfinished, first);
                    add(counts, run, count, wallMillis);
                }
            }
        }
        return StoredQueuePartition.newBuilder()
                .setInitialPartitions(head.getInitialPartitions())
                .setSourceTopicId(head.getSourceTopicId())
                // Q18: a core writes only after it has compared the state with the log.
                .setCheckedEpoch(head.getSequence() > 0 ? head.getLeaderEpoch() : head.getLastReadEpoch())
                .setDescription(QueuePartitionDescription.newBuilder()
                        .setTopicId(Uuids.toBytes(partition.topicId()))
                        .setPartition(partition.partition())
                        .setFirstUnfinishedOffset(firstUnfinished)
                        .setEndOffset(head.getEndOffset())
                        .setRecords(counts)
                        .setStallKeyOffset(-1)
                        .setTotals(QueueTotals.newBuilder()
                                .setDiscarded(head.getDiscarded())
                                .setExpired(head.getExpired())))
                .build();
    }

    /** Summarizes the result of {@link QueueStates#firstPages} by queue and topic (Q30). */
    public static List<QueuePositions> positions(List<StoredPartition> all) {
        Map<List<Object>, QueuePositions.Builder> byTopic = new LinkedHashMap<>();
        for (StoredPartition one : all) {
            QueuePartition key = one.partition;
            byTopic.computeIfAbsent(
                            List.of(key.queue(), key.topicId()),
                            absent -> QueuePositions.newBuilder()
                                    .setQueue(key.queue())
                                    .setTopicId(Uuids.toBytes(key.topicId()))
                                    .setInitialPartitions(one.head.getInitialPartitions()))
                    .putPartitions(key.partition(), one.position());
        }
        return byTopic.values().stream().map(QueuePositions.Builder::build).toList();
    }

    private QueuePosition position() {
        long first = head.getEndOffset();
        for (Map.Entry<Long, QueuePage> page : parsedPages().entrySet()) {
            List<StoredRun> runs = page.getValue().getRunsList();
            first = Math.min(
                    first,
                    page.getKey() * PAGE_OFFSETS
                            + (runs.isEmpty() ? PAGE_OFFSETS : runs.get(0).getFirst()));
        }
        return QueuePosition.newBuilder()
                .setFirstUnfinishedOffset(first)
                .setEndOffset(head.getEndOffset())
                .setExpired(head.getExpired())
                .build();
    }

    private static void add(QueueCounts.Builder counts, StoredRun run, long count, long wallMillis) {
        if (run.getState() == StoredState.STORED_STATE_DEAD) {
            counts.setDead(counts.getDead() + count);
        } else if (run.getState() == StoredState.STORED_STATE_ACQUIRED) {
            counts.setAcquired(counts.getAcquired() + count);
        } else if (run.getDueMs() > wallMillis) {
            counts.setDelayed(counts.getDelayed() + count);
        } else {
            counts.setAvailable(counts.getAvailable() + count);
        }
    }
}
