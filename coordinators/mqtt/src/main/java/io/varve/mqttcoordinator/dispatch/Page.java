// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.dispatch;

import io.varve.mqttcoordinator.link.MqttMemory;
import io.varve.mqttcoordinator.route.MqttRecords;
import io.varve.mqttcoordinator.route.Route;
import io.varve.proto.coordinator.v1.LogPosition;
import io.varve.proto.coordinator.v1.LoggedMessage;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.record.BatchPart;
import io.varve.record.InvalidBatchException;
import io.varve.record.KeyCursor;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The parsed records of a range of offsets. A message is built only when something matches it. It is parsed off the loop, and then confined to it. */
public final class Page {
    /** M11: a page ends early when it takes this much memory, which well-compressed batches can reach. */
    private static final int BYTES_MAX = 4 << 20;

    private static final int ITEMS_MAX = 16_384;

    /** A message of this size is built once for all shards. Keeping the many smaller ones would cost more than building them again. */
    private static final int SHARED_MESSAGE_BYTES = 4096;

    private static final int OBJECT_BYTES = 128;
    private static final int HEADER_OVERHEAD_BYTES = 8;

    /** A record that can be delivered. */
    static final class Item {
        final long offset;
        final String name;
        final boolean retain;

        /** The shards whose filters matched the name in that version of {@link ShardFilters}. */
        Set<Integer> shards = Set.of();

        long filtersVersion = -1;

        private final KeyCursor batch;
        private final int at;
        private @Nullable LoggedMessage shared;

        private Item(KeyCursor record, String name) {
            this.batch = record;
            this.at = record.recordAt();
            this.offset = record.offset();
            this.name = name;
            this.retain = MqttRecords.mayBeRetained(record);
        }

        /** @throws InvalidBatchException if the record is malformed */
        LoggedMessage message(LogPosition partition) {
            if (shared != null) {
                return shared;
            }
            LoggedMessage message = LoggedMessage.newBuilder()
                    .setPosition(partition.toBuilder().setOffset(offset))
                    .setMessage(MqttRecords.messageOf(batch.record(at), name))
                    .build();
            shared = message.getMessage().getPayload().size() >= SHARED_MESSAGE_BYTES ? message : null;
            return message;
        }
    }

    /** A batch that is skipped. If it has several parts, those before the fault are delivered. */
    record Unreadable(long firstOffset, long lastOffset, int records, String why) {}

    final long startOffset;
    final List<Unreadable> unreadable = new ArrayList<>();
    final List<Item> items = new ArrayList<>();
    final Set<String> ids = new HashSet<>();
    long endOffset;
    long bytes = 4 * OBJECT_BYTES;
    int invalid;
    boolean hasRetained;
    long lastTimestampMs;

    private final int expandedBytesMax;

    private Page(long startOffset, long endOffset, int expandedBytesMax) {
        this.expandedBytesMax = expandedBytesMax;
        this.startOffset = startOffset;
        this.endOffset = endOffset;
    }

    /** Returns a parser that keeps the records which these routes deliver, up to a size. */
    static DataLogs.Parser messages(
            int partition, long offset, List<Route> outward, int recordBytesMax, int expandedBytesMax) {
        return (batches, endOffset) -> {
            Page page = new Page(offset, endOffset, expandedBytesMax);
            page.parse(
                    batches,
                    record -> page.add(record, MqttRecords.nameOf(record, partition, outward), recordBytesMax));
            return page;
        };
    }

    private void add(KeyCursor record, @Nullable String name, int bytesMax) {
        int size = record.recordEnd() - record.recordAt() + HEADER_OVERHEAD_BYTES * record.headerCount();
        if (name == null || size > bytesMax) {
            invalid++;
            return;
        }
        Item item = new Item(record, name);
        items.add(item);
        hasRetained |= item.retain;
        bytes += OBJECT_BYTES
                + name.length()
                + (size >= SHARED_MESSAGE_BYTES ? size + (long) OBJECT_BYTES * record.headerCount() : 0);
    }

    /** Returns a parser that keeps only the values of {@link MqttRecords#ID}. */
    static DataLogs.Parser ids(long offset) {
        return (batches, endOffset) -> {
            Page page = new Page(offset, endOffset, MqttMemory.EXPANDED_BYTES_MIN);
            page.parse(
                    batches,
                    record -> Optional.ofNullable(MqttRecords.idOf(record)).ifPresent(page.ids::add));
            return page;
        };
    }

    private void parse(ByteBuffer batches, Consumer<KeyCursor> each) {
        bytes += batches.remaining();
        for (int at = batches.position(); at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
            if (bytes >= BYTES_MAX && BatchHeader.baseOffset(batches, at) > startOffset) {
                endOffset = BatchHeader.baseOffset(batches, at);
                return;
            }
            try {
                if (!BatchHeader.isControl(batches, at) && !parseBatch(batches, at, each)) {
                    return;
                }
            } catch (InvalidBatchException e) {
                unreadable.add(new Unreadable(
                        BatchHeader.baseOffset(batches, at),
                        BatchHeader.lastOffset(batches, at),
                        BatchHeader.recordCount(batches, at),
                        e.detail()));
                bytes += 2 * OBJECT_BYTES;
            }
        }
    }

    /** Returns false if the page is full. */
    private boolean parseBatch(ByteBuffer batches, int at, Consumer<KeyCursor> each) {
        BatchPart part = BatchPart.of(batches, at, startOffset, expandedBytesMax);
        KeyCursor record = part.keys().checked();
        invalid += part.isTooLarge() ? 1 : 0;
        bytes += OBJECT_BYTES
                + (BatchHeader.codec(batches, at) == BatchCodec.NONE
                        ? 0
                        : record.memory().capacity());
        if (BatchHeader.maxTimestamp(batches, at) >= 0) { // A filler has no timestamp (X8).
            lastTimestampMs = BatchHeader.maxTimestamp(batches, at);
        }
        while (record.next()) {
            if (items.size() + ids.size() >= ITEMS_MAX) {
                endOffset = record.offset();
                return false;
            }
            if (record.offset() >= startOffset) {
                each.accept(record);
            }
        }
        if (part.endOffset() < BatchHeader.nextOffset(batches, at)) {
            endOffset = part.endOffset();
            return false;
        }
        return true;
    }

    /** Returns the items from an offset on. */
    List<Item> from(long offset) {
        int low = 0;
        int high = items.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (items.get(middle).offset < offset) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return items.subList(low, items.size());
    }
}
