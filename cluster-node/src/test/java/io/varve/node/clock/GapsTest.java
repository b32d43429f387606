// SPDX-License-Identifier: Apache-2.0
package io.varve.node.clock;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.loop.Ages;
import io.varve.loop.Ages.Gap;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class GapsTest {
    private static final long NOW = 10_000;

    @Test
    void shouldMakeNothingOlderByAddingOrJoiningGaps() {
        for (int seed = 0; seed < 50; seed++) {
            var random = new Random(seed);
            List<Gap> gaps = List.of();
            for (int added = 0; added < 3 * Gaps.MAX; added++) {
                long start = random.nextLong(NOW - 100);
                var before = new Ages(NOW, gaps);
                gaps = Gaps.union(gaps, List.of(new Gap(start, start + random.nextInt(100))));
                var after = new Ages(NOW, gaps);
                long timestamp = random.nextLong(NOW);

                assertThat(gaps).as("seed %d", seed).hasSizeLessThanOrEqualTo(Gaps.MAX);
                assertThat(after.of(timestamp)).as("seed %d", seed).isLessThanOrEqualTo(before.of(timestamp));
                long age = 1 + random.nextLong(NOW);
                assertThat(after.of(after.cutoff(age))).as("seed %d", seed).isEqualTo(age);
                assertThat(after.of(after.cutoff(age) + 1)).as("seed %d", seed).isLessThan(age);
            }
        }
    }

    @Test
    void shouldLetNewTimestampsAgeBehindALongGapAndManyShortOnes() {
        List<Gap> gaps = List.of(new Gap(0, 5_000));
        for (long start = 5_100; start < NOW; start += 100) {
            gaps = Gaps.union(gaps, List.of(new Gap(start, start + 1)));
        }
        assertThat(new Ages(NOW, gaps).of(5_000)).isEqualTo(5_000 - 49);
    }
}
