// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import static io.varve.mqttcoordinator.TestDevice.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.device.ToDevice;
import io.varve.mqttcoordinator.link.MqttStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SessionsTest {
    private final TestCluster cluster = new TestCluster(1);
    private final TestDevice publisher = new TestDevice(cluster, "publisher").connectTo(0);

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void shouldDeliverInOrderFromTheSubscriptionOn(int qos) {
        publishAll("a/b", List.of("before"), 1);
        TestDevice subscriber =
                new TestDevice(cluster, "subscriber").connectTo(1).subscribe("a/+", qos);
        publishAll("a/b", numbers(200), 2);
        publishAll("other", List.of("unmatched"), 1);

        assertThat(subscriber.payloads()).isEqualTo(numbers(200));
        assertThat(subscriber.received).allMatch(one -> one.qos() == qos);
    }

    @Test
    void shouldKeepALongBacklogThroughTheLossOfEveryNode() {
        TestDevice subscriber =
                new TestDevice(cluster, "subscriber").connectTo(1).subscribe("#", 2);
        subscriber.close(true);
        publishAll("a", numbers(2500), 1);
        for (int node = 0; node < TestCluster.NODES; node++) {
            cluster.crash(node);
            cluster.run(2000);
        }
        subscriber.connectTo(2);
        cluster.runUntil(() -> subscriber.received.size() >= 2500);

        assertThat(subscriber.sessionPresent).isTrue();
        assertThat(subscriber.payloads()).isEqualTo(numbers(2500));
    }

    @Test
    void shouldKeepConnectionsAndWillsWhenOtherNodesRestart() {
        List<TestDevice> devices = numbers(9).stream()
                .map(id -> new TestDevice(cluster, id)
                        .withWill("will", 0)
                        .connectTo(0)
                        .subscribe("a", 1))
                .toList();
        cluster.crash(1);
        cluster.run(2000);
        cluster.crash(2);
        cluster.run(20_000);
        publishAll("a", List.of("after"), 1);

        assertThat(devices)
                .allMatch(device -> device.connected && device.payloads().equals(List.of("after")));
        assertThat(cluster.loggedPayloads()).containsExactly("after");
    }

    @Test
    void shouldPublishOnlyTheWillsThatAreDue() {
        new TestDevice(cluster, "normal").withWill("normal", 0).connectTo(0).close(true);
        new TestDevice(cluster, "broken").withWill("broken", 0).connectTo(0).close(false);
        new TestDevice(cluster, "delayed").withWill("delayed", 5).connectTo(0).close(false);
        new TestDevice(cluster, "crashed").withWill("crashed", 0).connectTo(1);
        TestDevice resumed =
                new TestDevice(cluster, "resumed").withWill("resumed", 5).connectTo(0);
        resumed.close(false);
        resumed.connectTo(2);
        cluster.crash(1);
        cluster.run(30_000);

        assertThat(cluster.loggedPayloads()).containsExactlyInAnyOrder("broken", "delayed", "crashed");
    }

    @Test
    void shouldLetOnlyItsOwnerTakeOverASession() {
        TestDevice first =
                new TestDevice(cluster, "shared-id").withWill("will", 0).connectTo(0);
        TestDevice stranger = new TestDevice(cluster, "shared-id");
        stranger.connect.setPrincipal("stranger");
        assertThat(stranger.connectTo(1).closeReason).isEqualTo(ReasonCodes.NOT_AUTHORIZED);
        assertThat(first.connected).isTrue();

        assertThat(new TestDevice(cluster, "shared-id").connectTo(2).sessionPresent)
                .isTrue();
        assertThat(cluster.loggedPayloads()).containsExactly("will");
        assertThat(first.closeReason).isEqualTo(ReasonCodes.SESSION_TAKEN_OVER);
    }

    @Test
    void shouldForgetAnExpiredSessionAndItsFilters() {
        TestDevice device = new TestDevice(cluster, "device");
        device.connect.setExpirySeconds(5);
        device.connectTo(1).subscribe("a", 1).close(true);
        cluster.run(6000);

        assertThat(cluster.sum(MqttStatus::filters)).isZero();
        assertThat(device.connectTo(1).sessionPresent).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldExpireASessionByItsAgeAfterAllClocksJump(boolean isCorrected) { // K7
        TestDevice device = new TestDevice(cluster, "device");
        device.connect.setExpirySeconds(60);
        device.connectTo(1).subscribe("a", 1).close(true);
        cluster.run(1000);
        cluster.jumpClocks(Duration.ofDays(365).toMillis());
        cluster.run(15_000);
        if (isCorrected) {
            cluster.jumpClocks(0);
        }
        cluster.run(40_000);
        assertThat(cluster.sum(MqttStatus::sessions)).as("with the publisher's").isEqualTo(2);

        cluster.run(6000);
        assertThat(device.connectTo(1).sessionPresent).isFalse();
    }

    @Test
    void shouldSendTheLastRetainedValuesOfAllShards() {
        for (String number : numbers(100)) {
            publisher.publish(message("r/" + number, "old", 1).setRetain(true));
            publisher.publish(
                    message("r/" + number, number.equals("0") ? "" : number, 1).setRetain(true));
        }
        cluster.run(3000);
        cluster.crash(1);
        TestDevice subscriber =
                new TestDevice(cluster, "subscriber").connectTo(2).subscribe("r/#", 1);
        cluster.run(3000);

        assertThat(subscriber.payloads())
                .containsExactlyInAnyOrderElementsOf(numbers(100).subList(1, 100));
        assertThat(subscriber.received).allMatch(ToDevice.Deliver::retain);
    }

    @Test
    void shouldShareMessagesAmongMembersAndEndTheGroupWithThem() {
        List<TestDevice> members = new ArrayList<>();
        for (int node = 0; node < TestCluster.NODES; node++) {
            TestDevice member = new TestDevice(cluster, "member" + node);
            member.connect.setExpirySeconds(0);
            members.add(member.connectTo(node).subscribe("$share/g/jobs", 1));
        }
        publishAll("jobs", numbers(90), 1);

        assertThat(members.stream().flatMap(member -> member.payloads().stream()))
                .containsExactlyInAnyOrderElementsOf(numbers(90));
        assertThat(members).allMatch(member -> member.received.size() >= 10);
        members.forEach(member -> member.close(true));
        cluster.run(1000);
        assertThat(cluster.sum(MqttStatus::filters)).isZero();
    }

    private void publishAll(String topic, List<String> payloads, int qos) {
        payloads.forEach(payload -> publisher.publish(message(topic, payload, qos)));
        cluster.runUntil(publisher.unacknowledged::isEmpty);
        cluster.run(3000);
    }

    private static List<String> numbers(int count) {
        return IntStream.range(0, count).mapToObj(Integer::toString).toList();
    }
}
