// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.device.ToDevice;
import io.varve.proto.v1.MqttMessage;
import io.varve.simulation.check.MqttChecks;
import io.varve.simulation.check.MqttConnection;
import io.varve.simulation.engine.Network;
import io.varve.simulation.engine.NodeProcess;
import io.varve.simulation.engine.SimRandom;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** An MQTT client that publishes, subscribes, loses its connections and reconnects to any node. It keeps its half of a session as the standard requires. */
public final class SimDevice {
    private static final long MILLI = 1_000_000L;
    private static final int SUBSCRIBE_ID = 65_535;
    private static final int UNACKNOWLEDGED_MAX = 64;

    /**
     * @param filters the subscriptions that the device keeps for the whole run. Without any, its sessions expire or are replaced, other devices may use its
     *     client id, and it forgets its state with each connection.
     * @param nodes the number of nodes
     */
    public record Setup(String clientId, List<String> filters, int nodes) {
        boolean isLasting() {
            return !filters.isEmpty();
        }
    }

    private final Setup setup;
    private final NodeProcess process;
    private final Network network;
    private final SimRandom random;
    private final SharedTopics phase;
    private final MqttChecks checks;
    private final DeviceChoices choices;
    private final Deque<String> wantedFilters;
    private final Map<Integer, MqttMessage.Builder> unacknowledged = new LinkedHashMap<>();
    private final Set<Integer> releasing = new LinkedHashSet<>();
    private final Set<Integer> unreleased = new HashSet<>();
    private final List<FromDevice> replies = new ArrayList<>();
    private final double dropRate;
    private final long replyNanosMax;
    private @Nullable DeviceSocket socket;
    private boolean isSubscribing;
    private long reconnectNanos;

    public SimDevice(
            Setup setup,
            NodeProcess process,
            Network network,
            SimRandom random,
            SharedTopics phase,
            MqttChecks checks) {
        this.setup = setup;
        this.process = process;
        this.network = network;
        this.random = random;
        this.phase = phase;
        this.checks = checks;
        this.choices = new DeviceChoices(setup, random);
        this.wantedFilters = new ArrayDeque<>(setup.filters());
        this.dropRate = random.logUniform(2, 25) / 100.0;
        this.replyNanosMax = random.logUniform(5 * MILLI, 1500 * MILLI);
    }

    public void start() {
        step();
    }

    /** Returns what the device still waits for at the end of a run, or null. */
    public @Nullable String waitsFor() {
        boolean isConnected = socket != null && socket.isOpen() && socket.isAccepted;
        if (!setup.isLasting()
                || (isConnected
                        && !isSubscribing
                        && wantedFilters.isEmpty()
                        && unacknowledged.isEmpty()
                        && releasing.isEmpty())) {
            return null;
        }
        return setup.clientId() + " waits for "
                + (isConnected
                        ? "a SUBACK, or answers to the packets " + unacknowledged.keySet() + " and " + releasing
                        : "a CONNACK");
    }

    private void step() {
        after(random.between(MILLI, 900 * MILLI), this::step);
        DeviceSocket open = socket;
        boolean isLeaving = phase.isStopped() && !setup.isLasting();
        if (open == null || !open.isOpen()) {
            if (!isLeaving && (phase.isCalm() || process.clock().nowNanos() >= reconnectNanos)) {
                connect();
            }
        } else if (isLeaving) {
            drop(open);
        } else {
            open.send(open.isAccepted ? nextPackets(open.connection) : List.of());
            if (!phase.isCalm() && random.chance(dropRate)) {
                after(random.logUniform(MILLI / 10, 50 * MILLI), () -> drop(open));
            }
        }
    }

    private void connect() {
        if (!setup.isLasting()) {
            unacknowledged.clear();
            releasing.clear();
            unreleased.clear();
        }
        replies.clear();
        isSubscribing = false;
        socket = new DeviceSocket(
                network,
                process.node(),
                1 + random.nextInt(setup.nodes()),
                checks.newConnection(choices.connect(), setup.isLasting()),
                checks,
                this::receive);
    }

    /** Ends the connection with DISCONNECT, without it, or with last packets that arrive after the next connection's. */
    private void drop(DeviceSocket open) {
        if (!open.isOpen()) {
            return;
        }
        int how = random.nextInt(3);
        if (how == 0) {
            open.send(List.of(new FromDevice.Close(true, -1, "the device sent DISCONNECT")));
        } else if (how == 1 && open.isAccepted && !phase.isCalm()) {
            network.hold(open.stream, true, random.logUniform(MILLI, 3000 * MILLI));
            open.send(nextPackets(open.connection));
        }
        open.abandon();
        open.stream.close();
        reconnectNanos = process.clock().nowNanos() + random.logUniform(100 * MILLI, 8000 * MILLI);
        if (!phase.isCalm() && random.nextBoolean()) {
            connect();
        }
    }

