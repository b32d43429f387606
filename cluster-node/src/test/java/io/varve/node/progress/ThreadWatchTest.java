// SPDX-License-Identifier: Apache-2.0
package io.varve.node.progress;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.loop.Loop;
import io.varve.loop.LoopClock;
import io.varve.metadata.progress.LocalWaits;
import io.varve.metadata.progress.Wait;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

/** The threads are real, and the times of the samples are virtual. */
class ThreadWatchTest {
    private static final long SECOND = 1_000_000_000;

    private final ThreadWatch watch = new ThreadWatch();
    private final CompletableFuture<Void> release = new CompletableFuture<>();
    private long now;

    private LocalWaits sampleAfter(long nanos) {
        now += nanos;
        return watch.sample(now);
    }

    private void assertReportedOnlyWhileBlocked(Executor executor, String part) {
        sampleAfter(SECOND);
        executor.execute(release::join);
        try {
            await().untilAsserted(() -> assertThat(sampleAfter(SECOND).waits())
                    .anyMatch(wait -> wait.part().equals(part) && wait.nanos() >= SECOND));
        } finally {
            release.complete(null);
        }
        await().until(() -> sampleAfter(SECOND).equals(LocalWaits.NONE));
    }

    @Test
    void shouldNameABlockedLoop() {
        try (Loop loop = watch.loops(LoopClock.SYSTEM).open("group-loop", () -> {})) {
            assertReportedOnlyWhileBlocked(loop::post, "thread group-loop");
        }
    }

    @Test
    void shouldNameABlockedIoThread() {
        assertReportedOnlyWhileBlocked(
                watch.watchPool(task -> new Thread(task, "log-io-1").start()), "thread log-io-1");
    }

    @Test
    void shouldNotReportAPooledTaskThatUsesTheProcessor() {
        watch.watchPool(Runnable::run).execute(() -> {
            sampleAfter(0);
            assertThat(sampleAfter(60 * SECOND)).isEqualTo(LocalWaits.NONE);
        });
    }

    @Test
    void shouldCountOnlyTheTimeAfterAPoolsGrace() {
        var started = new CompletableFuture<Thread>();
        watch.watchPool(task -> new Thread(task, "call-1").start(), Duration.ofSeconds(30))
                .execute(() -> {
                    started.complete(Thread.currentThread());
                    release.join();
                });
        try {
            // Each attempt begins with the thread's last use of the processor.
            await().until(() -> started.join().getState() == Thread.State.WAITING);
            await().untilAsserted(() -> {
                sampleAfter(0);
                assertThat(sampleAfter(29 * SECOND)).isEqualTo(LocalWaits.NONE);
                LocalWaits waits = sampleAfter(3 * SECOND);
                assertThat(waits.waits()).extracting(Wait::nanos).containsExactly(2 * SECOND);
                assertThat(waits.delayNanos()).isEqualTo(2 * SECOND);
            });
        } finally {
            release.complete(null);
        }
    }

    @Test
    void shouldNotReportAPoolThatIsAlwaysBusyButFinishesItsTasks() {
        Executor pool = watch.watchPool(Runnable::run, Duration.ofSeconds(30));
        for (int i = 0; i < 100; i++) {
            pool.execute(() -> assertThat(sampleAfter(60 * SECOND)).isEqualTo(LocalWaits.NONE));
        }
    }

    @Test
    void shouldCountTheTimeOfAThreadThatUsesTheProcessorAtAFraction() {
        watch.watch(() -> Optional.of(Thread.currentThread()), () -> 0);
        sampleAfter(0);
        LocalWaits waits = sampleAfter(ThreadWatch.BUSY_DIVISOR);
        assertThat(waits.waits()).extracting(Wait::nanos).containsExactly(1L);
        assertThat(waits.delayNanos()).isEqualTo(ThreadWatch.BUSY_DIVISOR);
    }
}
