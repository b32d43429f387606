// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import static io.varve.mqttcoordinator.TestDevice.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.link.MqttLimits;
import io.varve.mqttcoordinator.link.MqttObserver.Drop;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node may retain two messages and 10,000 bytes. The names belong to another node's shard than the publisher. */
class RetainedLimitsTest {
    private static final MqttLimits LIMITS = new MqttLimits(10, 10, 2, 10_000, 0, 1 << 20, 1 << 20, 1 << 20);
    private static final List<String> NAMES = IntStream.range(0, 4)
            .mapToObj(i -> TestCluster.keyOf("name" + i + "-", 1, TestCluster.NODES))
            .toList();

    private final TestCluster cluster = new TestCluster(1, LIMITS);
    private final TestDevice publisher = new TestDevice(cluster, TestCluster.keyOf("publisher", 0, TestCluster.NODES));

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void shouldRefuseAClientOfMqtt5BeforeTheAppendEvenInABurst(int qos) {
        connect(true);
        NAMES.forEach(name -> publisher.publish(message(name, name, qos).setRetain(true)));
        cluster.run(2000);

        assertThat(publisher.refusals).containsExactly(ReasonCodes.QUOTA_EXCEEDED, ReasonCodes.QUOTA_EXCEEDED);
        assertThat(cluster.loggedPayloads()).containsExactlyInAnyOrderElementsOf(NAMES.subList(0, 2));
        assertThat(retainedPayloads()).containsExactlyInAnyOrderElementsOf(NAMES.subList(0, 2));
        assertThat(cluster.reported).hasSize(2).allMatch(why -> why.endsWith("mqtt.max.retained.messages, which is 2"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldKeepTheOldValueAndReportOneThatIsTooLarge(boolean isMqtt5) {
        connect(isMqtt5);
        retain(NAMES.get(0), "old");
        retain(NAMES.get(0), "x".repeat(20_000));

        assertThat(publisher.connected).isTrue();
        assertThat(publisher.refusals).hasSize(isMqtt5 ? 1 : 0);
        assertThat(cluster.dropped).isEqualTo(isMqtt5 ? Map.of() : Map.of(Drop.RETAINED_LIMIT, 1L));
        assertThat(cluster.reported).singleElement().asString().contains(NAMES.get(0), "mqtt.max.retained.bytes");
        assertThat(retainedPayloads()).containsExactly("old");
    }

    @Test
    void shouldUpdateKnownNamesOnANodeThatHasInheritedMoreThanItsLimit() {
        connect(true);
        String inherited = TestCluster.keyOf("inherited", 0, TestCluster.NODES);
        List.of(NAMES.get(0), NAMES.get(1), inherited).forEach(name -> retain(name, "9.5"));
        cluster.moveLeaders(0);
        cluster.run(5000);
        retain(inherited, "10.5");

        assertThat(retainedPayloads()).containsExactlyInAnyOrder("9.5", "9.5", "10.5");
    }

    @Test
    void shouldReplaceAValueByOneOfItsSizeOnANodeThatHasInheritedMoreThanItsBytes() {
        connect(true);
        retain(NAMES.get(0), "a".repeat(9000));
        retain(TestCluster.keyOf("inherited", 0, TestCluster.NODES), "b".repeat(9000));
        cluster.moveLeaders(0);
        cluster.run(5000);
        retain(NAMES.get(0), "c".repeat(9000));

        assertThat(retainedPayloads()).extracting(payload -> payload.charAt(0)).containsExactlyInAnyOrder('b', 'c');
    }

    @Test
    void shouldPublishWhileTheShardOfTheNameDoesNotAnswer() {
        connect(true);
        cluster.loses = link -> link.getRequest().hasReserve();
        retain(NAMES.get(0), "value");

        assertThat(retainedPayloads()).containsExactly("value");
    }

    @Test
    void shouldFreeTheRoomOfAMessageThatWasNeverAppended() {
        connect(true);
        cluster.loses = link -> link.getRequest().hasAppend();
        NAMES.subList(0, 2).forEach(name -> retain(name, "lost"));
        publisher.unacknowledged.clear();
        cluster.run(45_000);
        cluster.loses = link -> false;
        cluster.run(6000);
        connect(true);
        retain(NAMES.get(2), "value");

        assertThat(retainedPayloads()).containsExactly("value");
    }

    private void connect(boolean isMqtt5) {
        publisher.connect.setTakesRefusals(isMqtt5);
        publisher.connectTo(0);
    }

    private void retain(String name, String payload) {
        publisher.publish(message(name, payload, 1).setRetain(true));
        cluster.run(2000);
    }

    private List<String> retainedPayloads() {
        TestDevice reader = new TestDevice(cluster, "reader").connectTo(2).subscribe("#", 1);
        cluster.run(3000);
        return reader.payloads();
    }
}
