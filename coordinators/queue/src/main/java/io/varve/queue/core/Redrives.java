// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import io.varve.coordinator.core.Reply;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.queue.core.QueueObserver.Outcome;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Makes done records available again, without failures (Q13). */
record Redrives(
        CoreContext context,
        RunTable table,
        StateWriter writer,
        HeadReader head,
        LogStartTracker retention,
        DeadLetters deadLetters) {
    /** See {@link QueueCore#redrive}. */
    Confirmations.Call call(List<Long> offsets, Reply<List<Long>> reply) {
        return new Confirmations.Call() {
            private @Nullable Error refusal;
            private List<Long> gone = List.of();

            @Override
            public long apply() {
                refusal = check(offsets);
                if (refusal != null) {
                    return 0;
                }
                retention.refresh();
                gone = offsets.stream().filter(offset -> !isInLog(offset)).toList();
                offsets.forEach(Redrives.this::redrive);
                return writer.request(true);
            }

            @Override
            public void confirm() {
                if (refusal == null) {
                    reply.answered(gone);
                } else {
                    reply.failed(refusal);
                }
            }

            @Override
            public void fail(Error failure) {
                reply.failed(failure);
            }
        };
    }

    private @Nullable Error check(List<Long> offsets) {
        if (offsets.stream().anyMatch(deadLetters::isUnfinished)) { // The end of the copy would make it done again.
            return ErrorReasons.error(
                    ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT,
                    context.name + ": a record cannot be redriven until its dead letter is complete");
        }
        if (head.bound() == QueueStatus.Cause.NONE) {
            return null;
        }
        String limit = head.bound() == QueueStatus.Cause.NODE_LIMIT
                ? table.describeNodeBound()
                : "queue.max.pending is " + context.settings.maxPending();
        return ErrorReasons.error( // Q9
                ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                context.name + " has " + table.all.size() + " runs of unfinished records, and " + limit
                        + ", so let workers finish some before you repeat the redrive");
    }

    private boolean isInLog(long offset) {
        return offset >= retention.logStartOffset();
    }

    private void redrive(long offset) {
        if (isInLog(offset) && offset < head.endOffset() && !table.hasAny(table.all, offset, offset)) {
            Run run = new Run(offset, offset);
            run.order = context.settings.mode().isOrdered() ? Run.Order.UNSCANNED : Run.Order.FREE;
            table.add(run);
            writer.changed(offset, offset);
            context.observer.outcome(offset, offset, Outcome.REDRIVEN);
        }
    }
}
