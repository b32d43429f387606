// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import io.varve.proto.coordinator.v1.LoggedMessage;
import java.util.ArrayDeque;
import java.util.Deque;

/** What one connection holds of one shared subscription. */
final class Membership {
    /** The messages that wait for room in the client's window. */
    final Deque<LoggedMessage> queued = new ArrayDeque<>(1);

    boolean pulling;
    int pulledQos;
}
