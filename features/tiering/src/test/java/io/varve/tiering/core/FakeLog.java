// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.core;

import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchFilter;
import io.varve.record.BatchHeader;
import io.varve.record.TransactionMarker;
import io.varve.replication.LocalLog;
import io.varve.replication.OpenTransactions;
import io.varve.replication.RemoteLog;
import io.varve.replication.RetentionHold;
import io.varve.replication.TierSettings;
import io.varve.replication.WriteMode;
import io.varve.replication.producer.ProducerStates;
import io.varve.storage.AbortedRange;
import io.varve.storage.CompactionSettings;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

/** A leader's log in which every batch has one offset. */
final class FakeLog implements LocalLog {
    private final RetentionHold hold = new RetentionHold();
    static final UUID TOPIC = new UUID(7, 7);
    static final int BATCH_BYTES = batch(0, 0).limit();

    final int partition;
    final int epoch;
    final List<ByteBuffer> batches = new ArrayList<>();
    final List<AbortedRange> aborted = new ArrayList<>();

    WriteMode mode = WriteMode.WRITABLE;
    TierSettings tiering = new TierSettings(0, false, LogSettings.UNLIMITED, LogSettings.UNLIMITED, false);
    LogSettings settings = LogSettings.DEFAULT.withRetention(LogSettings.UNLIMITED, LogSettings.UNLIMITED);
    LongConsumer beforeRead = offset -> {};
    long start;
    long stableMax = Long.MAX_VALUE;
    long horizon;
    long compactedEnd;
    long overestimateBytes;
    int unreleasedBlocks;
    long pinned = NOT_PINNED;
    boolean knowsProducers = true;

    FakeLog(int partition, int epoch) {
        this.partition = partition;
        this.epoch = epoch;
    }

    /** Returns the log of the next leader, which has the records below {@code endOffset}. */
    FakeLog successor(long endOffset) {
        FakeLog next = new FakeLog(partition, epoch + 1);
        next.batches.addAll(batches.subList(0, (int) endOffset));
        next.aborted.addAll(aborted);
        next.mode = mode;
        next.settings = settings;
        next.start = start;
        return next;
    }

    FakeLog compacted() {
        settings = settings.withCompaction(new CompactionSettings(true, 0.5, 0, Long.MAX_VALUE, 1000));
        return this;
    }

