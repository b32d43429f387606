// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.scrub;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.inspection.NodeSurvey;
import io.varve.metadata.image.MetadataImage;
import io.varve.node.health.NodeHealth;
import org.junit.jupiter.api.Test;

class ScrubFeatureTest {

    @Test
    void shouldCountAVoterThatHasLostItsVoteAsADamagedReplica() {
        NodeHealth health = new NodeHealth();
        health.warn("tls", "CERTIFICATE_PROBLEM", "the certificate has expired");
        assertThat(ScrubFeature.damagedReplicas(MetadataImage.EMPTY, 1, health)).isZero();

        health.warn("vote", NodeSurvey.DISK_LOST, "the node runs without its vote");

        assertThat(ScrubFeature.damagedReplicas(MetadataImage.EMPTY, 1, health)).isOne();
    }
}
