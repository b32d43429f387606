// SPDX-License-Identifier: Apache-2.0
package io.varve.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class LoopThreadTest {
    @Test
    void shouldRunTheEventsOfEachThreadInItsOrder() throws InterruptedException {
        Loop loop = started();
        int threads = 4;
        int events = 20_000;
        int[] next = new int[threads];
        AtomicInteger disorder = new AtomicInteger();
        List<Thread> senders = new ArrayList<>();
        for (int t = 0; t < threads; t++) {
            int sender = t;
            senders.add(new Thread(() -> {
                for (int i = 0; i < events; i++) {
                    int number = i;
                    loop.post(() -> {
                        if (next[sender]++ != number) {
                            disorder.incrementAndGet();
                        }
                    });
                }
            }));
        }
        senders.forEach(Thread::start);
        for (Thread sender : senders) {
            sender.join();
        }
        loop.close();
        assertThat(disorder.get()).isZero();
        assertThat(next).containsOnly(events);
    }

    @Test
    void shouldNotShowAnEventATimeFromBeforeItWasPosted() {
        Loop loop = started();
        CompletableFuture<Long> age = new CompletableFuture<>();
        loop.post(() -> {
            long posted = System.nanoTime();
            loop.post(() -> age.complete(loop.nowNanos() - posted));
        });
        assertThat(age.join()).isNotNegative();
        loop.close();
    }

    @Test
    void shouldWakeUpForEveryEventAfterHavingSlept() throws InterruptedException {
        Loop loop = started();
        for (int i = 0; i < 5_000; i++) {
            CountDownLatch ran = new CountDownLatch(1);
            loop.post(ran::countDown);
            assertThat(ran.await(5, TimeUnit.SECONDS)).as("event %d", i).isTrue();
        }
        loop.close();
    }

    @Test
    void shouldRefuseOffersWhenItsQueueIsFull() throws InterruptedException {
        Loop loop = started();
        CountDownLatch hold = new CountDownLatch(1);
        CountDownLatch held = new CountDownLatch(1);
        loop.post(() -> {
            held.countDown();
            try {
                hold.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        held.await();
        int taken = 0;
        while (loop.offer(() -> {})) {
            taken++;
        }
        assertThat(taken).isEqualTo(LoopThread.CAPACITY);
        hold.countDown();
        loop.close();
        assertThat(loop.offer(() -> {})).isFalse();
    }

    @Test
    void shouldGoOnAfterAnEventThatThrows() throws InterruptedException {
        Loop loop = started();
        CountDownLatch ran = new CountDownLatch(1);
        loop.post(() -> {
            throw new IllegalStateException("made up");
        });
        loop.post(ran::countDown);
        assertThat(ran.await(5, TimeUnit.SECONDS)).isTrue();
        loop.close();
    }

    @Test
    void shouldRunLateEventsOnTheThreadThatBringsThem() {
        Loop loop = started();
        loop.close();
        Thread[] ranOn = new Thread[1];
        loop.post(() -> {
            loop.assertCurrent();
            ranOn[0] = Thread.currentThread();
        });
        assertThat(ranOn[0]).isSameAs(Thread.currentThread());
    }

    @Test
    void shouldRunWhatIsDueInItsOrderAndEndTheTurnAfterIt() {
        List<String> said = Collections.synchronizedList(new ArrayList<>());
        CompletableFuture<Void> done = new CompletableFuture<>();
        Loop loop = LoopThread.factory().open("test-loop", () -> said.add("turn"));
        loop.post(() -> {
            loop.schedule(30_000_000, () -> said.add("second"));
            loop.schedule(60_000_000, () -> done.complete(null));
        });
        loop.schedule(0, () -> said.add("first"));
        done.join();
        assertThat(said).containsSubsequence("first", "turn", "second", "turn");
        loop.close();
    }

    private static Loop started() {
        return LoopThread.factory().open("test-loop", () -> {});
    }
}
