// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import static java.util.Objects.requireNonNull;

import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.link.MqttLimits;
import io.varve.mqttcoordinator.link.TopicOrigins;
import io.varve.proto.coordinator.v1.ConnectionId;
import io.varve.proto.coordinator.v1.StoredConnection;
import io.varve.proto.internal.v1.AttachConnection;
import io.varve.proto.internal.v1.CloseConnection;
import io.varve.record.Sizes;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The life cycle of a shard's sessions: connect, takeover, loss and expiry. */
final class Connections {
    /** M12: a connection without a channel is lost after this time. */
    private static final long GRACE_MILLIS = 10_000;

    /** A client with a will up to this size can return to its session on a full node, such as one that has inherited shards. */
    private static final int RETURNING_WILL_BYTES = 1024;

    private static final String ANONYMOUS = "User:ANONYMOUS";

    private final Shard shard;
    private final Map<Session, Long> detached = new LinkedHashMap<>(); // in the order of their deadlines
    private final TreeSet<Session> byDeadline =
            new TreeSet<>(Comparator.<Session>comparingLong(session -> session.deadlineMillis)
                    .thenComparing(session -> session.clientId));

    private long tickedWallMillis = Long.MAX_VALUE;

    /** The value of {@link TopicOrigins#holders} on which the deadlines are based. */
    List<String> holders = List.of();

    Connections(Shard shard) {
        this.shard = shard;
    }

    void loaded(Session session, StoredConnection stored) {
        if (stored.hasConnection()) {
            detached.put(session, shard.cores.steadyMillis() + GRACE_MILLIS);
        }
        update(session, stored);
    }

    void attach(ShardChannel channel, long number, AttachConnection attach) {
        ConnectionId id = ConnectionId.newBuilder()
                .setNodeId(channel.origin.nodeId())
                .setIncarnation(channel.origin.incarnation())
                .setNumber(number)
                .build();
        Session session = shard.session(attach.getClientId());
        if (session.deadlineMillis <= shard.cores.wallMillis()) {
            onDeadline(session);
        }
        Attachment attachment = new Attachment(channel, number, session, attach);
        StoredConnection before = session.connection;
        if (attach.getRepeatedAttach()) {
            if (before == null || !before.getConnection().equals(id)) { // M3
                refuse(attachment, ReasonCodes.SUCCESS, "the session has another connection, or has lost this one");
                return;
            }
            unattach(session);
        } else if (before != null && !isOpenTo(before, attach.getPrincipal())) {
            refuse(attachment, ReasonCodes.NOT_AUTHORIZED, "the client id belongs to another user's session");
            return;
        } else {
            String limit = exceededLimit(attach, before == null);
            if (limit != null) {
                refuse(attachment, ReasonCodes.QUOTA_EXCEEDED, limit);
                return;
            }
            connect(session, id, attach);
        }
        detached.remove(session);
        session.attachment = attachment;
        channel.attachments.put(number, attachment);
        shard.writer.commit(
                session,
                () -> shard.wills.afterWillsOf(
                        session.clientId,
                        () -> { // M2
                            if (attachment.isCurrent()) {
                                attachment.accepted = true;
                                attachment.send(attachment
                                        .packet(0)
                                        .setAccepted(requireNonNull(session.connection)
                                                .getSessionPresent()));
                                shard.deliveries.resume(attachment);
                            }
                        }));
    }

    /** M11: returns why the node has no room for a new session or for its will, or null if it has. A new session is already counted. */
    private @Nullable String exceededLimit(AttachConnection attach, boolean isNew) {
        MqttLimits limits = shard.cores.limits();
        int willBytes = attach.hasWill() ? HeapSizes.of(attach.getWill()) : 0;
        if (!isNew && willBytes <= RETURNING_WILL_BYTES) {
            return null;
        }
        if (isNew && shard.host.nodeSum(NodeQuantity.SESSIONS) > limits.sessions()) {
            return "the coordinator has reached its limit of " + limits.sessions() + " sessions";
        }
        if (attach.hasWill() && shard.isFull(0)) {
            return "the coordinator's subscriptions and wills have reached mqtt.max.session.bytes, which is "
                    + Sizes.exact(limits.sessionBytes());
        }
        if (shard.admit(HeapSizes.ATTACHMENT_BYTES + willBytes)) {
            return null;
        }
        String subject = isNew ? "the session cannot be created" : "the will cannot be stored";
        return shard.cores
                .memory()
                .shards()
                .refusal(subject, "delete unused sessions")
                .getMessage();
    }

