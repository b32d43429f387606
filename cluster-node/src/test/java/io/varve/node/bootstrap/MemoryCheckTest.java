// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.config.MemoryConfig;
import io.varve.node.config.MemoryPlan;
import org.junit.jupiter.api.Test;

class MemoryCheckTest {
    @Test
    void shouldWarnOfBudgetsThatLeaveNoRoomForReplicationAndWriteBehind() {
        var plan = new MemoryPlan(256 * MIB, 256 * MIB);
        MemoryConfig defaults = new MemoryConfig(40 * MIB, 40 * MIB, 48 * MIB, 8 << 20, 8 << 20, 32 * MIB, 176 * MIB);
        assertThat(MemoryCheck.warning(defaults, plan)).isEmpty();
        MemoryConfig raised = new MemoryConfig(64 * MIB, 64 * MIB, 64 * MIB, 8 << 20, 8 << 20, 32 * MIB, 176 * MIB);
        assertThat(MemoryCheck.warning(raised, plan).orElseThrow()).contains("192 MiB", "96 MiB more", "256 MiB");
    }

    private static final long MIB = 1 << 20;

    @Test
    void shouldWarnOnlyIfTheLimitsExceedTheMachinesMemory() {
        assertThat(MemoryCheck.warning(256 * MIB, 256 * MIB, 768 * MIB)).isEmpty();
        assertThat(MemoryCheck.warning(512 * MIB, 256 * MIB, 768 * MIB))
                .hasValueSatisfying(
                        message -> assertThat(message).contains("512 MiB of heap", "the 768 MiB of this machine"));
    }
}
