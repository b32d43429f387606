// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import io.varve.group.core.GroupCore;
import io.varve.group.core.GroupException;
import io.varve.group.core.GroupPort;
import io.varve.group.core.Reply;
import io.varve.group.core.Step;
import io.varve.group.core.TopicsChange;
import io.varve.group.core.TopicsView;
import io.varve.group.machine.KafkaGroups;
import io.varve.group.machine.KafkaMachines;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All groups that this node looks after: a core for each partition of the internal topic, and the members whose streams end here. Time comes from
 * {@link GroupCoordinator}. *Confined to its loop.*
 */
final class Groups {
    private static final Logger LOG = LoggerFactory.getLogger(Groups.class);

    /** A member that was silent for so many heartbeats is not spoken for any more, so that its session can run out. */
    private static final int SILENT_HEARTBEATS = 3;

    private static final int LEAVES_FOR_A_WHILE = -2;
    private static final int GONE_MAX = 10_000;

    private record Instance(String group, String name) {}

    private final GroupSettings settings;
    private final Executor loop;
    private final BiConsumer<String, Throwable> onFailure;
    private final List<Part> parts = new ArrayList<>();
    private final KafkaMachines machines;
    private final Map<String, Map<String, MemberSession>> sessions = new HashMap<>();
    /** Static members whose streams broke off, by name; the newest ones. */
    private final Map<Instance, String> gone = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Instance, String> eldest) {
            return size() > GONE_MAX;
        }
    };

    private final Set<MemberSession> toTell = new LinkedHashSet<>();
    private TopicsView topics = TopicsView.EMPTY;
    private boolean isolated;
    private long nowMillis;
    private long wallMillis;

    /**
     * @param loop runs what logs answer, later and in order
     * @param onFailure hears of what never should happen; the groups go on as far as they can
     */
    Groups(GroupSettings settings, Executor loop, BiConsumer<String, Throwable> onFailure) {
        this.settings = settings;
        this.loop = loop;
        this.onFailure = onFailure;
        this.machines = new KafkaMachines(settings);
        for (int partition = 0; partition < GroupSettings.PARTITIONS; partition++) {
            parts.add(new Part(partition));
        }
    }

    // ---- time

    /** Before every event. */
    void now(long steadyMillis, long clockMillis) {
        nowMillis = steadyMillis;
        wallMillis = clockMillis;
    }

    /** After every event: does what is due, and tells members what is new. */
    void endOfTurn() {
        for (Part part : parts) {
            if (part.core != null) {
                part.core().ring();
            }
        }
        while (!toTell.isEmpty()) {
            List<MemberSession> now = List.copyOf(toTell);
            toTell.clear();
            now.forEach(this::goOn);
        }
    }

    /** When {@link #endOfTurn} has something to do without an event; {@link Long#MAX_VALUE} for never. */
    long nextAlarmMillis() {
        long next = Long.MAX_VALUE;
        for (Part part : parts) {
            next = part.core == null ? next : Math.min(next, part.core.nextAlarmMillis());
        }
        return next;
    }

    // ---- what the node says

    /** This node leads a partition of the internal topic. */
    void lead(int partition, int epoch, GroupLog log) {
        parts.get(partition).lead(epoch, log);
    }

    void follow(int partition, int epoch) {
        Part part = parts.get(partition);
        if (part.core != null) {
            part.core().follow(epoch);
            part.endLoading();
        }
    }

    /** Older views than the newest are left out. */
    void topics(TopicsView next) {
        if (next.version() <= topics.version()) {
            return;
        }
        TopicsChange change = TopicsChange.between(topics, next);
        topics = next;
        for (Part part : parts) {
            if (part.core != null && !change.isEmpty()) {
                part.core().topicsChanged(change);
            }
        }
    }

    /** Whether this node is cut off from the cluster, and another one may look after its groups by now. */
    void isolated(boolean now) {
        isolated = now;
        if (now) {
            List<MemberSession> all = sessions.values().stream()
                    .flatMap(of -> of.values().stream())
                    .toList();
            all.forEach(session -> end(session, cutOff()));
        }
    }

    private static Error cutOff() {
        return ErrorReasons.error(
                ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE,
                "this node does not hear from the controller, and another one may look after its groups by now");
    }

    // ---- operations

    /** Whether this node looks after the group, or is about to. */
    boolean leads(int partition) {
        GroupCore<KafkaGroups> core = parts.get(partition).core;
        return core != null && core.role() != GroupCore.Role.FOLLOWING;
    }

    <A> void write(int partition, Function<KafkaGroups, Step<A>> operation, Reply<A> reply) {
        Part part = parts.get(partition);
        if (part.core == null || isolated) {
            reply.failed(part.core == null ? notHere(partition) : cutOff());
        } else {
            part.core().write(operation, reply);
        }
    }

    <A> void read(int partition, BiFunction<KafkaGroups, Long, A> operation, Reply<A> reply) {
        Part part = parts.get(partition);
        if (part.core == null || isolated) {
            reply.failed(part.core == null ? notHere(partition) : cutOff());
        } else {
            part.core().read(operation, reply);
        }
    }

    private static Error notHere(int partition) {
        return ErrorReasons.error(
                ErrorReason.ERROR_REASON_NOT_COORDINATOR,
                "this node does not lead partition " + partition + " of __consumer_offsets, which keeps this group");
    }

    // ---- sessions

    /** A stream began with this heartbeat. One of the same member that is open ends: the client has left it. */
    MemberSession open(Caller caller, HeartbeatRequest first, MemberSession.Listener listener) {
        MemberSession session = new MemberSession(caller, listener, first);
        MemberSession before = sessions.computeIfAbsent(session.group, group -> new HashMap<>())
                .put(session.member, session);
        if (before != null) {
            before.ended = true;
            before.listener.onEnd(ErrorReasons.error(
                    ErrorReason.ERROR_REASON_NETWORK_EXCEPTION,
                    "group " + session.group + ": the member has a newer stream"));
        }
        if (first.getMemberEpoch() > 0) {
            gone.remove(new Instance(session.group, session.instance), session.member); // it was only its stream
        }
        heartbeat(session, first);
        return session;
    }

    void heartbeat(MemberSession session, HeartbeatRequest request) {
        session.heardMillis = nowMillis;
        if (session.ended) {
            return;
        }
        if (!request.getGroup().equals(session.group) || !request.getMemberId().equals(session.member)) {
            end(session, refused("group " + session.group + ": a stream has one group and one member"));
        } else if (session.asked.size() >= MemberSession.UNANSWERED_MAX) {
            end(
                    session,
                    refused("group " + session.group + ": " + session.asked.size()
                            + " heartbeats without an answer, the most is " + MemberSession.UNANSWERED_MAX));
        } else {
            session.asked.add(request);
            goOn(session);
        }
    }

    private static Error refused(String why) {
        return ErrorReasons.error(ErrorReason.ERROR_REASON_INVALID_REQUEST, why);
    }

    /** The stream is gone. The member is not: its session's time runs. */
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
            session.listener.onEnd(error);
        }
    }

    private void changed(Set<String> groups) {
        for (String group : groups) {
            for (MemberSession session : sessions.getOrDefault(group, Map.of()).values()) {
                long silent = nowMillis - session.heardMillis;
                if (silent <= SILENT_HEARTBEATS * settings.heartbeatInterval().toMillis()) {
                    session.hasNews = true;
                    toTell.add(session);
                }
            }
        }
    }

    private void goOn(MemberSession session) {
        HeartbeatRequest next = session.underWay || session.ended ? null : session.next();
        if (next == null) {
            return;
        }
        boolean own = !session.asked.isEmpty();
        session.underWay = true;
        session.hasNews = false;
        write(GroupSettings.partitionOf(session.group), groups -> heartbeat(groups, session, next), new Reply<>() {
            @Override
            public void answered(HeartbeatResponse response) {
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
                if (response.getMemberEpoch() < 0) { // it has left: there is nobody to speak for any more
                    close(session);
                } else {
                    toTell.add(session);
                }
            }

            @Override
            public void failed(Error error) {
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
        });
    }

    /** The static member of this name lost its stream: its process is gone, and the one that joins is its successor. */
    private void release(MemberSession successor, String before, Error refusal) {
        HeartbeatRequest leave = HeartbeatRequest.newBuilder()
                .setGroup(successor.group)
                .setMemberId(before)
                .setInstanceId(successor.instance)
                .setMemberEpoch(LEAVES_FOR_A_WHILE)
                .build();
        write(
                GroupSettings.partitionOf(successor.group),
                groups -> groups.heartbeat(successor.caller, leave),
                new Reply<>() {
                    @Override
                    public void answered(HeartbeatResponse response) {
                        goOn(successor);
                    }

                    @Override
                    public void failed(Error error) {
                        end(successor, refusal);
                    }
                });
    }

    /**
     * A client whose stream broke may have missed epochs. It is one and the same, since only it knows its member id and has no other stream, so it goes on
     * from the present one instead of losing what it reads.
     */
    private static Step<HeartbeatResponse> heartbeat(
            KafkaGroups groups, MemberSession session, HeartbeatRequest request) {
        try {
            return groups.heartbeat(session.caller, request);
        } catch (GroupException e) {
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

    // ---- one partition

    private final class Part implements GroupPort {
        private final int partition;
        private @Nullable GroupCore<KafkaGroups> core;
        private @Nullable GroupLog log;
        private @Nullable AutoCloseable loading;

        Part(int partition) {
            this.partition = partition;
        }

        GroupCore<KafkaGroups> core() {
            GroupCore<KafkaGroups> there = Objects.requireNonNull(core);
            there.now(nowMillis, wallMillis);
            return there;
        }

        private GroupLog log() {
            return Objects.requireNonNull(log);
        }

        void lead(int epoch, GroupLog led) {
            log = led;
            if (core == null) {
                core = new GroupCore<>(
                        "__consumer_offsets-" + partition,
                        alarms -> machines.machine(partition, alarms),
                        this,
                        led.maxBatchBytes());
                core().topicsChanged(TopicsChange.between(TopicsView.EMPTY, topics));
            }
            core().lead(epoch, led.endOffset());
        }

        void endLoading() {
            AutoCloseable open = loading;
            loading = null;
            if (open != null) {
                try {
                    open.close();
                } catch (Exception e) {
                    LOG.warn("__consumer_offsets-{}: a reader did not close", partition, e);
                }
            }
        }

        @Override
        public void load(int epoch, long endOffset) {
            endLoading();
            if (endOffset <= log().startOffset()) {
                loop.execute(() -> core().loadEnded(epoch));
                return;
            }
            loading = log().load(epoch, new GroupLog.Loading() {
                @Override
                public void onBatches(ByteBuffer run, Runnable done) {
                    loop.execute(() -> {
                        if (core().loaded(epoch, run)) {
                            done.run();
                        } else if (core().epoch() == epoch) {
                            endLoading();
                        }
                    });
                }

                @Override
                public void onFailed(String why) {
                    loop.execute(() -> core().lost(epoch, why));
                }
            });
        }

        @Override
        public void loadAgain(int epoch) {
            core().lead(epoch, log().endOffset());
        }

        @Override
        public void append(int epoch, ByteBuffer batch) {
            log().append(epoch, batch, new GroupLog.Appending() {
                @Override
                public void onAppended(long baseOffset) {
                    loop.execute(() -> core().appended(epoch, baseOffset));
                }

                @Override
                public void onRefused(String why) {
                    loop.execute(() -> core().refused(epoch, why));
                }

                @Override
                public void onUnknown(String why) {
                    loop.execute(() -> core().lost(epoch, why));
                }
            });
        }

        @Override
        public void changed(Set<String> groups) {
            Groups.this.changed(groups);
        }

        @Override
        public void failed(String doing, Throwable cause) {
            onFailure.accept(doing, cause);
        }
    }
}
