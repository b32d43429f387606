// SPDX-License-Identifier: Apache-2.0
package io.varve.node.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class VoterStartTest {

    @Test
    void shouldNotNeedARestoredVoterWhileTheIntactOnesAreAMajority() {
        assertThat(VoterStart.isNeeded(1, Map.of(2, false, 3, false))).isFalse();
        assertThat(VoterStart.isNeeded(1, Map.of(2, true, 3, false, 4, false, 5, false)))
                .isFalse();
    }

    @Test
    void shouldAdmitOnlyAsManyRestoredVotersAsAMajorityNeeds() {
        assertThat(VoterStart.isNeeded(2, Map.of(1, false, 3, true))).isTrue();
        assertThat(VoterStart.isNeeded(3, Map.of(1, false, 2, true))).isFalse();
        assertThat(VoterStart.isNeeded(1, Map.of(2, true, 3, true))).isTrue();
        assertThat(VoterStart.isNeeded(2, Map.of(1, true, 3, true))).isTrue();
        assertThat(VoterStart.isNeeded(3, Map.of(1, true, 2, true))).isFalse();
        assertThat(VoterStart.isNeeded(4, Map.of(1, true, 2, true, 3, false, 5, false)))
                .isFalse();
    }
}
