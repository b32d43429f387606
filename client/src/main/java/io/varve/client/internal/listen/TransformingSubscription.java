// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.listen;

import io.varve.client.Consumer;
import io.varve.client.ConsumerRecord;
import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.Outcome;
import io.varve.client.Producer;
import io.varve.client.SubscriptionStats;
import io.varve.client.TopicPartition;
import io.varve.client.Transaction;
import io.varve.client.VarveException;
import io.varve.client.errors.WakeupException;
import io.varve.client.internal.Backoff;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Exceptions;
import io.varve.client.internal.consume.StreamConsumer;
import io.varve.client.internal.position.Commit;
import io.varve.client.internal.position.RecordsInProgress;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consumes, transforms and produces on one thread, and commits output and offsets in one transaction (I37). A
 * record is finished when its output is in the open transaction, and an abort rewinds to the last commit.
 * <i>Thread-safe</i>; fields without a comment belong to that thread.
 */
public final class TransformingSubscription<OK, OV> extends PollingSubscription {
    private static final Logger log = LoggerFactory.getLogger(TransformingSubscription.class);

    private static final Backoff BACKOFF = Backoff.upToMillis(1000);
    private static final Duration IDLE_POLL = Duration.ofMillis(500);
    private static final long PROGRESS_INTERVAL_NANOS = 100_000_000;

    /** Reasons that are not retriable within a transaction, but do not affect the next one. */
    private static final Set<String> NEXT_MAY_SUCCEED = Set.of(
            "TRANSACTION_ABORTABLE",
            "INVALID_PRODUCER_ID_MAPPING",
            "OUT_OF_ORDER_SEQUENCE_NUMBER",
            "UNKNOWN_PRODUCER_ID",
            "UNKNOWN_MEMBER_ID",
            "FENCED_MEMBER_EPOCH",
            "STALE_MEMBER_EPOCH");

    private final ClientContext context;
    private final String group;
    private final List<String> topics;
    private final StreamConsumer<byte[], byte[]> consumer;
    private final Producer<OK, OV> producer;
    private final TransformerInvoker<?, ?, OK, OV> transformer;
    private final long intervalNanos;
    private final long timeoutNanos;
    private final Thread thread;

    private @Nullable Transaction<OK, OV> transaction;
    private long commitAtNanos = System.nanoTime();
    private long progressAtNanos;
    private int failuresInARow;
    private long beganNanos; // of the open transaction

    /** After a timeout, this many records get a transaction each. */
    private int singleRecords;

    /** Set if the open transaction has one of those records, and that record alone has exceeded a limit. */
    private @Nullable ErrorDetails tooSlow;

    // Shared with other threads.
    private final AtomicInteger uncommitted = new AtomicInteger();
    private final AtomicLong done = new AtomicLong();
    private final AtomicLong retries = new AtomicLong();

    /** Starts at once, and takes over the consumer and the producer. */
    public TransformingSubscription(
            ClientContext context,
            String group,
            Collection<String> topics,
            StreamConsumer<byte[], byte[]> consumer,
            Producer<OK, OV> producer,
            TransformerInvoker<?, ?, OK, OV> transformer,
            Duration commitInterval,
            Duration transactionTimeout) {
        super("transformer");
        this.timeoutNanos = transactionTimeout.toNanos();
        this.context = context;
        this.group = group;
        this.topics = List.copyOf(topics);
        this.consumer = consumer;
        this.producer = producer;
        this.transformer = transformer;
        this.intervalNanos = commitInterval.toNanos();
        // It is not one of the client's own threads, on which a send would not wait for buffer memory.
        this.thread = new Thread(this::run, context.threadName("transformer"));
        thread.setDaemon(true);
        context.opened(this, group);
        context.disown(consumer);
        context.disown(producer);
        // A delayed copy of a plain commit could undo the offsets of a later transaction.
        consumer.commitNoStarts();
        thread.start();
    }

    // ---- the subscription's thread

    private void run() {
        try {
            // This fences a predecessor with the same id, whose open transaction would delay the first offset fetch.
            while (!closing && begin() == null) {
                pauseAfterFailure();
            }
            abortAndRewind();
            transformer.policy.subscribe(consumer, topics, this);
            while (!closing) {
                step();
            }
        } catch (Throwable e) { // including the transformer's errors, because the application waits for the end
            failure = e;
        } finally {
            end();
        }
    }

    private void step() throws Throwable {
        hold();
        if (!transform(poll())) {
            pauseAfterFailure();
            return;
        }
        boolean draining = paused && !drains.isEmpty();
        if (!draining && !consumer.core().hasUnstoredStart() && System.nanoTime() - commitAtNanos < 0) {
            return;
        }
        if (!commit()) {
            pauseAfterFailure();
        } else if (draining) {
            completeDrains();
        }
    }

