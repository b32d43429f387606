// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.coordinator.core.CoordinatorMemory;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.link.MqttLimits;
import io.varve.mqttcoordinator.link.MqttMemory;
import io.varve.mqttcoordinator.link.MqttObserver;
import io.varve.proto.v1.MqttUserProperty;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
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

    @Test
    void shouldRefuseOnlyNewStateWhileTheNodesMemoryIsFull() {
        TestDevice away =
                new TestDevice(cluster, "away").withWill("gone", 0).connectTo(0).subscribe("state", 1);
        away.close(true);
        TestDevice publisher = new TestDevice(cluster, "publisher").connectTo(1);
        publisher.publish(TestDevice.message("state", "on", 1).setRetain(true));
        cluster.run(2000);
        List<StateMemory.Account> ballast = fill();

        TestDevice added = new TestDevice(cluster, "added");
        assertThat(added.connectTo(0).closeReason).isEqualTo(ReasonCodes.QUOTA_EXCEEDED);
        assertThat(publisher.subscribe(TestDevice.options("news", 1))).isEqualTo(ReasonCodes.QUOTA_EXCEEDED);
        publisher.publish(TestDevice.message("state", "switched off", 2).setRetain(true));
        publisher.publish(TestDevice.message("other", "on", 1).setRetain(true));
        cluster.run(2000);
        assertThat(publisher.refusals).isEmpty();
        assertThat(cluster.dropped).containsOnly(Map.entry(MqttObserver.Drop.RETAINED_LIMIT, 1L));
        assertThat(away.connectTo(2).sessionPresent).isTrue();
        cluster.runUntil(() -> away.received.size() == 2);

        ballast.forEach(StateMemory.Account::close);
        added.connectTo(0).subscribe("#", 1);
        cluster.run(2000);
        assertThat(added.payloads()).containsExactly("switched off");
    }

    @Test
    void shouldReleaseTheChargeOfASessionWhenItEnds() {
        TestDevice device = new TestDevice(cluster, "device").withWill("gone", 0);
        device.connect.setExpirySeconds(0);
        device.acknowledges = false;
        device.connectTo(0).subscribe("news/#", 1);
        device.publish(TestDevice.message("news/today", "rain", 1));
        cluster.run(2000);
        assertThat(charged()).isBetween(2_000L, 4_000L);

        device.close(true);
        cluster.run(2000);

        assertThat(charged()).isZero();
    }

    @Test
    void shouldShrinkTheCachesAsTheNodesMemoryFills() {
        MqttMemory memory = new MqttMemory(cluster.pools[0], MqttLimits.DEFAULT, CoordinatorMemory.unbounded(), 1);
        assertThat(memory.cacheBytes()).isEqualTo(MqttLimits.DEFAULT.cacheBytes());
        fill();
        memory.refresh();
        assertThat(memory.cacheBytes()).isEqualTo(MqttMemory.CACHE_BYTES_MIN);
    }

    private List<StateMemory.Account> fill() {
        List<StateMemory.Account> ballast = Arrays.stream(cluster.pools)
                .map(pool -> pool.open(StateShare.MQTT, "other shards"))
                .toList();
        ballast.forEach(account -> account.set(TestCluster.POOL_BYTES));
        return ballast;
    }

    private long charged() {
        return Arrays.stream(cluster.pools).mapToLong(StateMemory::usedBytes).sum();
    }
}
