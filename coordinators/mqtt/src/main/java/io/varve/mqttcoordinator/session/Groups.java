// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import static java.util.Objects.requireNonNull;

import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.link.Calls;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.mqttcoordinator.link.Responder;
import io.varve.proto.coordinator.v1.LoggedMessage;
import io.varve.proto.coordinator.v1.StoredConnection;
import io.varve.proto.internal.v1.LinkRequest;
import io.varve.proto.internal.v1.LinkResponse;
import io.varve.proto.internal.v1.ShareRequest;
import io.varve.proto.v1.MqttMessage;
import io.varve.proto.v1.MqttSubscription;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Coordinates the shared subscriptions whose filters belong to this shard. A group is a session without a connection, whose members pull its matches. */
final class Groups {
    private static final int MEMBERS_MAX = 1000;

    /** A member's window normally ends its leases earlier. */
    private static final int LEASED_MAX = 1024;

    private static final int RESPONSE_BYTES = 256 << 10;
    private static final long LEASE_MILLIS = 15_000;
    private static final long VERIFY_MILLIS = 60_000;
    private static final long VERIFY_RETRY_MILLIS = 2_000;

    private final Shard shard;
    private final Set<Session> groups = new LinkedHashSet<>();

    Groups(Shard shard) {
        this.shard = shard;
    }

    void loaded(Session session, Group group) {
        groups.add(session);
        shard.feeds.findEnds(List.copyOf(shard.feeds.all()), group.liveFrom, () -> {});
    }

    void handle(ShareRequest request, Responder responder) {
        Session session = shard.sessions.get(request.getGroup());
        Group group = session == null ? null : session.group;
        Group.Member member = group == null ? null : group.members.get(request.getMember());
        boolean pull = request.getKind() == ShareRequest.Kind.KIND_PULL;
        MqttView view = shard.cores.view();
        if (pull && !view.isLedBy(view.shardOf(request.getMember()), responder.origin())) { // M13
            responder.retry("the nodes' metadata differs");
        } else if (request.getKind() == ShareRequest.Kind.KIND_JOIN || (pull && member == null)) {
            join(request, responder);
        } else if (session != null && group != null && member != null) {
            Set<Ref> refs = request.getPositionsList().stream()
                    .map(Ref::of)
                    .collect(Collectors.toCollection(LinkedHashSet::new));
            if (request.getKind() == ShareRequest.Kind.KIND_DONE) {
                refs.forEach(member.leased::remove);
            } else if (request.getKind() == ShareRequest.Kind.KIND_RENEW) {
                takeBack(session, group, member, refs);
                member.heardMillis = shard.cores.steadyMillis();
            } else {
                takeBack(session, group, member, refs);
                member.verifyMillis = shard.cores.steadyMillis() + (pull ? VERIFY_MILLIS : 0);
            }
            if (pull) {
                member.pull = responder;
                member.qos = request.getQos();
                member.freeSlots = request.getMaxMessages();
                member.heardMillis = shard.cores.steadyMillis();
                group.waiting.add(member);
            }
            shard.writer.changed(session);
            shard.deliveries.wake(session);
        }
    }

    private void join(ShareRequest request, Responder responder) {
        Session session = shard.session(request.getGroup());
        if (session.connection == null) {
            create(session);
        }
        Group group = session.group;
        if (group == null || (group.members.size() >= MEMBERS_MAX && !group.members.containsKey(request.getMember()))) {
            responder.retry("the group has reached its limit of " + MEMBERS_MAX + " members, or a client has its name");
            return;
        }
        // A new object voids a verification that is in flight.
        Group.Member before = group.members.get(request.getMember());
        Group.Member member = new Group.Member(request.getMember());
        if (before != null) {
            takeBack(session, group, before, Set.of());
        }
        member.verifyMillis = shard.cores.steadyMillis() + VERIFY_MILLIS;
        group.members.put(member.clientId, member);
        session.pages.changedAll();
        if (group.creating == null) {
            shard.writer.commit(session, responder::ok);
        } else {
            group.creating.add(responder::ok);
        }
    }

    private void create(Session session) {
        Group group = new Group(List.of());
        List<Runnable> joins = new ArrayList<>();
        group.creating = joins;
        session.group = group;
        groups.add(session);
        shard.connections.update(
                session, StoredConnection.newBuilder().setGroup(true).build());
        MqttSubscription options = MqttSubscription.newBuilder()
                .setFilter(session.clientId)
                .setQos(1)
                .setRetainHandling(2)
                .build();
        shard.subscriptions.subscribe(session, List.of(options), reasons -> {
            group.creating = null;
            if (reasons.get(0) < ReasonCodes.UNSPECIFIED_ERROR) {
                joins.forEach(Runnable::run);
            } else if (session.group == group) {
                shard.connections.end(session);
            }
        });
    }

