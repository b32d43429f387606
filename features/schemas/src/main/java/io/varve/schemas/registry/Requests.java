// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.registry;

import com.google.common.primitives.Ints;
import com.google.protobuf.Message;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.loop.BoundedPool;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import io.varve.record.Sizes;
import io.varve.schemas.core.SchemaError;
import io.varve.schemas.core.SchemaParser;
import io.varve.schemas.format.FormatException;
import io.varve.schemas.format.SchemaLimits;
import io.varve.schemas.log.LogTail;
import io.varve.schemas.log.LogTail.Copy;
import io.varve.schemas.log.ParseMemory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Admits requests, and runs them on the schema threads against a copy that has passed a barrier (R4, R11). <i>Thread-safe.</i> */
final class Requests implements AutoCloseable {
    private static final int THREADS = 2;
    /** What a request holds besides its own bytes. */
    private static final int REQUEST_BYTES = 4 << 10;
    /** The same for each value in its list. */
    private static final int ITEM_BYTES = 64;

    private static final long RETRY_MILLIS = 50;
    /** The first request of a node loads the classes of a language, which takes seconds on a busy machine. */
    static final Duration WORK_TIMEOUT = Duration.ofSeconds(20);

    /** Admission bounds its queue. */
    private final ExecutorService pool = BoundedPool.of("schema", THREADS, Integer.MAX_VALUE);

    /** Only its tasks may use a {@link #parser}, whose memory is released when the task ends. */
    final Executor threads;

    private final LogTail tail;
    private final ParserCache schemas;
    private final int limitBytes;
    private final Semaphore room;

    /** @param workBytes the heap for the requests in progress, and as much again for parsed schemas */
    Requests(LogTail tail, long workBytes, ParseMemory parsing) {
        this.tail = tail;
        this.schemas = new ParserCache(workBytes, parsing::reserve);
        this.threads = task -> pool.execute(() -> {
            try {
                task.run();
            } finally {
                parsing.release();
            }
        });
        this.limitBytes = Ints.saturatedCast(Math.max(workBytes, 2L * SchemaLimits.REQUEST_BYTES));
        this.room = new Semaphore(limitBytes);
    }

    /** Returns a parser that ends its request after a while. */
    SchemaParser parser() {
        return schemas.parser(deadline(WORK_TIMEOUT));
    }

    /** Returns a check that throws once the time is up. */
    static Runnable deadline(Duration timeout) {
        BooleanSupplier isLate = after(timeout);
        return () -> {
            if (isLate.getAsBoolean()) {
                throw SchemaError.UNAVAILABLE.exception(
                        "the schema registry did not finish the request within " + timeout.toSeconds() + " s",
                        "retry, or delete versions that the subject no longer needs");
            }
        };
    }

    static BooleanSupplier after(Duration time) {
        long endNanos = System.nanoTime() + time.toNanos();
        return () -> System.nanoTime() - endNanos >= 0;
    }

    /** Charges a request until it completes, and repeats its attempt for a time while that fails retriably and without effect. */
    <R> CompletableFuture<R> admit(Message request, Duration retryTime, Supplier<CompletableFuture<R>> attempt) {
        long items = request.getAllFields().values().stream()
                .mapToLong(field -> field instanceof List<?> list ? list.size() : 0)
                .sum();
        // A request that is larger than the limit runs alone.
        int bytes = (int) Math.min(limitBytes, REQUEST_BYTES + ITEM_BYTES * items + request.getSerializedSize());
        if (!room.tryAcquire(bytes)) {
            throw SchemaError.UNAVAILABLE.exception(
                    "the schema registry's requests in progress have reached " + Sizes.of(limitBytes),
                    "retry, or ask another node");
        }
        return repeat(after(retryTime), attempt, Runnable::run)
                .whenComplete((response, failure) -> room.release(bytes));
    }

    private <R> CompletableFuture<R> repeat(
            BooleanSupplier isLate, Supplier<CompletableFuture<R>> attempt, Executor start) {
        return CompletableFuture.completedFuture(attempt)
                .thenComposeAsync(Supplier::get, start)
                .exceptionallyCompose(failure -> {
                    Error error = errorOf(failure);
                    if (!error.getRetriable()
                            || error.getOutcome() == Outcome.OUTCOME_INDETERMINATE
                            || isLate.getAsBoolean()
                            || pool.isShutdown()) {
                        throw new BrokerException(error);
                    }
                    return repeat(
                            isLate,
                            attempt,
                            CompletableFuture.delayedExecutor(RETRY_MILLIS, TimeUnit.MILLISECONDS, Runnable::run));
                });
    }

    private static Error errorOf(Throwable failure) {
        if (BrokerException.unwrap(failure) instanceof FormatException invalid) {
            return SchemaError.INVALID_SCHEMA
                    .exception("the schema is invalid: " + invalid.getMessage(), "")
                    .error();
        }
        if (BrokerException.unwrap(failure) instanceof RejectedExecutionException) {
            return SchemaError.UNAVAILABLE
                    .exception("the node is shutting down", "ask another node")
                    .error();
        }
        Error error = BrokerException.errorOf(failure);
        return error.getReason() == ErrorReason.ERROR_REASON_OFFSET_MISMATCH
                ? SchemaError.UNAVAILABLE
                        .exception("another change of the schema registry is still being replicated", "retry")
                        .error()
                : error;
    }

    /** Work on one copy of the registry. */
    interface Work<R> {
        /** @param doubt why the copy may be out of date; null if it is current */
        R run(Copy copy, @Nullable BrokerException doubt);
    }

    /** Runs work after a barrier. If that fails, the work runs on what the node has, and only its success is reported (R4). */
    <R> CompletableFuture<R> afterBarrier(Caller caller, Work<R> work) {
        return tail.barrier()
                .handleAsync(
                        (current, failure) -> {
                            if (failure == null) {
                                return caller.metered((Copy copy) -> work.run(copy, null))
                                        .apply(current);
                            }
                            var doubt = new BrokerException(BrokerException.errorOf(failure));
                            Copy stale = tail.copy();
                            if (!stale.isLoaded()) {
                                throw doubt;
                            }
                            try {
                                return caller.metered((Copy copy) -> work.run(copy, doubt))
                                        .apply(stale);
                            } catch (BrokerException | FormatException miss) {
                                throw doubt;
                            }
                        },
                        threads);
    }

    @Override
    public void close() {
        pool.shutdown();
    }
}
