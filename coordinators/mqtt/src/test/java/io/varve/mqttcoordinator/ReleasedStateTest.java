// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import static io.varve.mqttcoordinator.TestDevice.message;
import static java.nio.charset.StandardCharsets.UTF_8;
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
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;

/** Each stored state has a retained message, and an offline session with one delivered message and one pending message. */
class ReleasedStateTest {
    private final TestCluster cluster = new TestCluster(1);

    /** The session has two subscriptions. */
    @Test
    void shouldResumeASessionOfVersionOneAndExtendItWithPages() throws IOException {
        load(Files.readAllLines(Path.of("src/test/resources/state-a360af65.txt")));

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

    /** The cores of release 72f723fc wrote this session in a {@link TestCluster}. Its 18 long filters need a second page. */
    @Test
    void shouldResumeASessionWithASubscriptionPageOfVersionTwo() throws IOException {
        try (var in = new GZIPInputStream(Files.newInputStream(Path.of("src/test/resources/state-72f723fc.txt.gz")))) {
            load(new String(in.readAllBytes(), UTF_8).lines().toList());
        }
        assertThat(cluster.sum(MqttStatus::subscriptions)).isEqualTo(18);

        TestDevice hub = new TestDevice(cluster, "hub").connectTo(1).subscribe("config", 1);
        TestDevice publisher = new TestDevice(cluster, "publisher").connectTo(0);
        publisher.publish(message("x".repeat(1000) + "/0", "first page", 1));
        publisher.publish(message("x".repeat(1000) + "/17", "second page", 1));
        cluster.run(5000);

        assertThat(hub.payloads()).containsExactlyInAnyOrder("pending", "retained", "first page", "second page");
    }

    private void load(List<String> lines) {
        List<MemoryPartition> logs =
                Stream.concat(cluster.shards.stream(), cluster.data.stream()).toList();
        for (String line : lines) {
            if (!line.startsWith("#")) {
                MemoryPartition log = logs.get(Integer.parseInt(line.split(" ")[0]));
                log.write(log.epoch, ByteBuffer.wrap(Base64.getDecoder().decode(line.split(" ")[1])));
            }
        }
        failOver();
    }

    private void failOver() {
        IntStream.range(0, TestCluster.NODES).forEach(cluster::moveLeaders);
        cluster.run(5000);
    }
}
