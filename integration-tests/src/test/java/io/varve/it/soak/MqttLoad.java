// SPDX-License-Identifier: Apache-2.0
package io.varve.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import com.hivemq.client.mqtt.mqtt5.lifecycle.Mqtt5ClientConnectedContext;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.varve.it.mqtt.Device;
import io.varve.it.soak.Ledger.Guarantee;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** Persistent sessions that keep changing nodes at QoS 1 and 2, and short-lived ones that use retained messages. */
final class MqttLoad {
    static final Duration SESSION_EXPIRY = Duration.ofMinutes(5);

    private static final Duration PERIOD = Duration.ofSeconds(4);
    private static final int RETAINED_TOPICS = 20;

    private final Workloads workloads;
    private final List<Integer> ports;

    /** The round that each topic retains. Confined to the thread of the short-lived sessions. */
    private final Map<String, Long> retained = new HashMap<>();

    /** @param ports the MQTT port of each node, beginning with the node that is never restarted */
    MqttLoad(Workloads workloads, List<Integer> ports) {
        this.workloads = workloads;
        this.ports = ports;
    }

    void start(int rate) throws Exception {
        stream(workloads.ledger("mqtt-qos1", Guarantee.AT_LEAST_ONCE, 100), MqttQos.AT_LEAST_ONCE, rate / 200.0);
        stream(workloads.ledger("mqtt-qos2", Guarantee.EXACTLY_ONCE, 100), MqttQos.EXACTLY_ONCE, rate / 200.0);
        workloads.every(Duration.ofSeconds(6), "new-sessions", (round, random) -> useSessionOnce(round));
    }

    private void stream(Ledger ledger, MqttQos qos, double perSecond) throws Exception {
        Mqtt5AsyncClient subscriber = connect(ledger.name() + "-subscriber");
        subscriber.publishes(MqttGlobalPublishFilter.ALL, message -> ledger.delivered(message.getPayloadAsBytes()));
        subscriber
                .subscribeWith()
                .topicFilter(ledger.name() + "/+")
                .qos(qos)
                .send()
                .get(2, TimeUnit.MINUTES);
        Mqtt5AsyncClient publisher = connect(ledger.name() + "-publisher");
        workloads.every(PERIOD, ledger.name(), (round, random) -> {
            List<CompletableFuture<Void>> sends = new ArrayList<>();
            for (long left = Workloads.due(perSecond, PERIOD, round); left > 0; left--) {
                byte[] value = ledger.next();
                Mqtt5Publish message = Mqtt5Publish.builder()
                        .topic(ledger.name() + "/" + random.nextInt(100))
                        .qos(qos)
                        .payload(value)
                        .build();
                sends.add(publisher.publish(message).thenAccept(result -> {
                    result.getError().ifPresent(failure -> {
                        throw new CompletionException(failure);
                    });
                    ledger.acknowledged(value);
                }));
            }
            sends.forEach(CompletableFuture::join);
            if (random.nextInt(5) == 0) {
                var unused = (random.nextBoolean() ? subscriber : publisher).disconnect();
            }
        });
    }

    /** Connects a client that resumes its session on the next node, two seconds after any disconnection. */
    private Mqtt5AsyncClient connect(String clientId) throws Exception {
        AtomicInteger moves = new AtomicInteger();
        AtomicBoolean hasSession = new AtomicBoolean();
        Mqtt5AsyncClient client = Device.at(ports.get(0), clientId)
                .addConnectedListener(context -> {
                    if (hasSession.getAndSet(true)
                            && !((Mqtt5ClientConnectedContext) context)
                                    .getConnAck()
                                    .isSessionPresent()) {
                        workloads.violation("the MQTT session of " + clientId + " was lost");
                    }
                })
                .addDisconnectedListener(context -> context.getReconnector()
                        .reconnect(true)
                        .delay(2, TimeUnit.SECONDS)
                        .transportConfig()
                        .serverPort(ports.get(moves.incrementAndGet() % ports.size()))
                        .applyTransportConfig())
                .buildAsync();
        client.connectWith()
                .cleanStart(false)
                .sessionExpiryInterval(SESSION_EXPIRY.toSeconds())
                .send()
                .get(2, TimeUnit.MINUTES);
        return client;
    }

    /** Checks and replaces a retained message, and leaves the session to expire. */
    private void useSessionOnce(long round) throws InterruptedException {
        String topic = "retained/" + round % RETAINED_TOPICS;
        // A node that loses contact closes its connections. Without a reconnect, a call would block for minutes.
        try (Device device =
                Device.connect(Device.at(ports.get(0), "once-" + round).automaticReconnectWithDefaultConfig())) {
            device.subscribe(topic);
            Long expected = retained.get(topic);
            if (expected != null) {
                String found = new String(device.receive().getPayloadAsBytes(), StandardCharsets.UTF_8);
                assertThat(Long.parseLong(found))
                        .as("the retained message of %s", topic)
                        .isGreaterThanOrEqualTo(expected);
            }
            device.publish(Device.message(topic, Long.toString(round)).retain(true));
            retained.put(topic, round);
        }
    }
}
