// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.netty.buffer.ByteBufAllocator;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * The threads and the allocator that the data plane borrows from the node. <i>Thread-safe.</i>
 *
 * @param timers run short tasks that never block
 * @param calls encode and decode the records of unary calls
 * @param codecs check and recompress batches
 * @param allocator provides the buffers of batches
 */
public record DataResources(
        ScheduledExecutorService timers, Executor calls, Executor codecs, ByteBufAllocator allocator) {
    /** Runs a short task later. A task that arrives during shutdown is dropped, as its connection is. */
    public void schedule(Runnable task, long millis) {
        try {
            var unused = timers.schedule(task, millis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException shuttingDown) {
            // See above.
        }
    }
}
