// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.mirror;

import io.varve.record.BatchFilter;
import io.varve.record.BatchHeader;
import io.varve.record.BatchReader;
import io.varve.record.InvalidBatchException;
import io.varve.record.TransactionMarker;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A decoded batch of the source or of a mirror. <i>Immutable.</i>
 *
 * @param endOffset exclusive
 * @param items its records; a marker has one, whose value is its kind
 * @param bytes the whole batch from position 0; they must not be changed
 */
public record Batch(long baseOffset, long endOffset, Kind kind, long producerId, List<Item> items, ByteBuffer bytes) {
    private static final int BYTES_MAX = 1 << 16;

    /** What a batch holds. */
    public enum Kind {
        PLAIN,
        TRANSACTIONAL,
        COMMIT,
        ABORT,
        /** A control batch that is no marker, or whose marker was removed. */
        OTHER_CONTROL;

        boolean isMarker() {
            return this == COMMIT || this == ABORT;
        }

        boolean isData() {
            return this == PLAIN || this == TRANSACTIONAL;
        }
    }

    /** One record. Its value is null for a tombstone. */
    public record Item(long offset, String key, @Nullable String value, long timestampMillis) {}

    /** Decodes a copy of the batch at the buffer's position, and gives it this base offset and leader epoch. */
    public static Batch of(ByteBuffer batch, long baseOffset, int leaderEpoch) {
        ByteBuffer bytes =
                ByteBuffer.allocate(batch.remaining()).put(batch.duplicate()).flip();
        BatchHeader.assign(bytes, 0, baseOffset, leaderEpoch);
        Kind kind = kindOf(bytes);
        List<Item> items = new ArrayList<>();
        if (kind.isMarker()) {
            items.add(new Item(baseOffset, "", kind.name(), BatchHeader.maxTimestamp(bytes, 0)));
        } else if (kind.isData()) {
            BatchReader.of(bytes.duplicate(), BYTES_MAX)
                    .forEachRemaining(record -> items.add(new Item(
                            record.offset(),
                            Objects.requireNonNullElse(text(record.key()), ""),
                            text(record.value()),
                            record.timestampMs())));
        }
        return new Batch(
                baseOffset, BatchHeader.nextOffset(bytes, 0), kind, BatchHeader.producerId(bytes, 0), items, bytes);
    }

    private static Kind kindOf(ByteBuffer bytes) {
        if (!BatchHeader.isControl(bytes, 0)) {
            return BatchHeader.isTransactional(bytes, 0) ? Kind.TRANSACTIONAL : Kind.PLAIN;
        }
        try {
            TransactionMarker marker = TransactionMarker.decode(bytes, 0);
            return marker == null ? Kind.OTHER_CONTROL : marker.commit() ? Kind.COMMIT : Kind.ABORT;
        } catch (InvalidBatchException e) {
            return Kind.OTHER_CONTROL;
        }
    }

    private static @Nullable String text(@Nullable ByteBuffer bytes) {
        return bytes == null
                ? null
                : StandardCharsets.ISO_8859_1.decode(bytes.duplicate()).toString();
    }

    /** Returns this batch with only these of its records. */
    Batch retaining(List<Item> kept) {
        if (kept.size() == items.size()) {
            return this;
        }
        ByteBuffer thin = kept.isEmpty()
                ? BatchFilter.withoutRecords(bytes, 0)
                : BatchFilter.thin(
                        bytes,
                        0,
                        BYTES_MAX,
                        record -> kept.stream().anyMatch(item -> item.offset() == record.offset()));
        return of(Objects.requireNonNull(thin), baseOffset, BatchHeader.partitionLeaderEpoch(bytes, 0));
    }

    @Nullable
    Item itemAt(long offset) {
        for (Item item : items) {
            if (item.offset() == offset) {
                return item;
            }
        }
        return null;
    }

    @Override
    public String toString() {
        return kind + " batch [" + baseOffset + ", " + endOffset + ") of producer " + producerId + " with "
                + items.size() + " records";
    }
}
