// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.proto.v1.Error;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One batch from its arrival until its result. A listener extends it with its own state, so that a batch costs one object. Exactly one of
 * the two callbacks runs, once, on any thread and possibly before {@link Appender#append} returns. A callback must not block.
 */
public abstract class PendingAppend extends PartitionWriter.Write {
    private final long arrivedNanos = System.nanoTime();

    @Nullable
    Appender appender;

    @Nullable
    TopicAccess topic;

    long expectedEndOffset = Append.ANY_OFFSET;

    /** The application that sent the batch (P57); 0 until it is known. */
    int client;

    /** The batch is as durable as its acks asked for. */
    protected abstract void onAppended(AppendResult.Appended result);

    /** The error's outcome says whether the batch may be in the log nevertheless. */
    protected abstract void onFailed(Error error);

    /** The partition's current log start offset; -1 if the batch did not reach a partition. */
    protected final long logStartOffset() {
        return partition == null ? -1 : partition.logStartOffset();
    }

    final boolean isConditional() {
        return expectedEndOffset != Append.ANY_OFFSET
                || (keys != null && !keys.conditions().isEmpty());
    }

    @Override
    public final int client() {
        return client;
    }

    @Override
    protected final void onAnswer(AppendResult result) {
        if (result instanceof AppendResult.Appended appended) {
            Objects.requireNonNull(appender).appended(this, System.nanoTime() - arrivedNanos);
            long start = logStartOffset(); // The leader reports the local start.
            onAppended(
                    start < 0 || start >= appended.logStartOffset()
                            ? appended
                            : new AppendResult.Appended(appended.baseOffset(), appended.logAppendTimeMillis(), start));
        } else if (result instanceof AppendResult.Rejected rejected) {
            fail(PartitionErrors.of(rejected, expectedEndOffset));
        } else {
            fail(PartitionErrors.of((AppendResult.Indeterminate) result));
        }
    }

    @Override
    protected final void onNotSubmitted(Error error) {
        fail(error);
    }

    @Override
    protected final void onGrowth(int bytes) {
        Objects.requireNonNull(appender).charge(bytes, false);
    }

    final void fail(Error error) {
        onFailed(Objects.requireNonNull(appender).failed(this, error));
    }
}