    private void hold() {
        boolean before = held;
        held = paused;
        applyHold(before);
    }

    private Map<TopicPartition, List<ConsumerRecord<byte[], byte[]>>> poll() {
        try {
            var records = consumer.take(
                    transaction == null ? IDLE_POLL : Duration.ofNanos(commitAtNanos - System.nanoTime()), false);
            stall = null;
            return records;
        } catch (WakeupException e) {
            log.trace("the poll was woken up", e);
        } catch (VarveException e) {
            if (!e.isRetriable() || failure != null) {
                throw e;
            }
            stall = e.getMessage();
            log.warn("group {}: the subscription is stalled and keeps retrying: {}", group, e.getMessage());
        }
        return Map.of();
    }

    /** Stops early for a rebalance or a close, and rewinds the consumer. Returns false after a failure. */
    private boolean transform(Map<TopicPartition, List<ConsumerRecord<byte[], byte[]>>> records) throws Throwable {
        progressAtNanos = System.nanoTime() + PROGRESS_INTERVAL_NANOS;
        for (var partition : records.entrySet()) {
            RecordsInProgress progress = consumer.core().get(partition.getKey()).lastReturned();
            int index = 0;
            for (ConsumerRecord<byte[], byte[]> record : partition.getValue()) {
                long now = System.nanoTime();
                boolean stops = closing || isRebalancing(now);
                // A slow transformer commits within one poll's records, or its transaction would time out.
                if (transaction != null && (stops || now - commitAtNanos >= 0) && !commit()) {
                    return false;
                }
                if (!stops && transformer.isExhausted(record)) {
                    return giveUp(record, progress, index);
                }
                Transaction<OK, OV> open = stops ? null : begin();
                if (open == null) {
                    consumer.core().rewind();
                    return stops;
                }
                long startNanos = singleRecords > 0 ? System.nanoTime() : 0;
                TransformerInvoker.Again again = transformer.call(record, open);
                if (again != null) {
                    return repeat(again);
                }
                if (singleRecords > 0) {
                    transformedAlone(record, startNanos);
                }
                progress.finish(index++);
                uncommitted.incrementAndGet();
            }
        }
        return true;
    }

    /** A dead letter is not part of a transaction, so a commit precedes and follows it, and only a failure between them can repeat it. */
    private boolean giveUp(ConsumerRecord<byte[], byte[]> record, RecordsInProgress progress, int index)
            throws Throwable {
        if (!commit()) {
            consumer.core().rewind();
            return false;
        }
        TransformerInvoker.Again again = transformer.giveUp(record);
        if (again != null) {
            return repeat(again);
        }
        progress.finish(index);
        boolean isCommitted = commit();
        consumer.core().rewind();
        return isCommitted;
    }

    /** Commits the records before a failed one, so that no transaction is open during the pause, and returns to that record. */
    private boolean repeat(TransformerInvoker.Again again) {
        boolean isCommitted = commit();
        consumer.core().rewind();
        stall = again.problem();
        long endNanos = System.nanoTime() + again.pauseNanos();
        for (long now = System.nanoTime();
                now - endNanos < 0 && !closing && !paused && !isRebalancing(now);
                now = System.nanoTime()) {
            LockSupport.parkNanos(Math.min(endNanos - now, PROGRESS_INTERVAL_NANOS));
        }
        return isCommitted;
    }

    private void transformedAlone(ConsumerRecord<byte[], byte[]> record, long startNanos) {
        commitAtNanos = System.nanoTime();
        long tookNanos = commitAtNanos - startNanos;
        long pollNanos = consumer.maxPollInterval().toNanos();
        boolean leftGroup = tookNanos >= pollNanos;
        if (leftGroup || tookNanos >= timeoutNanos / 10 * 9) { // The commit needs the rest.
            String setting = leftGroup ? "maxPollInterval" : "transactionTimeout";
            tooSlow = new ErrorDetails(
                    ErrorCode.FAILED_PRECONDITION,
                    "INVALID_TRANSACTION_TIMEOUT",
                    "the record at offset " + record.offset() + " of " + record.topicPartition() + " took "
                            + TimeUnit.NANOSECONDS.toMillis(tookNanos) + " ms to transform, but " + setting + " is "
                            + TimeUnit.NANOSECONDS.toMillis(leftGroup ? pollNanos : timeoutNanos) + " ms",
                    "raise " + setting + " on the " + (leftGroup ? "ConsumerBuilder" : "output's ProducerBuilder"),
                    false,
                    Outcome.NOT_APPLIED,
                    Map.of(),
                    null);
        }
    }

    /** One poll's records can take longer than maxPollInterval, and much longer than a new member should wait. */
    private boolean isRebalancing(long now) {
        if (now - progressAtNanos < 0) {
            return false;
        }
        progressAtNanos = now + PROGRESS_INTERVAL_NANOS;
        return consumer.reportProgress();
    }

