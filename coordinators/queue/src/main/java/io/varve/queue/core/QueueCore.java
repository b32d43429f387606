// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import io.varve.coordinator.core.Reply;
import io.varve.proto.ErrorReasons;
import io.varve.proto.coordinator.v1.DeadLetterBatch;
import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.coordinator.v1.QueuePage;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the records of one partition to the workers of one queue, on the partition's leader. It is pure: it receives events and the time, and acts
 * through a {@link QueuePort}. The caller sets the time before the events of a turn, and calls {@link #endOfTurn} after them and at {@link
 * #nextWakeMillis}. <i>Confined to the queue loop.</i>
 */
public final class QueueCore {
    /** What happens to the locks of a worker that leaves. */
    public enum Departure {
        /** They end, and count as failures (Q7). */
        LOST,
        /** They end without failures. */
        RETURNED,
        /** They stay until their records are acknowledged by receipt, or until they expire. */
        KEEP_LOCKS
    }

    private enum Phase {
        UNOPENED,
        OPENING,
        /** The state is loaded, but the log may have been truncated since it was stored (Q18). */
        CHECKING,
        OPEN,
        CLOSED
    }

    private static final long IDLE_MILLIS = 10_000;
    private static final long TICK_MILLIS = 1_000;
    private static final int LISTED_LOCKS = 10;

    private final CoreContext context;
    private final RunTable table;
    private final StateWriter writer;
    private final Transitions transitions;
    private final BatchCache cache;
    private final HeadReader head;
    private final RetryReader retries;
    private final Dispatcher dispatcher;
    private final Acknowledgements acknowledgements;
    private final DeadLetters deadLetters;
    private final LogStartTracker retention;
    private final Redrives redrives;
    private final Confirmations confirmations;
    private Phase phase = Phase.UNOPENED;
    private QueueHead opened = QueueHead.getDefaultInstance();
    private @Nullable Error error; // of the latest open, or the reason for closing
    private @Nullable Error readError; // until a read has batches again
    private long openMillis = Long.MIN_VALUE;
    private long tickMillis = Long.MIN_VALUE;
    private long idleSinceMillis = CoreContext.NEVER;

    /** @param name names the queue and the partition in messages */
    public QueueCore(
            String name, QueueSettings settings, PendingBudget budget, QueuePort port, QueueObserver observer) {
        context = new CoreContext(name, settings, port, observer);
        table = new RunTable(budget);
        writer = new StateWriter(context, table);
        transitions = new Transitions(context, table, writer);
        cache = new BatchCache(context, table);
        head = new HeadReader(context, table, writer, transitions, cache);
        retries = new RetryReader(context, table, transitions, cache);
        dispatcher = new Dispatcher(context, table, writer, transitions, cache);
        acknowledgements = new Acknowledgements(context, table, transitions, dispatcher);
        deadLetters = new DeadLetters(context, table, writer, transitions);
        retention = new LogStartTracker(context, table, writer, transitions, head);
        redrives = new Redrives(context, table, writer, head, retention, deadLetters);
        confirmations = new Confirmations(context, writer);
    }

    // ---- time

    public void now(long steadyMillis, long wallMillis) {
        context.steadyMillis = steadyMillis;
        context.wallMillis = wallMillis;
    }

    /** Does all work that the events of this turn or the time have made possible. */
    public void endOfTurn() {
        if (phase == Phase.CLOSED) {
            return;
        }
        boolean isTick = context.steadyMillis >= tickMillis;
        tickMillis = isTick ? context.steadyMillis + TICK_MILLIS : tickMillis;
        if (phase == Phase.UNOPENED && context.steadyMillis >= openMillis) {
            phase = Phase.OPENING;
            context.port.open();
        } else if (phase == Phase.CHECKING) {
            head.open();
        } else if (phase == Phase.OPEN) {
            retention.refresh(); // Q16: a worker that asks after a trim has returned must not get its records.
            work();
        }
        confirmations.expire(latestError());
        closeIfIdle();
    }

    private void work() {
        transitions.fireTimers();
        deadLetters.proceed();
        if (dispatcher.dispatch(opened.getStateEpoch()) && dispatcher.room() > 0) { // Q10
            if (context.port.isMemoryShort()) {
                cache.dropUnready();
            }
            Dispatcher.Shortage shortage = dispatcher.shortage();
            boolean isStarved = shortage != Dispatcher.Shortage.NONE;
            boolean awaitsRetries = retries.readIfNeeded(shortage);
            boolean isLow = table.readyRecords() <= 2 * dispatcher.grantedRecords();
            if (table.unscanned.isEmpty() && (isLow || (isStarved && !awaitsRetries))) { // Q15
                head.readMore(dispatcher.grantedBytes());
            }
        }
        cache.trim();
        writer.writeIfDue(head.endOffset(), this::storedHead);
    }

    /** Returns when {@link #endOfTurn} is due next, on the monotonic clock; {@link Long#MAX_VALUE} for never. */
    public long nextWakeMillis() {
        if (phase == Phase.CLOSED) {
            return CoreContext.NEVER;
        }
        long next = Math.min(tickMillis, confirmations.nextWakeMillis());
        next = Math.min(next, Math.min(context.ifAhead(openMillis), head.nextWakeMillis()));
        if (phase == Phase.OPEN) {
            next = Math.min(next, Math.min(transitions.nextWakeMillis(), writer.nextWakeMillis()));
            next = Math.min(next, Math.min(retries.nextWakeMillis(), deadLetters.nextWakeMillis()));
        }
        return Math.max(next, context.steadyMillis);
    }

    private void closeIfIdle() { // Q2
        boolean hasWork = phase == Phase.OPEN && !(table.acquired.isEmpty() && table.dead.isEmpty() && writer.isIdle());
        if (hasWork || hasWorkers() || !confirmations.isEmpty()) {
            idleSinceMillis = CoreContext.NEVER;
        } else if (idleSinceMillis == CoreContext.NEVER) {
            idleSinceMillis = context.steadyMillis;
        } else if (context.steadyMillis - idleSinceMillis >= IDLE_MILLIS) {
            close(ErrorReasons.error(
                    ErrorReason.ERROR_REASON_FENCED_STATE_EPOCH, context.name + ": the state was closed while idle"));
        }
    }

    // ---- calls

    /** Applies new configs. A core cannot change its {@link QueueSettings.Mode}. */
    public void configure(QueueSettings settings) {
        if (!settings.mode().equals(context.settings.mode())) {
            throw new IllegalArgumentException(context.name + ": an open core cannot change its mode");
        }
        context.settings = settings;
    }

    public void join(Worker worker) {
        if (phase != Phase.CLOSED) {
            idleSinceMillis = CoreContext.NEVER;
            dispatcher.join(worker);
        }
    }

    /** Tells the core that a worker's demand has grown. */
    public void wake(Worker worker) {
        dispatcher.wake(worker);
    }

    public void leave(Worker worker, Departure departure) {
        dispatcher.leave(worker, departure);
    }

    /** Applies acknowledgements, as soon as the core is open. */
    public void acknowledge(AckRequest request) {
        submit(new Confirmations.Call() {
            private Map<Integer, Error> errors = Map.of();

            @Override
            public long apply() {
                errors = acknowledgements.apply(
                        request, new Acknowledgements.Bounds(opened, retention.logStartOffset(), head.endOffset()));
                boolean needsWrite = errors.size() < request.acks().size()
                        && request.acks().stream().anyMatch(acknowledgements::needsWrite);
                return needsWrite ? writer.request(request.isUrgent()) : 0; // Q5
            }

            @Override
            public void confirm() {
                request.reply().accept(errors);
            }

            @Override
            public void fail(Error failure) {
                Map<Integer, Error> all = Acknowledgements.forAll(request.acks(), failure);
                all.putAll(errors);
                request.reply().accept(all);
            }
        });
    }

    /** Makes done records available again, without failures (Q13). The reply has the offsets that are below the log start offset. */
    public void redrive(List<Long> offsets, Reply<List<Long>> reply) {
        submit(redrives.call(offsets, reply));
    }

    private void submit(Confirmations.Call call) {
        idleSinceMillis = CoreContext.NEVER;
        confirmations.add(call);
        if (phase == Phase.OPEN) {
            confirmations.applyAll();
        } else if (phase == Phase.CLOSED) {
            confirmations.failAll(whyClosed());
        }
    }

    /** If fewer records than these are ready, returns the offset from which the core is reading more. Otherwise it returns -1. */
    public long topsUpFrom(int records) {
        return phase == Phase.OPEN && head.isReading() && table.readyRecords() < records ? head.endOffset() : -1;
    }

    public boolean hasReadyRecords() {
        return table.readyRecords() > 0;
    }

    public boolean hasWorkers() {
        return dispatcher.workerCount() > 0;
    }

    /** Estimates the heap of the unfinished runs. */
    public long heapBytes() {
        return table.heapBytes();
    }

    public boolean isClosed() {
        return phase == Phase.CLOSED;
    }

    /** Returns why the core is closed. It closes itself when it is idle or fenced, or cannot open its state. */
    public Error whyClosed() {
        return Objects.requireNonNull(error);
    }

    /** Drops all state without a write, and fails the calls in progress. Idempotent. */
    public void close(Error why) {
        if (phase != Phase.CLOSED) {
            phase = Phase.CLOSED;
            error = why;
            head.close();
            cache.clear();
            table.clear();
            dispatcher.close();
            confirmations.failAll(why);
        }
    }

    public QueueStatus status() {
        long ready = table.readyRecords();
        return new QueueStatus(
                table.all.isEmpty() ? head.endOffset() : table.all.first().first,
                head.endOffset(),
                dispatcher.workerCount(),
                new QueueStatus.Counts(
                        ready,
                        table.records(Run.State.ACQUIRED),
                        table.records(Run.State.DELAYED),
                        table.records(Run.State.AVAILABLE) - ready,
                        table.records(Run.State.DEAD)),
                new QueueStatus.Totals(
                        deadLetters.discarded(),
                        retention.expired(),
                        dispatcher.deliveries(),
                        transitions.expiredLocks()),
                table.acquired.stream()
                        .limit(LISTED_LOCKS)
                        .map(this::describeLock)
                        .toList(),
                stall(),
                Stream.of(latestError(), readError, deadLetters.error())
                        .filter(Objects::nonNull)
                        .findFirst()
                        .orElse(null));
    }

    private QueueStatus.Lock describeLock(Run run) {
        long remaining = run.lock().isDelivered()
                ? Math.max(0, run.lock().deadlineMillis() - context.steadyMillis)
                : run.lock().millis();
        return new QueueStatus.Lock(run.first, run.last, run.failures + 1, remaining);
    }

    private QueueStatus.Stall stall() {
        if (phase != Phase.OPEN || dispatcher.room() <= 0) {
            return new QueueStatus.Stall(
                    phase == Phase.OPEN ? QueueStatus.Cause.LOCK_LIMIT : QueueStatus.Cause.OPENING, -1);
        }
        boolean isKeyed = head.bound() != QueueStatus.Cause.NONE
                && context.settings.mode().isOrdered();
        return new QueueStatus.Stall(head.bound(), isKeyed ? table.longestKeyOffset() : -1);
    }

    private @Nullable Error latestError() {
        return error == null ? writer.error() : error;
    }

    // ---- events of the state

    public void onOpened(QueueHead stored, SortedMap<Long, QueuePage> pages) {
        if (phase != Phase.OPENING) {
            return;
        }
        phase = Phase.CHECKING;
        error = null;
        opened = stored;
        retention.load(stored);
        head.seek(stored.getEndOffset(), stored.getLastReadEpoch());
        writer.setStoredEndOffset(stored.getEndOffset());
        deadLetters.load(stored);
        PageBitmaps.apply(pages).forEach((number, page) -> {
            if (Pages.decode(number, page, stored.getEndOffset(), table, context)) {
                writer.changed(number * Pages.OFFSETS, number * Pages.OFFSETS);
            }
        });
    }

    public void onOpenFailed(Error failure) {
        if (phase != Phase.OPENING) {
            return;
        }
        if (!failure.getRetriable() || failure.getReason() == ErrorReason.ERROR_REASON_FENCED_LEADER_EPOCH) {
            close(failure);
        } else {
            phase = Phase.UNOPENED;
            error = failure;
            openMillis = context.steadyMillis + CoreContext.RETRY_MILLIS;
        }
    }

    private QueueHead.Builder storedHead(long endOffset, long lastChange) {
        QueueHead.Builder stored = opened.toBuilder()
                .setEndOffset(endOffset)
                .setLastReadEpoch(head.epochBefore(endOffset))
                .setExpired(retention.expired());
        deadLetters.addTo(stored, lastChange);
        return stored;
    }

    public void onWritten() {
        if (phase == Phase.OPEN) {
            writer.onWritten();
            confirmations.confirmStored();
        }
    }

    public void onWriteFailed(Error failure) {
        if (phase == Phase.OPEN && failure.getReason() == ErrorReason.ERROR_REASON_FENCED_STATE_EPOCH) {
            close(failure); // Q4
        } else if (phase == Phase.OPEN) {
            writer.onWriteFailed(failure);
        }
    }

    // ---- events of the log

    public void onHead(int reader, ReadResult result) {
        if (!head.isCurrent(reader)) {
            result.batches().forEach(QueueBatch::release);
            return;
        }
        readError = result.batches().isEmpty() && phase == Phase.OPEN ? readError : null;
        head.admit(result.batches());
        retention.advanceTo(result.logStartOffset());
        if (phase == Phase.CHECKING) {
            phase = Phase.OPEN;
            confirmations.applyAll();
        }
    }

    /** Drops the state of the records that the log has lost, and voids older receipts, so that new records never inherit "done" (Q18). */
    public void onHeadTruncated(int reader, long endOffset) {
        if (!head.isCurrent(reader)) {
            return;
        }
        if (phase == Phase.OPEN) { // A leader's log is never truncated, so this node has been a follower meanwhile.
            close(ErrorReasons.error(
                    ErrorReason.ERROR_REASON_FENCED_STATE_EPOCH,
                    context.name + ": the log was truncated to offset " + endOffset));
            return;
        }
        long end = Math.min(endOffset, head.endOffset());
        for (Run run : table.cut(end, head.endOffset())) {
            table.remove(run);
            writer.changed(run.first, run.last);
        }
        opened = opened.toBuilder()
                .setEndOffset(end)
                .setOldestReceiptEpoch(opened.getStateEpoch())
                .build();
        deadLetters.truncate(end);
        head.seek(end, 0);
        writer.setStoredEndOffset(end);
        writer.request(true);
    }

    public void onHeadBelowStart(int reader) {
        if (head.isCurrent(reader)) {
            retention.refresh();
            if (head.isCurrent(reader)) {
                head.closeAndRetryLater();
            }
        }
    }

    public void onHeadFailed(int reader, Error failure) {
        if (head.isCurrent(reader)) {
            readError = failure;
            head.closeAndRetryLater();
        }
    }

    public void onRead(long offset, ReadResult result) {
        if (phase != Phase.OPEN) {
            result.batches().forEach(QueueBatch::release);
            return;
        }
        retention.advanceTo(result.logStartOffset());
        readError = result.batches().isEmpty() ? readError : null;
        retries.onRead(offset, result.batches());
    }

    public void onReadFailed(long offset, Error failure) {
        if (phase == Phase.OPEN) {
            readError = failure;
            onRead(offset, new ReadResult(List.of(), context.port.logStartOffset()));
        }
    }

    // ---- events of the dead-letter topic

    public void onCopyPlanned(DeadLetterBatch batch) {
        if (phase == Phase.OPEN) {
            deadLetters.onPlanned(batch);
        }
    }

    public void onCopied() {
        if (phase == Phase.OPEN) {
            deadLetters.onCopied();
        }
    }

    /** @param isAbandoned whether the batch can never be appended, so that its records need a new plan with a new producer id */
    public void onCopyFailed(Error failure, boolean isAbandoned) {
        if (phase == Phase.OPEN) {
            deadLetters.onFailed(failure, isAbandoned);
        }
    }
}
