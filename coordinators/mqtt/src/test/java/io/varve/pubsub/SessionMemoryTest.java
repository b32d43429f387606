// SPDX-License-Identifier: Apache-2.0
package io.varve.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.MqttUserProperty;
import io.varve.pubsub.device.ReasonCodes;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class SessionMemoryTest {
    private final TestCluster cluster = new TestCluster(1);

    @Test
    void shouldRefuseWillsBeyondTheHeapForSessionsUntilSomeEnd() {
        // Empty properties are small in a packet and large in the heap.
        List<MqttUserProperty> properties = Collections.nCopies(50_000, MqttUserProperty.getDefaultInstance());
        TestDevice device;
        do {
            assertThat(cluster.devices.size()).isLessThan(40);
            device = new TestDevice(cluster, "device-" + cluster.devices.size()).withWill("gone", 0);
            device.connect.getWillBuilder().addAllUserProperties(properties);
        } while (device.connectTo(0).connected);
        assertThat(device.closeReason).isEqualTo(ReasonCodes.QUOTA_EXCEEDED);

        cluster.devices.forEach(one -> one.close(true));
        cluster.run(1000);

        assertThat(device.connectTo(0).connected).isTrue();
    }
}
