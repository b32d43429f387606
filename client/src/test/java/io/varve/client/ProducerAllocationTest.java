// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.netty.util.ResourceLeakDetector;
import io.varve.client.fake.FakeNode;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Arrays;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class ProducerAllocationTest {
    private static final int RECORDS = 40_000;
    private static final int SMALLEST_OBJECT_BYTES = 16;

    private final ResourceLeakDetector.Level leakDetection = ResourceLeakDetector.getLevel();

    /** The build's leak detection records a stack trace for every use of a buffer. */
    @BeforeEach
    void stopLeakDetection() {
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
    }

    @AfterEach
    void restoreLeakDetection() {
        ResourceLeakDetector.setLevel(leakDetection);
    }

    /** What remains is a reference to the callback, and a share of the objects of each batch. */
    @Test
    void shouldAllocateNoObjectPerRecordOnAnyThread() {
        ProducerRecord<byte[], byte[]> record =
                ProducerRecord.of("t", new byte[8], new byte[16]).header("trace", "1");
        Counter counter = new Counter();
        try (FakeNode node = FakeNode.start();
                VarveClient client = VarveClient.builder()
                        .bootstrap(node.address())
                        .clientId("counted")
                        .build();
                Producer<byte[], byte[]> producer = client.producer()
                        .batchSize(256 << 10)
                        .bufferMemory(1 << 20)
                        .linger(Duration.ofSeconds(60))
                        .deliveryTimeout(Duration.ofSeconds(100))
                        .build()) {
            node.createTopic("t", 1);
            producer.sendSync(record);
            long least = Long.MAX_VALUE;
            // The first passes load classes, and the pool grows whenever more batches are in flight than ever before.
            for (int pass = 1; pass <= 8; pass++) {
                long[] threads = Thread.getAllStackTraces().keySet().stream()
                        .filter(t -> t == Thread.currentThread() || t.getName().startsWith("varve-counted"))
                        .mapToLong(Thread::getId)
                        .toArray();
                long before = allocatedBytes(threads);
                for (int i = 0; i < RECORDS; i++) {
                    producer.send(record, counter);
                }
                producer.flush();
                if (pass > 1) { // The callback thread starts in the first pass.
                    least = Math.min(least, allocatedBytes(threads) - before);
                }
                assertThat(counter.acknowledged).isEqualTo(pass * RECORDS);
            }
            assertThat(least).isBetween(1L, (long) RECORDS * (SMALLEST_OBJECT_BYTES - 1));
        }
    }

    private static long allocatedBytes(long[] threads) {
        return Arrays.stream(((ThreadMXBean) ManagementFactory.getThreadMXBean()).getThreadAllocatedBytes(threads))
                .sum();
    }

    private static final class Counter implements SendListener {
        int acknowledged;

        @Override
        public void onAcknowledged(String topic, int partition, long offset, long timestampMs) {
            acknowledged++;
        }

        @Override
        public void onFailed(VarveException error) {
            throw new AssertionError("only onAcknowledged is expected", error);
        }
    }
}