    static ByteBuffer batch(long timestampMillis, int value) {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1024);
        builder.tryAppend(
                timestampMillis,
                (byte[]) null,
                ByteBuffer.allocate(30).putInt(value).array(),
                List.of());
        return builder.build();
    }

    FakeLog append(int count, long timestampMillis) {
        for (int i = 0; i < count; i++) {
            add(batch(timestampMillis, batches.size()));
        }
        return this;
    }

    void appendIdempotent(long producerId, int sequence) {
        ByteBuffer batch = batch(1, batches.size());
        BatchHeader.setProducer(batch, 0, producerId, (short) 0, sequence, false);
        add(batch);
    }

    void appendTransactional(long producerId) {
        ByteBuffer batch = batch(1, batches.size());
        BatchHeader.setProducer(batch, 0, producerId, (short) 3, 0, true);
        add(batch);
    }

    void endTransaction(long producerId, long firstOffset, boolean commit) {
        if (!commit) {
            aborted.add(new AbortedRange(producerId, firstOffset, batches.size()));
        }
        add(new TransactionMarker(producerId, (short) 3, commit, 1).encode(1));
    }

    void add(ByteBuffer batch) {
        BatchHeader.assign(batch, 0, batches.size(), epoch);
        batches.add(batch);
    }

    /** Removes the record at this offset, as compaction does. */
    void remove(int offset) {
        batches.set(offset, BatchFilter.withoutRecords(batches.get(offset), 0));
        compactedEnd = Math.max(compactedEnd, offset + 1);
    }

    @Override
    public LogId id() {
        return new LogId(TOPIC, partition);
    }

    @Override
    public String name() {
        return "orders-" + partition;
    }

    @Override
    public int leaderEpoch() {
        return epoch;
    }

    @Override
    public WriteMode mode() {
        return mode;
    }

    @Override
    public TierSettings tiering() {
        return tiering;
    }

    @Override
    public LogSettings settings() {
        return settings;
    }

    @Override
    public RetentionHold hold() {
        return hold;
    }

    @Override
    public long startOffset() {
        return start;
    }

    @Override
    public long endOffset() {
        return batches.size();
    }

    @Override
    public long stableOffset() {
        return Math.min(stableMax, endOffset());
    }

    @Override
    public List<EpochEntry> epochs() {
        List<EpochEntry> chain = new ArrayList<>();
        for (int offset = 0; offset < batches.size(); offset++) {
            int next = BatchHeader.partitionLeaderEpoch(batches.get(offset), 0);
            if (next != EpochEntry.epochAt(chain, offset)) {
                chain.add(new EpochEntry(next, offset));
            }
        }
        return chain;
    }

    @Override
    public long sizeBytes() {
        return minBytesFrom(start);
    }

    @Override
    public long tombstoneHorizon() {
        return horizon;
    }

    @Override
    public long compactedEndOffset() {
        return compactedEnd;
    }

    @Override
    public long bytesFrom(long offset) {
        return minBytesFrom(offset) + overestimateBytes;
    }

    @Override
    public long minBytesFrom(long offset) {
        return batches.stream()
                .skip(Math.max(start, offset))
                .mapToLong(ByteBuffer::limit)
                .sum();
    }

    @Override
    public CompletableFuture<RemoteLog.Block> read(long offset, int maxBytes) {
        beforeRead.accept(offset);
        if (offset < start) {
            return CompletableFuture.failedFuture(new LogException(LogException.Kind.OUT_OF_RANGE, "deleted"));
        }
        int firstBytes = offset < batches.size() ? batches.get((int) offset).limit() : 0;
        ByteBuffer bytes = ByteBuffer.allocate(Math.max(maxBytes, firstBytes));
        for (int next = (int) offset;
                next < stableOffset()
                        && (next == offset
                                || bytes.position() + batches.get(next).limit() <= maxBytes);
                next++) {
            bytes.put(batches.get(next).duplicate());
        }
        unreleasedBlocks++;
        return CompletableFuture.completedFuture(
                new Read(bytes.flip(), List.copyOf(aborted), () -> unreleasedBlocks--));
    }

    private record Read(ByteBuffer batches, List<AbortedRange> aborted, Runnable onRelease) implements RemoteLog.Block {
        @Override
        public void release() {
            onRelease.run();
        }
    }

    @Override
    public CompletableFuture<List<OpenTransactions.Open>> openTransactions() {
        Map<Long, OpenTransactions.Open> open = new TreeMap<>();
        for (ByteBuffer batch : batches) {
            long id = BatchHeader.producerId(batch, 0);
            if (BatchHeader.isControl(batch, 0)) {
                open.remove(id);
            } else if (BatchHeader.isTransactional(batch, 0)) {
                open.putIfAbsent(id, new OpenTransactions.Open(id, (short) 3, BatchHeader.baseOffset(batch, 0), 0));
            }
        }
        return CompletableFuture.completedFuture(List.copyOf(open.values()));
    }

    @Override
    public CompletableFuture<ByteBuffer> producersAt(long endOffset, int bytesMax) {
        ProducerStates states = new ProducerStates();
        batches.stream().limit(knowsProducers ? endOffset : 0).forEach(batch -> states.replay(batch, 0, 1));
        return CompletableFuture.completedFuture(states.encodeForReset(endOffset, bytesMax));
    }

    @Override
    public void pin(int millis) {
        pinned = millis == 0 ? NOT_PINNED : Math.min(pinned, stableOffset());
    }

    @Override
    public long pinnedOffset() {
        return pinned;
    }

    @Override
    public CompletableFuture<Long> crcBefore(long endOffset) {
        if (!LocalLog.isComparable(batches.get((int) endOffset - 1), 0)) {
            return CompletableFuture.completedFuture(NOT_COMPARABLE);
        }
        return CompletableFuture.completedFuture(
                Integer.toUnsignedLong(BatchHeader.crc(batches.get((int) endOffset - 1), 0)));
    }
}
