// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.varve.proto.MqttFilters;
import io.varve.proto.coordinator.v1.CopiedSession;
import io.varve.proto.coordinator.v1.RetainedCursor;
import io.varve.proto.coordinator.v1.StoredConnection;
import io.varve.proto.coordinator.v1.StoredSubscription;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Converts between sessions and their copies (M14). All positions here have this cluster's topic ids. */
record SessionCopies(Shard shard) {
    private static final int PACKET_IDS = 65_535;

    CopiedSession describe(Session session) {
        StoredConnection stored = requireNonNull(session.connection);
        var copy = CopiedSession.newBuilder();
        var connection = stored.toBuilder().clearConnection().clearCopiedBy().clearSessionPresent();
        var delivery = SessionRecords.delivery(session).toBuilder().clearRetained();
        delivery.addAllRetained(session.retained.values()).setLastPacketId(session.lastPacketId);
        if (stored.hasConnection() || stored.getConnectedAtSource()) {
            connection.setConnectedAtSource(true).clearDisconnectedAtMs();
        }
        if (stored.hasConnection() || !shard.connections.isHeld(stored)) { // M15
            connection.clearWill().clearWillId().clearWillDelaySeconds();
        }
        if (stored.hasConnection() && !shard.connections.isHeld(stored)) {
            // Both sides go on using packet ids. An id that only one of them remembers would suppress a new message.
            delivery.clearIntents().setLastPacketId((session.lastPacketId + PACKET_IDS / 2) % PACKET_IDS);
        }
        Set<UUID> sources = new HashSet<>();
        for (Session.Subscription one : new TreeMap<>(session.subscriptions).values()) {
            if (one.page() != SubscriptionPages.NONE) {
                copy.addSubscriptions(SubscriptionPages.encode(one));
                sources.addAll(shard.cores.view().routes().sourcesOf(one.filter()));
            }
        }
        Offsets matched = new Offsets();
        for (Feed feed : shard.feeds.all()) {
            if (sources.contains(feed.partition.topicId())) {
                matched.set(feed.partition, Math.max(feed.position, session.marks.getOrDefault(feed.partition, 0L)));
            }
        }
        copy.addAllMembers(session.group == null ? List.of() : session.group.members.keySet());
        return copy.setConnection(connection)
                .setDelivery(delivery)
                .addAllMatched(matched.encode())
                .build();
    }

    /** Returns whether the session differs from a copy only by records that it has not matched. */
    boolean isEqual(Session session, CopiedSession copy, CopiedPositions toNames) {
        CopiedSession local = describe(session);
        Offsets here = Offsets.of(local.getMatchedList());
        Offsets there = Offsets.of(copy.getMatchedList());
        // A client's last packet id shows that it got records which the feed has yet to reach, but a group has none.
        return (session.group == null
                        || shard.feeds.all().stream()
                                .allMatch(feed -> here.get(feed.partition) >= there.get(feed.partition)))
                && toNames.convert(local.toBuilder().clearMatched().build())
                        .equals(toNames.convert(copy.toBuilder().clearMatched().build()));
    }

    /** Ends an offline session without its will. */
    void remove(Session session) {
        shard.connections.update(session, null);
        shard.connections.end(session);
    }

    /** Replaces an offline session. Returns the limit that refused the copy, or null. */
    @Nullable
    String put(Session session, CopiedSession copy, String link) {
        boolean isNew = session.connection == null;
        long addedBytes = copy.getSubscriptionsList().stream()
                        .mapToLong(
                                one -> HeapSizes.ofFilter(one.getSubscription().getFilter()))
                        .sum()
                - session.countedBytes;
        shard.writer.changed(session);
        if (isNew
                && shard.host.nodeSum(NodeQuantity.SESSIONS)
                        > shard.cores.limits().sessions()) {
            return "its node has reached mqtt.max.sessions, which is "
                    + shard.cores.limits().sessions();
        }
        if ((isNew || addedBytes > 0) && (shard.isFull(addedBytes) || !shard.admit(addedBytes))) {
            return "its node has reached mqtt.max.session.bytes or its state memory, which both follow VARVE_MEMORY";
        }
        remove(session);
        var connection = copy.getConnection().toBuilder().clearConnection().setCopiedBy(link);
        if (connection.getConnectedAtSource()) {
            connection.setDisconnectedAtMs(shard.cores.wallMillis());
        }
        if (connection.getGroup()) {
            session.group = new Group(copy.getMembersList());
            shard.groups.loaded(session, session.group);
        }
        if (!subscribe(session, copy)) {
            remove(session);
            return "its subscriptions exceed what one session can store";
        }
        shard.connections.update(session, (link.isEmpty() ? connection.clearWill() : connection).build());
        resume(session, copy);
        return null;
    }

    private boolean subscribe(Session session, CopiedSession copy) {
        for (StoredSubscription one : copy.getSubscriptionsList()) {
            Offsets starts = Offsets.of(one.getStartsList());
            session.pages.put(new Session.Subscription(one.getSubscription(), starts, SubscriptionPages.NONE));
        }
        shard.subscriptions.loaded(session);
        Map<String, RetainedCursor> cursors = new LinkedHashMap<>();
        for (RetainedCursor cursor : copy.getDelivery().getRetainedList()) {
            String filter = cursor.getFilter();
            int first = MqttFilters.hasWildcard(filter) ? 0 : shard.cores.view().shardOf(filter);
            cursors.put(filter, cursor.toBuilder().setShard(first).build());
        }
        cursors.keySet().retainAll(session.subscriptions.keySet());
        return session.pages.store(List.copyOf(session.subscriptions.keySet()), cursors);
    }

    private void resume(Session session, CopiedSession copy) {
        session.writtenDelivery =
                copy.getDelivery().toBuilder().clearRetained().build().toByteString();
        SessionRecords.restoreDelivery(session, new TreeMap<>());
        session.writtenDelivery = ByteString.copyFrom(new byte[1]); // No delivery equals this, so it is written.
        shard.intents += session.intents.size();
        shard.pendingOffsets += session.pending.size();
        Offsets matched = Offsets.of(copy.getMatchedList());
        for (Feed feed : shard.feeds.all()) {
            if (matched.has(feed.partition.topicId())) {
                long offset = matched.get(feed.partition);
                session.marks.put(feed.partition, offset);
                if (offset < feed.position && session.scans.putIfAbsent(feed.partition, offset) == null) { // M14
                    feed.replay.add(session, offset);
                }
            }
        }
    }
}
