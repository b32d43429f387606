// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.coordinator.core.Entry;
import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.proto.coordinator.v1.LogPosition;
import io.varve.proto.coordinator.v1.MqttRecord;
import io.varve.proto.coordinator.v1.MqttRecordKey;
import io.varve.proto.coordinator.v1.StoredConnection;
import io.varve.proto.coordinator.v1.StoredDelivery;
import io.varve.proto.coordinator.v1.StoredInFlight;
import io.varve.proto.coordinator.v1.SubscriptionPageKey;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Converts between a shard's state and the records of {@code __mqtt_state}. */
final class SessionRecords {
    /** The format version of a page above 0. All other records keep version 1, which every release reads. */
    private static final int PAGE_VERSION = 2;

    /** Changed pages up to this size are written atomically with the session's other records. */
    private static final int ATOMIC_PAGE_BYTES = 128 << 10;

    /** A session stores this many pending matches, and then positions to scan from. */
    static final int STORED_PENDING_MAX = 32;

    @SuppressWarnings("ArrayRecordComponent")
    private record Stored(byte[] key, byte @Nullable [] value) implements Entry {}

    private SessionRecords() {}

    static Entry entry(MqttRecordKey.Builder key, MqttRecord.@Nullable Builder value) {
        return new Stored(
                key.build().toByteArray(),
                value == null
                        ? null
                        : value.setVersion(key.hasSubscriptionPage() ? PAGE_VERSION : 1)
                                .build()
                                .toByteArray());
    }

    static void load(Shard shard, ByteBuffer keyBytes, @Nullable ByteBuffer valueBytes)
            throws InvalidProtocolBufferException {
        MqttRecordKey key = MqttRecordKey.parseFrom(keyBytes);
        MqttRecord value = valueBytes == null ? MqttRecord.getDefaultInstance() : MqttRecord.parseFrom(valueBytes);
        if (value.getVersion() > PAGE_VERSION) {
            throw new IllegalStateException("the record has format version " + value.getVersion()
                    + ", and this node reads up to version " + PAGE_VERSION);
        }
        switch (key.getKeyCase()) {
            case CONNECTION -> {
                Session session = shard.session(key.getConnection());
                session.connection = value.hasConnection() ? value.getConnection() : null;
                session.writtenConnection = session.connection;
                if (session.connection == null) { // The other tombstones precede this one.
                    shard.sessions.remove(session.clientId);
                }
            }
            case SUBSCRIPTIONS -> loadSubscriptions(shard.session(key.getSubscriptions()), value);
            case SUBSCRIPTION_PAGE ->
                shard.session(key.getSubscriptionPage().getClientId())
                        .pages
                        .load(
                                key.getSubscriptionPage().getPage(),
                                value.hasSubscriptions() ? value.getSubscriptions() : null);
            case DELIVERY -> {
                Session session = shard.session(key.getDelivery());
                session.writtenDelivery = value.getDelivery().toByteString();
                session.deliveryWritten = value.hasDelivery();
            }
            case WILL -> shard.wills.load(key.getWill(), value.hasWill() ? value.getWill() : null);
            case RETAINED -> shard.retained.load(key.getRetained(), value.hasRetained() ? value.getRetained() : null);
            case POSITIONS -> shard.writer.loadPositions(value.getPositions());
            case KEY_NOT_SET -> throw new IllegalStateException("the record's key is of an unknown kind");
        }
    }

    private static void loadSubscriptions(Session session, MqttRecord value) {
        session.pages.load(0, value.hasSubscriptions() ? value.getSubscriptions() : null);
        session.group =
                session.subscriptions.isEmpty() || value.getSubscriptions().getMembersCount() == 0
                        ? null
                        : new Group(value.getSubscriptions().getMembersList());
    }

    /** Rebuilds a loaded session's deliveries from its last record. All sessions share the objects in {@code partitions}. */
    static void restoreDelivery(Session session, Map<DataPartition, DataPartition> partitions) {
        StoredDelivery stored;
        try {
            stored = StoredDelivery.parseFrom(session.writtenDelivery);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("a loaded session's deliveries cannot be parsed", e);
        }
        Function<LogPosition, DataPartition> partitionOf =
                at -> partitions.computeIfAbsent(DataPartition.of(at), first -> first);
        Function<LogPosition, Ref> refOf = at -> new Ref(partitionOf.apply(at), at.getOffset());
        for (StoredInFlight one : stored.getInFlightList()) {
            Session.InFlight delivery =
                    new Session.InFlight(refOf.apply(one.getPosition()), one.getQos(), one.getRetained());
            delivery.received = one.getReceived();
            delivery.duplicate = true;
            session.inFlight.put(one.getPacketId(), delivery);
        }
        stored.getPendingList().forEach(at -> session.pending.add(new Session.Pending(refOf.apply(at), false)));
        stored.getScansList().forEach(at -> session.scans.put(partitionOf.apply(at), at.getOffset()));
        stored.getMarksList().forEach(at -> session.marks.put(partitionOf.apply(at), at.getOffset()));
        stored.getIntentsList().forEach(intent -> session.intents.put(intent.getPacketId(), Intent.of(intent)));
        stored.getRetainedList().forEach(cursor -> session.retained.put(cursor.getFilter(), cursor));
        session.lastPacketId = stored.getLastPacketId();
        session.writtenDelivery =
                stored.toBuilder().clearMarks().clearLastPacketId().build().toByteString();
    }

