// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class KnownEpochTest {
    private static final long WAIT = 100;

    private final KnownEpoch epoch = new KnownEpoch(7);

    @Test
    void shouldChooseTheHigherEpoch() {
        assertThat(epoch.choose(6)).isEqualTo(7);
        epoch.accepted();
        assertThat(epoch.choose(6)).isEqualTo(7);
        assertThat(epoch.choose(8)).isEqualTo(8);
    }

    @Test
    void shouldCountTheWaitFromTheFirstRefusalOfEachLeader() {
        assertThat(afterRefusal(2, 1000)).isEqualTo(7);
        assertThat(afterRefusal(2, 1099)).isEqualTo(7);
        assertThat(afterRefusal(2, 1100)).isEqualTo(2);
        assertThat(afterRefusal(3, 2000)).isEqualTo(7);
        assertThat(afterRefusal(3, 2100)).isEqualTo(3);
    }

    @Test
    void shouldForgetAForeignEpochOnceThePositionIsServed() {
        afterRefusal(2, 0);
        afterRefusal(2, WAIT);
        epoch.accepted();

        assertThat(epoch.choose(3)).isEqualTo(3);
    }

    private int afterRefusal(int metadataEpoch, long nowNanos) {
        epoch.choose(metadataEpoch);
        epoch.refused(nowNanos, WAIT);
        return epoch.choose(metadataEpoch);
    }
}
