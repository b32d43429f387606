// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.listen;

import io.varve.client.internal.position.Position;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Partitions that a listener gives up. Their records that have not started are dropped, and their last commit follows
 * when the running calls have ended. <i>Thread-safe.</i>
 */
final class Handover {
    private static final Logger log = LoggerFactory.getLogger(Handover.class);

    final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final String group;
    private final List<RunningCalls> partitions;

    Handover(String group, List<RunningCalls> partitions) {
        this.group = group;
        this.partitions = partitions;
        var unused = CompletableFuture.allOf(
                        partitions.stream().map(RunningCalls::abandon).toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> ended.complete(null));
    }

    /**
     * Stops waiting for the calls that still run, and warns about each of their partitions.
     *
     * @param limit the limit that they exceed, and the remedy
     */
    void giveUp(String limit) {
        partitions.forEach(calls -> {
            Position oldest = calls.position.committable();
            if (!ended.isDone() && !calls.isIdle() && oldest != null) {
                log.warn(
                        "group {}: the record at offset {} of {} will be processed again, because the listener did not finish it {}",
                        group,
                        oldest.offset(),
                        calls.position.partition(),
                        limit);
            }
        });
        ended.complete(null);
    }
}
