// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import io.varve.client.ConsumerGroupMetadata;
import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.Outcome;
import io.varve.client.ProducerRecord;
import io.varve.client.RecordMetadata;
import io.varve.client.SendCallback;
import io.varve.client.TopicPartition;
import io.varve.client.Transaction;
import io.varve.client.VarveException;
import io.varve.client.errors.InterruptException;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Errors;
import io.varve.client.internal.Exceptions;
import io.varve.client.internal.producer.TransactionCore;
import io.varve.client.internal.producer.TransactionPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a producer's {@link TransactionCore} under a lock. It has no thread: the thread that reports the last
 * acknowledgement sends the commit, and the response wakes the application. <i>Thread-safe.</i>
 */
final class ProducerTransactions<K, V> implements TransactionPort {
    private final ClientContext context;
    private final TransactionCalls calls;
    private final Sender sender;
    private final Callbacks callbacks;
    private final BiFunction<ProducerRecord<K, V>, SendCallback, @Nullable VarveException> records;
    private final long timeoutNanos;
    private final TransactionCore core; // guarded by this

    /** The result of the latest operation. Each caller keeps its own, because another may start the next one first. */
    private Result result = new Result(); // guarded by this

    /** Completes when the sender thread has finished with the previous transaction. */
    private volatile CompletableFuture<Void> writesEnded = CompletableFuture.completedFuture(null);

    /** @param records buffers a record, or returns why it cannot */
    ProducerTransactions(
            ClientContext context,
            TransactionCalls calls,
            Sender sender,
            Callbacks callbacks,
            Duration deliveryTimeout,
            BiFunction<ProducerRecord<K, V>, SendCallback, @Nullable VarveException> records) {
        this.context = context;
        this.calls = calls;
        this.sender = sender;
        this.callbacks = callbacks;
        this.records = records;
        this.timeoutNanos = deliveryTimeout.toNanos();
        this.core = new TransactionCore(calls.id(), timeoutNanos, this);
    }

    String id() {
        return calls.id();
    }

    synchronized Transaction<K, V> begin() {
        callbacks.forbid("begin");
        while (true) {
            await(() -> !core.busy());
            // Otherwise a message about the previous transaction could pick up this one's first records.
            ClientContext.await(writesEnded);
            Result mine = nextResult();
            TransactionCore.Handle handle = core.begin(System.nanoTime());
            if (handle != null) {
                return new Open(handle);
            }
            awaitResult(mine);
        }
    }

    /** Waits for a running commit and aborts an open transaction, so that committed readers need not wait for its timeout. */
    synchronized void finish(long timeoutNanos) throws InterruptedException {
        long start = System.nanoTime();
        if (awaitIdle(start, timeoutNanos)) {
            nextResult();
            core.closeCurrent(start);
            awaitIdle(
                    start,
                    Math.min(timeoutNanos, context.settings().requestTimeout().toNanos()));
        }
    }

    synchronized void shutDown(ErrorDetails why) {
        core.shutDown(why);
    }

    private synchronized void run(String name, LongConsumer operation) {
        callbacks.forbid(name);
        await(() -> !core.busy());
        Result mine = nextResult();
        operation.accept(System.nanoTime());
        awaitResult(mine);
    }

    private Result nextResult() {
        result = new Result();
        return result;
    }

    private void awaitResult(Result mine) {
        await(() -> mine.known);
        if (mine.error != null) {
            throw Exceptions.of(mine.error);
        }
    }

    private synchronized void await(BooleanSupplier condition) {
        try {
            while (!condition.getAsBoolean()) {
                wait();
            }
        } catch (InterruptedException e) {
            // The operation continues, so a commit may still succeed.
            throw new InterruptException(ClientContext.interrupted("waiting for the transaction of " + calls.id())
                    .details()
                    .withOutcome(Outcome.INDETERMINATE));
        }
    }

