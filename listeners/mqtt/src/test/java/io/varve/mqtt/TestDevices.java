// SPDX-License-Identifier: Apache-2.0
package io.varve.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.broker.mqtt.device.DeviceLimits;
import io.varve.broker.mqtt.device.DeviceObserver;
import io.varve.broker.mqtt.device.DeviceRefusal;
import io.varve.broker.mqtt.device.Devices;
import io.varve.memory.StateMemory;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/** The broker's real admission of devices over {@link TestSessions}. Closing it checks that no socket, buffer or budget is left. */
final class TestDevices implements DeviceObserver, AutoCloseable {
    static final int BUDGET_BYTES = 8 << 20;
    static final ListenerPolicy OPEN = new ListenerPolicy("mqtt", false, false);

    final TestSessions sessions = new TestSessions();
    final Queue<DeviceObserver.Disconnect> disconnects = new ConcurrentLinkedQueue<>();
    final Queue<DeviceObserver.Drop> drops = new ConcurrentLinkedQueue<>();
    final Queue<String> limitsReached = new ConcurrentLinkedQueue<>();
    final AtomicInteger refusedSubscriptions = new AtomicInteger();
    final StateMemory memory = new StateMemory(1L << 30);
    final TestDataPlane data;
    Devices devices;
    ListenerPolicy policy = OPEN;
    InetAddress address = InetAddress.getLoopbackAddress();
    private final List<TestClient> clients = new ArrayList<>();
    private final AtomicInteger sockets = new AtomicInteger();

    TestDevices(Path directory) {
        TestDataPlane.Setup setup = new TestDataPlane.Setup();
        setup.partitions = 0;
        setup.produceBudgetBytes = BUDGET_BYTES;
        setup.readBudgetBytes = BUDGET_BYTES;
        data = new TestDataPlane(directory, setup);
        limit(DeviceLimits.DEFAULT);
    }

    void limit(DeviceLimits limits) {
        devices = new Devices(limits, memory, sessions, data.security.authentication, data.plane, data.image, this);
    }

    TestClient open() {
        TestClient client = new TestClient(this);
        clients.add(client);
        return client;
    }

    TestClient connect(String packet) {
        TestClient client = open().send(packet).awaitOutput();
        assertThat(Packets.reason(client.take())).isZero();
        return client;
    }

    /** The session that was opened last. */
    TestSessions.Session session() {
        return sessions.opened.getLast();
    }

    void runConnected() {
        clients.stream()
                .filter(client -> client.writes > 0)
                .forEach(client -> client.advance(client.reading ? 0 : 1_000));
    }

    void closeClients() {
        sessions.opened.forEach(session -> session.hold(false));
        for (TestClient client : clients) {
            client.core.abort(new DeviceRefusal(DeviceRefusal.SHUTTING_DOWN, "the test is over"));
            client.advance(2_000);
        }
        clients.clear();
        sessions.opened.clear();
    }

    @Override
    public void opened() {
        sockets.incrementAndGet();
    }

    @Override
    public void closed(DeviceObserver.Disconnect reason) {
        disconnects.add(reason);
        sockets.decrementAndGet();
    }

    @Override
    public void dropped(DeviceObserver.Drop reason) {
        drops.add(reason);
    }

    @Override
    public void limitReached(String client, DeviceRefusal refusal) {
        limitsReached.add(refusal.why());
    }

    @Override
    public void subscriptionsRefused(int count, String clientId, String why) {
        refusedSubscriptions.addAndGet(count);
    }

    @Override
    public void close() {
        closeClients();
        data.close();
        assertThat(sockets).as("open sockets").hasValue(0);
    }
}
