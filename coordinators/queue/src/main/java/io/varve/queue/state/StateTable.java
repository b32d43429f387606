// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.state;

import com.google.protobuf.ByteString;
import io.varve.proto.internal.v1.NumberedPage;
import io.varve.proto.internal.v1.PagePiece;
import io.varve.queue.core.PageBitmaps;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.state.StateRecord.StoredHead;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SequencedSet;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The heads and pages of one shard, in key order, which can be rolled back to any offset that is not committed yet. <i>Not thread-safe.</i> */
final class StateTable {
    private static final Comparator<QueuePartition> ORDER = Comparator.comparing(QueuePartition::queue)
            .thenComparing(QueuePartition::topicId)
            .thenComparingInt(QueuePartition::partition);
    private static final UUID FIRST_ID = new UUID(Long.MIN_VALUE, Long.MIN_VALUE);
    private static final UUID LAST_ID = new UUID(Long.MAX_VALUE, Long.MAX_VALUE);

    private static final int HEAD_BYTES = 352;
    private static final int PAGE_BYTES = 140;

    /** @param offset where the page's record is in the log */
    private record StoredPage(long offset, ByteString bytes) {}

    /** Applying {@code before} at {@code beforeOffset} undoes the record at {@code offset}. */
    private record Undo(long offset, StateRecord before, long beforeOffset) {}

    private final NavigableMap<QueuePartition, StoredHead> heads = new TreeMap<>(ORDER);
    private final Map<QueuePartition, NavigableMap<Long, StoredPage>> pages = new TreeMap<>(ORDER);
    private final SequencedSet<QueuePartition> deletedTopics = new LinkedHashSet<>();
    private final Deque<Undo> uncommitted = new ArrayDeque<>();
    private int queueCount;
    private long heapBytes;

    /** Estimates the heap of one partition's head. */
    static long headBytes(String queue) {
        return HEAD_BYTES + queue.length();
    }

    static long pageBytes(List<NumberedPage> pages) {
        return pages.stream()
                .mapToLong(page -> PAGE_BYTES + page.getPage().size())
                .sum();
    }

    // ---- the newest state, which may not be committed yet

    long heapBytes() {
        return heapBytes;
    }

    int queueCount() {
        return queueCount;
    }

    NavigableMap<QueuePartition, StoredHead> heads() {
        return Collections.unmodifiableNavigableMap(heads);
    }

    NavigableMap<QueuePartition, StoredHead> heads(String queue) {
        return between(queue, FIRST_ID, LAST_ID);
    }

    NavigableMap<QueuePartition, StoredHead> heads(String queue, UUID topicId) {
        return between(queue, topicId, topicId);
    }

    /** Returns the keys of the {@link StateRecord.DeletedTopic} records, oldest first. */
    SequencedSet<QueuePartition> deletedTopics() {
        return Collections.unmodifiableSequencedSet(deletedTopics);
    }

    private NavigableMap<QueuePartition, StoredHead> between(String queue, UUID first, UUID last) {
        return heads().subMap(
                        new QueuePartition(queue, first, Integer.MIN_VALUE),
                        true,
                        new QueuePartition(queue, last, Integer.MAX_VALUE),
                        true);
    }

    /** Returns whether the log has a value for this page, even a void one. */
    boolean hasPage(QueuePartition partition, long number) {
        return pagesOf(partition).containsKey(number);
    }

    /** Returns the pages that are not void, from this number on, up to the one that reaches the size. */
    PagePiece pages(QueuePartition partition, long firstPage, long maxBytes) {
        StoredHead head = heads.get(partition);
        PagePiece.Builder piece = PagePiece.newBuilder();
        long bytes = 0;
        for (var page : pagesOf(partition).tailMap(firstPage, true).entrySet()) {
            if (isVoid(page.getValue(), head)) {
                continue;
            }
            if (bytes >= maxBytes) {
                return piece.setMore(true).build();
            }
            NumberedPage next = NumberedPage.newBuilder()
                    .setNumber(page.getKey())
                    .setPage(page.getValue().bytes())
                    .build();
            piece.addPages(next);
            bytes += next.getSerializedSize();
        }
        return piece.build();
    }

