// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.listen;

import io.varve.client.OffsetAndMetadata;
import io.varve.client.TopicPartition;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Partitions that a listener gives up. Their records that have not started are dropped, and their last offsets are known
 * when the running calls have ended. <i>Thread-safe.</i>
 */
final class Handover {
    private static final Logger log = LoggerFactory.getLogger(Handover.class);

    final CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> lastOffsets = new CompletableFuture<>();
    private final String group;
    private final Map<TopicPartition, OffsetTracker> partitions;

    Handover(String group, Map<TopicPartition, OffsetTracker> partitions) {
        this.group = group;
        this.partitions = Map.copyOf(partitions);
        var unused = CompletableFuture.allOf(
                        partitions.values().stream().map(OffsetTracker::abandon).toArray(CompletableFuture<?>[]::new))
                .thenRun(this::finish);
    }

    /**
     * Stops waiting for the calls that still run, and warns about each of their partitions.
     *
     * @param limit the limit that they exceed, and the remedy
     */
    void giveUp(String limit) {
        partitions.forEach((partition, tracker) -> {
            if (!lastOffsets.isDone() && !tracker.isIdle()) {
                log.warn(
                        "group {}: the record at offset {} of {} will be processed again, because the listener did not finish it {}",
                        group,
                        tracker.position(),
                        partition,
                        limit);
            }
        });
        finish();
    }

    /** When this returns, the commit of the last offsets has been requested, even if another thread came first. */
    private synchronized void finish() {
        lastOffsets.complete(OffsetTracker.positions(partitions));
    }
}
