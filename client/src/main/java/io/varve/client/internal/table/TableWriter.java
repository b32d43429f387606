// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.table;

import com.google.protobuf.ByteString;
import io.varve.client.ConditionalAppend;
import io.varve.client.ConsumerRecord;
import io.varve.client.Outcome;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.RecordMetadata;
import io.varve.client.TopicPartition;
import io.varve.client.VarveException;
import io.varve.client.errors.KeyConflictException;
import io.varve.client.errors.OffsetOutOfRangeException;
import io.varve.client.internal.Exceptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Writes a key's next records on the basis of a table's content, and repeats that after a conflict. <i>Thread-safe.</i> */
final class TableWriter {
    /** By this header, an update whose outcome is unknown recognizes its own records. */
    private static final String ID_HEADER = "varve.update";

    private static final long PAUSE_NANOS = 100_000_000;

    /** The state after an update's records, once the table has applied them. */
    private static final class Applied {
        volatile boolean isSeen; // volatile: both are written by the reader's thread
        volatile @Nullable Object state;
    }

    private final TableSource source;
    private final TableReader reader;
    private final Map<String, Applied> writing = new ConcurrentHashMap<>();

    /** The end of the last update of each key. The updates of one table take turns, because they could only refuse each other. */
    private final Map<ByteString, CompletableFuture<Void>> turns = new ConcurrentHashMap<>();

    private @Nullable Producer<byte[], byte[]> producer; // guarded by this
    private boolean closed; // guarded by this

    TableWriter(TableSource source, TableReader reader) {
        this.source = source;
        this.reader = reader;
    }

    void applied(ConsumerRecord<byte[], byte[]> record, @Nullable Object state) {
        Applied own = writing.isEmpty()
                ? null
                : record.header(ID_HEADER).map(writing::get).orElse(null);
        if (own != null) {
            own.state = state;
            own.isSeen = true;
        }
    }

    /**
     * Returns the key's state after the write.
     *
     * @param decide turns the key's state into the values to append
     */
    @Nullable
    Object update(ByteString key, Function<@Nullable Object, List<byte @Nullable []>> decide) {
        if (reader.isCurrentThread()) {
            throw new IllegalStateException(
                    "an update would deadlock inside a table's listener or fold: call it from another thread");
        }
        long deadline = source.deadlineNanos();
        CompletableFuture<Void> turn = new CompletableFuture<>();
        CompletableFuture<Void> previous = turns.put(key, turn);
        String id = UUID.randomUUID().toString().substring(19);
        Applied applied = new Applied();
        try {
            if (previous != null) {
                source.await(previous, deadline, "finish the earlier updates of the key");
            }
            writing.put(id, applied);
            return update(key, decide, id, applied, deadline);
        } finally {
            writing.remove(id);
            turns.remove(key, turn);
            turn.complete(null);
        }
    }

    private @Nullable Object update(
            ByteString key,
            Function<@Nullable Object, List<byte @Nullable []>> decide,
            String id,
            Applied applied,
            long deadline) {
        byte[] keyBytes = key.toByteArray();
        boolean isSynced = false;
        while (System.nanoTime() - deadline < 0) {
            TableContent content = source.await(reader.current(), deadline, "load");
            TopicPartition partition =
                    TopicPartition.ofKey(source.topic(), keyBytes, content.metadata.getPartitionsCount());
            TableContent.Progress read = content.progress(partition.partition());
            Object state = content.state(key);
            List<byte @Nullable []> values = List.of();
            try {
                values = decide.apply(state);
            } catch (RuntimeException e) {
                if (isSynced) {
                    throw e;
                }
            }
            if (values.isEmpty() && isSynced) {
                return state;
            } else if (values.isEmpty()
                    || read == null) { // No leader checks the state on which a decision against a write rests.
                source.await(reader.sync(deadline), deadline, "reach the end");
                isSynced = true;
                continue;
            }
            List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>();
            values.forEach(value -> records.add(ProducerRecord.<byte[], byte[]>of(source.topic(), keyBytes, value)
                    .header(ID_HEADER, id)));
            var append = new ConditionalAppend<>(
                    read.position().offset(), records, read.position().in(partition));
            if (new Attempt(content, partition.partition(), read, applied, deadline).isStored(append)) {
                return applied.isSeen
                        ? applied.state
                        : source.await(reader.current(), deadline, "load").state(key);
            }
        }
        throw source.timedOut("store an update against the other writers of its key");
    }

