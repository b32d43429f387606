// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import io.varve.proto.internal.v1.AttachConnection;
import io.varve.proto.internal.v1.SessionPacket;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/** A connection on one channel. The same connection gets a new attachment on each new channel (M12). */
final class Attachment {
    /** The outcome of one publish; -1 while it is unknown. */
    static final class Outcome {
        int reason = -1;
    }

    final ShardChannel channel;
    final long number;
    final Session session;
    final String address;
    final int receiveMaximum;
    final boolean repeated;
    final boolean takesRefusals;
    final Deque<Outcome> outcomes = new ArrayDeque<>(1);

    /** The packet ids that the device has been given and has not finished, with the sizes of their messages. */
    final Map<Integer, Integer> sent = new HashMap<>(2);

    /** The packet ids that are assigned and have to be sent, in order. */
    final Deque<Integer> unsent = new ArrayDeque<>(1);

    /** The messages of those that are sent for the first time. */
    final Map<Integer, DeliverableMessage> pinned = new TreeMap<>();

    final Map<String, Membership> memberships = new TreeMap<>();
    long sentBytes;
    long unwrittenBytes; // of QoS 0
    long progressBytes; // of QoS 0 that were written since the socket last stopped counting as full
    boolean accepted;
    boolean subscribing;
    boolean askingRetained;

    /** The relay or the client repeats the publishes that are not appended yet, so they are skipped. */
    boolean abandoned;

    Attachment(ShardChannel channel, long number, Session session, AttachConnection attach) {
        this.channel = channel;
        this.number = number;
        this.session = session;
        this.repeated = attach.getRepeatedAttach();
        this.takesRefusals = attach.getTakesRefusals();
        this.address = attach.getAddress();
        this.receiveMaximum = Math.max(1, attach.getReceiveMaximum());
        attach.getOpenPacketIdsList().forEach(id -> sent.put(id, 0));
    }

    /** M3: only the session's current attachment changes it. */
    boolean isCurrent() {
        return session.attachment == this;
    }

    SessionPacket.Builder packet(int packetId) {
        return SessionPacket.newBuilder().setConnection(number).setPacketId(packetId);
    }

    void send(SessionPacket.Builder packet) {
        channel.send(packet);
    }

    /** M1: reports the outcomes that are known, in the order of the publishes. */
    void reportOutcomes() {
        while (!outcomes.isEmpty() && outcomes.element().reason >= 0) {
            int reason = outcomes.element().reason;
            int count = 0;
            for (; !outcomes.isEmpty() && outcomes.element().reason == reason; count++) {
                outcomes.remove();
            }
            send(packet(0).setSettled(count).setReason(reason));
        }
    }
}
