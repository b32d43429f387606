// SPDX-License-Identifier: Apache-2.0
package io.varve.it.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.exceptions.ConnectionClosedException;
import com.hivemq.client.mqtt.mqtt5.Mqtt5BlockingClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import com.hivemq.client.mqtt.mqtt5.Mqtt5ClientBuilder;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5ConnAckException;
import com.hivemq.client.mqtt.mqtt5.message.connect.connack.Mqtt5ConnAckReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5PublishBuilder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** One MQTT 5.0 connection of HiveMQ's client, with a persistent session. It never reconnects. Confined to one thread. */
public final class Device implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofSeconds(90);

    private final Mqtt5BlockingClient client;
    private final Mqtt5BlockingClient.Mqtt5Publishes received;
    private final boolean sessionPresent;

    private Device(Mqtt5ClientBuilder builder) {
        client = builder.buildBlocking();
        received = client.publishes(MqttGlobalPublishFilter.ALL);
        sessionPresent = client.connectWith()
                .cleanStart(false)
                .sessionExpiryInterval(3_600)
                .send()
                .isSessionPresent();
    }

    public static Mqtt5ClientBuilder at(int port, String clientId) {
        return Mqtt5Client.builder().serverHost("127.0.0.1").serverPort(port).identifier(clientId);
    }

    /** Connects, and tries again while the session's shard has no coordinator. */
    public static Device connect(Mqtt5ClientBuilder builder) {
        return await().atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .ignoreExceptionsMatching(Device::isTemporary)
                .until(() -> new Device(builder), Objects::nonNull);
    }

    private static boolean isTemporary(Throwable failure) {
        if (failure instanceof ConnectionClosedException) {
            return true; // The coordinator changed during the CONNECT.
        }
        return failure instanceof Mqtt5ConnAckException refusal
                && List.of(Mqtt5ConnAckReasonCode.SERVER_UNAVAILABLE, Mqtt5ConnAckReasonCode.SERVER_BUSY)
                        .contains(refusal.getMqttMessage().getReasonCode());
    }

    /** Begins a message of QoS 2, so that a test may expect it exactly once. */
    public static Mqtt5PublishBuilder.Complete message(String topic, String payload) {
        return Mqtt5Publish.builder().topic(topic).qos(MqttQos.EXACTLY_ONCE).payload(payload.getBytes(UTF_8));
    }

    public static String text(Mqtt5Publish message) {
        return message.getTopic() + " " + new String(message.getPayloadAsBytes(), UTF_8);
    }

    public boolean sessionPresent() {
        return sessionPresent;
    }

    public boolean isConnected() {
        return client.getState().isConnected();
    }

    public void subscribe(String filter) {
        client.subscribeWith().topicFilter(filter).qos(MqttQos.EXACTLY_ONCE).send();
    }

    public void publish(String topic, String payload) {
        publish(message(topic, payload));
    }

    /** Returns when the node has acknowledged the message, and throws if it refuses. */
    public void publish(Mqtt5PublishBuilder.Complete message) {
        client.publish(message.build());
    }

    public Mqtt5Publish receive() throws InterruptedException {
        return received.receive(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .orElseThrow(() -> new AssertionError("no message arrived; the client is " + client.getState()));
    }

    /** Returns the {@link #text} of the next messages. */
    public List<String> receive(int count) throws InterruptedException {
        List<String> texts = new ArrayList<>();
        while (texts.size() < count) {
            texts.add(text(receive()));
        }
        return texts;
    }

    @Override
    public void close() {
        // The node may have closed the connection already.
        client.toAsync().disconnect().exceptionally(failure -> null).join();
        received.close();
    }
}
