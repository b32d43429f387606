// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.queue;

import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Cluster;
import io.varve.client.internal.Errors;
import io.varve.client.internal.InternalErrors;
import io.varve.client.internal.QueueConsumerSettings;
import io.varve.client.internal.TopicViews;
import io.varve.client.internal.Waits;
import io.varve.client.internal.producer.TopicView;
import io.varve.client.internal.worker.Decision;
import io.varve.client.internal.worker.Job;
import io.varve.client.internal.worker.WorkerCore;
import io.varve.client.internal.worker.WorkerPort;
import io.varve.client.internal.worker.WorkerSettings;
import io.varve.proto.v1.AckAction;
import io.varve.proto.v1.TopicMetadata;
import io.varve.proto.v1.WorkRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects a {@link WorkerCore} to the cluster. It has no thread of its own: the application's threads, the event loop
 * and the timer run the core under one lock, so that a record changes threads only once. The application's code never
 * runs under that lock. <i>Thread-safe.</i>
 */
final class Worker implements Cluster.TopicListener {
    private static final Logger LOG = LoggerFactory.getLogger(Worker.class);
    private static final long STREAMS_END_NANOS = 2_000_000_000;
    private static final long AWAITED_NANOS = 1_000_000_000;
    private static final long WARNING_INTERVAL_NANOS = 10_000_000_000L;

    /** A leader change causes a few failures, which are not worth a warning. */
    private static final int QUIET_FAILURES = 8;

    /** Use it only between {@link #lock} and {@link #unlock}. */
    final WorkerCore core;

    private final ClientContext context;
    private final QueueConsumerSettings settings;
    private final long originNanos = System.nanoTime();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition arrived = lock.newCondition();
    private final Condition progressed = lock.newCondition();
    private final Map<Integer, WorkCall> calls = new HashMap<>();
    private final long[] confirmed = new long[AckAction.values().length];
    private List<Runnable> completions = new ArrayList<>();
    private long timerNanos = WorkerCore.NEVER;
    private long warnAtNanos;
    private boolean hasFailed;
    private long awaitedUntilNanos = AWAITED_NANOS;

    Worker(ClientContext context, QueueConsumerSettings settings) {
        this.context = context;
        this.settings = settings;
        Duration renewal = settings.maxProcessingTime();
        this.core = new WorkerCore(
                new WorkerSettings(
                        settings.queue(),
                        settings.topics(),
                        settings.prefetchRecords(),
                        settings.prefetchBytes(),
                        renewal == null ? 0 : renewal.toNanos(),
                        context.settings().requestTimeout().toNanos()),
                new Port());
    }

    void start() {
        context.cluster().addListener(this);
        settings.topics().forEach(topic -> context.cluster().follow(this, topic));
        event((core, now) -> {});
    }

    long now() {
        return System.nanoTime() - originNanos;
    }

    void lock() {
        lock.lock();
    }

    /** Carries out what the caller's changes to the core require, and releases the lock. */
    void unlock() {
        unlock(now());
    }

    void unlock(long now) {
        try {
            flush(now);
        } finally {
            lock.unlock();
        }
    }

    void event(ObjLongConsumer<WorkerCore> event) {
        lock();
        try {
            event.accept(core, now());
        } finally {
            unlock();
        }
    }

    private void flush(long now) {
        setTimer(runCore(now), now);
    }

    private void setTimer(long wake, long now) {
        if (wake < timerNanos) {
            timerNanos = wake;
            context.timer().after(wake - now, () -> tick(wake));
        }
    }

    /** Returns when the core must run again at the latest. */
    private long runCore(long now) {
        long wake = WorkerCore.NEVER;
        try {
            wake = core.flush(now);
        } catch (RuntimeException | LinkageError e) {
            LOG.error("the worker of queue {} failed", settings.queue(), e);
            core.fail(InternalErrors.of(e, "the worker of queue " + settings.queue(), Outcome.INDETERMINATE));
        }
        if (!hasFailed && core.failure() != null) {
            hasFailed = true;
            arrived.signalAll();
        } else if (core.unstarted() > 0) {
            // The thread that wakes flushes in turn, and so wakes the next one.
            arrived.signal();
        }
        if (hasFailed || core.unconfirmed() == 0) {
            progressed.signalAll();
        }
        if (!completions.isEmpty()) {
            List<Runnable> due = completions;
            completions = new ArrayList<>();
            context.callbacks().execute(() -> due.forEach(Runnable::run));
        }
        return wake;
    }

