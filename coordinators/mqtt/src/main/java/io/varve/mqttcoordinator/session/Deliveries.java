// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import io.varve.proto.v1.MqttMessage;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Sends matches to connected clients, within their windows (M10), and handles their acknowledgements. */
final class Deliveries {
    private static final int WINDOW_MESSAGES = 1024;
    private static final int WINDOW_BYTES = 1 << 20;
    private static final int UNWRITTEN_BYTES_MAX = 256 << 10;
    private static final int PACKET_ID_MAX = 65_535;

    private final Shard shard;
    private final Set<Session> awake = new LinkedHashSet<>();

    /** The sessions that wait for the link to a node, by its id. */
    private final Map<Integer, Set<Session>> congested = new TreeMap<>();

    Deliveries(Shard shard) {
        this.shard = shard;
    }

    void wake(Session session) {
        awake.add(session);
    }

    /** Matches a record of a feed. */
    void offer(Ref ref, MqttMessage message) {
        boolean kept = false;
        for (Session session : shard.registrations.sessions.match(message.getTopic())) {
            DeliverableMessage match = new DeliverableMessage(message, session.matching(ref, message));
            Attachment to = session.attachment;
            boolean atMostOnce = match.qos() == 0;
            if (match.subscriptions().isEmpty()
                    || ref.offset() < session.marks.getOrDefault(ref.partition(), 0L)
                    || (atMostOnce && ref.offset() < session.liveOffset(ref.partition()))) { // M9
                continue;
            }
            if (to != null
                    && session.pending.isEmpty()
                    && !session.scans.containsKey(ref.partition())
                    && session.retained.isEmpty()
                    && canSend(to, match.qos())) {
                deliver(to, ref, match, false, null);
            } else {
                kept |= shard.backlogs.add(session, ref, atMostOnce) && (to != null || session.group != null);
                wake(session);
            }
            if (!atMostOnce) {
                session.marks.put(ref.partition(), ref.offset() + 1);
                shard.writer.changed(session);
            }
        }
        if (kept) {
            shard.host.payloads().put(ref, message);
        }
    }

    /** A session that is refused because of its link is woken when that has room. */
    boolean canSend(Attachment to, int qos) {
        if (!to.accepted || to.subscribing) {
            return false;
        }
        int relay = to.channel.origin.nodeId();
        if (shard.cores.peers().isCongested(relay)) { // M11
            congested.computeIfAbsent(relay, unused -> new LinkedHashSet<>()).add(to.session);
            return false;
        }
        if (qos == 0) { // It must not overtake a delivery that has its packet id.
            return to.unsent.isEmpty() && to.unwrittenBytes < UNWRITTEN_BYTES_MAX;
        }
        return freeSlots(to) > 0 && to.sentBytes < WINDOW_BYTES;
    }

    int freeSlots(Attachment to) {
        return Math.min(to.receiveMaximum, WINDOW_MESSAGES) - to.sent.size() - to.unsent.size();
    }

    /** Starts a delivery for which {@link #canSend} holds. Returns false if it is already over. */
    boolean deliver(Attachment to, Ref ref, DeliverableMessage match, boolean retained, @Nullable String share) {
        if (shard.dropIfExpired(match.message())) {
            return false;
        }
        if (match.qos() == 0) {
            to.unwrittenBytes += match.bytes();
            if (to.unwrittenBytes >= UNWRITTEN_BYTES_MAX) {
                to.session.qosZero.blocked(shard.cores.steadyMillis());
            }
            to.channel.deliver(to.packet(0), match.flags(0, retained), match.message());
            return false;
        }
        Session session = to.session;
        do { // M10
            session.lastPacketId = session.lastPacketId % PACKET_ID_MAX + 1;
        } while (session.inFlight.containsKey(session.lastPacketId)
                || session.cooling.contains(session.lastPacketId)
                || to.sent.containsKey(session.lastPacketId));
        Session.InFlight delivery = new Session.InFlight(ref, match.qos(), retained);
        delivery.share = share;
        session.inFlight.put(session.lastPacketId, delivery);
        to.unsent.add(session.lastPacketId);
        to.pinned.put(session.lastPacketId, match);
        to.sentBytes += match.bytes();
        shard.writer.changed(session);
        if (match.qos() == 2) {
            commitStep(session, delivery);
        }
        sendAssigned(to);
        return true;
    }

    /** M2: a step of QoS 2 is sent after its commit. */
    private void commitStep(Session session, Session.InFlight delivery) {
        delivery.committed = false;
        shard.writer.commit(session, () -> {
            delivery.committed = true;
            wake(session);
        });
    }

    private void sendAssigned(Attachment to) {
        while (!to.unsent.isEmpty()) {
            int id = to.unsent.element();
            Session.InFlight delivery = to.session.inFlight.get(id);
            if (delivery != null && !(delivery.committed && send(to, id, delivery))) {
                return;
            }
            to.unsent.remove();
        }
    }

