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
final class Redrives {
    private final CoreContext context;
    private final RunTable table;
    private final StateWriter writer;
    private final HeadReader head;
    private final Retention retention;
    private final DeadLetters deadLetters;

    Redrives(
            CoreContext context,
            RunTable table,
            StateWriter writer,
            HeadReader head,
            Retention retention,
            DeadLetters deadLetters) {
        this.context = context;
        this.table = table;
        this.writer = writer;
        this.head = head;
        this.retention = retention;
        this.deadLetters = deadLetters;
    }

    /** See {@link QueueCore#redrive}. */
    Confirmations.Call call(List<Long> offsets, Reply<List<Long>> reply) {
        return new Confirmations.Call() {
            private @Nullable List<Long> gone;

            @Override
            public long apply() {
                if (offsets.stream().anyMatch(deadLetters::isUnfinished)) {
                    return 0; // The end of the copy would make the record done again.
                }
                retention.refresh();
                gone = offsets.stream().filter(offset -> !isInLog(offset)).toList();
                offsets.forEach(Redrives.this::redrive);
                return writer.request(true);
            }

            @Override
            public void confirm() {
                if (gone == null) {
                    fail(ErrorReasons.error(
                            ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT,
                            context.name + ": a record cannot be redriven until its dead letter is complete"));
                } else {
                    reply.answered(gone);
                }
            }

            @Override
            public void fail(Error failure) {
                reply.failed(failure);
            }
        };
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
