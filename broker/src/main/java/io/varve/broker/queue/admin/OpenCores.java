// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import io.varve.broker.error.BrokerException;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.QueueStatus;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** The cores that this node has open. It checks no ACLs. No method blocks, and futures fail with a {@link BrokerException}. <i>Thread-safe.</i> */
public interface OpenCores {
    CompletableFuture<Map<QueuePartition, QueueStatus>> statuses(Predicate<QueuePartition> selected);

    /** Closes the selected cores. If one of them has workers or locks, it closes none and fails with NON_EMPTY_GROUP (Q21). */
    CompletableFuture<Void> closeUnused(Predicate<QueuePartition> selected);

    /** Opens the core if necessary, and makes the records available again. The future has the offsets that the log no longer has (Q13). */
    CompletableFuture<List<Long>> redrive(QueuePartition partition, List<Long> offsets);
}