    private List<FromDevice> nextPackets(MqttConnection connection) {
        if (!isSubscribing && !wantedFilters.isEmpty()) {
            return List.of(subscribeToWanted(connection));
        }
        List<FromDevice> packets = new ArrayList<>();
        if (phase.isStopped()) {
            return packets;
        }
        if (!isSubscribing && random.chance(setup.isLasting() ? 0.1 : 0.3)) {
            isSubscribing = true;
            packets.add(
                    random.chance(0.6)
                            ? checks.subscribing(connection, SUBSCRIBE_ID, choices.subscription(choices.filter(), 0))
                            : new FromDevice.Unsubscribe(SUBSCRIBE_ID, List.of(choices.filter())));
        }
        // A burst exceeds the offsets that a session keeps. Most of it has QoS 1, which costs the fewest events.
        boolean isBurst = random.chance(0.012);
        for (int left = isBurst ? 60 : random.pick(List.of(0, 0, 0, 1, 3));
                left > 0 && unacknowledged.size() < UNACKNOWLEDGED_MAX;
                left--) {
            MqttMessage.Builder message = choices.message(isBurst && random.chance(0.8) ? 1 : random.nextInt(3));
            int packetId =
                    checks.newMessage(message.setTimestampMs(process.clock().wallMillis()));
            if (message.getQos() == 0) {
                packetId = 0;
            } else {
                if (setup.isLasting()) {
                    packetId = lowestFreePacketId();
                }
                unacknowledged.put(packetId, message);
            }
            packets.add(checks.publishing(connection, packetId, message));
        }
        return packets;
    }

    /** Reusing an id as early as possible exposes a stale intent of QoS 2. */
    private int lowestFreePacketId() {
        int id = 1;
        while (unacknowledged.containsKey(id) || releasing.contains(id)) {
            id++;
        }
        return id;
    }

    private FromDevice subscribeToWanted(MqttConnection connection) {
        isSubscribing = true;
        return checks.subscribing(
                connection,
                SUBSCRIBE_ID,
                choices.subscription(wantedFilters.element(), 1).setRetainHandling(0));
    }

    private void receive(List<ToDevice> packets) {
        DeviceSocket open = Objects.requireNonNull(socket);
        boolean isReplyScheduled = !replies.isEmpty();
        for (ToDevice packet : packets) {
            checks.arrived(open.connection, packet);
            receive(open, packet);
        }
        if (!isReplyScheduled && !replies.isEmpty()) {
            after(phase.isCalm() ? MILLI : random.logUniform(MILLI, replyNanosMax), () -> {
                if (open.isOpen()) {
                    open.send(List.copyOf(replies));
                    replies.clear();
                }
            });
        }
    }

    private void receive(DeviceSocket open, ToDevice packet) {
        if (packet instanceof ToDevice.Accepted) {
            open.isAccepted = true;
            List<FromDevice> first = new ArrayList<>();
            releasing.forEach(id -> first.add(new FromDevice.Release(id)));
            unacknowledged.forEach((id, message) -> first.add(checks.publishing(open.connection, id, message)));
            first.addAll(nextPackets(open.connection));
            open.send(first);
        } else if (packet instanceof ToDevice.Published published) {
            unacknowledged.remove(published.packetId());
            if (published.qos() == 2 && published.reason() == ReasonCodes.SUCCESS) {
                releasing.add(published.packetId());
                replies.add(new FromDevice.Release(published.packetId()));
            }
        } else if (packet instanceof ToDevice.Completed completed) {
            releasing.remove(completed.packetId());
        } else if (packet instanceof ToDevice.Subscribed subscribed) {
            isSubscribing = false;
            if (subscribed.reasons().get(0) < ReasonCodes.UNSPECIFIED_ERROR) {
                wantedFilters.poll();
            }
        } else if (packet instanceof ToDevice.Unsubscribed) {
            isSubscribing = false;
        } else if (packet instanceof ToDevice.Deliver deliver) {
            if (deliver.qos() < 2 || unreleased.add(deliver.packetId())) {
                checks.received(open.connection, deliver);
            }
            replies.add(
                    switch (deliver.qos()) {
                        case 0 -> new FromDevice.Written(deliver.bytes());
                        case 1 -> new FromDevice.Done(deliver.packetId());
                        default -> new FromDevice.Received(deliver.packetId());
                    });
        } else if (packet instanceof ToDevice.Release release) {
            unreleased.remove(release.packetId());
            replies.add(new FromDevice.Done(release.packetId()));
        } else if (packet instanceof ToDevice.Closed) {
            open.abandon();
            open.stream.close();
            reconnectNanos = process.clock().nowNanos() + random.logUniform(100 * MILLI, 5000 * MILLI);
        }
    }

    private void after(long nanos, Runnable event) {
        process.after(nanos, "device timer", null, event);
    }
}
