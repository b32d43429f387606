// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Devices change nodes while frames are lost, appends fail, leaders move and nodes crash. {@code -Dmqtt.seeds} sets the number of seeds. */
@Tag("slow")
class FaultsTest {
    static IntStream seeds() {
        return IntStream.rangeClosed(1, Integer.getInteger("mqtt.seeds", 10));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void shouldKeepEveryQosGuarantee(int seed) {
        TestCluster cluster = new TestCluster(seed);
        List<TestDevice> devices = IntStream.range(0, 4)
                .mapToObj(i -> new TestDevice(cluster, "device" + i)
                        .connectTo(i % TestCluster.NODES)
                        .subscribe("#", 2))
                .toList();
        List<List<String>> byQos = List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        cluster.faultRate = 0.01;
        for (int step = 0; step < 600; step++) {
            TestDevice device = devices.get(cluster.random.nextInt(devices.size()));
            int node = cluster.random.nextInt(TestCluster.NODES);
            int action = cluster.random.nextInt(100);
            if (action == 0) {
                cluster.crash(node);
            } else if (action == 1) {
                cluster.moveLeaders(node);
            } else if (action < 6) {
                device.close(false);
            } else if (device.node < 0) {
                device.open(node);
            } else if (device.connected) {
                int qos = action % 3;
                byQos.get(qos).add("m" + step);
                device.publish(TestDevice.message("t/" + node, "m" + step, qos));
            }
            cluster.run(10 + cluster.random.nextInt(60));
        }
        cluster.faultRate = 0;
        for (int round = 0; round < 3; round++) {
            devices.stream().filter(device -> device.node < 0).forEach(device -> device.open(0));
            cluster.run(10_000);
        }

        List<String> logged = cluster.loggedPayloads();
        assertThat(logged).as("I51").containsAll(byQos.get(1)).containsAll(byQos.get(2));
        assertThat(logged.stream().filter(payload -> !byQos.get(1).contains(payload)))
                .as("I51")
                .doesNotHaveDuplicates();
        for (TestDevice device : devices) {
            assertThat(device.unacknowledged).isEmpty();
            assertThat(device.payloads()).as("I46").containsAll(byQos.get(1)).containsAll(byQos.get(2));
            assertThat(device.payloads().stream().filter(byQos.get(2)::contains))
                    .as("I46")
                    .doesNotHaveDuplicates();
        }
        assertThat(cluster.sum(status -> (int) status.backlog())).as("L12").isZero();
    }
}
