// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.storage.Arrivals.Span;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** K11. */
class ArrivalsTest {
    private static final long DAY = 86_400_000;
    private static final long START = 20_000 * DAY;
    private static final long CHECK = 30_000;

    @Test
    void shouldNeverAgeABatchEarlyAndAtMostAFifteenthOfTheRetentionLate() {
        long retention = DAY;
        for (long seed = 0; seed < 10; seed++) {
            Random random = new Random(seed);
            Arrivals arrivals = Arrivals.NONE;
            List<Long> timestamps = new ArrayList<>();
            int checksInRetention = (int) (retention / CHECK);
            for (int offset = 0; offset < 3 * checksInRetention; offset++) {
                long now = START + offset * CHECK;
                long delay = random.nextInt(1 + (int) (seed * seed * seed)) == 0 ? random.nextLong(30 * DAY) : CHECK;
                timestamps.add(now - delay);
                arrivals = arrivals.plus(new Span(offset + 1, now, delay)).tidied(now - retention, 2 * CHECK, now);

                int due = Math.max(0, offset - checksInRetention + 1);
                assertThat(arrivals.agingFrom(due, due + 1, timestamps.get(due)) - (START + due * CHECK))
                        .as("seed %d, offset %d", seed, due)
                        .isBetween(0L, retention / 15);
                assertThat(arrivals.encode().length).isLessThanOrEqualTo(Arrivals.BYTES_MAX);
            }
        }
    }

    @Test
    void shouldDescribeTimelyBatchesWithOneSpan() {
        Arrivals arrivals = Arrivals.NONE;
        for (int i = 1; i <= 1000; i++) {
            long now = START + i * CHECK;
            arrivals = arrivals.plus(new Span(i, now, CHECK)).tidied(0, 2 * CHECK, now);
        }
        assertThat(arrivals.spans()).hasSize(1);
        assertThat(arrivals.agingFrom(0, 1, START)).isEqualTo(START + CHECK);
    }

    @Test
    void shouldNotAgeABatchThatNoSpanCovers() {
        assertThat(Arrivals.byTimestamps(5, START).agingFrom(4, 6, 1)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void shouldForgetATimeOfAClockThatRanAhead() {
        Arrivals wrong = Arrivals.NONE.plus(new Span(1, 2 * START, START));
        assertThat(wrong.tidied(0, 0, START).agingFrom(0, 1, START)).isEqualTo(START);
    }

    @Test
    void shouldDecodeAnyBytesToOrderedSpansWithinTheLimit() {
        Random random = new Random(1);
        for (int size = 0; size < 2 * Arrivals.BYTES_MAX; size++) {
            byte[] bytes = new byte[size];
            random.nextBytes(bytes);
            Arrivals decoded = Arrivals.decode(bytes);
            assertThat(decoded.spans().stream().map(Span::endOffset).toList()).isSorted();
            assertThat(Arrivals.decode(decoded.encode())).isEqualTo(decoded);
        }
    }
}
