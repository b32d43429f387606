// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestImage;
import org.junit.jupiter.api.Test;

class ClusterStoreCheckTest {
    @Test
    void shouldNotAskAStalledNodeForItsStore() { // O1
        TestImage image = new TestImage().nodes(1, 2, 3).stalled(2);
        assertThat(ClusterStoreCheck.nodesToCheck(image.get(), 1)).containsExactly(3);
    }
}
