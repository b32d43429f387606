// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import static io.varve.mqttcoordinator.TestDevice.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.mqttcoordinator.device.ToDevice;
import io.varve.mqttcoordinator.link.MqttObserver.Drop;
import io.varve.mqttcoordinator.route.Route;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** One subscriber receives the messages of many devices. */
class HubsTest {
    private static final String PADDING = " ".repeat(500);

    private final TestCluster cluster = new TestCluster(1);
    private final TestDevice publisher = new TestDevice(cluster, "publisher").connectTo(0);
    private final TestDevice hub = new TestDevice(cluster, "hub").connectTo(1);
    private int published;

    @ParameterizedTest
    @ValueSource(strings = {"#", "$share/hubs/#"})
    void shouldDeliverAWholeBurstOfQosZero(String filter) {
        hub.subscribe(filter, 0);
        hub.acknowledges = false;
        List<String> payloads = publish(5000, 0);

        resumeReading();

        assertThat(hub.payloads()).isEqualTo(payloads);
        assertThat(cluster.dropped).isEmpty();
    }

    @Test
    void shouldDeliverQosZeroBehindABacklogOfQosOne() {
        hub.subscribe("#", 1).close(true);
        List<String> payloads = new ArrayList<>(publish(3000, 1));
        publish(50, 0); // The hub is offline.
        hub.acknowledges = false;
        hub.connectTo(1);
        payloads.addAll(publish(50, 0));

        resumeReading();

        assertThat(hub.payloads()).isEqualTo(payloads);
    }

    @Test
    void shouldDropNothingForASubscriberThatReadsSlowlyButSteadily() {
        hub.subscribe("#", 0);
        hub.acknowledges = false;
        List<String> payloads = new ArrayList<>(publish(3000, 0));
        for (int step = 0; step < 10; step++) {
            hub.send(new FromDevice.Written(64 << 10));
            payloads.addAll(publish(1, 0));
        }

        resumeReading();

        assertThat(hub.payloads()).isEqualTo(payloads);
    }

    @Test
    void shouldDropAndCountOnlyQosZeroWhenTheSocketStaysFull() {
        hub.subscribe("#", 1);
        hub.acknowledges = false;
        publish(3000, 0);
        List<String> kept = new ArrayList<>(publish(20, 1));
        cluster.run(10_000);
        publish(10, 0);

        resumeReading();
        kept.addAll(publish(10, 0));

        assertThat(hub.payloads()).doesNotHaveDuplicates().endsWith(kept.toArray(String[]::new));
        assertThat(cluster.dropped)
                .containsOnlyKeys(Drop.SLOW_SUBSCRIBER)
                .containsValue((long) published - hub.received.size());
    }

    @Test
    @Tag("slow")
    void shouldKeepTwelveHundredSubscriptionsThroughAFailover() {
        List<String> names = IntStream.range(0, 1200)
                .mapToObj(i -> "zigbee2mqtt/living room/device " + i + "/availability")
                .toList();
        names.forEach(name -> hub.subscribe(name, 1));
        hub.subscribe("+/living room/+/battery", 0).subscribe("status/#", 0);
        IntStream.range(0, TestCluster.NODES).forEach(cluster::moveLeaders);
        cluster.run(5000);
        List<String> wanted = new ArrayList<>(names);
        wanted.addAll(List.of("zigbee2mqtt/living room/device 1/battery", "status"));

        wanted.forEach(name -> publisher.publish(message(name, name, 1)));
        publisher.publish(message("zigbee2mqtt/living room/device 1", "unwanted", 1));
        cluster.run(20_000);

        assertThat(hub.payloads()).containsExactlyInAnyOrderElementsOf(wanted);
    }

    @Test
    void shouldFillTheWindowOfASharedSubscriberThatAcknowledgesLate() {
        hub.connect.setReceiveMaximum(200);
        hub.connectTo(1).subscribe("$share/telegraf/#", 1);
        hub.acknowledges = false;

        publish(300, 1);

        assertThat(hub.received).hasSize(200);
    }

    @Test
    void shouldRetainTheLatestValueOfANameThatTwoPublishersWriteToDifferentPartitions() {
        cluster.setRoutes(new Route("#", TestCluster.TOPIC, true, true, List.of(), true));
        for (int partition = 0; partition < 2; partition++) {
            new TestDevice(cluster, TestCluster.keyOf("writer", partition, 2))
                    .connectTo(0)
                    .publish(message("state", partition == 0 ? "new" : "old", 1)
                            .setRetain(true)
                            .setTimestampMs(2 - partition));
            cluster.run(1000);
        }
        hub.subscribe("state", 1);
        cluster.run(2000);

        assertThat(hub.payloads()).containsExactly("new");
    }

    @ParameterizedTest
    @CsvSource({"spBv1.0/+/+/{key}/#, false", "spBv1.0/#, true"})
    void shouldKeepTheOrderOfASparkplugEdgeNodeAcrossItsNames(String filter, boolean publisherOrder) {
        cluster.setRoutes(new Route(filter, TestCluster.TOPIC, true, true, List.of(), publisherOrder));
        hub.subscribe("spBv1.0/#", 0);
        List<String> names = IntStream.range(0, 100)
                .mapToObj(i -> i % 10 == 0 ? "spBv1.0/plant/NDATA/edge" : "spBv1.0/plant/DDATA/edge/pump-" + i)
                .toList();

        names.forEach(name -> publisher.publish(message(name, name, 0)));
        cluster.run(2000);

        assertThat(hub.payloads()).isEqualTo(names);
    }

    private List<String> publish(int count, int qos) {
        List<String> payloads = IntStream.range(published, published + count)
                .mapToObj(number -> number + PADDING)
                .toList();
        published += count;
        payloads.forEach(payload -> publisher.publish(message("sensor", payload, qos)));
        cluster.run(2000);
        return payloads;
    }

    private void resumeReading() {
        hub.acknowledges = true;
        for (ToDevice.Deliver one : hub.received) {
            hub.send(one.qos() == 0 ? new FromDevice.Written(one.bytes()) : new FromDevice.Done(one.packetId()));
        }
        cluster.run(30_000);
    }
}
