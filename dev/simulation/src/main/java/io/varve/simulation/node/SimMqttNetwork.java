// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.mqttcoordinator.link.MqttNetwork;
import io.varve.proto.internal.v1.MqttFrame;
import io.varve.simulation.engine.NetStream;
import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.engine.StreamHandler;
import io.varve.simulation.engine.StreamKind;
import java.util.HashMap;
import java.util.Map;

/**
 * Carries the frames of one process over one stream per peer. While faults last, it also loses frames, and delays others on a stream that it then replaces,
 * at a rate that each seed draws.
 */
final class SimMqttNetwork implements MqttNetwork {
    /** The keep-alive, which the receiver sends back. */
    static final String PING = "ping";

    private static final long MILLI = 1_000_000L;
    private static final long PING_NANOS = 3_000 * MILLI;

    private final NodeWorld world;
    private final NodeServices node;
    private final SimRandom random;
    private final double faultRate;
    private final Map<Integer, Peer> peers = new HashMap<>();

    SimMqttNetwork(NodeWorld world, NodeServices node, SimRandom random) {
        this.world = world;
        this.node = node;
        this.random = random;
        this.faultRate = world.plan().isGraceful()
                ? 0
                : 1.0 / world.random().stream("frame loss").logUniform(30, 2000);
    }

    @Override
    public void send(int nodeId, MqttFrame frame) {
        if (!node.isAlive()) {
            return;
        }
        Peer peer = peers.get(nodeId);
        if (peer == null || !peer.keepAlive()) {
            peer = new Peer(nodeId);
            peers.put(nodeId, peer);
        }
        if (world.scheduler().now() >= world.plan().shape().calmNanos() || !random.chance(faultRate)) {
            peer.stream.send(frame);
        } else if (random.nextBoolean()) {
            node.events().mqtt().count("frames lost");
        } else {
            node.events().mqtt().count("frames delayed");
            world.network().hold(peer.stream, false, random.between(MILLI, RequestLimbo.DELAY_MAX_NANOS));
            peer.stream.send(frame);
            peer.stream.close();
        }
    }

    private final class Peer implements StreamHandler {
        final NetStream stream;
        private long pingNanos = world.scheduler().now();
        private boolean isAnswered;

        Peer(int nodeId) {
            stream = world.network().dial(node.nodeId(), nodeId, StreamKind.MQTT, PING, this);
        }

        /** Returns whether the stream is still usable. */
        boolean keepAlive() {
            if (world.scheduler().now() - pingNanos >= PING_NANOS) {
                if (isAnswered) {
                    stream.send(PING);
                } else {
                    stream.close();
                }
                isAnswered = false;
                pingNanos = world.scheduler().now();
            }
            return !stream.isClosed();
        }

        @Override
        public void onOpen() {
            isAnswered = true;
        }

        @Override
        public void onMessage(Object payload) {
            isAnswered = true;
        }

        @Override
        public void onClosed(Closed why) {}
    }
}
