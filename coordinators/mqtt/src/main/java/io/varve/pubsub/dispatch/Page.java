// SPDX-License-Identifier: Apache-2.0
package io.varve.pubsub.dispatch;

import io.varve.proto.MqttFilters;
import io.varve.proto.coordinator.v1.LoggedMessage;
import io.varve.pubsub.route.DataPartition;
import io.varve.pubsub.route.MqttRecords;
import io.varve.pubsub.route.Route;
import io.varve.record.BatchHeader;
import io.varve.record.BatchReader;
import io.varve.record.InvalidBatchException;
import io.varve.record.LogRecord;
import io.varve.record.RecordHeader;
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
    private static final int DECOMPRESSED_BYTES_MAX = 16 << 20;

    /** The largest message that is delivered. It fits into a frame, and into a batch of the shard if it is retained. */
    private static final int MESSAGE_BYTES_MAX = 1_020_000;

    private static final int RECORD_OVERHEAD_BYTES = 400;

    /** A record that can be delivered. */
    static final class Item {
        final LogRecord record;
        final String name;
        final boolean retain;
        private String @Nullable [] levels;
        private @Nullable LoggedMessage message;

        private Item(LogRecord record, String name) {
            this.record = record;
            this.name = name;
            this.retain = MqttRecords.header(record, "mqtt.retain") != null;
        }

        String[] levels() {
            if (levels == null) {
                levels = MqttFilters.levels(name);
            }
            return levels;
        }

        LoggedMessage message(DataPartition partition) {
            if (message == null) {
                message = LoggedMessage.newBuilder()
                        .setPosition(partition.at(record.offset()))
                        .setMessage(MqttRecords.messageOf(record, name))
                        .build();
            }
            return message;
        }
    }

    final long startOffset;
    final long endOffset;
    final List<Item> items = new ArrayList<>();
    final Set<String> ids = new HashSet<>();
    long bytes = RECORD_OVERHEAD_BYTES;
    int invalid;
    long lastTimestampMs;

    private Page(long startOffset, long endOffset) {
        this.startOffset = startOffset;
        this.endOffset = endOffset;
    }

    /** Returns a parser that keeps the records which these routes deliver. */
    static DataLogs.Parser messages(int partition, long offset, List<Route> outward) {
        return (batches, endOffset) -> {
            Page page = new Page(offset, endOffset);
            page.parse(batches, record -> {
                String name = MqttRecords.nameOf(record, partition, outward);
                int size = sizeOf(record);
                page.bytes += size + RECORD_OVERHEAD_BYTES;
                page.lastTimestampMs = record.timestampMs();
                if (name == null || size > MESSAGE_BYTES_MAX) {
                    page.invalid++;
                } else {
                    page.items.add(new Item(record, name));
                }
            });
            return page;
        };
    }

    /** Returns a parser that keeps only the values of {@link MqttRecords#ID}. */
    static DataLogs.Parser ids(long offset) {
        return (batches, endOffset) -> {
            Page page = new Page(offset, endOffset);
            page.parse(
                    batches,
                    record -> Optional.ofNullable(MqttRecords.header(record, MqttRecords.ID))
                            .ifPresent(page.ids::add));
            return page;
        };
    }

    private void parse(ByteBuffer batches, Consumer<LogRecord> each) {
        for (int at = batches.position(); at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
            try {
                BatchReader.of(batches.slice(at, BatchHeader.sizeInBytes(batches, at)), DECOMPRESSED_BYTES_MAX)
                        .forEachRemaining(record -> {
                            if (record.offset() >= startOffset) {
                                each.accept(record);
                            }
                        });
            } catch (InvalidBatchException e) {
                invalid += BatchHeader.recordCount(batches, at);
            }
        }
    }

    private static int sizeOf(LogRecord record) {
        int size = sizeOf(record.key()) + sizeOf(record.value());
        for (RecordHeader header : record.headers()) {
            size += 3 * header.key().length() + sizeOf(header.value()) + 8;
        }
        return size;
    }

    private static int sizeOf(@Nullable ByteBuffer bytes) {
        return bytes == null ? 0 : bytes.remaining();
    }

    /** Returns the items from an offset on. */
    List<Item> from(long offset) {
        int low = 0;
        int high = items.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (items.get(middle).record.offset() < offset) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return items.subList(low, items.size());
    }
}
