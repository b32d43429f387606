// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.mqttcoordinator.device.DeviceConnection;
import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.mqttcoordinator.device.ToDevice;
import io.varve.proto.internal.v1.AttachConnection;
import io.varve.proto.v1.MqttMessage;
import io.varve.proto.v1.MqttSubscription;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A client that keeps its half of a session as the standard requires, in place of a listener and a socket. */
final class TestDevice {
    final AttachConnection.Builder connect;

    /** What the application has received: a QoS 2 message that is sent again is not listed again. */
    final List<ToDevice.Deliver> received = new ArrayList<>();

    final Map<Integer, MqttMessage> unacknowledged = new LinkedHashMap<>();
    int node = -1;
    boolean connected;
    boolean sessionPresent;
    int closeReason = -1;
    boolean acknowledges = true;
    /** The reason codes of refused publishes. */
    final List<Integer> refusals = new ArrayList<>();

    private final TestCluster cluster;
    private final Set<Integer> releasing = new LinkedHashSet<>();
    private final Set<Integer> unreleased = new HashSet<>();
    private DeviceConnection connection;
    private Object socket;
    private List<Integer> reasons;
    private int lastPacketId;

    TestDevice(TestCluster cluster, String clientId) {
        this.cluster = cluster;
        connect = AttachConnection.newBuilder()
                .setClientId(clientId)
                .setPrincipal("user")
                .setExpirySeconds(3600)
                .setReceiveMaximum(10);
        cluster.devices.add(this);
    }

    static MqttMessage.Builder message(String topic, String payload, int qos) {
        return MqttMessage.newBuilder()
                .setTopic(topic)
                .setPayload(ByteString.copyFromUtf8(payload))
                .setQos(qos);
    }

    TestDevice withWill(String payload, int delaySeconds) {
        connect.setWill(message("wills", payload, 1).setClientId(connect.getClientId()))
                .setWillDelaySeconds(delaySeconds);
        return this;
    }

    void open(int toNode) {
        Object opened = new Object();
        socketClosed();
        socket = opened;
        node = toNode;
        connection = cluster.nodes[node]
                .gateway()
                .open(
                        connect.build(),
                        events -> cluster.later(() -> {
                            if (socket == opened) {
                                events.forEach(this::receive);
                            }
                        }));
    }

    TestDevice connectTo(int toNode) {
        open(toNode);
        cluster.runUntil(() -> connected || node < 0);
        return this;
    }

    void close(boolean normal) {
        send(new FromDevice.Close(normal, -1, "the test closed it"));
        socketClosed();
    }

    void socketClosed() {
        socket = null;
        node = -1;
        connected = false;
    }

    static MqttSubscription.Builder options(String filter, int qos) {
        return MqttSubscription.newBuilder().setFilter(filter).setQos(qos);
    }

    TestDevice subscribe(String filter, int qos) {
        assertThat(subscribe(options(filter, qos))).isEqualTo(qos);
        return this;
    }

    /** Returns the reason code. */
    int subscribe(MqttSubscription.Builder options) {
        return request(new FromDevice.Subscribe(++lastPacketId, List.of(options.build())))
                .get(0);
    }

    /** Subscribes with one packet, and returns the reason codes. */
    List<Integer> subscribeAll(List<String> filters, int qos) {
        return request(new FromDevice.Subscribe(
                ++lastPacketId,
                filters.stream().map(filter -> options(filter, qos).build()).toList()));
    }

    void unsubscribe(List<String> filters) {
        request(new FromDevice.Unsubscribe(++lastPacketId, filters));
    }

    private List<Integer> request(FromDevice packet) {
        reasons = null;
        send(packet);
        cluster.runUntil(() -> reasons != null);
        return reasons;
    }

    void publish(MqttMessage.Builder message) {
        int id = message.getQos() == 0 ? 0 : ++lastPacketId;
        MqttMessage built = message.setClientId(connect.getClientId()).build();
        if (id != 0) {
            unacknowledged.put(id, built);
        }
        send(new FromDevice.Publish(id, built, 0, 0));
    }

    List<String> payloads() {
        return received.stream()
                .map(one -> one.message().getPayload().toStringUtf8())
                .toList();
    }

    void send(FromDevice packet) {
        if (socket != null) {
            connection.send(List.of(packet));
        }
    }

    private void receive(ToDevice event) {
        if (event instanceof ToDevice.Accepted accepted) {
            connected = true;
            sessionPresent = accepted.sessionPresent();
            releasing.forEach(id -> send(new FromDevice.Release(id)));
            unacknowledged.forEach((id, message) -> send(new FromDevice.Publish(id, message, 0, 0)));
        } else if (event instanceof ToDevice.Published published && published.qos() > 0) {

            assertThat(published.packetId())
                    .as("M1")
                    .isEqualTo(unacknowledged.keySet().iterator().next());
            unacknowledged.remove(published.packetId());
            if (published.reason() != 0) {
                refusals.add(published.reason());
            } else if (published.qos() == 2) {
                releasing.add(published.packetId());
                send(new FromDevice.Release(published.packetId()));
            }
        } else if (event instanceof ToDevice.Completed completed) {
            releasing.remove(completed.packetId());
        } else if (event instanceof ToDevice.Subscribed subscribed) {
            reasons = subscribed.reasons();
        } else if (event instanceof ToDevice.Unsubscribed unsubscribed) {
            reasons = unsubscribed.reasons();
        } else if (event instanceof ToDevice.Deliver deliver) {
            if (deliver.qos() < 2 || unreleased.add(deliver.packetId())) {
                received.add(deliver);
            }
            if (!acknowledges) {
                return;
            }
            send(
                    switch (deliver.qos()) {
                        case 0 -> new FromDevice.Written(deliver.bytes());
                        case 1 -> new FromDevice.Done(deliver.packetId());
                        default -> new FromDevice.Received(deliver.packetId());
                    });
        } else if (event instanceof ToDevice.Release release) {
            unreleased.remove(release.packetId());
            send(new FromDevice.Done(release.packetId()));
        } else if (event instanceof ToDevice.Closed closed) {
            closeReason = closed.reason();
            socketClosed();
        }
    }
}
