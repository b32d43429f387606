// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.registry;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.varve.broker.error.BrokerException;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.StoredRecord;
import io.varve.schemas.log.RegistryLog;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** A partition in memory, whose calls a test can delay or fail. Every node counts as its leader, so they race for offsets. */
public final class ModelLog implements RegistryLog {
    private static final int PAGE_RECORDS = 3;

    private final Supplier<Topic> topic;
    private final Executor network;
    private final TreeMap<Long, StoredRecord> records = new TreeMap<>();
    private long endOffset;

    /** Asked before a call takes effect. */
    public volatile BooleanSupplier losesRequest = () -> false;
    /** Asked after an append has taken effect. */
    public volatile BooleanSupplier losesResponse = () -> false;

    public volatile boolean hasLease = true;

    /** Confirms the metadata while the node has its lease. */
    public volatile Supplier<CompletableFuture<Void>> confirmation = () -> call(() -> null);

    public ModelLog(Supplier<Topic> topic, Executor network) {
        this.topic = topic;
        this.network = network;
    }

    /** Appends a record of another registry. Apostrophes stand for quotation marks, and a null value for a tombstone. */
    public void put(String key, String value) {
        var record = NewRecord.newBuilder().setKeyBytes(ByteString.copyFromUtf8(key.replace('\'', '"')));
        append((value == null ? record : record.setValueText(value.replace('\'', '"'))).build());
    }

    private synchronized void append(NewRecord record) {
        var stored = StoredRecord.newBuilder().setOffset(endOffset).setKey(record.getKeyBytes());
        records.put(
                endOffset++, (record.hasValueText() ? stored.setValue(record.getValueTextBytes()) : stored).build());
    }

    public synchronized List<StoredRecord> records() {
        return List.copyOf(records.values());
    }

    public synchronized void compact(boolean dropsTombstones) {
        Set<ByteString> seen = new HashSet<>();
        records.descendingMap()
                .values()
                .removeIf(record -> !seen.add(record.getKey()) || (dropsTombstones && !record.hasValue()));
    }

    public synchronized void truncate(long offset) {
        records.tailMap(offset).clear();
        endOffset = offset;
    }

    private <T> CompletableFuture<T> call(Supplier<T> effect) {
        return CompletableFuture.supplyAsync(
                        () -> {
                            if (losesRequest.getAsBoolean()) {
                                throw new BrokerException(
                                        ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE, "the partition has no leader");
                            }
                            synchronized (this) {
                                return effect.get();
                            }
                        },
                        network)
                .thenApplyAsync(result -> result, network);
    }

    @Override
    public Topic topic() {
        return topic.get();
    }

    @Override
    public CompletableFuture<Void> confirmMetadata() {
        return hasLease
                ? confirmation.get()
                : CompletableFuture.failedFuture(
                        new BrokerException(ErrorReason.ERROR_REASON_QUORUM_UNAVAILABLE, "no lease"));
    }

    @Override
    public CompletableFuture<Long> startOffset(Topic of) {
        return call(() -> 0L);
    }

    @Override
    public CompletableFuture<Long> endOffset(Topic of) {
        return call(() -> endOffset);
    }

    @Override
    public CompletableFuture<ReadResponse> read(Topic of, long offset) {
        return call(() -> {
            List<StoredRecord> page = records.tailMap(offset).values().stream()
                    .limit(PAGE_RECORDS)
                    .toList();
            long next = page.isEmpty() ? endOffset : page.get(page.size() - 1).getOffset() + 1;
            return ReadResponse.newBuilder()
                    .addAllRecords(page)
                    .setNextOffset(next)
                    .setHighWatermark(endOffset)
                    .build();
        });
    }

    @Override
    public CompletableFuture<?> appendIf(Topic of, List<NewRecord> batch, long expectedEndOffset) {
        return call(() -> {
            if (expectedEndOffset != endOffset) {
                throw new BrokerException(ErrorReason.ERROR_REASON_OFFSET_MISMATCH, "the log has grown");
            }
            batch.forEach(this::append);
            if (losesResponse.getAsBoolean()) {
                throw new BrokerException(BrokerException.errorOf(new TimeoutException()));
            }
            return endOffset;
        });
    }

    @Override
    public <R extends Message> CompletableFuture<R> atLeader(
            Topic of, Message request, Class<R> responseType, Supplier<CompletableFuture<R>> local) {
        return local.get();
    }
}
