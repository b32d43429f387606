// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.table;

import io.varve.client.ConsumerRecord;
import io.varve.client.ErrorCode;
import io.varve.client.Isolation;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.VarveException;
import io.varve.client.internal.Backoff;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Cluster;
import io.varve.client.internal.Errors;
import io.varve.client.internal.Exceptions;
import io.varve.client.internal.OffsetLookup;
import io.varve.client.internal.consume.StreamConsumer;
import io.varve.client.internal.position.PartitionPosition;
import io.varve.client.internal.position.Position;
import io.varve.proto.v1.OffsetResult;
import io.varve.proto.v1.TopicMetadata;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread that keeps a table's content current. No failure ends it: it abandons the content, and loads the topic again after a pause.
 * <i>Thread-safe</i>; fields without a comment belong to that thread.
 */
final class TableReader {
    private static final Logger log = LoggerFactory.getLogger(TableReader.class);
    private static final Backoff PAUSES = Backoff.upToMillis(2_000);

    /** A poll that only passes markers returns after this time. */
    private static final Duration POLL = Duration.ofMillis(50);

    private static final long CHECK_INTERVAL_MILLIS = 10_000;

    /** A topic that keeps tombstones for less than this would otherwise be loaded over and over. */
    private static final long TOMBSTONE_MILLIS_MIN = 60_000;

    /** Its methods run on the reader's thread. */
    interface Owner {
        void apply(TableContent content, ConsumerRecord<byte[], byte[]> record, boolean isReady);

        /** Called after each poll of a content that is ready. */
        void polled(TableContent content);
    }

    private final TableSource source;
    private final ClientContext context;
    private final boolean isFold;
    private final Owner owner;
    private final OffsetLookup stableEnds;
    private final OffsetLookup ends;
    private final Thread thread;
    private int failures;
    private long missingSinceNanos = System.nanoTime();

    // Shared with other threads.
    private volatile CompletableFuture<TableContent> current = new CompletableFuture<>();
    private volatile boolean closed;

    TableReader(TableSource source, boolean isFold, Owner owner) {
        this.source = source;
        this.context = source.context();
        this.isFold = isFold;
        this.owner = owner;
        this.stableEnds = new OffsetLookup(context, Isolation.READ_COMMITTED);
        this.ends = new OffsetLookup(context, Isolation.READ_UNCOMMITTED);
        this.thread =
                Thread.ofPlatform().daemon().name(context.threadName("table")).unstarted(this::run);
    }

    void start() {
        thread.start();
    }

    // ---- the reader's thread

    private void run() {
        while (!closed) {
            try {
                load();
            } catch (RuntimeException | Error e) { // Callers wait for the content, whatever has happened.
                failed(ClientContext.asVarveException(e));
            }
        }
        replaceCurrent(CompletableFuture.failedFuture(closedError()), closedError());
    }

    private void failed(VarveException error) {
        // A new topic takes a moment to reach every node.
        boolean mayAppear = error.code() == ErrorCode.NOT_FOUND
                && System.nanoTime() - missingSinceNanos < Cluster.UNKNOWN_TOPIC_GRACE.toNanos();
        if (closed || mayAppear) {
            LockSupport.parkNanos(POLL.toNanos());
            return;
        }
        replaceCurrent(new CompletableFuture<>(), error);
        if (Integer.bitCount(++failures) == 1) {
            log.warn("the table of topic {} starts again: {}", source.topic(), error.getMessage());
        }
        LockSupport.parkNanos(PAUSES.nanos(failures));
    }

    private void replaceCurrent(CompletableFuture<TableContent> next, VarveException error) {
        CompletableFuture<TableContent> before = current;
        current = next;
        before.completeExceptionally(error);
    }

    private void load() {
        long verifiedMillis = System.currentTimeMillis();
        TableContent content = new TableContent(ClientContext.await(metadata()));
        try (var consumer = new StreamConsumer<>(context, source.reading(), Serde.bytes(), Serde.bytes())) {
            context.disown(consumer);
            source.requireComplete(content.metadata, isFold);
            if (isFold) {
                requireFirstRecords(content.metadata);
            }
            long checkedMillis = verifiedMillis;
            CompletableFuture<Boolean> check = reachEnds(content, stableEnds);
            while (!closed && !content.isAbandoned()) {
                poll(consumer, content);
                long now = System.currentTimeMillis();
                if (check != null && check.isDone()) {
                    verifiedMillis = hasReached(check) ? checkedMillis : verifiedMillis;
                    check = null;
                    checked(content);
                }
                if (check == null && now - checkedMillis >= CHECK_INTERVAL_MILLIS) {
                    checkedMillis = now;
                    check = reachEnds(content, stableEnds);
                }
                requireTombstones(content.metadata, now - verifiedMillis);
                if (current.isDone()) {
                    owner.polled(content);
                }
            }
            throw restart("the topic was recreated");
        } finally {
            if (current.isDone() && !closed) { // Nobody may get the old content after its waiters have been woken.
                current = new CompletableFuture<>();
                missingSinceNanos = System.nanoTime();
                failures = 0;
            }
            content.abandon();
        }
    }

    private void requireFirstRecords(TopicMetadata metadata) {
        ClientContext.await(stableEnds.ask(everywhere(metadata, Start.EARLIEST)))
                .forEach((partition, start) -> {
                    if (start.getOffset() > 0) {
                        source.refuseUnlessAllowed(
                                "has lost the first " + start.getOffset() + " offsets of partition "
                                        + partition.partition() + ", so a fold would miss events",
                                "restore it");
                    }
                });
    }

