// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Producer;
import java.lang.reflect.Proxy;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class LoadTest {
    private static final int RECORDS = 1_001;
    private static final double AS_FAST_AS_POSSIBLE = 1e12;

    private final AtomicInteger sent = new AtomicInteger();

    @Test
    @Timeout(60)
    void shouldHoldTheSecondHalfUntilItIsReleased() throws InterruptedException {
        Load load = new Load(
                producers(),
                "t",
                RecordValues.events(),
                AS_FAST_AS_POSSIBLE,
                new SentRecords(RECORDS, 1),
                new Pauses(1));
        Thread thread = new Thread(load);
        thread.start();

        // The load must block after the first half instead of ending.
        while (thread.getState() != Thread.State.WAITING) {
            assertThat(load.hasEnded()).isFalse();
            LockSupport.parkNanos(1_000_000);
        }
        assertThat(sent).hasValue(RECORDS / 2);
        load.releaseSecondHalf();
        thread.join();

        assertThat(sent).hasValue(RECORDS);
        assertThat(load.hasEnded()).isTrue();
    }

    /** Supplies a producer that only counts sends. */
    @SuppressWarnings("unchecked")
    private Supplier<Producer<byte[], byte[]>> producers() {
        return () -> (Producer<byte[], byte[]>) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Producer.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("send")) {
                        sent.incrementAndGet();
                    }
                    return null;
                });
    }
}
