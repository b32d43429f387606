// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import static io.varve.mqttcoordinator.TestDevice.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.mqttcoordinator.link.MqttStatus;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The stored state has a retained message, and an offline session with two subscriptions, one delivered message and one pending message. */
class ReleasedStateTest {
    private final TestCluster cluster = new TestCluster(1);

    @Test
    void shouldResumeASessionOfTheLastReleaseAndExtendItWithPages() throws IOException {
        List<MemoryPartition> logs =
                Stream.concat(cluster.shards.stream(), cluster.data.stream()).toList();
        for (String line : Files.readAllLines(Path.of("src/test/resources/state-a360af65.txt"))) {
            if (!line.startsWith("#")) {
                MemoryPartition log = logs.get(Integer.parseInt(line.split(" ")[0]));
                log.write(log.epoch, ByteBuffer.wrap(Base64.getDecoder().decode(line.split(" ")[1])));
            }
        }
        failOver();

        TestDevice hub = new TestDevice(cluster, "hub").connectTo(1);
        hub.subscribe("config", 1);
        hub.subscribeAll(IntStream.range(0, 5000).mapToObj(i -> "sensor/" + i).toList(), 1);
        cluster.run(5000);
        failOver();
        new TestDevice(cluster, "publisher").connectTo(0).publish(message("alarm", "new", 1));
        cluster.run(5000);

        assertThat(hub.payloads()).containsExactlyInAnyOrder("pending", "retained", "new");
        assertThat(cluster.sum(MqttStatus::subscriptions)).isEqualTo(5003);
    }

    private void failOver() {
        IntStream.range(0, TestCluster.NODES).forEach(cluster::moveLeaders);
        cluster.run(5000);
    }
}
