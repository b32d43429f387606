// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class UncleanElectionTest {
    @Test
    void shouldDeliverToASessionThatWasReadingRetainedMessagesWhenTheLogWasTruncated() {
        TestCluster cluster = new TestCluster(1);
        TestDevice device = new TestDevice(cluster, TestCluster.keyOf("device", 2, TestCluster.NODES)).connectTo(2);
        device.publish(TestDevice.message(TestCluster.keyOf("name", 0, 2), "lost", 1));
        cluster.run(3_000); // All shards store their positions.
        cluster.loses = message -> message.getRequest().hasRetained();
        device.subscribe("#", 1);

        cluster.data.get(0).loseAllRecords();
        cluster.moveLeaders(0);
        cluster.run(3_000);
        cluster.loses = message -> false;
        device.publish(TestDevice.message(TestCluster.keyOf("name", 1, 2), "new", 1));
        cluster.runUntil(() -> !device.received.isEmpty());

        assertThat(device.payloads()).containsExactly("new");
    }
}