    /**
     * Adds the records of the session's parts that have changed.
     *
     * @param entries receives those that must be written atomically
     * @param later receives the pages that do not fit among them. Their SUBSCRIBE or UNSUBSCRIBE is repeated if they are lost.
     */
    static void addChanges(Session session, Offsets storedPositions, List<Entry> entries, List<Entry> later) {
        String id = session.clientId;
        StoredConnection connection = session.connection;
        addPages(session, entries, later);

        session.marks.entrySet().removeIf(mark -> mark.getValue() <= storedPositions.get(mark.getKey()));
        StoredDelivery delivery = delivery(session);
        ByteString serialized = delivery.toByteString();
        if (connection == null ? session.deliveryWritten : !serialized.equals(session.writtenDelivery)) {
            session.writtenDelivery = serialized;
            session.deliveryWritten = connection != null;
            StoredDelivery.Builder whole = delivery.toBuilder().setLastPacketId(session.lastPacketId);
            session.marks.forEach((partition, offset) -> whole.addMarks(partition.at(offset)));
            entries.add(entry(
                    MqttRecordKey.newBuilder().setDelivery(id),
                    connection == null ? null : MqttRecord.newBuilder().setDelivery(whole)));
        }

        if (!Objects.equals(connection, session.writtenConnection)) {
            session.writtenConnection = connection;
            entries.add(entry(
                    MqttRecordKey.newBuilder().setConnection(id),
                    connection == null ? null : MqttRecord.newBuilder().setConnection(connection)));
        }
    }

    private static void addPages(Session session, List<Entry> entries, List<Entry> later) {
        long[] bytes = {0};
        session.pages.takeChanges((number, page) -> {
            MqttRecordKey.Builder key = number == 0
                    ? MqttRecordKey.newBuilder().setSubscriptions(session.clientId)
                    : MqttRecordKey.newBuilder()
                            .setSubscriptionPage(SubscriptionPageKey.newBuilder()
                                    .setClientId(session.clientId)
                                    .setPage(number));
            Entry entry =
                    entry(key, page == null ? null : MqttRecord.newBuilder().setSubscriptions(page));
            bytes[0] += ShardWriter.sizeOf(entry);
            // A session ends with all its pages at once.
            (number == 0 || bytes[0] <= ATOMIC_PAGE_BYTES || session.subscriptions.isEmpty() ? entries : later)
                    .add(entry);
        });
    }

    /** Leaves out the marks and the last packet id, whose changes alone need no write. */
    static StoredDelivery delivery(Session session) {
        StoredDelivery.Builder stored = StoredDelivery.newBuilder().addAllRetained(session.pages.firstCursors());
        session.inFlight.forEach((packetId, one) -> {
            if (one.share == null) {
                stored.addInFlight(StoredInFlight.newBuilder()
                        .setPacketId(packetId)
                        .setPosition(one.ref.position())
                        .setQos(one.qos)
                        .setReceived(one.received)
                        .setRetained(one.retained));
            }
        });
        Map<DataPartition, Long> scans = new TreeMap<>(session.scans);
        Stream<Ref> leased = session.group == null ? Stream.of() : session.group.leased();
        Stream.concat(
                        leased,
                        session.pending.stream()
                                .filter(one -> !one.atMostOnce())
                                .map(Session.Pending::ref))
                .forEachOrdered(ref -> {
                    if (stored.getPendingCount() < STORED_PENDING_MAX) {
                        stored.addPending(ref.position());
                    } else {
                        scans.merge(ref.partition(), ref.offset(), Math::min);
                    }
                });
        scans.forEach((partition, offset) -> stored.addScans(partition.at(offset)));
        session.intents.forEach((packetId, intent) -> {
            if (intent.from != null) {
                stored.addIntents(intent.encode(packetId));
            }
        });
        return stored.build();
    }
}
