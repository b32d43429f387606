// SPDX-License-Identifier: Apache-2.0
package io.varve.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.progress.ProgressView;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReadinessTest {
    @ParameterizedTest
    @CsvSource({"PEERS_DOWN, true", "NO_PEER, false", "EXCLUDED, false"})
    void shouldFailReadinessButNotLivenessWhileCutOff(ProgressView.Contact contact, boolean isReady) { // P69
        NodeHealth health = new NodeHealth();
        health.progressChanged(new ProgressView(contact, false, List.of(), Optional.empty()));
        assertThat(health.isReady()).isEqualTo(isReady);
        assertThat(health.isAlive()).isTrue();

        health.progressChanged(ProgressView.HEALTHY);
        assertThat(health.isReady()).isTrue();
    }
}
