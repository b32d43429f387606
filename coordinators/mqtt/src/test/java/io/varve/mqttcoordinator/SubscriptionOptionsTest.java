// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import static io.varve.mqttcoordinator.TestDevice.message;
import static io.varve.mqttcoordinator.TestDevice.options;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.mqttcoordinator.device.ToDevice;
import io.varve.mqttcoordinator.link.MqttStatus;
import io.varve.mqttcoordinator.route.Route;
import io.varve.proto.v1.MqttMessage;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SubscriptionOptionsTest {
    private final TestCluster cluster = new TestCluster(1);
    private final TestDevice publisher = new TestDevice(cluster, "publisher").connectTo(0);
    private final TestDevice subscriber = new TestDevice(cluster, "subscriber").connectTo(1);

    @Test
    void shouldLeaveOutAClientsOwnMessagesWithNoLocal() {
        subscriber.subscribe(options("a", 1).setNoLocal(true));
        subscriber.publish(message("a", "own", 1));
        publish(message("a", "other", 1));

        assertThat(subscriber.payloads()).containsExactly("other");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepTheRetainFlagOnlyWithRetainAsPublished(boolean asPublished) {
        subscriber.subscribe(options("a", 1).setRetainAsPublished(asPublished));
        publish(message("a", "value", 1).setRetain(true));

        assertThat(subscriber.received).extracting(ToDevice.Deliver::retain).containsExactly(asPublished);
    }

    @ParameterizedTest
    @CsvSource({"0, 2", "1, 1", "2, 0"})
    void shouldSendRetainedMessagesAsRetainHandlingSays(int handling, int copies) {
        publish(message("a", "value", 1).setRetain(true));
        for (int i = 0; i < 2; i++) {
            subscriber.subscribe(options("a", 1).setRetainHandling(handling));
            cluster.run(1000);
        }

        assertThat(subscriber.received).hasSize(copies);
    }

    @Test
    void shouldSendOneMessageWithTheHighestQosAndAllIdentifiersOfOverlappingSubscriptions() {
        subscriber.subscribe(options("a/+", 0).setIdentifier(7));
        subscriber.subscribe(options("a/#", 2).setIdentifier(8));
        publish(message("a/b", "value", 2));

        assertThat(subscriber.received).extracting(ToDevice.Deliver::qos).containsExactly(2);
        assertThat(subscriber.received.get(0).subscriptionIds()).containsExactly(7, 8);
    }

    @Test
    void shouldKeepTheIdentifierWhenItSendsARetainedMessageAgain() {
        publish(message("a", "value", 1).setRetain(true));
        subscriber.acknowledges = false;
        subscriber.subscribe(options("a", 1).setIdentifier(7));
        cluster.runUntil(() -> subscriber.received.size() == 1);
        subscriber.connectTo(2);
        cluster.runUntil(() -> subscriber.received.size() == 2);

        assertThat(subscriber.received)
                .allMatch(one -> one.retain() && one.subscriptionIds().equals(List.of(7)));
    }

    @Test
    void shouldReplaceTheOptionsOfARepeatedSubscription() {
        subscriber.subscribe("a", 2).subscribe("a", 0);
        publish(message("a", "value", 2));

        assertThat(subscriber.received).extracting(ToDevice.Deliver::qos).containsExactly(0);
    }

    @Test
    void shouldGiveASharedSubscriptionAtMostQosOneAndNoRetainedMessages() {
        publish(message("a", "retained", 1).setRetain(true));
        assertThat(subscriber.subscribe(options("$share/g/a", 2))).isEqualTo(1);
        publish(message("a", "live", 2));

        assertThat(subscriber.payloads()).containsExactly("live");
    }

    @Test
    void shouldDeliverNothingAfterUnsubscribe() {
        subscriber.subscribe("a", 1).send(new FromDevice.Unsubscribe(99, List.of("a")));
        cluster.runUntil(() -> cluster.sum(MqttStatus::filters) == 0);
        publish(message("a", "value", 1));

        assertThat(subscriber.received).isEmpty();
    }

    @Test
    void shouldNotSendTheOldRetainedValueOfANameThatAnInwardRouteHasTaken() {
        publish(message("in/a", "stale", 1).setRetain(true));
        publish(message("b", "current", 1).setRetain(true));
        cluster.setRoutes(
                new Route("in/#", new UUID(0, 2), true, false, List.of()),
                TestCluster.ROUTES.list().get(0));

        subscriber.subscribe("#", 1);
        cluster.run(3000);

        assertThat(subscriber.payloads()).containsExactly("current");
    }

    private void publish(MqttMessage.Builder message) {
        publisher.publish(message);
        cluster.run(1000);
    }
}
