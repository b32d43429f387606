// SPDX-License-Identifier: Apache-2.0
package io.varve.mqtt;

import io.varve.broker.mqtt.device.DeviceSessions;
import io.varve.mqttcoordinator.device.DeviceConnection;
import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.mqttcoordinator.device.ToDevice;
import io.varve.mqttcoordinator.route.Route;
import io.varve.mqttcoordinator.route.Routes;
import io.varve.proto.internal.v1.AttachConnection;
import io.varve.proto.v1.MqttSubscription;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Consumer;

/** Stands in for the cores: it records what connections send, and grants every request. <i>Thread-safe.</i> */
final class TestSessions implements DeviceSessions {
    final Deque<Session> opened = new ConcurrentLinkedDeque<>();
    volatile CompletableFuture<Void> ready = CompletableFuture.completedFuture(null);
    volatile boolean accepting = true;
    volatile int packetBytes = Integer.MAX_VALUE;
    volatile Routes routes = route("#");

    static Routes route(String filter) {
        return new Routes(1, List.of(new Route(filter, new UUID(0, 1), true, true, List.of())));
    }

    @Override
    public CompletableFuture<Void> ready() {
        return ready;
    }

    @Override
    public int packetBytes() {
        return packetBytes;
    }

    @Override
    public Routes routes() {
        return routes;
    }

    @Override
    public DeviceConnection open(AttachConnection connect, Consumer<List<ToDevice>> device) {
        Session session = new Session(connect, device);
        opened.add(session);
        if (accepting) {
            session.emit(new ToDevice.Accepted(!connect.getCleanStart()));
        }
        return session;
    }

    static final class Session implements DeviceConnection {
        final AttachConnection connect;
        private final Consumer<List<ToDevice>> device;
        private final List<FromDevice> received = new ArrayList<>();
        private int answered;
        private boolean holding;
        private boolean closed;

        Session(AttachConnection connect, Consumer<List<ToDevice>> device) {
            this.connect = connect;
            this.device = device;
        }

        synchronized <T> List<T> received(Class<T> type) {
            return received.stream().filter(type::isInstance).map(type::cast).toList();
        }

        /** Withholds the answers, or sends them. */
        synchronized void hold(boolean hold) {
            holding = hold;
            send(List.of());
        }

        synchronized void emit(ToDevice... events) {
            if (!closed) {
                closed = events[events.length - 1] instanceof ToDevice.Closed;
                device.accept(List.of(events));
            }
        }

        @Override
        public synchronized void send(List<FromDevice> packets) {
            received.addAll(packets);
            while (!holding && answered < received.size()) {
                answer(received.get(answered++));
            }
        }

        private void answer(FromDevice packet) {
            if (packet instanceof FromDevice.Publish one) {
                emit(new ToDevice.Published(one.packetId(), one.message().getQos(), one.refusal(), one.bytes()));
            } else if (packet instanceof FromDevice.Subscribe one) {
                emit(new ToDevice.Subscribed(
                        one.packetId(),
                        one.subscriptions().stream()
                                .map(MqttSubscription::getQos)
                                .toList()));
            } else if (packet instanceof FromDevice.Unsubscribe one) {
                emit(new ToDevice.Unsubscribed(
                        one.packetId(), Collections.nCopies(one.filters().size(), 0)));
            } else if (packet instanceof FromDevice.Release one) {
                emit(new ToDevice.Completed(one.packetId(), 0));
            } else if (packet instanceof FromDevice.Received one) {
                emit(new ToDevice.Release(one.packetId()));
            } else if (packet instanceof FromDevice.Close) {
                emit(new ToDevice.Closed(0, ""));
            }
        }
    }
}
