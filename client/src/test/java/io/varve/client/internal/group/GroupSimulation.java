// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.group;

import com.google.protobuf.ByteString;
import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.TopicPartition;
import io.varve.client.fake.FakeGroup;
import io.varve.client.fake.FakeGroup.Topic;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.GroupSubscription;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/** Simulates members and their coordinator in virtual time, with delayed messages, broken connections and slow applications. */
final class GroupSimulation {
    private static final long MS = 1_000_000;
    private static final long SESSION_TIMEOUT = 3_000 * MS;
    private static final long MAX_POLL_INTERVAL = 2_000 * MS;

    private final Random random;
    private final PriorityQueue<Event> events =
            new PriorityQueue<>((a, b) -> a.at == b.at ? Long.compare(a.number, b.number) : Long.compare(a.at, b.at));
    private final Map<String, Long> lastHeartbeatAt = new HashMap<>();
    final List<Program> programs = new ArrayList<>();
    final FakeGroup group;
    final List<Topic> topics = new ArrayList<>();
    private long lastNumber;
    private int lastMember;
    long now = 1;
    boolean healthy;
    int losses;
    int breaks;
    int handovers;

    private record Event(long at, long number, Runnable task) {}

    GroupSimulation(long seed, int members) {
        random = new Random(seed);
        topics.add(topic("a", 5));
        group = new FakeGroup("g", 200, () -> topics);
        for (int i = 0; i < members; i++) {
            Program program = new Program(i);
            programs.add(program);
            at(random.nextInt(500), program::start);
        }
        at(100, this::expire);
    }

    static Topic topic(String name, int partitions) {
        return new Topic(name, ByteString.copyFromUtf8("id of topic   " + name), partitions);
    }

    private void at(long inMs, Runnable task) {
        events.add(new Event(now + inMs * MS, ++lastNumber, task));
    }

    void run(long untilMs) {
        while (now < untilMs * MS) {
            Event next = events.remove();
            now = Math.max(now, next.at);
            next.task.run();
            check();
        }
    }

    private boolean happens(double probability) {
        return !healthy && random.nextDouble() < probability;
    }

    private void expire() {
        for (String member : group.memberIds()) {
            if (now - lastHeartbeatAt.getOrDefault(member, now) > SESSION_TIMEOUT) {
                group.expel(member);
            }
        }
        pushAssignments();
        at(100, this::expire);
    }

    private void pushAssignments() {
        group.news().forEach((member, news) -> programs.forEach(p -> p.push(member, news)));
    }

    /** Checks that no two current members use the same partition. */
    private void check() {
        Map<TopicPartition, Program> readers = new HashMap<>();
        for (Program program : programs) {
            if (!group.memberIds().contains(program.core.memberId())) {
                continue;
            }
            Set<TopicPartition> used = new HashSet<>(program.reading);
            used.addAll(program.committing);
            for (TopicPartition partition : used) {
                Program other = program.core.holds(partition) ? readers.put(partition, program) : null;
                if (other != null) {
                    throw new AssertionError(partition + " is used by programs " + other.number + " and "
                            + program.number + " at " + now / MS + " ms");
                }
            }
        }
    }

    Map<TopicPartition, Integer> readers() {
        Map<TopicPartition, Integer> readers =
                new TreeMap<>((a, b) -> a.toString().compareTo(b.toString()));
        programs.forEach(p -> p.reading.forEach(partition -> readers.merge(partition, 1, Integer::sum)));
        return readers;
    }

    /** A consumer without a network: its polling thread, and its side of the session. */
    final class Program {
        final int number;
        final Set<TopicPartition> reading = new HashSet<>();

        /** The revoked partitions whose last commits are pending. */
        final Set<TopicPartition> committing = new HashSet<>();

        final MemberCore core = new MemberCore(
                new MemberSettings("g", "", "", MAX_POLL_INTERVAL, 10_000 * MS), () -> "member-" + ++lastMember);
        private int session;

        /** The latest session that the coordinator knows. */
        private int knownSession;

        private boolean up;
        private String memberId = "";
        private long tickAt = Long.MAX_VALUE;

        // A stream keeps its order.
        private long lastThere;
        private long lastBack;

        Program(int number) {
            this.number = number;
        }

        void start() {
            perform(core.subscribe(
                    GroupSubscription.newBuilder().addTopics("a").addTopics("b").build(), now));
            poll();
        }

