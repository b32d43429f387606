// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.link;

import static java.util.Objects.requireNonNull;

import io.varve.proto.internal.v1.LinkMessage;
import io.varve.proto.internal.v1.MqttFrame;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/** Collects the messages of one turn into frames. Those for this node go through the loop, and are never serialized. <i>Confined to the loop.</i> */
public final class Peers {
    /** A frame or a channel's batch is sent when it has reached this size. */
    public static final int FRAME_BYTES = 512 << 10;

    private final int nodeId;
    private final long incarnation;
    private final MqttNetwork network;
    private final Map<Integer, MqttFrame.Builder> frames = new TreeMap<>();
    private final Map<Integer, Integer> frameBytes = new HashMap<>();

    /** @param network also carries the frames for this node */
    public Peers(int nodeId, long incarnation, MqttNetwork network) {
        this.nodeId = nodeId;
        this.incarnation = incarnation;
        this.network = network;
    }

    public int nodeId() {
        return nodeId;
    }

    public long incarnation() {
        return incarnation;
    }

    public boolean isCongested(int to) {
        return to != nodeId && network.isCongested(to);
    }

    public void send(int to, LinkMessage.Builder builder) {
        if (to < 0) {
            return;
        }
        LinkMessage message = builder.build();
        frames.computeIfAbsent(
                        to, unused -> MqttFrame.newBuilder().setNodeId(nodeId).setIncarnation(incarnation))
                .addMessages(message);
        if (to != nodeId && frameBytes.merge(to, message.getSerializedSize(), Integer::sum) >= FRAME_BYTES) {
            frameBytes.remove(to);
            network.send(to, requireNonNull(frames.remove(to)).build());
        }
    }

    public void flush() {
        frames.forEach((to, frame) -> network.send(to, frame.build()));
        frames.clear();
        frameBytes.clear();
    }
}