    /** Repeating the same records in one transaction would time out again. */
    private void afterTimeout() {
        if (tooSlow != null) {
            throw fatal(Exceptions.of(tooSlow));
        }
        singleRecords = Math.max(singleRecords, uncommitted.get());
    }

    /** Returns the open transaction or a new one, or null after a transient failure. */
    private @Nullable Transaction<OK, OV> begin() {
        if (transaction == null) {
            try {
                transaction = producer.begin();
                beganNanos = System.nanoTime();
                commitAtNanos = beganNanos + intervalNanos;
                tooSlow = null;
            } catch (VarveException e) {
                survive(e, "a transaction could not begin");
            }
        }
        return transaction;
    }

    /** Commits the output so far with the positions after its input. If that fails, it aborts, rewinds and returns false. */
    private boolean commit() {
        Commit progress = consumer.core().commitProgress();
        if (transaction == null && progress.isEmpty()) {
            return true;
        }
        Transaction<OK, OV> open = begin();
        if (open == null) {
            return false;
        }
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        progress.positions()
                .forEach((partition, position) ->
                        offsets.put(partition, new OffsetAndMetadata(position.offset(), position.leaderEpoch(), "")));
        try {
            open.commitOffsets(offsets, consumer.groupMetadata());
            commitUntilKnown(open);
        } catch (VarveException e) {
            long openNanos = System.nanoTime() - beganNanos;
            String slow = openNanos >= consumer.maxPollInterval().toNanos()
                    ? " after more than maxPollInterval"
                    : openNanos >= timeoutNanos ? " after more than the output's transactionTimeout" : "";
            survive(e, "the transaction is aborted" + slow + ", and its records will be transformed again");
            if (!slow.isEmpty()) {
                afterTimeout();
            }
            abortAndRewind();
            return false;
        }
        transaction = null;
        progress.stored();
        singleRecords = Math.max(0, singleRecords - uncommitted.get());
        done.addAndGet(uncommitted.getAndSet(0));
        failuresInARow = 0;
        return true;
    }

    private void commitUntilKnown(Transaction<OK, OV> open) {
        while (true) {
            try {
                open.commit();
                return;
            } catch (VarveException e) {
                if (e.outcome() == Outcome.NOT_APPLIED) {
                    throw e;
                }
                if (closing || !e.isRetriable()) {
                    throw fatal(e);
                }
                log.warn("group {}: the subscription keeps retrying its commit: {}", group, e.getMessage());
            }
        }
    }

    private void abortAndRewind() {
        Transaction<OK, OV> open = transaction;
        transaction = null;
        retries.addAndGet(uncommitted.getAndSet(0));
        consumer.core().rewind();
        try {
            if (open != null) {
                open.close();
            }
        } catch (VarveException e) {
            survive(e, "the abort failed, and will be repeated before the next transaction");
        }
    }

    /** Logs a failure that a later transaction may not have, and throws any other. */
    private void survive(VarveException e, String consequence) {
        boolean mayPass = (e.isRetriable() && e.code() != ErrorCode.NOT_FOUND) || NEXT_MAY_SUCCEED.contains(e.reason());
        if (failure != null || !mayPass) {
            throw fatal(e);
        }
        log.warn("group {}: {}: {}", group, consequence, e.getMessage());
    }

    private VarveException fatal(VarveException e) {
        if (failure == null) {
            failure = e;
        }
        return e;
    }

    private void pauseAfterFailure() {
        if (!closing) {
            LockSupport.parkNanos(BACKOFF.nanos(++failuresInARow));
        }
    }

    /** The next owner resumes at the committed offsets, so the transaction ends first. */
    @Override
    public void onRevoked(Collection<TopicPartition> partitions) {
        if (failure == null) {
            commit();
        }
    }

    @Override
    public void onLost(Collection<TopicPartition> partitions) {
        if (failure == null) {
            abortAndRewind();
        }
    }

    /** Closing the consumer commits, unless the subscription has failed; closing the producer aborts what is left. */
    private void end() {
        try {
            consumer.close();
        } catch (RuntimeException e) {
            log.warn("group {}: the consumer did not close cleanly", group, e);
        } finally {
            producer.close();
            transformer.policy.close();
            context.closed(this);
            uncommitted.set(0);
            complete(log, "group " + group + ": the transformation of " + topics);
        }
    }

    // ---- any thread

    @Override
    public SubscriptionStats stats() {
        return transformer.policy.stats(done.get(), retries.get(), uncommitted.get());
    }

    @Override
    Consumer<?, ?> consumer() {
        return consumer;
    }

    @Override
    Thread thread() {
        return thread;
    }
}