    /** One decision on its way to the log. All copies of its records have the same condition, so at most one of them can be stored. */
    private final class Attempt {
        private final TableContent content;
        private final int partition;
        private final TableContent.Progress read;
        private final Applied applied;
        private final long deadline;
        private boolean mayBeStored;

        Attempt(TableContent content, int partition, TableContent.Progress read, Applied applied, long deadline) {
            this.content = content;
            this.partition = partition;
            this.read = read;
            this.applied = applied;
            this.deadline = deadline;
        }

        /** Returns false if the records will never be stored, and the table has read the cause. */
        boolean isStored(ConditionalAppend<byte[], byte[]> append) {
            try {
                return send(append);
            } catch (VarveException e) {
                throw mayBeStored ? Exceptions.of(e.details().withOutcome(Outcome.INDETERMINATE)) : e;
            }
        }

        private boolean send(ConditionalAppend<byte[], byte[]> append) {
            while (true) {
                RecordMetadata stored;
                try {
                    stored = producer().sendIfSync(append);
                } catch (KeyConflictException conflict) {
                    return isOwn(conflict);
                } catch (VarveException e) {
                    mayBeStored |= e.outcome() == Outcome.INDETERMINATE;
                    boolean isAhead = e
                            instanceof
                            OffsetOutOfRangeException; // The leader is deposed, or the table is about to start again.
                    boolean mayPass = isAhead || e.isRetriable() || e.outcome() == Outcome.INDETERMINATE;
                    if (!mayPass
                            || System.nanoTime() - deadline >= 0
                            || Thread.currentThread().isInterrupted()) {
                        throw e;
                    }
                    LockSupport.parkNanos(PAUSE_NANOS);
                    if (!mayBeStored) {
                        return false;
                    }
                    continue;
                }
                mayBeStored = true;
                if (!stored.hasOffset() || !reach(stored.offset() + 1, "read its own stored update")) {
                    source.await(reader.sync(deadline), deadline, "read its own stored update");
                }
                return true;
            }
        }

        /** After an unknown outcome, the conflict may be with an earlier copy, unless compaction has removed that before the table read it. */
        private boolean isOwn(KeyConflictException conflict) {
            boolean isCurrent = reach(conflict.readOffset(), "read the cause of a conflict");
            if (mayBeStored && !applied.isSeen && (!isCurrent || (content.metadata.getCompacted() && hasPassedGap()))) {
                throw Exceptions.of(
                        conflict.details()
                                .withMessage(
                                        "an update of topic " + source.topic()
                                                + " had no answer, and the log no longer shows whether it was stored; read the key to find out"));
            }
            if (!applied.isSeen && conflict.readOffset() <= read.position().offset()) {
                LockSupport.parkNanos(PAUSE_NANOS); // There is nothing to read until the table notices a truncation.
            }
            return applied.isSeen;
        }

        private boolean hasPassedGap() {
            TableContent.Progress now = Objects.requireNonNull(content.progress(partition));
            return now.position().offset() - read.position().offset() != now.records() - read.records();
        }

        private boolean reach(long offset, String what) {
            CompletableFuture<Boolean> reached = content.reach(partition, offset);
            try {
                return source.await(reached, deadline, what);
            } finally {
                reached.complete(false);
            }
        }
    }

    private synchronized Producer<byte[], byte[]> producer() {
        if (closed) {
            throw new IllegalStateException("the table is closed");
        }
        if (producer == null) {
            producer = source.producers().get();
        }
        return producer;
    }

    synchronized void close() {
        closed = true;
        if (producer != null) {
            producer.close();
        }
    }
}
