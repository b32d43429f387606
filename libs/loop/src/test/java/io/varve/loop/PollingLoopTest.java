// SPDX-License-Identifier: Apache-2.0
package io.varve.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PollingLoopTest {
    @Test
    void shouldEndAPollForAnEventAndReportWhatThePollThrows() {
        var isPolling = new CompletableFuture<Void>();
        var failure = new CompletableFuture<Throwable>();
        var wakeUps = new Semaphore(0);
        var poller = new LoopThread.Poller() {
            @Override
            public void poll(long timeoutNanos) {
                isPolling.complete(null);
                wakeUps.acquireUninterruptibly(); // It ignores the timeout, so that only a wake-up ends it.
                if (!failure.isDone()) {
                    throw new IllegalStateException("the selector has failed");
                }
            }

            @Override
            public void wakeUp() {
                wakeUps.release();
            }
        };

        try (Loop loop = LoopThread.polling("polling", LoopClock.SYSTEM, poller, failure::complete)) {
            isPolling.join();

            assertThat(CompletableFuture.supplyAsync(
                                    () -> Thread.currentThread().getName(), loop::post)
                            .join())
                    .isEqualTo("polling");
            assertThat(failure.join()).hasMessage("the selector has failed");
        }
    }
}
