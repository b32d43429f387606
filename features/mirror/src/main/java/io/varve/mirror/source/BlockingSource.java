// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import io.varve.broker.error.BrokerException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A source that one short task owns, on a thread of its own, so that the task can wait for each answer. <i>Confined to that thread.</i> */
public class BlockingSource implements AutoCloseable {
    private static final long POLL_MILLIS = 100;

    public final KafkaSource calls;

    private final long deadlineNanos;
    private final BrokerException timedOut;

    /** @param timeout of the whole task */
    public BlockingSource(KafkaSource calls, Duration timeout, BrokerException timedOut) {
        this.calls = calls;
        this.deadlineNanos = System.nanoTime() + timeout.toNanos();
        this.timedOut = timedOut;
    }

    /** Waits for a future of the source or of this node, and serves the connections meanwhile. */
    public <T> T await(CompletableFuture<T> future) {
        var unused = future.whenComplete((result, failure) -> calls.wakeup());
        while (!future.isDone()) {
            if (System.nanoTime() - deadlineNanos > 0 || Thread.currentThread().isInterrupted()) {
                throw timedOut;
            }
            calls.poll(POLL_MILLIS);
        }
        return future.join();
    }

    @Override
    public void close() {
        calls.close();
    }
}
