// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class MemberCoreSeededTest {
    private static final int SEEDS = Integer.getInteger("varve.seeds", 100);
    private static final long FIRST_SEED = Long.getLong("varve.seed", 1);

    @Test
    void shouldReadEachPartitionOnceWhateverHappens() {
        int losses = 0;
        int breaks = 0;
        int handovers = 0;
        for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
            try {
                GroupSimulation s = new GroupSimulation(seed, 2 + (int) (seed % 3));
                s.run(10_000);
                s.topics.add(GroupSimulation.topic("b", 3));
                s.run(20_000);
                s.healthy = true;
                s.run(35_000);
                assertThat(s.readers())
                        .hasSize(8)
                        .allSatisfy((partition, readers) -> assertThat(readers)
                                .as("readers of %s", partition)
                                .isEqualTo(1));
                assertThat(s.group.isSettled()).as("settled").isTrue();
                losses += s.losses;
                breaks += s.breaks;
                handovers += s.handovers;
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + " (-Dvarve.seed=" + seed + " -Dvarve.seeds=1): " + e, e);
            }
        }
        // The runs injected enough faults to be meaningful.
        assertThat(losses).isGreaterThan(SEEDS);
        assertThat(breaks).isGreaterThan(SEEDS);
        assertThat(handovers).isGreaterThan(SEEDS);
    }
}
