// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.admin.BatchLimit;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemoryKeysTest {
    @ParameterizedTest
    @CsvSource({"512, 8", "768, 8", "1024, 12", "2048, 28", "16384, 64"})
    void shouldDeriveTheBatchLimitFromTheMemory(long memoryMib, long batchMib) {
        assertThat(batchBytes(memoryMib)).isEqualTo(batchMib << 20);
    }

    @Test
    void shouldRecommendTheLeastMemoryThatAllowsABatch() {
        assertThat(BatchLimit.remedy(20_000_000)).contains("VARVE_MEMORY to 1536m");
        assertThat(20_000_000L).isBetween(batchBytes(1535), batchBytes(1536));
    }

    @ParameterizedTest
    @CsvSource({
        "max.batch.bytes, 1MiB, 1, 1",
        "max.batch.bytes, 32MiB, 32, 32",
        "chunk.budget.bytes, 8MiB, 8, 8",
        "chunk.budget.bytes, 20MiB, 8, 10"
    })
    void shouldKeepTheBatchLimitWithinExplicitSettings(String name, String value, int baseMib, int maxMib) {
        var values = new SettingValues(Map.of(name, new RawSetting(name, value, "test")), List.of(), Map.of());

        MemoryConfig memory = MemoryKeys.take(values);

        assertThat(memory.baseBatchBytes()).isEqualTo(baseMib << 20);
        assertThat(memory.maxBatchBytes()).isEqualTo(maxMib << 20);
    }

    private static long batchBytes(long memoryMib) {
        long half = ((memoryMib - 256) / 2) << 20;
        var plan = new MemoryPlan(half, half);
        return plan.batchBytes(plan.produceBytes());
    }
}
