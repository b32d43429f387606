// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.fetch.core;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.record.BatchReader;
import io.varve.record.TransactionMarker;
import io.varve.replication.OpenTransactions;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The batches of one partition, on either side. */
public final class TestLog {
    final List<ByteBuffer> batches = new ArrayList<>();
    private final Map<Long, OpenTransactions.Open> open = new LinkedHashMap<>();
    long start;
    long end;

    public TestLog write(String... values) {
        return add(batch(values));
    }

    /** Writes a compressed batch of records that have 1 MiB each. */
    public TestLog writeMebibytes(int count) {
        BatchBuilder builder = new BatchBuilder(BatchCodec.LZ4, (count + 1) << 20);
        byte[] value = new byte[1 << 20];
        for (int i = 0; i < count; i++) {
            builder.tryAppend(7, new byte[] {1}, value, List.of());
        }
        return add(builder.build());
    }

    public TestLog writeInTransaction(long producerId, String... values) {
        ByteBuffer batch = batch(values);
        BatchHeader.setProducer(batch, 0, producerId, (short) 0, 0, true);
        return add(batch);
    }

    public TestLog endTransaction(long producerId, boolean commit) {
        return add(new TransactionMarker(producerId, (short) 0, commit, 0).encode(7));
    }

    public List<ByteBuffer> batches() {
        return batches;
    }

    private static ByteBuffer batch(String... values) {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1 << 20);
        for (String value : values) {
            builder.tryAppend(7, new byte[] {1}, value.getBytes(UTF_8), List.of());
        }
        return builder.build();
    }

    TestLog add(ByteBuffer batch) {
        ByteBuffer copy =
                ByteBuffer.allocate(batch.remaining()).put(batch.duplicate()).flip();
        BatchHeader.assign(copy, 0, end, 0);
        batches.add(copy);
        long producerId = BatchHeader.producerId(copy, 0);
        if (BatchHeader.isControl(copy, 0)) {
            open.remove(producerId);
        } else if (BatchHeader.isTransactional(copy, 0)) {
            open.putIfAbsent(producerId, new OpenTransactions.Open(producerId, (short) 0, end, 0));
        }
        end = BatchHeader.nextOffset(copy, 0);
        return this;
    }

    /** Removes the batch that begins at this offset, as compaction does. */
    TestLog compact(long baseOffset) {
        batches.removeIf(batch -> BatchHeader.baseOffset(batch, 0) == baseOffset);
        return this;
    }

    TestLog trim(long offset) {
        start = offset;
        batches.removeIf(batch -> BatchHeader.nextOffset(batch, 0) <= offset);
        return this;
    }

    TestLog truncate(long offset) {
        end = offset;
        batches.removeIf(batch -> BatchHeader.baseOffset(batch, 0) >= offset);
        return this;
    }

    /** Returns whole batches, and the first whatever its size if the limit is positive. */
    ByteBuffer read(long offset, int maxBytes) {
        List<ByteBuffer> taken = new ArrayList<>();
        int bytes = 0;
        for (ByteBuffer batch : batches) {
            if (BatchHeader.nextOffset(batch, 0) > offset && bytes < maxBytes) {
                taken.add(batch);
                bytes += batch.limit();
            }
        }
        ByteBuffer all = ByteBuffer.allocate(bytes);
        taken.forEach(batch -> all.put(batch.duplicate()));
        return all.flip();
    }

    Optional<ByteBuffer> lastNonEmpty() {
        return batches.stream()
                .filter(batch -> BatchHeader.recordCount(batch, 0) > 0)
                .reduce((earlier, later) -> later);
    }

    /** Returns OFFSET=VALUE for each record from the log start on. */
    List<String> records() {
        List<String> records = new ArrayList<>();
        BatchReader.of(read(start, Integer.MAX_VALUE), 1 << 20).forEachRemaining(record -> {
            if (record.offset() >= start) {
                records.add(record.offset() + "=" + UTF_8.decode(record.value()));
            }
        });
        return records;
    }

    /** The producer state, which neither a trim nor compaction changes. */
    List<OpenTransactions.Open> openTransactions() {
        return List.copyOf(open.values());
    }

    long lastStableOffset() {
        return Math.max(
                start,
                open.values().stream()
                        .mapToLong(OpenTransactions.Open::firstOffset)
                        .min()
                        .orElse(end));
    }
}