    /** Returns the lowest page that is not void, behind its bitmap if it has one. */
    List<NumberedPage> firstPage(QueuePartition partition) {
        List<NumberedPage> first = pages(partition, 0, 1).getPagesList();
        if (first.isEmpty()) {
            return first;
        }
        long bitmap = PageBitmaps.numberOf(first.get(0).getNumber());
        return Stream.concat(
                        pages(partition, bitmap, 1).getPagesList().stream().filter(page -> page.getNumber() == bitmap),
                        first.stream())
                .toList();
    }

    /** Returns tombstones for at most this many void pages. */
    List<StateRecord> voidPages(int limit) {
        List<StateRecord> tombstones = new ArrayList<>();
        pages.forEach((partition, ofPartition) -> {
            StoredHead head = heads.get(partition);
            ofPartition.forEach((number, page) -> {
                if (tombstones.size() < limit && isVoid(page, head)) {
                    tombstones.add(new StateRecord.Page(partition, number, null));
                }
            });
        });
        return tombstones;
    }

    private static boolean isVoid(StoredPage page, @Nullable StoredHead head) {
        return head == null || page.offset() < head.pagesFromOffset(); // Q21
    }

    private NavigableMap<Long, StoredPage> pagesOf(QueuePartition partition) {
        return pages.getOrDefault(partition, Collections.emptyNavigableMap());
    }

    // ---- records

    /** Applies a committed record. */
    void load(long offset, StateRecord record) {
        apply(offset, record);
    }

    /** Applies a record that is not committed yet. */
    void write(long offset, StateRecord record) {
        uncommitted.addLast(apply(offset, record));
    }

    /** Undoes the records at and after this offset. */
    void revertTo(long offset) {
        while (!uncommitted.isEmpty() && uncommitted.getLast().offset() >= offset) {
            Undo undo = uncommitted.removeLast();
            apply(undo.beforeOffset(), undo.before());
        }
    }

    /** Marks the records before this offset as committed. */
    void forgetBefore(long offset) {
        while (!uncommitted.isEmpty() && uncommitted.getFirst().offset() < offset) {
            uncommitted.removeFirst();
        }
    }

    private Undo apply(long offset, StateRecord record) {
        return switch (record) {
            case StateRecord.Head head -> applyHead(offset, head);
            case StateRecord.Page page -> applyPage(offset, page);
            case StateRecord.DeletedTopic topic -> applyDeletedTopic(offset, topic);
        };
    }

    private Undo applyDeletedTopic(long offset, StateRecord.DeletedTopic record) {
        QueuePartition key = record.partition();
        boolean existed = deletedTopics.remove(key);
        if (record.exists()) {
            deletedTopics.add(key);
        }
        heapBytes += ((record.exists() ? 1 : 0) - (existed ? 1 : 0)) * headBytes(key.queue());
        return new Undo(offset, new StateRecord.DeletedTopic(key, existed), offset);
    }

    private Undo applyHead(long offset, StateRecord.Head record) {
        QueuePartition partition = record.partition();
        StoredHead stored = record.stored();
        StoredHead before = stored == null ? heads.remove(partition) : heads.put(partition, stored);
        heapBytes += ((stored == null ? 0 : 1) - (before == null ? 0 : 1)) * headBytes(partition.queue());
        if (before == null && stored != null) {
            var ofQueue = heads(partition.queue());
            queueCount += ofQueue.firstKey().equals(ofQueue.lastKey()) ? 1 : 0;
        } else if (before != null && stored == null && heads(partition.queue()).isEmpty()) {
            queueCount--;
        }
        return new Undo(offset, new StateRecord.Head(partition, before), offset);
    }

    private Undo applyPage(long offset, StateRecord.Page record) {
        QueuePartition partition = record.partition();
        NavigableMap<Long, StoredPage> ofPartition = pages.computeIfAbsent(partition, key -> new TreeMap<>());
        ByteString bytes = record.bytes();
        StoredPage before = bytes == null
                ? ofPartition.remove(record.number())
                : ofPartition.put(record.number(), new StoredPage(offset, bytes));
        heapBytes += (bytes == null ? 0 : PAGE_BYTES + bytes.size())
                - (before == null ? 0 : PAGE_BYTES + before.bytes().size());
        if (ofPartition.isEmpty()) {
            pages.remove(partition);
        }
        return before == null
                ? new Undo(offset, new StateRecord.Page(partition, record.number(), null), offset)
                : new Undo(offset, new StateRecord.Page(partition, record.number(), before.bytes()), before.offset());
    }
}
