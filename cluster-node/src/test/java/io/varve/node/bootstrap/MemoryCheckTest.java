// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.config.MemoryConfig;
import org.junit.jupiter.api.Test;

class MemoryCheckTest {
    @Test
    void shouldWarnOfBudgetsThatExceedTheDirectMemory() {
        MemoryConfig defaults = new MemoryConfig(64 << 20, 64 << 20, 64 << 20, 8 << 20, 64 << 20, 176 << 20);

        assertThat(MemoryCheck.complaint(defaults, 256 << 20)).isEmpty();
        assertThat(MemoryCheck.complaint(defaults, 128 << 20).orElseThrow()).contains("192 MiB", "128 MiB");
    }

    @Test
    void shouldCountTheBatchesThatWaitForTheirSegments() {
        MemoryConfig defaults = new MemoryConfig(64 * MIB, 64 * MIB, 64 * MIB, 8 << 20, 64 * MIB, 176 * MIB);
        assertThat(MemoryCheck.complaint(defaults, 224 * MIB)).isEmpty();
        assertThat(MemoryCheck.complaint(defaults, 223 * MIB).orElseThrow()).contains("32 MiB more");

        MemoryConfig largeCache = new MemoryConfig(64 * MIB, 64 * MIB, 1024 * MIB, 8 << 20, 64 * MIB, 176 * MIB);
        assertThat(MemoryCheck.complaint(largeCache, 1200 * MIB).orElseThrow()).contains("256 MiB more");
    }

    private static final long MIB = 1 << 20;

    @Test
    void shouldComplainOnlyOfWhatDoesNotFit() {
        assertThat(MemoryCheck.complaint(256 * MIB, 256 * MIB, 768 * MIB)).isEmpty();
        assertThat(MemoryCheck.complaint(512 * MIB, 256 * MIB, 768 * MIB))
                .hasValueSatisfying(
                        said -> assertThat(said).contains("512 MiB of heap", "the 768 MiB of this machine"));
    }
}
