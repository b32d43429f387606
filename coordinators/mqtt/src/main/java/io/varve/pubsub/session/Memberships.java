// SPDX-License-Identifier: Apache-2.0
package io.varve.pubsub.session;

import static java.util.Objects.requireNonNull;

import io.varve.proto.MqttFilters;
import io.varve.proto.internal.v1.LinkRequest;
import io.varve.proto.internal.v1.LinkResponse;
import io.varve.proto.internal.v1.ShareRequest;
import io.varve.proto.v1.MqttSubscription;
import io.varve.pubsub.link.Responder;
import java.util.List;
import java.util.function.Consumer;

/** Pulls the messages of shared subscriptions for this shard's connected clients. */
final class Memberships {
    private final Shard shard;

    Memberships(Shard shard) {
        this.shard = shard;
    }

    /** Makes the connection's memberships those of its session's subscriptions. */
    void follow(Attachment to) {
        if (to.isCurrent()) {
            to.memberships.keySet().retainAll(to.session.subscriptions.keySet());
            to.session.subscriptions.keySet().stream()
                    .filter(MqttFilters::isShared)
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
            if (!membership.pulling) {
                pull(to, group, membership, options.getQos());
            }
        });
    }

    private void pull(Attachment to, String group, Membership membership, int qos) {
        ShareRequest.Builder pull =
                ShareRequest.newBuilder().setKind(ShareRequest.Kind.KIND_PULL).setQos(qos);
        to.session.inFlight.values().stream()
                .filter(one -> group.equals(one.share))
                .forEach(one -> pull.addPositions(one.ref.position()));
        membership.pulling = true;
        call(group, to.session.clientId, pull, response -> {
            membership.pulling = false;
            membership.queued.addAll(response.getMessagesList());
            shard.deliveries.wake(to.session);
        });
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
