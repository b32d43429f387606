// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import static io.varve.mqttcoordinator.TestCluster.keyOf;
import static io.varve.mqttcoordinator.TestDevice.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.mqttcoordinator.device.ReasonCodes;
import org.junit.jupiter.api.Test;

class ReconnectsTest {
    private final TestCluster cluster = new TestCluster(1);

    @Test
    void shouldPublishNoWillOfAConnectionThatNeverGotItsConnack() {
        TestDevice pump = device("pump").withWill("gone", 0);
        pump.connect.getWillBuilder().setTopic(keyOf("wills", 1, 2));
        pump.connectTo(0);
        cluster.loses = link -> link.getRequest().hasAppend();
        for (int i = 0; i < 5; i++) {
            pump.open(0);
            cluster.run(1000);
        }
        cluster.loses = link -> false;
        cluster.runUntil(() -> pump.connected);
        assertThat(cluster.loggedPayloads()).containsExactly("gone");
    }

    @Test
    void shouldFreeThePacketIdOfARetryThatHasNoRoute() {
        String name = keyOf("news", 1, 2);
        TestDevice pump = device("pump").connectTo(0);
        pump.publish(message(name, "first", 2));
        cluster.runUntil(() -> !cluster.loggedPayloads().isEmpty());
        cluster.crash(0);
        cluster.setRoutes();
        pump.connectTo(1);
        cluster.runUntil(() -> pump.refusals.contains(ReasonCodes.TOPIC_NAME_INVALID));
        cluster.setRoutes(TestCluster.ROUTES.first(name));
        TestDevice restarted = device("pump").connectTo(1);
        restarted.publish(message(name, "second", 2));
        cluster.runUntil(restarted.unacknowledged::isEmpty);
        assertThat(cluster.loggedPayloads()).containsExactly("first", "second");
    }

    @Test
    void shouldNotLetAnAbandonedConnectTakeOverALaterOne() {
        TestDevice pump = device("pump");
        cluster.loses = link -> link.hasRelay();
        pump.open(1);
        cluster.run(1500);
        pump.close(true);
        cluster.loses = link -> false;
        pump.connectTo(2);
        cluster.run(5000);
        assertThat(pump.connected).isTrue();
    }

    @Test
    void shouldPassAnAnonymousSessionToAUserButNotBack() {
        TestDevice anonymous = device("pump");
        anonymous.connect.setPrincipal("User:ANONYMOUS");
        anonymous.connectTo(0).close(true);
        assertThat(device("pump").connectTo(0).sessionPresent).isTrue();
        assertThat(anonymous.connectTo(0).closeReason).isEqualTo(ReasonCodes.NOT_AUTHORIZED);
    }

    /** Returns a device whose session is on node 0. */
    private TestDevice device(String name) {
        return new TestDevice(cluster, keyOf(name + "-", 0, 3));
    }
}
