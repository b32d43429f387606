// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import static java.util.Objects.requireNonNull;

import io.varve.mqttcoordinator.link.MqttObserver;
import io.varve.mqttcoordinator.link.Responder;
import io.varve.proto.MqttFilters;
import io.varve.proto.coordinator.v1.LoggedMessage;
import io.varve.proto.internal.v1.LinkRequest;
import io.varve.proto.internal.v1.LinkResponse;
import io.varve.proto.internal.v1.ShareRequest;
import io.varve.proto.v1.MqttSubscription;
import java.util.List;
import java.util.function.Consumer;

/** Pulls the messages of shared subscriptions for this shard's connected clients. */
final class Memberships {
    private static final long RENEW_MILLIS = 4000;

    /** M11: a connection that has queued this much, over all of its groups, takes no further answers. */
    private static final int QUEUED_BYTES_MAX = 1 << 20;

    private final Shard shard;
    private long renewedMillis;

    Memberships(Shard shard) {
        this.shard = shard;
    }

    /** Makes the connection's memberships those of its session's subscriptions. */
    void follow(Attachment to) {
        if (to.isCurrent()) {
            to.memberships.keySet().retainAll(to.session.subscriptions.keySet());
            to.session.subscriptions.keySet().stream()
                    .filter(MqttFilters::isShared)
                    .limit(to.session.pages.shared)
                    .forEach(group -> to.memberships.putIfAbsent(group, new Membership()));
        }
    }

    void leaveAll(Attachment from) {
        from.memberships.keySet().forEach(group -> release(group, from.session.clientId));
        from.memberships.clear();
    }

    void release(String group, String member) {
        tell(group, member, ShareRequest.newBuilder().setKind(ShareRequest.Kind.KIND_RELEASE));
    }

    void done(Attachment from, String group, Ref ref) {
        tell(
                group,
                from.session.clientId,
                ShareRequest.newBuilder().setKind(ShareRequest.Kind.KIND_DONE).addPositions(ref.position()));
    }

    void verify(ShareRequest request, Responder responder) {
        Session session = shard.session(request.getMember());
        boolean member = session.subscriptions.containsKey(request.getGroup());
        shard.writer.commit(session, () -> {
            if (member
                    || shard.sessions
                            .getOrDefault(request.getMember(), session)
                            .subscriptions
                            .containsKey(request.getGroup())) {
                responder.ok();
            } else {
                responder.refuse("the session has no such subscription");
            }
        });
    }

    void pump(Attachment to) {
        to.memberships.forEach((group, membership) -> {
            MqttSubscription options =
                    requireNonNull(to.session.subscriptions.get(group)).options();
            while (!membership.queued.isEmpty()) {
                DeliverableMessage match =
                        new DeliverableMessage(membership.queued.element().getMessage(), List.of(options));
                if (!shard.deliveries.canSend(to, match.qos())) {
                    return;
                }
                Ref ref = Ref.of(membership.queued.remove().getPosition());
                if (!shard.deliveries.deliver(to, ref, match, false, group) && match.qos() > 0) {
                    done(to, group, ref);
                }
            }
        });
        to.memberships.forEach((group, membership) -> {
            if (!membership.pulling
                    && membership.queued.isEmpty()
                    && shard.deliveries.canSend(to, qosOf(to, group))
                    && hasRoom(to)) {
                pull(to, group, membership);
            }
        });
    }

    private void pull(Attachment to, String group, Membership membership) {
        int qos = qosOf(to, group);
        ShareRequest.Builder pull = listingHeld(to, group)
                .setKind(ShareRequest.Kind.KIND_PULL)
                .setQos(qos)
                .setMaxMessages(Math.max(1, shard.deliveries.freeSlots(to)));
        membership.pulling = true;
        membership.pulledQos = qos;
        call(group, to.session.clientId, pull, response -> {
            membership.pulling = false;
            if (hasRoom(to)) {
                membership.queued.addAll(response.getMessagesList());
            } else { // The next pull or renewal returns the leased ones.
                response.getMessagesList().stream()
                        .filter(one -> !isLeased(one, qos))
                        .forEach(one -> shard.cores.observer().dropped(MqttObserver.Drop.SLOW_SUBSCRIBER, 1));
            }
            shard.deliveries.wake(to.session);
        });
    }

    void tick() {
        if (shard.cores.steadyMillis() - renewedMillis >= RENEW_MILLIS) {
            renewedMillis = shard.cores.steadyMillis();
            shard.channels
                    .values()
                    .forEach(channel -> channel.attachments.values().forEach(this::renew));
        }
    }

    /** A busy client keeps the messages that it has been sent. Those that are only queued return to the group. */
    private void renew(Attachment to) {
        to.memberships.forEach((group, membership) -> {
            if (!membership.pulling) {
                membership.queued.removeIf(one -> isLeased(one, membership.pulledQos));
                tell(group, to.session.clientId, listingHeld(to, group).setKind(ShareRequest.Kind.KIND_RENEW));
                shard.deliveries.wake(to.session);
            }
        });
    }

    private static ShareRequest.Builder listingHeld(Attachment to, String group) {
        ShareRequest.Builder request = ShareRequest.newBuilder();
        to.session.inFlight.values().stream()
                .filter(one -> group.equals(one.share))
                .forEach(one -> request.addPositions(one.ref.position()));
        return request;
    }

    private static boolean hasRoom(Attachment to) {
        long bytes = 0;
        for (Membership membership : to.memberships.values()) {
            for (LoggedMessage one : membership.queued) {
                bytes += HeapSizes.of(one.getMessage());
            }
        }
        return bytes < QUEUED_BYTES_MAX;
    }

    private static boolean isLeased(LoggedMessage logged, int qos) {
        return Math.min(qos, logged.getMessage().getQos()) > 0;
    }

    private static int qosOf(Attachment to, String group) {
        return requireNonNull(to.session.subscriptions.get(group)).options().getQos();
    }

    void call(String group, String member, ShareRequest.Builder request, Consumer<LinkResponse> then) {
        shard.callShard(
                shard.cores.view().shardOf(group),
                LinkRequest.newBuilder().setShare(request.setGroup(group).setMember(member)),
                then);
    }

    private void tell(String group, String member, ShareRequest.Builder request) {
        shard.cores
                .calls()
                .tell(
                        shard.cores.view().shardOf(group),
                        LinkRequest.newBuilder()
                                .setShare(request.setGroup(group).setMember(member)));
    }
}
