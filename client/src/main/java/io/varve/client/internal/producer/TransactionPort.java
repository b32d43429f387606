// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import io.varve.client.ErrorDetails;
import org.jspecify.annotations.Nullable;

/** The effects of {@link TransactionCore}. They are called inside an event, and must not call the core back. */
public interface TransactionPort {
    /**
     * Sends InitTransactions, which is followed by {@code answered} or {@code failed}.
     *
     * @param producerId the identity of an instance that has had one; otherwise -1
     */
    void init(long producerId, short epoch);

    /**
     * Sends EndTransaction, which is followed by {@code answered} or {@code failed}.
     *
     * @param node the node that gets exactly one request; 0 if any nodes may get any number of them
     */
    void end(int node, long producerId, short epoch, boolean commit);

    /** Calls {@code retry} after a pause. */
    void retryAfter(long nanos);

    /** See {@link ProducerCore#beginTransaction}. */
    void beginWrites(long producerId, short epoch);

    /** Sends the transaction's records without lingering. */
    void flushWrites();

    /** See {@link ProducerCore#abandonTransaction}. */
    void abandonWrites(ErrorDetails error);

    /** See {@link ProducerCore#endTransaction}. */
    void endWrites();

    /** Reports the end of an operation, with null if it succeeded. */
    void finished(@Nullable ErrorDetails error);
}