    private void tick(long scheduledNanos) {
        event((core, now) -> timerNanos = timerNanos == scheduledNanos ? WorkerCore.NEVER : timerNanos);
    }

    /**
     * Waits until records may have arrived, the worker has failed or {@link #wakeAll} is called. It may return earlier.
     * Needs the lock.
     *
     * <p>Each request for records has a short deadline, which seldom expires. A thread that waits alone watches that
     * deadline itself, so that the timer's thread does not wake for every record. It runs the core when it waits again
     * or unlocks.
     */
    void awaitRecords(long nanos) throws InterruptedException {
        long now = now();
        long wake = runCore(now);
        if (lock.hasWaiters(arrived)) {
            setTimer(wake, now);
        }
        if (!hasFailed) {
            arrived.awaitNanos(wake < timerNanos ? Math.min(nanos, wake - now) : nanos);
        }
    }

    /** Needs the lock. */
    void wakeAll() {
        arrived.signalAll();
        progressed.signalAll();
    }

    /**
     * Waits for a condition, which is checked whenever nothing is unconfirmed, a stream ends or {@link #wakeAll} is
     * called. Needs the lock. If the thread is interrupted, the wait ends and the thread stays interrupted.
     */
    boolean await(BooleanSupplier condition, long nanos) {
        flush(now());
        long left = nanos;
        try {
            while (!condition.getAsBoolean() && left > 0) {
                left = progressed.awaitNanos(left);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return condition.getAsBoolean();
    }

    /**
     * Returns whether the application has lately waited for a confirmation. If it ignores them,
     * leaders may store its decisions in fewer writes (Q3). Needs the lock.
     */
    boolean isAwaited(long now) {
        return now < awaitedUntilNanos;
    }

    /** Returns the number of records for which an action was confirmed. Needs the lock. */
    long confirmed(AckAction action) {
        return confirmed[action.getNumber()];
    }

    /** Settles a record that the application cannot be given. Needs the lock. */
    void settleUnreadable(Job job, GrantedBatches.UnreadableException failure, long now) {
        String reason = String.valueOf(failure.getMessage());
        if (failure.isRegistryOutage()) {
            warn(job + " is returned: " + reason);
        } else if (failure.action == AckAction.ACK_ACTION_RETURN) {
            core.fail(new ErrorDetails(
                    ErrorCode.INTERNAL,
                    "UNKNOWN_SERVER_ERROR",
                    reason,
                    "",
                    false,
                    Outcome.NOT_APPLIED,
                    Map.of(),
                    failure.getCause()));
        } else {
            String fate = failure.action == AckAction.ACK_ACTION_REJECT ? " is rejected: " : " is released: ";
            warn(job + fate + reason, failure.getCause());
        }
        String text = QueueDelivery.shortened(reason);
        core.decide(new Decision(job, failure.action, Decision.BACK_OFF, text, null), false, now);
    }

    /** Logs a problem, as a warning unless there was one lately. Needs the lock. */
    void warn(String problem) {
        warn(problem, null);
    }

    void warn(String problem, @Nullable Throwable cause) {
        if (now() >= warnAtNanos) {
            warnAtNanos = now() + WARNING_INTERVAL_NANOS;
            LOG.warn("queue {}: {}", settings.queue(), problem, cause);
        } else {
            LOG.debug("queue {}: {}", settings.queue(), problem, cause);
        }
    }

    void ended(int stream, ErrorDetails error) {
        event((core, now) -> {
            calls.remove(stream);
            core.ended(stream, error, now);
            progressed.signalAll();
        });
    }

    @Override
    public void changed(Set<String> topics) {
        for (String topic : topics) {
            if (settings.topics().contains(topic)) {
                context.timer().after(0, () -> follow(topic));
            }
        }
    }

    private void follow(String topic) {
        TopicMetadata known = context.cluster().known(topic);
        if (known == null) {
            refresh(topic);
        } else {
            learn(known);
        }
    }

    /** The answer is posted to the timer, because the future may already be complete. */
    private void refresh(String topic) {
        var unused = context.cluster()
                .refresh(topic)
                .whenComplete((metadata, failure) -> context.timer().after(0, () -> {
                    if (metadata != null) {
                        learn(metadata);
                    } else {
                        ErrorDetails error =
                                ClientContext.asVarveException(failure).details();
                        event((core, now) -> {
                            core.metadataFailed(topic, error, now);
                            if (error.retriable()) {
                                warn(Errors.withHint(error) + "; the worker keeps trying");
                            }
                        });
                    }
                }));
    }

    private void learn(TopicMetadata metadata) {
        TopicView view = TopicViews.of(metadata);
        event((core, now) -> core.metadata(view, now));
    }

    /** Waits for the confirmations, returns all other records, and ends the streams. */
    void close() {
        lock();
        try {
            core.pause(true);
            // Each decision has its own timeout, but the application may still be making new ones.
            awaitDespiteInterrupts(
                    () -> core.unconfirmed() == 0,
                    context.settings().requestTimeout().toNanos());
            core.close(now());
            awaitDespiteInterrupts(calls::isEmpty, STREAMS_END_NANOS);
            calls.values().forEach(WorkCall::cancel);
            calls.clear();
        } finally {
            unlock();
            context.cluster().removeListener(this);
        }
    }

    /** Without the waits of a close, the nodes would see a lost connection (Q7). */
    private void awaitDespiteInterrupts(BooleanSupplier condition, long nanos) {
        long deadline = now() + nanos;
        Waits.despiteInterrupts(() -> {
            if (!await(condition, deadline - now()) && Thread.interrupted()) {
                throw new InterruptedException();
            }
        });
    }

    /** Names this worker's setting if it has let the lock expire, which the node cannot know. */
    private ErrorDetails explain(ErrorDetails error, Job job) {
        Duration renewal = settings.maxProcessingTime();
        if (!error.reason().equals("INVALID_RECORD_STATE")
                || !job.hasOutlastedRenewals(renewal == null ? 0 : renewal.toNanos(), now())) {
            return error;
        }
        return error.withMessage(error.message()
                + (renewal == null
                        ? "; set maxProcessingTime, without which the worker renews no locks"
                        : "; the record took longer than the maxProcessingTime of " + renewal.toMillis()
                                + " ms, so raise that setting"));
    }

    private final class Port implements WorkerPort {
        @Override
        public void open(int stream, int node) {
            WorkCall call = new WorkCall(context, Worker.this, stream, node);
            calls.put(stream, call);
            call.open();
        }

        @Override
        public void send(int stream, WorkRequest request) {
            Objects.requireNonNull(calls.get(stream)).send(request);
        }

        @Override
        public void halfClose(int stream) {
            Objects.requireNonNull(calls.get(stream)).halfClose();
        }

        @Override
        public void refresh(String topic) {
            Worker.this.refresh(topic);
        }

        @Override
        public void completed(List<Decision> decisions, @Nullable ErrorDetails refusal) {
            ErrorDetails error =
                    refusal == null ? null : explain(refusal, decisions.get(0).job());
            List<CompletableFuture<Void>> futures = new ArrayList<>();
            for (Decision decision : decisions) {
                CompletableFuture<Void> future =
                        decision.waiter() instanceof DecisionOutcome confirmation ? confirmation.note(error) : null;
                if (future != null) {
                    futures.add(future);
                }
            }
            if (error == null) {
                confirmed[decisions.get(0).action().getNumber()] += decisions.size();
            } else if (futures.size() < decisions.size()) {
                warn(error.message());
            }
            if (futures.stream().anyMatch(future -> future.getNumberOfDependents() > 0)) {
                awaitedUntilNanos = now() + AWAITED_NANOS;
            }
            if (!futures.isEmpty()) {
                completions.add(() -> futures.forEach(future -> DecisionOutcome.complete(future, error)));
            }
        }

        @Override
        public void retrying(ErrorDetails error, int failuresInARow) {
            if (failuresInARow > QUIET_FAILURES) {
                warn(Errors.withHint(error) + "; the worker keeps trying");
            } else {
                LOG.debug("queue {}: {}", settings.queue(), error.message());
            }
        }
    }
}
