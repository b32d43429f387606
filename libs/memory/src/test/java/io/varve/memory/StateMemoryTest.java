// SPDX-License-Identifier: Apache-2.0
package io.varve.memory;

import static io.varve.memory.StateShare.GROUPS;
import static io.varve.memory.StateShare.MQTT;
import static io.varve.memory.StateShare.PRODUCERS;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.memory.StateMemory.Holder;
import org.junit.jupiter.api.Test;

class StateMemoryTest {
    private final StateMemory memory = new StateMemory(3200);

    @Test
    void oneShareBorrowsEverythingButTheGuaranteesOfTheOthers() {
        assertThat(memory.admit(GROUPS, 2700)).isTrue();
        assertThat(memory.admit(GROUPS, 2701)).isFalse();
        assertThat(memory.usage(GROUPS).refusals()).isEqualTo(1);
    }

    @Test
    void aShareKeepsItsGuaranteeWhenLoadedStateExceedsThePool() {
        memory.open(GROUPS, "shard").set(5000);

        assertThat(memory.freeBytes(GROUPS)).isEqualTo(-2300);
        assertThat(memory.freeBytes(MQTT)).isEqualTo(100);
    }

    @Test
    void aTaskGetsLessHeapAsStoredStateFillsThePoolButNeverNone() {
        StateMemory pool = new StateMemory(176 << 20);
        assertThat(pool.workBytes(32 << 20)).isEqualTo(32 << 20);

        var groups = pool.open(GROUPS, "shard");
        groups.set(156 << 20);
        assertThat(pool.workBytes(32 << 20)).isEqualTo(10 << 20);

        groups.set(180 << 20);
        assertThat(pool.workBytes(32 << 20)).isEqualTo(4 << 20);
        assertThat(pool.workBytes(1 << 20)).isEqualTo(1 << 20);
    }

    @Test
    void closingAnAccountReturnsItsBytesToAllShares() {
        var account = memory.open(GROUPS, "shard");
        account.add(2000);
        assertThat(memory.limitBytes(MQTT)).isEqualTo(800);

        account.close();

        assertThat(memory.limitBytes(MQTT)).isEqualTo(2700);
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void theUsageNamesTheThreeLargestHoldersWithTheirAccountsAddedUp() {
        memory.open(PRODUCERS, "a").set(30);
        memory.open(PRODUCERS, "b").set(20);
        memory.open(PRODUCERS, "b").set(20);
        memory.open(PRODUCERS, "c").set(10);
        memory.open(PRODUCERS, "d").set(5);
        memory.open(GROUPS, "e").set(99);

        assertThat(memory.usage(PRODUCERS).largest())
                .containsExactly(new Holder("b", 40), new Holder("a", 30), new Holder("c", 10));
    }
}