    /** An anonymous session is open to everyone, so that devices keep their sessions when security is turned on. */
    private static boolean isOpenTo(StoredConnection stored, String principal) {
        return !stored.getGroup()
                && (stored.getPrincipal().equals(principal)
                        || stored.getPrincipal().equals(ANONYMOUS));
    }

    private void refuse(Attachment attachment, int reason, String why) {
        shard.writer.commit(
                attachment.session,
                () -> attachment.send(attachment.packet(0).setClosed(why).setReason(reason)));
    }

    private void connect(Session session, ConnectionId id, AttachConnection attach) {
        String lastDisconnect = session.connection == null ? "" : session.connection.getLastDisconnect();
        if (session.connection != null && session.connection.hasConnection()) {
            lastDisconnect = "another connection took over the session";
            disconnect(session, ReasonCodes.SESSION_TAKEN_OVER, lastDisconnect);
        }
        if (session.connection != null && attach.getCleanStart()) {
            end(session);
        }
        StoredConnection before = session.connection;
        StoredConnection.Builder next = StoredConnection.newBuilder()
                .setPrincipal(attach.getPrincipal())
                .setConnection(id)
                .setExpirySeconds(attach.getExpirySeconds())
                .setSessionPresent(before != null)
                .setLastDisconnect(lastDisconnect);
        if (attach.hasWill()) {
            next.setWill(attach.getWill())
                    .setWillDelaySeconds(attach.getWillDelaySeconds())
                    .setWillId(shard.publishes.nextId());
        }
        update(session, next.build());
    }

    void close(Attachment attachment, CloseConnection close) {
        Session session = attachment.session;
        StoredConnection.Builder next = requireNonNull(session.connection).toBuilder();
        if (close.getNormal()) {
            next.clearWill();
        }
        session.connection =
                (close.hasExpirySeconds() ? next.setExpirySeconds(close.getExpirySeconds()) : next).build();
        unattach(session);
        attachment.abandoned = false; // A client may disconnect without waiting for its publishes.
        lose(session, close.getWhy());
        shard.writer.commit(session, () -> attachment.send(attachment.packet(0).setClosed("")));
    }

    /** Ends a connection from the server's side, unless it has ended already. */
    void drop(Attachment attachment, int reason, String why) {
        if (attachment.isCurrent()) {
            disconnect(attachment.session, reason, why);
        } else if (!attachment.abandoned) {
            attachment.abandoned = true;
            attachment.send(attachment.packet(0).setClosed(why).setReason(reason));
        }
    }

    void disconnect(Session session, int reason, String why) {
        Attachment old = session.attachment;
        if (old != null && !old.accepted && !old.repeated) { // A client that never got a CONNACK has no will.
            session.connection =
                    requireNonNull(session.connection).toBuilder().clearWill().build();
        }
        unattach(session);
        lose(session, why);
        if (old != null) {
            shard.writer.commit(
                    session, () -> old.send(old.packet(0).setClosed(why).setReason(reason)));
        }
    }

    /** The attachment's channel has ended, but its socket may be open. */
    void detach(Attachment attachment) {
        unattach(attachment.session);
        detached.put(attachment.session, shard.cores.steadyMillis() + GRACE_MILLIS);
    }

    private void unattach(Session session) {
        Attachment old = session.attachment;
        if (old != null) {
            session.attachment = null;
            old.abandoned = true;
            old.channel.attachments.remove(old.number);
            shard.deliveries.suspend(old);
        }
    }

    private void lose(Session session, String why) {
        detached.remove(session);
        update(
                session,
                requireNonNull(session.connection).toBuilder()
                        .clearConnection()
                        .setDisconnectedAtMs(shard.cores.wallMillis())
                        .setLastDisconnect(why)
                        .build());
        onDeadline(session);
    }

