// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import io.varve.proto.coordinator.v1.DeadLetterBatch;
import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.v1.Error;
import io.varve.queue.core.QueueObserver.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Copies dead records exactly once, one batch at a time: it stores the batch in the head, appends it, and stores its records as done (Q12). */
final class DeadLetters {
    private static final int BATCH_RECORDS_MAX = 500;
    private static final long RETRY_MILLIS = 1_000;

    private final CoreContext context;
    private final RunTable table;
    private final StateWriter writer;
    private final Transitions transitions;
    private @Nullable DeadLetterBatch batch;
    private @Nullable DeadLetterBatch previous; // only one that this core has planned
    private boolean isInherited;
    private long plannedChange;
    private long copiedChange = CoreContext.NEVER;
    private boolean isBusy;
    private long retryMillis = Long.MIN_VALUE;
    private @Nullable Error error;
    private long discarded;

    DeadLetters(CoreContext context, RunTable table, StateWriter writer, Transitions transitions) {
        this.context = context;
        this.table = table;
        this.writer = writer;
        this.transitions = transitions;
    }

    void load(QueueHead head) {
        discarded = head.getDiscarded();
        batch = head.hasDeadLetters() ? head.getDeadLetters() : null;
        isInherited = true;
    }

    /** Forgets a batch that has records which the log has lost. Its other records may then be copied twice. */
    void truncate(long endOffset) {
        if (batch != null && batch.getOffsets(batch.getOffsetsCount() - 1) >= endOffset) {
            batch = null;
        }
    }

    /** Sets the fields of a head whose write stores all changes up to this one. The batch is in the head exactly while all its records are dead there. */
    void addTo(QueueHead.Builder head, long lastChange) {
        head.setDiscarded(discarded).clearDeadLetters();
        if (batch != null && plannedChange <= lastChange && lastChange < copiedChange) {
            head.setDeadLetters(batch);
        }
    }

    /** Whether a record is dead, or is part of the batch that the stored head may still have. */
    boolean isUnfinished(long offset) {
        return table.hasAny(table.dead, offset, offset)
                || (batch != null && batch.getOffsetsList().contains(offset));
    }

    long discarded() {
        return discarded;
    }

    @Nullable
    Error error() {
        return error;
    }

    long nextWakeMillis() {
        return context.ifAhead(retryMillis);
    }

    void proceed() {
        if (isBusy || context.steadyMillis < retryMillis) {
            return;
        }
        String topic = context.settings.deadLetterTopic();
        if (batch != null) {
            copy(batch);
        } else if (topic == null) { // Q11
            error = null;
            while (!table.dead.isEmpty()) {
                discarded += table.dead.first().count();
                transitions.finish(table.dead.first(), Outcome.DISCARDED);
            }
        } else if (!table.dead.isEmpty()) {
            isBusy = true;
            context.port.planCopy(topic, firstRecords(), previous);
        }
    }

    private List<DeadRecord> firstRecords() {
        List<DeadRecord> records = new ArrayList<>();
        for (Run run : table.dead) {
            for (long offset = run.first; offset <= run.last; offset++) {
                records.add(new DeadRecord(offset, run.failures + 1, run.reason));
                if (records.size() == BATCH_RECORDS_MAX) {
                    return records;
                }
            }
        }
        return records;
    }

    void onPlanned(DeadLetterBatch planned) {
        batch = planned;
        isInherited = false;
        plannedChange = writer.whenStored(false, () -> isBusy = false); // Q12: stored before it is appended
    }

    private void copy(DeadLetterBatch stored) {
        List<DeadRecord> records = new ArrayList<>();
        for (long offset : stored.getOffsetsList()) {
            Run run = table.from(table.dead, offset);
            if (run != null && run.first <= offset) {
                records.add(new DeadRecord(offset, run.failures + 1, run.reason));
            }
        }
        isBusy = true;
        if (records.size() == stored.getOffsetsCount()) {
            context.port.copy(stored, records);
        } else { // An earlier leader has appended the batch, and has stored some of its records as done.
            onCopied();
        }
    }

    void onCopied() {
        DeadLetterBatch copied = Objects.requireNonNull(batch);
        for (long offset : copied.getOffsetsList()) {
            if (table.hasAny(table.dead, offset, offset)) {
                transitions.finish(table.cut(offset, offset).get(0), Outcome.COPIED);
            }
        }
        error = null;
        previous = isInherited ? null : copied;
        copiedChange = writer.whenStored(false, () -> {
            batch = null;
            copiedChange = CoreContext.NEVER;
            isBusy = false;
        });
    }

    void onFailed(Error failure, boolean isAbandoned) {
        error = failure;
        isBusy = false;
        retryMillis = context.steadyMillis + RETRY_MILLIS;
        if (isAbandoned || (batch != null && !batch.getTopic().equals(context.settings.deadLetterTopic()))) {
            batch = null;
            previous = null;
        }
    }
}
