// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import static java.util.Objects.requireNonNull;

import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.proto.Uuids;
import io.varve.proto.coordinator.v1.StoredConnection;
import io.varve.proto.v1.DescribeMqttSessionResponse;
import io.varve.proto.v1.MqttBacklog;
import io.varve.proto.v1.MqttMessage;
import io.varve.proto.v1.MqttSessionListing;
import io.varve.proto.v1.MqttSessionState;
import io.varve.proto.v1.MqttSharedMember;
import io.varve.proto.v1.MqttWill;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Describes existing sessions for operators. */
final class SessionReports {
    /** A description lists the oldest subscriptions, up to this size. */
    private static final int DESCRIBED_BYTES_MAX = 1 << 20;

    private SessionReports() {}

    static MqttSessionListing listing(Session session) {
        StoredConnection stored = requireNonNull(session.connection);
        MqttSessionListing.Builder listing = MqttSessionListing.newBuilder()
                .setClientId(session.clientId)
                .setPrincipal(stored.getPrincipal())
                .setSubscriptionCount(session.subscriptions.size())
                .setInFlight(session.inFlight.size())
                .setPending(session.pending.size())
                .setMorePending(!session.scans.isEmpty())
                .setExpirySeconds(stored.getExpirySeconds());
        if (session.group != null) {
            listing.setState(MqttSessionState.MQTT_SESSION_STATE_SHARED)
                    .setInFlight((int) session.group.leased().count());
        } else if (stored.hasConnection()) {
            listing.setState(MqttSessionState.MQTT_SESSION_STATE_CONNECTED)
                    .setNodeId(stored.getConnection().getNodeId())
                    .setAddress(session.attachment == null ? "" : session.attachment.address);
        } else {
            listing.setState(MqttSessionState.MQTT_SESSION_STATE_OFFLINE)
                    .setDisconnectedAtMs(stored.getDisconnectedAtMs());
        }
        return listing.build();
    }

    static DescribeMqttSessionResponse description(Shard shard, Session session) {
        StoredConnection stored = requireNonNull(session.connection);
        Map<DataPartition, MqttBacklog> backlogs = new TreeMap<>();
        mergeBacklogs(shard, session, backlogs);
        DescribeMqttSessionResponse.Builder description = DescribeMqttSessionResponse.newBuilder()
                .setSession(listing(session))
                .setShard(shard.number)
                .setCoordinator(shard.cores.peers().nodeId())
                .addAllBacklogs(backlogs.values())
                .setDroppedMessages(session.qosZero.dropped())
                .setRefusedSubscriptions(session.refusedSubscriptions)
                .setSubscriptionLimit(session.subscriptionLimit)
                .setLastDisconnect(stored.getLastDisconnect())
                .setReceiveMaximum(session.attachment == null ? 0 : session.attachment.receiveMaximum);
        int bytes = 0;
        for (Session.Subscription one : session.subscriptions.values()) {
            bytes += one.options().getSerializedSize();
            if (bytes > DESCRIBED_BYTES_MAX) {
                break;
            }
            description.addSubscriptions(one.options());
        }
        if (stored.hasWill()) {
            MqttMessage will = stored.getWill();
            description.setWill(MqttWill.newBuilder()
                    .setTopic(will.getTopic())
                    .setQos(will.getQos())
                    .setRetain(will.getRetain())
                    .setPayloadBytes(will.getPayload().size())
                    .setDelaySeconds(stored.getWillDelaySeconds()));
        }
        if (session.group != null) {
            new TreeMap<>(session.group.members)
                    .forEach((clientId, member) -> description.addMembers(
                            MqttSharedMember.newBuilder().setClientId(clientId).setInFlight(member.leased.size())));
        }
        return description.build();
    }

    /** Puts the session into {@code oldest} for each routed partition in which it needs a lower offset than the entry there. */
    static void mergeBacklogs(Shard shard, Session session, Map<DataPartition, MqttBacklog> oldest) {
        Consumer<Ref> needs = ref -> {
            MqttBacklog before = oldest.get(ref.partition());
            if ((before == null || ref.offset() < before.getOldestOffset())
                    && shard.feeds.of(ref.partition()) != null) {
                oldest.put(
                        ref.partition(),
                        MqttBacklog.newBuilder()
                                .setTopicId(Uuids.toBytes(ref.partition().topicId()))
                                .setPartition(ref.partition().partition())
                                .setOldestOffset(ref.offset())
                                .setClientId(session.clientId)
                                .build());
            }
        };
        for (Session.InFlight one : session.inFlight.values()) {
            if (!one.received && !one.retained) { // A retained message may be of any age, and is no backlog.
                needs.accept(one.ref);
            }
        }
        if (session.group != null) {
            session.group.leased().forEach(needs);
        }
        session.pending.forEach(one -> needs.accept(one.ref()));
        session.scans.forEach((partition, offset) -> needs.accept(new Ref(partition, offset)));
    }
}