    /** Publishes the will and ends the session, each if it is due. */
    private void onDeadline(Session session) {
        StoredConnection stored = requireNonNull(session.connection);
        long offlineMillis = Math.max(0, shard.cores.wallMillis() - stored.getDisconnectedAtMs());
        if (lifeLeftMillis(stored) <= 0) {
            end(session);
        } else if (stored.hasWill() && !isHeld(stored) && offlineMillis >= stored.getWillDelaySeconds() * 1000) {
            shard.wills.publish(stored.getWillId(), stored.getWill());
            update(session, stored.toBuilder().clearWill().build());
        } else {
            update(session, stored);
        }
        shard.writer.commit(session, () -> {});
    }

    private long lifeLeftMillis(StoredConnection stored) {
        return stored.getExpirySeconds() * 1000 - shard.cores.ageMillis(stored.getDisconnectedAtMs()); // K7
    }

    /** After a gap, a session outlasts its deadline. It is checked again when it could have expired at double speed (K5). */
    private long deadlineMillis(StoredConnection stored) {
        long end = Math.max(
                stored.getDisconnectedAtMs() + stored.getExpirySeconds() * 1000,
                shard.cores.wallMillis() + Math.floorDiv(lifeLeftMillis(stored) + 1, 2));
        return stored.hasWill()
                ? Math.min(end, stored.getDisconnectedAtMs() + stored.getWillDelaySeconds() * 1000)
                : end;
    }

    /** Ends a session that has no connection. */
    void end(Session session) {
        StoredConnection stored = session.connection;
        if (stored != null && stored.hasWill()) {
            shard.wills.publish(stored.getWillId(), stored.getWill());
        }
        shard.subscriptions.removeAll(session);
        shard.backlogs.clear(session);
        shard.intents -= session.intents.size();
        session.intents.clear();
        session.group = null;
        update(session, null);
        shard.writer.commit(session, () -> {});
    }

    /** M15: returns whether the session waits for a promotion, here or in the cluster that copies it. */
    boolean isHeld(StoredConnection stored) {
        return holders.contains(stored.getCopiedBy());
    }

    void followHolders() {
        List<String> next = shard.cores.view().origins().holders();
        if (!next.equals(holders)) {
            holders = next;
            shard.sessions.values().forEach(session -> update(session, session.connection));
        }
    }

    void update(Session session, @Nullable StoredConnection wanted) {
        StoredConnection next = wanted;
        if (next != null && next.getConnectedAtSource() && !isHeld(next)) {
            next = next.toBuilder()
                    .clearConnectedAtSource()
                    .setDisconnectedAtMs(shard.cores.wallMillis())
                    .build();
            shard.writer.changed(session);
        }
        if (next != null && holders.contains(TopicOrigins.DEMOTED) && !next.getGroup() && !isHeld(next)) {
            next = next.toBuilder().setCopiedBy(TopicOrigins.DEMOTED).build();
            shard.writer.changed(session);
        }
        byDeadline.remove(session);
        session.connection = next;
        shard.recount(session);
        session.deadlineMillis = Long.MAX_VALUE;
        boolean waits = next != null && isHeld(next) && (next.hasWill() || next.getConnectedAtSource()); // M15
        if (next != null && !next.hasConnection() && !next.getGroup() && !waits) {
            session.deadlineMillis = deadlineMillis(next);
            byDeadline.add(session);
        }
    }

    /** Limits the delay of wills and expiry if the wall clock has stepped back, or is behind that of the previous coordinator. */
    private void correctFutureDisconnects() {
        long now = shard.cores.wallMillis();
        if (now < tickedWallMillis) {
            for (Session session : List.copyOf(byDeadline)) {
                StoredConnection stored = requireNonNull(session.connection);
                if (stored.getDisconnectedAtMs() > now) {
                    update(session, stored.toBuilder().setDisconnectedAtMs(now).build());
                    shard.writer.changed(session);
                } else if (session.deadlineMillis > deadlineMillis(stored)) {
                    update(session, stored);
                }
            }
        }
        tickedWallMillis = now;
    }

    void tick() {
        correctFutureDisconnects();
        while (!detached.isEmpty()) {
            Map.Entry<Session, Long> oldest = detached.entrySet().iterator().next();
            if (oldest.getValue() > shard.cores.steadyMillis()) {
                break;
            }
            lose(oldest.getKey(), "the node that had the socket stopped answering");
        }
        while (!byDeadline.isEmpty() && byDeadline.first().deadlineMillis <= shard.cores.wallMillis()) {
            onDeadline(byDeadline.first());
        }
    }
}
