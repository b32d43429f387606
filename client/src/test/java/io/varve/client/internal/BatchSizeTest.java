// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BatchSizeTest {
    @ParameterizedTest
    @CsvSource({"64, 0, 256", "64, 5, 256", "64, 30, 2048", "64, 60, 4096", "64, 900, 4096", "8, 60, 512", "1, 60, 64"})
    void aBacklogsBatchesGrowWithTheRoundTripWithinTheBufferMemory(long bufferMib, long millis, int kib) {
        assertThat(BatchSize.defaultFor(bufferMib << 20).backlogBytes(millis * 1_000_000))
                .isEqualTo(kib << 10);
    }

    @Test
    void aChosenSizeNeverGrows() {
        assertThat(BatchSize.fixed(1000).backlogBytes(60_000_000)).isEqualTo(1000);
    }
}