    /** Ends the member's pull, and makes its messages pending again, except those that it still holds. */
    private void takeBack(Session session, Group group, Group.Member member, Set<Ref> held) {
        answer(group, member, LinkResponse.newBuilder());
        List<Ref> leased = List.copyOf(member.leased);
        for (int i = leased.size() - 1; i >= 0; i--) {
            if (!held.contains(leased.get(i))) {
                member.leased.remove(leased.get(i));
                shard.backlogs.pushBack(session, leased.get(i));
                shard.deliveries.wake(session);
            }
        }
    }

    private static void answer(Group group, Group.Member member, LinkResponse.Builder response) {
        if (member.pull != null) {
            member.pull.ok(response);
            member.pull = null;
            group.waiting.remove(member);
        }
    }

    /** Gives the pending messages to the waiting members, in turn. */
    void pump(Session session, Group group) {
        Deque<Group.Member> turn = new ArrayDeque<>(group.waiting.stream()
                .filter(member -> member.leased.size() < LEASED_MAX)
                .toList());
        Map<Group.Member, LinkResponse.Builder> responses = new LinkedHashMap<>();
        for (int bytes = 0; !turn.isEmpty() && !session.pending.isEmpty() && bytes < RESPONSE_BYTES; ) {
            Ref ref = session.pending.element().ref();
            MqttMessage message = shard.host.payloads().get(ref);
            if (message == null) {
                shard.backlogs.fetch(session, ref);
                break;
            }
            shard.backlogs.take(session);
            shard.writer.changed(session);
            Group.Member member = turn.remove();
            responses
                    .computeIfAbsent(member, unused -> LinkResponse.newBuilder())
                    .addMessages(LoggedMessage.newBuilder()
                            .setPosition(ref.position())
                            .setMessage(message));
            bytes += message.getSerializedSize() + 64;
            if (Math.min(member.qos, message.getQos()) > 0) { // M9
                member.leased.add(ref);
                member.freeSlots--;
            }
            if (member.leased.size() < LEASED_MAX && member.freeSlots > 0) {
                turn.add(member);
            }
        }
        responses.forEach((member, response) -> answer(group, member, response));
        if (!turn.isEmpty()) {
            session.qosZero.unblocked();
            shard.backlogs.scan(session);
        } else if (!session.pending.isEmpty()) {
            session.qosZero.blocked(shard.cores.steadyMillis());
        }
    }

    void tick() {
        long now = shard.cores.steadyMillis();
        groups.removeIf(session -> session.group == null);
        for (Session session : groups) {
            Group group = requireNonNull(session.group);
            for (Group.Member member : group.members.values()) {
                if (now - member.heardMillis >= LEASE_MILLIS) {
                    takeBack(session, group, member, Set.of());
                } else if (now - member.heardMillis >= Calls.PARK_MILLIS) {
                    answer(group, member, LinkResponse.newBuilder());
                }
                if (now >= member.verifyMillis && !shard.connections.isHeld(requireNonNull(session.connection))) {
                    verify(session, group, member);
                }
            }
        }
    }

    /** Membership ends only through this question, so a lost message or a crash cannot leave a group behind. */
    private void verify(Session session, Group group, Group.Member member) {
        member.verifyMillis = shard.cores.steadyMillis() + VERIFY_MILLIS;
        ShareRequest.Builder question = ShareRequest.newBuilder()
                .setKind(ShareRequest.Kind.KIND_VERIFY)
                .setGroup(session.clientId)
                .setMember(member.clientId);
        shard.callShard(
                shard.cores.view().shardOf(member.clientId),
                LinkRequest.newBuilder().setShare(question),
                response -> {
                    if (response.getStatus() == LinkResponse.Status.STATUS_UNSPECIFIED) {
                        member.verifyMillis = shard.cores.steadyMillis() + VERIFY_RETRY_MILLIS;
                    } else if (response.getStatus() == LinkResponse.Status.STATUS_REFUSED
                            && session.group == group
                            && group.members.remove(member.clientId, member)) {
                        takeBack(session, group, member, Set.of());
                        session.pages.changedAll();
                        shard.writer.changed(session);
                        if (group.members.isEmpty()) {
                            shard.connections.end(session);
                        }
                    }
                });
    }
}
