// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import io.varve.coordinator.Coordinator;
import io.varve.coordinator.core.CoordinatorException;
import io.varve.coordinator.core.Reply;
import io.varve.coordinator.core.Step;
import io.varve.group.machine.KafkaGroups;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The group members whose streams end on this node. It sends heartbeats for them when their group changes. Confined to the coordinator's loop. */
final class MemberSessions {
    /** The node stops sending heartbeats for a member that has missed this many, so that its session can expire. */
    private static final int SILENT_HEARTBEATS = 3;

    private static final int STATIC_LEAVE_EPOCH = -2;
    private static final int GONE_MAX = 10_000;

    private record Instance(String group, String name) {}

    private final GroupSettings settings;
    private final Coordinator<KafkaGroups> coordinator;
    private final int goneMax;
    private final Map<String, Map<String, MemberSession>> sessions = new HashMap<>();
    /** The member ids of the static members whose streams broke most recently. */
    private final Map<Instance, String> gone = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Instance, String> eldest) {
            return size() > goneMax;
        }
    };

    private final Set<MemberSession> toTell = new LinkedHashSet<>();
    private final Set<String> changedGroups = new HashSet<>();

    MemberSessions(GroupSettings settings, Coordinator<KafkaGroups> coordinator, int loops) {
        this.goneMax = GONE_MAX / loops;
        this.settings = settings;
        this.coordinator = coordinator;
    }

    /** A committed record may have changed the assignments of this group. */
    void groupChanged(String group) {
        changedGroups.add(group);
    }

    /** Tells members what has changed during this turn. */
    void endOfTurn() {
        changedGroups.forEach(this::markChanged);
        changedGroups.clear();
        while (!toTell.isEmpty()) {
            List<MemberSession> now = List.copyOf(toTell);
            toTell.clear();
            now.forEach(this::sendNext);
        }
    }

    void endAll(Error error) {
        List<MemberSession> all =
                sessions.values().stream().flatMap(of -> of.values().stream()).toList();
        all.forEach(session -> end(session, error));
    }

    /** Starts a session with a stream's first heartbeat. An older stream of the same member ends, because the client has abandoned it. */
    void open(MemberSession session, HeartbeatRequest first) {
        MemberSession before = sessions.computeIfAbsent(session.group, group -> new HashMap<>())
                .put(session.member, session);
        if (before != null) {
            before.ended = true;
            before.onEnd.accept(ErrorReasons.error(
                    ErrorReason.ERROR_REASON_NETWORK_EXCEPTION,
                    "group " + session.group + ": the member has opened a newer stream"));
        }
        if (first.getMemberEpoch() > 0) {
            gone.remove(new Instance(session.group, session.instance), session.member); // Only the stream had failed.
        }
        heartbeat(session, first);
    }

    void heartbeat(MemberSession session, HeartbeatRequest request) {
        session.heardMillis = coordinator.steadyMillis();
        if (session.ended) {
            return;
        }
        if (!request.getGroup().equals(session.group) || !request.getMemberId().equals(session.member)) {
            end(
                    session,
                    refused("group " + session.group
                            + ": all heartbeats of a stream must name the same group and member"));
        } else if (session.asked.size() >= MemberSession.UNANSWERED_MAX) {
            end(
                    session,
                    refused("group " + session.group + ": " + session.asked.size()
                            + " heartbeats are unanswered, and the limit is " + MemberSession.UNANSWERED_MAX));
        } else {
            session.asked.add(request);
            sendNext(session);
        }
    }

    private static Error refused(String why) {
        return ErrorReasons.error(ErrorReason.ERROR_REASON_INVALID_REQUEST, why);
    }

    /** Forgets a stream. The member stays in its group until its session times out. */
    void close(MemberSession session) {
        if (!session.ended && !session.instance.isEmpty() && session.epoch > 0) {
            gone.put(new Instance(session.group, session.instance), session.member);
        }
        session.ended = true;
        toTell.remove(session);
        Map<String, MemberSession> ofGroup = sessions.get(session.group);
        if (ofGroup != null && ofGroup.remove(session.member, session) && ofGroup.isEmpty()) {
            sessions.remove(session.group);
        }
    }

    private void end(MemberSession session, Error error) {
        if (!session.ended) {
            close(session);
            session.onEnd.accept(error);
        }
    }

    private void markChanged(String group) {
        for (MemberSession session : sessions.getOrDefault(group, Map.of()).values()) {
            long silent = coordinator.steadyMillis() - session.heardMillis;
            long interval = session.intervalMillis > 0
                    ? session.intervalMillis
                    : settings.heartbeatInterval().toMillis();
            if (silent <= SILENT_HEARTBEATS * interval) {
                session.hasNews = true;
                toTell.add(session);
            }
        }
    }

    private void sendNext(MemberSession session) {
        HeartbeatRequest next = session.underWay || session.ended ? null : session.next();
        if (next == null) {
            return;
        }
        boolean own = !session.asked.isEmpty();
        session.underWay = true;
        session.hasNews = false;
        coordinator.writeNow(
                GroupSettings.partitionOf(session.group),
                groups -> heartbeat(groups, session, next),
                Reply.of(response -> answered(session, own, response), error -> failed(session, error)));
    }

    /** @param own whether the member has sent the heartbeat itself */
    private void answered(MemberSession session, boolean own, HeartbeatResponse response) {
        session.underWay = false;
        boolean news = response.hasAssignment() || response.getMemberEpoch() != session.epoch;
        session.answered(response);
        if (own) {
            session.asked.pollFirst();
        }
        if (session.ended) {
            return;
        }
        if (own || news) {
            session.tell(response);
        }
        if (response.getMemberEpoch() < 0) { // The member has left the group.
            close(session);
        } else {
            toTell.add(session);
        }
    }

    private void failed(MemberSession session, Error error) {
        session.underWay = false;
        String before = error.getReason() == ErrorReason.ERROR_REASON_UNRELEASED_INSTANCE_ID
                ? gone.remove(new Instance(session.group, session.instance))
                : null;
        if (before == null) {
            end(session, error);
        } else {
            release(session, before, error);
        }
    }

    /** Removes a static member whose stream broke, so that its successor can join without waiting for the session timeout. */
    private void release(MemberSession successor, String before, Error refusal) {
        HeartbeatRequest leave = HeartbeatRequest.newBuilder()
                .setGroup(successor.group)
                .setMemberId(before)
                .setInstanceId(successor.instance)
                .setMemberEpoch(STATIC_LEAVE_EPOCH)
                .build();
        coordinator.writeNow(
                GroupSettings.partitionOf(successor.group),
                groups -> groups.heartbeat(successor.caller, leave),
                Reply.of(released -> sendNext(successor), error -> end(successor, refusal)));
    }

    /**
     * A client whose stream broke may have missed epochs. Only that client knows the member id, and it has no other stream, so it continues at the current
     * epoch instead of losing its partitions.
     */
    private static Step<HeartbeatResponse> heartbeat(
            KafkaGroups groups, MemberSession session, HeartbeatRequest request) {
        try {
            return groups.heartbeat(session.caller, request);
        } catch (CoordinatorException e) {
            int epoch = e.error().getReason() == ErrorReason.ERROR_REASON_FENCED_MEMBER_EPOCH
                    ? groups.epochOf(session.group, session.member)
                    : -1;
            if (epoch <= request.getMemberEpoch()) {
                throw e;
            }
            return groups.heartbeat(
                    session.caller, request.toBuilder().setMemberEpoch(epoch).build());
        }
    }
}
