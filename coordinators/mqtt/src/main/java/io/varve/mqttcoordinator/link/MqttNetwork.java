// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.link;

import io.varve.proto.internal.v1.MqttFrame;

/** Carries frames to the cores of other nodes. */
public interface MqttNetwork {
    /**
     * Sends a frame without blocking. Several loops call it at once. The network may lose any frame, such as when its bounded
     * queue is full, and the cores recover. It must not duplicate frames, and it keeps the order of each loop's frames except across a reconnection.
     */
    void send(int nodeId, MqttFrame frame);

    /** Returns whether so much waits for this node that the cores must hold back the messages which they can send later (M11). */
    default boolean isCongested(int nodeId) {
        return false;
    }
}