    private boolean awaitIdle(long startNanos, long limitNanos) throws InterruptedException {
        while (core.busy()) {
            long left = limitNanos - (System.nanoTime() - startNanos);
            if (left <= 0) {
                return false;
            }
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
        return true;
    }

    private synchronized void written(TransactionCore.Handle handle, @Nullable ErrorDetails failure) {
        core.written(handle, failure, System.nanoTime());
    }

    // ---- the core's port

    @Override
    public void init(long producerId, short epoch) {
        report(
                calls.init(producerId, epoch),
                answer -> core.answered(
                        answer.getProducerId(), (short) answer.getProducerEpoch(), answer.getCoordinatorId()));
    }

    @Override
    public void end(int node, long producerId, short epoch, boolean commit) {
        report(
                calls.end(node, producerId, epoch, commit),
                answer -> core.answered(
                        answer.getProducerId(), (short) answer.getProducerEpoch(), answer.getCoordinatorId()));
    }

    /** A result that is there already goes through the timer, because the core is still inside its event. */
    private <R> void report(CompletableFuture<R> call, Consumer<R> answered) {
        var unused = call.whenComplete((answer, failure) -> {
            Runnable event = () -> {
                synchronized (this) {
                    if (answer != null) {
                        answered.accept(answer);
                    } else {
                        core.failed(ClientContext.asVarveException(failure).details(), System.nanoTime());
                    }
                }
            };
            if (Thread.holdsLock(this)) {
                context.timer().after(0, event);
            } else {
                event.run();
            }
        });
    }

    @Override
    public void retryAfter(long nanos) {
        context.timer().after(nanos, () -> {
            synchronized (this) {
                core.retry();
            }
        });
    }

    @Override
    public void beginWrites(long producerId, short epoch) {
        sender.beginTransaction(producerId, epoch);
    }

    @Override
    public void flushWrites() {
        sender.flushTransaction();
    }

    @Override
    public void abandonWrites(ErrorDetails error) {
        sender.abandonTransaction(error);
    }

    @Override
    public void endWrites() {
        writesEnded = sender.endTransaction();
    }

    @Override
    public synchronized void finished(@Nullable ErrorDetails error) {
        if (!result.known) {
            result.known = true;
            result.error = error;
        }
        notifyAll();
    }

    private static final class Result {
        boolean known;

        @Nullable
        ErrorDetails error;
    }

    /** A record's future and its callback, as one object. */
    private final class Write extends CompletableFuture<RecordMetadata> implements SendCallback {
        private final TransactionCore.Handle handle;

        Write(TransactionCore.Handle handle) {
            this.handle = handle;
        }

        @Override
        public void onCompletion(@Nullable RecordMetadata metadata, @Nullable VarveException error) {
            // The future comes first, so that it is done when a successful commit returns.
            if (error == null) {
                complete(metadata);
            } else {
                completeExceptionally(error);
            }
            written(handle, error == null ? null : error.details());
        }
    }

    private record GroupOffsets(ConsumerGroupMetadata member, Map<TopicPartition, OffsetAndMetadata> offsets) {}

    private final class Open implements Transaction<K, V> {
        private final TransactionCore.Handle handle;
        private final Map<String, GroupOffsets> offsets = new HashMap<>(); // guarded by the producer's lock

        Open(TransactionCore.Handle handle) {
            this.handle = handle;
        }

        @Override
        public CompletableFuture<RecordMetadata> send(ProducerRecord<K, V> record) {
            ErrorDetails refusal;
            synchronized (ProducerTransactions.this) {
                refusal = core.write(handle);
            }
            if (refusal != null) {
                return CompletableFuture.failedFuture(Exceptions.of(refusal));
            }
            Write write = new Write(handle);
            VarveException error;
            try {
                error = records.apply(record, write);
            } catch (RuntimeException | Error e) {
                written(handle, Errors.local(ErrorCode.INTERNAL, "SEND_FAILED", "send threw " + e, ""));
                throw e;
            }
            if (error != null) {
                write.onCompletion(null, error);
            }
            return write;
        }

        @Override
        public void commitOffsets(Map<TopicPartition, OffsetAndMetadata> more, ConsumerGroupMetadata group) {
            synchronized (ProducerTransactions.this) {
                core.requireOpen(handle);
                if (group.memberEpoch() < 0) {
                    if (core.write(handle) == null) {
                        written(handle, notOwner(group));
                    }
                } else if (!more.isEmpty()) {
                    add(Map.copyOf(more), group);
                }
            }
        }

        /** Offsets that an earlier member added must not be stored in the name of its successor. */
        private void add(Map<TopicPartition, OffsetAndMetadata> more, ConsumerGroupMetadata group) {
            String member = group.group() + " " + group.memberId();
            GroupOffsets earlier = offsets.get(member);
            Map<TopicPartition, OffsetAndMetadata> all = earlier == null ? new HashMap<>() : earlier.offsets();
            all.putAll(more);
            offsets.put(member, new GroupOffsets(group, all));
        }

        @Override
        public void commit() {
            run("commit", now -> {
                offsets.values().forEach(group -> sendOffsets(group, now));
                offsets.clear();
                core.commit(handle, now);
            });
        }

        private void sendOffsets(GroupOffsets group, long now) {
            if (core.write(handle) == null) {
                calls.commitOffsets(
                        calls.offsetsRequest(handle.producerId(), handle.epoch(), group.member(), group.offsets()),
                        now + timeoutNanos,
                        this::mayCommit,
                        failure -> written(handle, failure));
            }
        }

        private boolean mayCommit() {
            synchronized (ProducerTransactions.this) {
                return handle.mayCommit();
            }
        }

        @Override
        public void abort() {
            run("abort", now -> {
                offsets.clear();
                core.abort(handle, now);
            });
        }

        @Override
        public void close() {
            synchronized (ProducerTransactions.this) {
                if (handle.hasEnded()) {
                    return; // The next transaction may be committing, and is not waited for.
                }
                run("close", now -> {
                    offsets.clear();
                    core.close(handle, now);
                });
            }
        }
    }

    private static ErrorDetails notOwner(ConsumerGroupMetadata group) {
        return new ErrorDetails(
                ErrorCode.FAILED_PRECONDITION,
                "UNKNOWN_MEMBER_ID",
                "the consumer has lost its partitions in group " + group.group()
                        + ", so another member may process the same records",
                "abort the transaction, and poll again to rejoin the group",
                false,
                Outcome.NOT_APPLIED,
                Map.of("group", group.group()),
                null);
    }
}