    /** A table that is ready keeps serving while the cluster is unavailable. */
    private boolean hasReached(CompletableFuture<Boolean> check) {
        try {
            return ClientContext.await(check);
        } catch (VarveException e) {
            if (!current.isDone() || !isPassing(e)) {
                throw e;
            }
            return false;
        }
    }

    private static boolean isPassing(VarveException error) {
        return error.isRetriable() && error.code() != ErrorCode.NOT_FOUND;
    }

    private void checked(TableContent content) {
        source.requireComplete(content.metadata, isFold);
        if (!current.isDone() && !content.isAbandoned()) {
            if (content.hasTombstones) {
                content.entries.values().removeIf(entry -> entry.state() == null);
            }
            current.complete(content);
        }
    }

    private void requireTombstones(TopicMetadata metadata, long behindMillis) {
        long keptMillis = metadata.getDeleteRetentionMs();
        if (keptMillis > 0 && behindMillis > Math.max(keptMillis, TOMBSTONE_MILLIS_MIN)) {
            throw restart("it has not reached the end for " + behindMillis + " ms, and tombstones are kept for only "
                    + keptMillis + " ms (delete.retention.ms)");
        }
    }

    private void poll(StreamConsumer<byte[], byte[]> consumer, TableContent content) {
        if (consumer.core().assignment().size() < content.metadata.getPartitionsCount()) {
            consumer.assign(everywhere(content.metadata, Start.EARLIEST).keySet());
        }
        Map<TopicPartition, List<ConsumerRecord<byte[], byte[]>>> polled = Map.of();
        try {
            polled = consumer.take(POLL, false);
        } catch (VarveException e) {
            if (!isPassing(e)) {
                throw e;
            }
        }
        boolean isReady = current.isDone();
        for (PartitionPosition partition : consumer.core().partitions()) {
            Position position = partition.position();
            if (position == null) {
                continue;
            }
            if (!position.topicId().equals(content.topicId)) {
                throw restart("the topic was recreated");
            }
            List<ConsumerRecord<byte[], byte[]>> records = polled.getOrDefault(partition.partition(), List.of());
            records.forEach(record -> owner.apply(content, record, isReady));
            content.advance(partition.partition().partition(), position, records.size());
        }
        if (polled.isEmpty()) {
            content.forgetExpired();
        }
    }

    private VarveException restart(String why) {
        return Exceptions.of(Errors.local(
                ErrorCode.NOT_FOUND,
                "UNKNOWN_TOPIC_ID",
                "the table of topic " + source.topic() + " is outdated, because " + why,
                ""));
    }

    // ---- any thread

    /** Completes with the content once it is ready. Callers must not complete it. */
    CompletableFuture<TableContent> current() {
        return current;
    }

    /** Completes when a content has all records that are committed now. */
    CompletableFuture<TableContent> sync(long deadlineNanos) {
        return current.thenCompose(content -> reachEnds(content, ends, deadlineNanos)
                .thenCompose(reached -> reached
                        ? CompletableFuture.completedFuture(content)
                        : System.nanoTime() - deadlineNanos >= 0
                                ? CompletableFuture.<TableContent>failedFuture(source.timedOut("reach the end"))
                                : CompletableFuture.supplyAsync(
                                                () -> deadlineNanos,
                                                CompletableFuture.delayedExecutor(POLL.toNanos(), TimeUnit.NANOSECONDS))
                                        .thenCompose(this::sync)));
    }

    private CompletableFuture<Boolean> reachEnds(TableContent content, OffsetLookup lookup) {
        return reachEnds(content, lookup, System.nanoTime() + TimeUnit.DAYS.toNanos(365));
    }

    /** The future has false if the content is abandoned or the deadline passes. */
    private CompletableFuture<Boolean> reachEnds(TableContent content, OffsetLookup lookup, long deadlineNanos) {
        return metadata()
                .thenCompose(metadata -> {
                    if (metadata.getTopicId().equals(content.topicId)
                            && metadata.getPartitionsCount() >= content.metadata.getPartitionsCount()) {
                        content.metadata = metadata;
                    }
                    return lookup.ask(everywhere(metadata, Start.LATEST));
                })
                .thenCompose(found -> {
                    CompletableFuture<Boolean> all = CompletableFuture.completedFuture(true);
                    for (OffsetResult end : found.values()) {
                        if (!end.getTopicId().equals(content.topicId)) {
                            content.abandon();
                        }
                        all = all.thenCombine(
                                content.reach(end.getPartition(), end.getOffset())
                                        .completeOnTimeout(
                                                false, deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS),
                                Boolean::logicalAnd);
                    }
                    return all;
                });
    }

    private CompletableFuture<TopicMetadata> metadata() {
        return context.cluster().refresh(source.topic()).thenApply(metadata -> {
            if (metadata.hasError()) {
                throw Exceptions.of(Errors.of(metadata.getError()));
            }
            return metadata;
        });
    }

    private Map<TopicPartition, Start> everywhere(TopicMetadata metadata, Start start) {
        Map<TopicPartition, Start> all = new HashMap<>();
        IntStream.range(0, metadata.getPartitionsCount())
                .forEach(number -> all.put(TopicPartition.of(source.topic(), number), start));
        return all;
    }

    boolean isCurrentThread() {
        return Thread.currentThread() == thread;
    }

    private VarveException closedError() {
        return Exceptions.of(
                Errors.local(ErrorCode.CANCELLED, "CLOSED", "the table of topic " + source.topic() + " is closed", ""));
    }

    void close() {
        closed = true;
        replaceCurrent(CompletableFuture.failedFuture(closedError()), closedError());
        LockSupport.unpark(thread);
    }
}
