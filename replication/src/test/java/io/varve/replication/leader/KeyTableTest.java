// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.memory.StateMemory;
import io.varve.replication.producer.KeyTableMemory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeyTableTest {
    private final StateMemory pool = new StateMemory(64 << 20);

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void shouldNeverPutAKeysEndBelowItsNewestRecordNorLowerItWhileItGrows(long seed) {
        Random random = new Random(seed);
        KeyTable table = new KeyTable(100, new KeyTableMemory(pool));
        int[] hashes = random.ints(2_000).toArray();
        Map<Integer, Long> least = new HashMap<>();
        for (long end = 101; end < 50_000; end++) {
            int written = hashes[random.nextInt(hashes.length)];
            table.put(written, end);
            least.put(written, end);
            if (end % 5_000 == 0) {
                table.grow();
            }
            int asked = hashes[random.nextInt(hashes.length)];
            assertThat(table.end(asked)).as("seed %d", seed).isGreaterThanOrEqualTo(least.getOrDefault(asked, 100L));
            least.put(asked, table.end(asked));
        }
    }

    @Test
    void shouldFalselyRefuseLessThanOnePercentOfAMillionKeysWhoseWritersLagByAThousandRecords() {
        Random random = new Random(1);
        KeyTable table = new KeyTable(0, new KeyTableMemory(pool));
        int refused = 0;
        for (int end = 1; end <= 1_000_000; end++) {
            int hash = random.nextInt() / 6 * 6; // They are all in one of six partitions.
            if (table.end(hash) > Math.max(0, end - 1_000)) {
                refused++;
                table.grow();
            }
            table.put(hash, end);
        }

        assertThat(refused).isLessThan(10_000);
    }

    @Test
    void shouldStayWithinItsPartOfThePoolAndReleaseIt() {
        KeyTableMemory memory = new KeyTableMemory(pool);
        List<KeyTable> tables =
                Stream.generate(() -> new KeyTable(0, memory)).limit(100).toList();

        tables.forEach(table -> IntStream.range(0, 10).forEach(_ -> table.grow()));
        assertThat(pool.usedBytes()).isBetween(3L << 20, 4L << 20);
        tables.forEach(KeyTable::release);
        assertThat(pool.usedBytes()).isZero();
    }

    @Test
    void shouldStillBoundEveryKeyWithoutMemory() {
        KeyTable table = new KeyTable(0, new KeyTableMemory(new StateMemory(100)));

        table.put(1, 1);
        table.put(2, 2);

        assertThat(List.of(table.end(1), table.end(2), table.end(3))).containsExactly(1L, 2L, 1L);
    }
}
