// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.mqtt;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** The devices of dev/campaigns/mqtt-run and their traffic. Confined to the reactor's thread. */
final class Fleet {
    private static final int TICK_MILLIS = 20;
    private static final int DEVICES_PER_PUBLISH = 600; // in each tick
    private static final String BYSTANDERS = "disconnects by live nodes";

    /** One process of a node, from the exit of its predecessor to its own. */
    static final class NodeProcess {
        final int id;
        final InetSocketAddress address;
        boolean isStopping;

        NodeProcess(int id, InetSocketAddress address) {
            this.id = id;
            this.address = address;
        }
    }

    final Reactor reactor;
    final Random random = new Random(1);
    final Messages messages = new Messages();
    final List<Device> devices = new ArrayList<>();
    private final List<NodeProcess> nodes = new ArrayList<>();
    private final boolean isRolling;
    private final boolean isSabotaged;
    boolean hasStarted;
    boolean isActive;
    long acknowledged;
    private boolean isPaused;
    private int bystanders;

    Fleet(Reactor reactor, List<InetSocketAddress> servers, int size, boolean isRolling, boolean isSabotaged) {
        this.reactor = reactor;
        this.isRolling = isRolling;
        this.isSabotaged = isSabotaged;
        servers.forEach(address -> nodes.add(new NodeProcess(nodes.size() + 1, address)));
        while (devices.size() < size) {
            devices.add(new Device(this, devices.size()));
        }
        messages.count(BYSTANDERS, 0);
    }

    void connect() {
        for (int i = 0; i < devices.size(); i++) {
            reactor.after(i, devices.get(i)::connect);
        }
    }

    void start() {
        hasStarted = true;
        isActive = true;
        tick();
    }

    void pause() {
        isPaused = true;
        messages.count("pauses for replicas to catch up", 1);
    }

    void resume() {
        isPaused = false;
    }

    private void tick() {
        if (isActive) {
            for (int i = 0; !isPaused && i < publishesPerTick(); i++) {
                devices.get(random.nextInt(devices.size())).publish();
            }
            reactor.after(TICK_MILLIS, this::tick);
        }
    }

    private int publishesPerTick() {
        return Math.max(2, devices.size() / DEVICES_PER_PUBLISH);
    }

    int publishesPerSecond() {
        return publishesPerTick() * 1_000 / TICK_MILLIS;
    }

    long online() {
        return devices.stream().filter(Device::isOnline).count();
    }

    List<Device> busy() {
        return devices.stream().filter(device -> !device.isAtRest()).toList();
    }

    int anyGroup() {
        return random.nextInt(devices.size() / Messages.GROUP);
    }

    /** Like a real device, this one does not know which nodes are running. */
    NodeProcess nodeOtherThan(NodeProcess last) {
        int index = last == null ? random.nextInt(nodes.size()) : last.id + random.nextInt(nodes.size() - 1);
        return nodes.get(index % nodes.size());
    }

    void stopping(int id) {
        nodes.get(id - 1).isStopping = true;
    }

    void stopped(int id) {
        nodes.set(id - 1, new NodeProcess(id, nodes.get(id - 1).address));
    }

    /** A device lost its connection although its own node was running. */
    void bystanderDisconnected(String evidence) {
        bystanders++;
        messages.notice(BYSTANDERS, evidence);
        if (isRolling) {
            messages.violation("bystanders disconnected in a rolling restart", evidence);
        }
    }

    /** Whether a device shall now misbehave in a way that looks like a server's fault, to test the checks. */
    boolean sabotages() {
        return isSabotaged && isActive && random.nextInt(10) == 0;
    }

    String status() {
        return String.format(
                "%,d devices online, %,d publishes acknowledged, %,d %s",
                online(), acknowledged, bystanders, BYSTANDERS);
    }
}
