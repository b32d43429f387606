// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.table;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.varve.client.ConsumerRecord;
import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.KeyedState;
import io.varve.client.Outcome;
import io.varve.client.Serde;
import io.varve.client.VarveException;
import io.varve.client.errors.SchemaRegistryUnavailableException;
import io.varve.client.internal.Exceptions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What both kinds of table share. They differ in what they store for a key. <i>Thread-safe.</i> */
abstract class AbstractTable<K, S> implements KeyedState<K, S>, TableReader.Owner {
    private static final Logger log = LoggerFactory.getLogger(AbstractTable.class);

    final String topic;
    private final TableSource source;
    private final Serde<K> keySerde;
    private final boolean isFold;
    private final TableReader reader;
    private final TableWriter writer;
    private final Queue<ChangeListener<K, S>> newListeners = new ConcurrentLinkedQueue<>();

    // Confined to the reader's thread.
    private final List<ChangeListener<K, S>> listeners = new ArrayList<>();
    private @Nullable TableContent reported;

    AbstractTable(TableSource source, Serde<K> keySerde, boolean isFold) {
        this.topic = source.topic();
        this.source = source;
        this.keySerde = keySerde;
        this.isFold = isFold;
        this.reader = new TableReader(source, isFold, this);
        this.writer = new TableWriter(source, reader);
    }

    /** A subclass calls this at the end of its constructor. */
    final void start() {
        source.context().opened(this);
        reader.start();
    }

    /** Returns what to store for a key after a record with this value. */
    abstract Object next(@Nullable Object stored, byte[] value);

    /** Returns the state for what {@link #next} has returned. */
    abstract S stateOf(Object stored);

    final @Nullable S state(@Nullable Object stored) {
        if (stored instanceof VarveException unusable) {
            throw Exceptions.of(unusable.details());
        }
        return stored == null ? null : stateOf(stored);
    }

    /** Writes the values that the function derives from a key's state, and returns the state after them. */
    final @Nullable S write(K key, Function<@Nullable S, List<byte @Nullable []>> decide) {
        return state(writer.update(bytes(key), stored -> decide.apply(state(stored))));
    }

    private ByteString bytes(K key) {
        return ByteString.copyFrom(keySerde.serialize(topic, key));
    }

    // ---- the reader's thread

    @Override
    public final void apply(TableContent content, ConsumerRecord<byte[], byte[]> record, boolean isReady) {
        byte[] keyBytes = record.key();
        if (keyBytes == null) {
            return;
        }
        ByteString key = UnsafeByteOperations.unsafeWrap(keyBytes);
        TableContent.Entry before = content.entries.get(key);
        // A key is in several partitions after the topic has grown, or if its producers disagree about its place.
        boolean isLate = before != null
                && before.partition() != record.partition()
                && before.timestampMs() > record.timestampMs();
        if (isLate && !isFold) {
            return;
        }
        Object stored = before == null ? null : before.state();
        Object after = isLate
                ? unusable(record, "is older than an event of its key in another partition", null)
                : after(stored, record);
        if (after == null && isReady) {
            content.entries.remove(key);
        } else { // While the table loads, a tombstone must outlast the older records in other partitions.
            content.hasTombstones |= after == null;
            content.entries.put(key, new TableContent.Entry(after, record.partition(), record.timestampMs()));
        }
        writer.applied(record, after);
        if (isReady && !listeners.isEmpty()) {
            report(listeners, key, stored, after);
        }
    }

    private @Nullable Object after(@Nullable Object stored, ConsumerRecord<byte[], byte[]> record) {
        byte[] value = record.value();
        if (value == null || stored instanceof VarveException) {
            return value == null ? null : stored;
        }
        try {
            return next(stored, value);
        } catch (SchemaRegistryUnavailableException e) {
            throw e;
        } catch (RuntimeException e) {
            return unusable(record, "could not be deserialized or folded: " + e, e);
        }
    }

    /** A bad event costs only its own key the state. */
    private static VarveException unusable(ConsumerRecord<?, ?> record, String problem, @Nullable Throwable cause) {
        String message = "the key's state is unknown, because the event at offset " + record.offset() + " of "
                + record.topicPartition() + " " + problem;
        return Exceptions.of(new ErrorDetails(
                ErrorCode.INVALID_ARGUMENT,
                "SERIALIZATION",
                message,
                "correct the fold, or delete the key with a tombstone",
                false,
                Outcome.NOT_APPLIED,
                Map.of(),
                cause));
    }

    @Override
    public final void polled(TableContent content) {
        TableContent old = reported;
        reported = content;
        if (old != null && old != content && !listeners.isEmpty()) {
            old.entries.forEach((key, entry) -> {
                if (!content.entries.containsKey(key)) {
                    report(listeners, key, entry.state(), null);
                }
            });
            content.entries.forEach((key, entry) -> {
                if (!Objects.deepEquals(old.state(key), entry.state())) {
                    report(listeners, key, old.state(key), entry.state());
                }
            });
        }
        for (var listener = newListeners.poll(); listener != null; listener = newListeners.poll()) {
            var added = List.of(listener);
            content.entries.forEach((key, entry) -> report(added, key, null, entry.state()));
            listeners.add(listener);
        }
    }

    private void report(
            List<ChangeListener<K, S>> to, ByteString key, @Nullable Object before, @Nullable Object after) {
        for (ChangeListener<K, S> listener : to) {
            try {
                listener.onChange(key(key), before instanceof VarveException ? null : state(before), state(after));
            } catch (RuntimeException e) {
                log.warn("a listener of the table of topic {} has missed a change", topic, e);
            }
        }
    }

    // ---- any thread

    private K key(ByteString bytes) {
        return keySerde.deserialize(topic, bytes.toByteArray());
    }

    private TableContent content() {
        return source.await(reader.current(), source.deadlineNanos(), "load");
    }

    @Override
    public final @Nullable S get(K key) {
        return state(content().state(bytes(key)));
    }

    @Override
    public final Map<K, S> toMap() {
        Map<K, S> all = new HashMap<>();
        content().entries.forEach((key, entry) -> all.put(key(key), Objects.requireNonNull(state(entry.state()))));
        return all;
    }

    @Override
    public final CompletableFuture<Void> ready() {
        return source.context().toUser(reader.current().thenRun(() -> {}));
    }

    @Override
    public final boolean isReady() {
        return reader.current().state() == Future.State.SUCCESS;
    }

    @Override
    public final CompletableFuture<Void> sync() {
        return source.context()
                .toUser(reader.sync(source.deadlineNanos())
                        .thenRun(() -> {})
                        .orTimeout(source.options().timeout().toNanos(), TimeUnit.NANOSECONDS)
                        .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                                failure instanceof TimeoutException ? source.timedOut("reach the end") : failure)));
    }

    @Override
    public final void onChange(ChangeListener<K, S> listener) {
        newListeners.add(listener);
    }

    @Override
    public final void close() {
        reader.close();
        writer.close();
        source.context().closed(this);
    }
}
