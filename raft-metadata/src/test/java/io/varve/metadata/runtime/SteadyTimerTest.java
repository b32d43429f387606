// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SteadyTimerTest {

    private static final Duration SOON = Duration.ofMillis(1);

    private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
    private final SteadyTimer timer = new SteadyTimer("test", new TaskWatch() {
        @Override
        public void ran(String task, @Nullable Throwable failure) {
            events.add(
                    task + " " + (failure == null ? "ran" : failure.getClass().getSimpleName()));
        }

        @Override
        public void broke(String name, Throwable failure) {
            events.add(name + " broke " + failure.getClass().getSimpleName());
        }
    });

    @AfterEach
    void stop() {
        timer.shutdownNow();
    }

    @Test
    void shouldRepeatAndReportATaskThatThrewAnError() throws Exception {
        timer.every("compaction", SOON, failingTwice());
        assertThat(next(4))
                .containsExactly(
                        "compaction NoClassDefFoundError",
                        "compaction NoClassDefFoundError",
                        "compaction ran",
                        "compaction ran");
    }

    @Test
    void shouldRepeatTaskWithAPaceOfItsOwnThatThrewAnError() throws Exception {
        SteadyTimer.Chore failing = failingTwice();
        timer.paced("scrubbing", SOON, SOON, () -> {
            failing.run();
            return SOON;
        });
        assertThat(next(4)).endsWith("scrubbing NoClassDefFoundError", "scrubbing ran", "scrubbing ran");
    }

    @Test
    void shouldGoOnAfterAnEventThatThrew() throws Exception {
        timer.execute(() -> {
            throw new AssertionError("once");
        });
        timer.schedule(() -> events.add("next event"), 0, TimeUnit.MILLISECONDS);
        assertThat(next(2)).containsExactly("test broke AssertionError", "next event");
    }

    /** Covers callers that only know the JDK's interface. */
    @Test
    void shouldRepeatTaskThatWasScheduledByJavasOwnMethods() throws Exception {
        AtomicInteger runs = new AtomicInteger();
        Runnable failing = () -> {
            if (runs.incrementAndGet() % 2 == 1) {
                throw new StackOverflowError();
            }
            events.add("ran");
        };
        var fixedRate = timer.scheduleAtFixedRate(failing, 0, 1, TimeUnit.MILLISECONDS);
        assertThat(next(4)).contains("ran", "test broke StackOverflowError");
        fixedRate.cancel(false);
        var fixedDelay = timer.scheduleWithFixedDelay(failing, 0, 1, TimeUnit.MILLISECONDS);
        assertThat(next(4)).contains("ran", "test broke StackOverflowError");
        assertThat(fixedDelay.isDone()).isFalse();
    }

    @Test
    void shouldRunQueuedButNotPeriodicTasksOnShutdown() throws Exception {
        timer.every("strays", Duration.ofHours(1), () -> events.add("never"));
        timer.execute(() -> events.add("last event"));
        timer.shutdown();
        assertThat(timer.awaitTermination(30, TimeUnit.SECONDS)).isTrue();
        assertThat(events).containsExactly("last event");
    }

    private static SteadyTimer.Chore failingTwice() {
        AtomicInteger runs = new AtomicInteger();
        return () -> {
            if (runs.incrementAndGet() <= 2) {
                throw new NoClassDefFoundError("com/github/luben/zstd/Zstd");
            }
        };
    }

    private List<String> next(int count) throws InterruptedException {
        List<String> received = new ArrayList<>();
        while (received.size() < count) {
            String one = events.poll(30, TimeUnit.SECONDS);
            assertThat(one).as("after %s", received).isNotNull();
            received.add(one);
        }
        return received;
    }
}
