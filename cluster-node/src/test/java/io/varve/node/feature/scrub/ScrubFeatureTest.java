// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.scrub;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.image.MetadataImage;
import io.varve.node.health.NodeHealth;
import io.varve.proto.HealthReason;
import org.junit.jupiter.api.Test;

class ScrubFeatureTest {

    @Test
    void shouldCountAVoterThatHasLostItsVoteAsADamagedReplica() {
        NodeHealth health = new NodeHealth();
        health.warn("tls", HealthReason.CERTIFICATE_PROBLEM, "the certificate has expired");
        assertThat(ScrubFeature.damagedReplicas(MetadataImage.EMPTY, 1, health)).isZero();

        health.warn("vote", HealthReason.DISK_LOST, "the node runs without its vote");

        assertThat(ScrubFeature.damagedReplicas(MetadataImage.EMPTY, 1, health)).isOne();
    }
}
