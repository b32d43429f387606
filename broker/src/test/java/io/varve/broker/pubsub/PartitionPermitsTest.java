// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

class PartitionPermitsTest {
    @Test
    void shouldKeepThePermitOfAReleasedPartitionUntilItsReadReturns() {
        Semaphore node = new Semaphore(3);
        PartitionPermits stream = new PartitionPermits(node);
        assertThat(stream.reserve(2)).isTrue();
        assertThat(stream.reserve(2)).isFalse();
        stream.readStarted();

        stream.reserve(-2);
        assertThat(node.availablePermits()).isEqualTo(2);
        stream.readEnded();

        assertThat(node.availablePermits()).isEqualTo(3);
    }
}
