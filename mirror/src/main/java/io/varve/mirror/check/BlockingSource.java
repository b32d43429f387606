// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.check;

import io.varve.broker.error.BrokerException;
import io.varve.mirror.source.KafkaSource;
import io.varve.proto.v1.ErrorReason;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A source that one short task owns, on a thread of its own, so that the task can wait for each answer. <i>Confined to that thread.</i> */
final class BlockingSource implements AutoCloseable {
    private static final long POLL_MILLIS = 100;

    final KafkaSource calls;

    private final Duration timeout;
    private final long startNanos = System.nanoTime();

    /** @param timeout of the whole task */
    BlockingSource(KafkaSource calls, Duration timeout) {
        this.calls = calls;
        this.timeout = timeout;
    }

    /** @throws BrokerException when the task's time is over */
    <T> T await(CompletableFuture<T> future) {
        while (!future.isDone()) {
            if (System.nanoTime() - startNanos > timeout.toNanos()) {
                throw new BrokerException(
                        ErrorReason.ERROR_REASON_SOURCE_UNAVAILABLE,
                        "the source did not answer all requests of the check within " + timeout.toSeconds() + " s",
                        "check the source's health and the network, or select fewer topics and groups");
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
