// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import io.varve.storage.LogId;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** What one instance of a transactional producer writes. */
interface TransactionWork {
    /**
     * The content of one transaction.
     *
     * @param batches the partition of each batch; a partition may occur more than once
     * @param progress null if the transaction commits no offset
     */
    record Content(List<LogId> batches, @Nullable Progress progress) {}

    /** A group's progress in its input, which is stored in the partition {@code shard} of the offsets topic. */
    record Progress(String group, LogId shard, String topic, LogId input, long from, long to) {}

    /** Supplies the next content, or null if there is none now. */
    void next(Consumer<@Nullable Content> then);

    /** The content that was supplied last is committed. */
    default void committed(Content content) {}
}