    private boolean send(Attachment to, int id, Session.InFlight delivery) {
        if (to.sent.size() >= to.receiveMaximum) { // The client has reconnected with a smaller window.
            return false;
        }
        if (delivery.received) {
            to.sent.put(id, 0);
            to.send(to.packet(id).setRelease(true));
            return true;
        }
        DeliverableMessage match = to.pinned.remove(id);
        if (match == null) {
            MqttMessage message = shard.host.payloads().get(delivery.ref);
            if (message == null) {
                shard.backlogs.fetch(to.session, delivery.ref);
                return false;
            }
            match = new DeliverableMessage(
                    message,
                    delivery.retained
                            ? to.session.matchingRetained(message, delivery.qos)
                            : to.session.matching(delivery.ref, message));
            to.sentBytes += match.bytes();
        }
        to.sent.put(id, match.bytes());
        to.channel.deliver(
                to.packet(id),
                match.flags(delivery.qos, delivery.retained).setDuplicate(delivery.duplicate),
                match.message());
        delivery.duplicate = true;
        return true;
    }

    /** The socket has taken this many bytes of QoS 0. It stops counting as full each time that it has taken half of its window. */
    void written(Attachment from, long bytes) {
        from.unwrittenBytes = Math.max(0, from.unwrittenBytes - bytes);
        from.progressBytes += bytes;
        if (from.progressBytes >= UNWRITTEN_BYTES_MAX / 2) {
            from.progressBytes = 0;
            from.session.qosZero.unblocked();
        }
        wake(from.session);
    }

    void received(Attachment from, int packetId) {
        Session.InFlight delivery = from.session.inFlight.get(packetId);
        if (delivery != null && delivery.qos == 2) {
            delivery.received = true;
        }
        shard.writer.commit(from.session, () -> from.send(from.packet(packetId).setRelease(true))); // M2
    }

    void done(Attachment from, int packetId) {
        Integer bytes = from.sent.remove(packetId);
        if (bytes == null && from.pinned.containsKey(packetId)) {
            return; // It has never been sent.
        }
        from.sentBytes -= bytes == null ? 0 : bytes;
        Session.InFlight delivery = from.session.inFlight.remove(packetId);
        if (delivery != null && delivery.qos == 2) {
            from.session.cooling.add(packetId);
        }
        if (delivery != null && delivery.share != null) {
            shard.memberships.done(from, delivery.share, delivery.ref);
        }
        shard.writer.changed(from.session);
        wake(from.session);
    }

    /** Sends the open deliveries again, except those that this connection already has. */
    void resume(Attachment to) {
        shard.backlogs.skipQosZero(to.session);
        to.session.inFlight.keySet().stream()
                .filter(id -> !to.sent.containsKey(id))
                .forEach(to.unsent::add);
        shard.memberships.follow(to);
        wake(to.session);
    }

    void suspend(Attachment from) {
        shard.subscriptions.abort(from.session);
        shard.backlogs.removeIf(from.session, Session.Pending::atMostOnce);
        from.session.inFlight.values().removeIf(delivery -> delivery.share != null);
        shard.memberships.leaveAll(from);
    }

    void endTurn() {
        congested.entrySet().removeIf(link -> {
            boolean isFree = !shard.cores.peers().isCongested(link.getKey());
            if (isFree) {
                awake.addAll(link.getValue());
            }
            return isFree;
        });
        for (Session next = shard.backlogs.nextWaiting(); next != null; next = shard.backlogs.nextWaiting()) {
            pump(next);
        }
        while (!awake.isEmpty()) {
            List<Session> sessions = List.copyOf(awake);
            awake.clear();
            sessions.forEach(this::pump);
        }
    }

    private void pump(Session session) {
        Attachment to = session.attachment;
        if (session.group != null) {
            shard.groups.pump(session, session.group);
        }
        if (to == null || !to.accepted || to.subscribing) {
            return;
        }
        sendAssigned(to);
        shard.memberships.pump(to);
        if (!session.retained.isEmpty()) { // They go first, or an old value could follow a new one.
            shard.retained.ask(to);
            return;
        }
        while (!session.pending.isEmpty()
                && canSend(to, session.pending.element().atMostOnce() ? 0 : 1)) {
            Ref ref = session.pending.element().ref();
            MqttMessage message = shard.host.payloads().get(ref);
            if (message == null) {
                shard.backlogs.fetch(session, ref);
                return;
            }
            DeliverableMessage match = new DeliverableMessage(message, session.matching(ref, message));
            boolean isWanted = !match.subscriptions().isEmpty();
            if (isWanted && !canSend(to, match.qos())) {
                return;
            }
            shard.backlogs.take(session); // A delivery can drop the pending matches of a route that was removed.
            shard.writer.changed(session);
            if (isWanted) {
                deliver(to, ref, match, false, null);
            }
        }
        shard.backlogs.scan(session);
    }
}
