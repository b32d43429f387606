// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.proto.internal.v1.AttachConnection;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** The history of one connection of a device. The device and its node pass it to {@link MqttChecks} with each event. */
public final class MqttConnection {
    final int number;
    final AttachConnection connect;
    final MqttInbox inbox;
    final Set<Integer> openPacketIds = new HashSet<>();
    final Deque<FromDevice.Publish> unanswered = new ArrayDeque<>();

    /** Its place among the connections that shards have committed; 0 if none has. */
    int order;

    long openedMillis;
    /** A lower bound of when the session lost it. */
    long lostMillis;

    /** The ends of the logs when it resumed a session. An earlier connection may have begun to deliver the records below them. */
    Map<PartitionTruth, Integer> resumedAt = Map.of();

    /** Whether it was opened before the cluster had recovered from a loss or a deletion. */
    boolean precedesRecovery;

    boolean isSessionPresent;
    boolean isAccepted;
    boolean isEndedByDevice;
    boolean hasSentDisconnect;
    boolean isDisconnectConfirmed;
    boolean isWillDue;
    boolean isEndedByCleanStart;

    MqttConnection(int number, AttachConnection connect, MqttInbox inbox) {
        this.number = number;
        this.connect = connect;
        this.inbox = inbox;
    }

    public AttachConnection connect() {
        return connect;
    }

    String clientId() {
        return connect.getClientId();
    }

    long willDelayMillis() {
        return 1000 * Math.min(connect.getWillDelaySeconds(), connect.getExpirySeconds());
    }

    @Override
    public String toString() {
        return "connection " + number + " of " + clientId();
    }
}