        private void tick(long planned) {
            if (planned == tickAt) {
                tickAt = Long.MAX_VALUE;
                perform(core.tick(now));
            }
        }

        private void poll() {
            List<MemberAction> actions = core.polled(now);
            PartitionChanges changes = core.changes();
            perform(actions);
            losses += changes.lost().size();
            reading.removeAll(changes.lost());
            Set<TopicPartition> revoked = changes.revoked();
            reading.addAll(changes.assigned());
            if (changes.failure() != null) {
                throw new AssertionError("program " + number + ": " + changes.failure());
            }
            long pause = happens(0.02) ? random.nextInt(5_000) : random.nextInt(50);
            if (revoked.isEmpty()) {
                at(pause, this::poll);
                return;
            }
            at(
                    pause,
                    () -> { // The rebalance listener has returned.
                        handovers += revoked.size();
                        reading.removeAll(revoked);
                        core.givenUp(revoked);
                        String member = core.memberId();
                        committing.addAll(revoked);
                        at(happens(0.1) ? random.nextInt(4_000) : random.nextInt(20), () -> {
                            committing.removeAll(revoked);
                            perform(core.released(member, revoked, now));
                        });
                        poll();
                    });
        }

        private void perform(List<MemberAction> actions) {
            for (MemberAction action : actions) {
                if (action instanceof MemberAction.Open open) {
                    session = open.session();
                    up = true;
                    memberId = open.first().getMemberId();
                    sendHeartbeat(open.session(), open.first());
                } else if (action instanceof MemberAction.Send send) {
                    sendHeartbeat(send.session(), send.heartbeat());
                } else if (action instanceof MemberAction.Close) {
                    up = false;
                } else if (action instanceof MemberAction.Leave leave && !happens(0.3)) {
                    at(random.nextInt(100), () -> {
                        group.heartbeat(leave.heartbeat());
                        pushAssignments();
                    });
                }
            }
            long next = core.nextDeadlineNanos();
            if (next < tickAt) {
                tickAt = next;
                events.add(new Event(Math.max(now, next), ++lastNumber, () -> tick(next)));
            }
        }

        private void sendHeartbeat(int in, HeartbeatRequest heartbeat) {
            lastThere = Math.max(lastThere, now + (happens(0.05) ? random.nextInt(4_000) : random.nextInt(20)) * MS);
            events.add(new Event(lastThere, ++lastNumber, () -> {
                if (in != session || !up) {
                    return;
                }
                if (happens(0.03)) {
                    breakOff(in);
                    return;
                }
                lastHeartbeatAt.put(heartbeat.getMemberId(), now);
                if (knownSession != in) {
                    knownSession = in;
                    group.opened(heartbeat.getMemberId());
                }
                Object answer = group.heartbeat(heartbeat);
                if (answer instanceof Error error) {
                    up = false;
                    receive(in, () -> perform(core.ended(in, details(error), now)));
                } else {
                    receive(in, () -> perform(core.answered(in, (HeartbeatResponse) answer, now)));
                }
                pushAssignments();
            }));
        }

        private void breakOff(int in) {
            breaks++;
            up = false;
            ErrorDetails error = new ErrorDetails(
                    ErrorCode.UNAVAILABLE,
                    "NETWORK_EXCEPTION",
                    "broken",
                    "",
                    true,
                    Outcome.NOT_APPLIED,
                    Map.of(),
                    null);
            at(random.nextInt(100), () -> perform(core.ended(in, error, now)));
        }

        void push(String member, HeartbeatResponse news) {
            int in = session;
            if (member.equals(memberId) && up && in == knownSession) {
                receive(in, () -> perform(core.answered(in, news, now)));
            }
        }

        private void receive(int in, Runnable what) {
            lastBack = Math.max(lastBack, now + random.nextInt(20) * MS);
            events.add(new Event(lastBack, ++lastNumber, () -> {
                if (in == session) {
                    what.run();
                }
            }));
        }

        private ErrorDetails details(Error error) {
            return new ErrorDetails(
                    ErrorCode.FAILED_PRECONDITION,
                    ErrorReasons.name(error.getReason()),
                    error.getMessage(),
                    "",
                    error.getRetriable(),
                    Outcome.NOT_APPLIED,
                    Map.of(),
                    null);
        }
    }
}
