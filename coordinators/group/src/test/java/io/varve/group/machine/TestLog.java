// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.coordinator.core.CoordinatorMemory;
import io.varve.coordinator.core.Reply;
import io.varve.coordinator.core.ShardCore;
import io.varve.coordinator.core.ShardPort;
import io.varve.coordinator.core.Step;
import io.varve.coordinator.core.TopicsChange;
import io.varve.coordinator.core.TopicsView;
import io.varve.group.GroupClient;
import io.varve.group.GroupSettings;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.proto.Uuids;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupPartitions;
import io.varve.proto.v1.GroupSubscription;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.record.BatchHeader;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A log in memory, the core above it, and the time: all as a test says. */
final class TestLog implements ShardPort {
    /** What was asked, and what came of it. */
    static final class Asked<A> implements Reply<A> {
        @Nullable
        A answer;

        @Nullable
        Error error;

        @Override
        public void answered(A value) {
            check();
            answer = value;
        }

        @Override
        public void failed(Error value) {
            check();
            error = value;
        }

        private void check() {
            if (isDone()) {
                throw new AssertionError("answered twice");
            }
        }

        boolean isDone() {
            return answer != null || error != null;
        }

        A get() {
            if (answer == null) {
                throw new AssertionError(error == null ? "no answer yet" : error.toString());
            }
            return answer;
        }

        Error refusal() {
            if (error == null) {
                throw new AssertionError("no error but " + answer);
            }
            return error;
        }
    }

    final IdleGroups idle;
    final KafkaMachines machines;
    final ShardCore<KafkaGroups> core;
    final Deque<ByteBuffer> onTheWay = new ArrayDeque<>();
    final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    final Set<String> changed = new HashSet<>();
    final List<Throwable> failures = new ArrayList<>();
    boolean answering = true; // appends succeed at once
    long endOffset;
    int epoch = 1;
    long nowMillis = 1_000_000;
    private final Map<String, TopicsView.Topic> topics = new HashMap<>();
    private TopicsView view = TopicsView.EMPTY;

    TestLog() {
        this(GroupSettings.DEFAULT);
    }

    TestLog(GroupSettings settings) {
        this(settings, StateMemory.unbounded());
    }

    TestLog(GroupSettings settings, StateMemory pool) {
        CoordinatorMemory memory = new CoordinatorMemory(pool, StateShare.GROUPS);
        idle = new IdleGroups(settings);
        machines =
                new KafkaMachines(settings, memory, new IdleGroups.OnLoop(idle, memory, Runnable::run), changed::add);
        core = new ShardCore<>("__consumer_offsets-0", timers -> machines.machine(0, timers), this, 1 << 20);
        memory.track("__consumer_offsets-0", core::heapBytes);
    }

    // ---- what the core asks

    @Override
    public void load(int ofEpoch, long end) {}

    @Override
    public void reload(int ofEpoch) {
        throw new AssertionError("no test loses a batch");
    }

    @Override
    public void append(int ofEpoch, ByteBuffer batch) {
        onTheWay.add(batch);
    }

    @Override
    public void failed(String doing, Throwable cause) {
        failures.add(cause);
    }

    // ---- what a test does

    /** Begins to lead in a new epoch, and reads everything. */
    void lead() {
        time(0);
        core.lead(++epoch, endOffset);
        if (endOffset == 0) {
            core.loadEnded(epoch);
        } else {
            core.loaded(epoch, ByteBuffer.wrap(bytes.toByteArray()));
        }
        settle();
    }

    void time(long laterMillis) {
        nowMillis += laterMillis;
        core.now(nowMillis, nowMillis);
    }

    /** Lets time pass second by second, with all that is due. */
    void pass(long millis) {
        for (long left = millis; left > 0; left -= 1000) {
            time(Math.min(left, 1000));
            settle();
        }
    }

    /** Until nothing is on its way and nothing is due. */
    void settle() {
        do {
            core.fireTimers();
            while (answering && !onTheWay.isEmpty()) {
                store();
            }
        } while (core.nextTimerMillis() <= nowMillis);
    }

    /** The oldest batch on its way is committed. */
    void store() {
        ByteBuffer batch = onTheWay.remove();
        long base = endOffset;
        write(batch);
        core.appended(epoch, base);
    }

    /** It is in the log, and nobody hears of it. */
    void write(ByteBuffer batch) {
        BatchHeader.assign(batch, 0, endOffset, epoch);
        endOffset = BatchHeader.nextOffset(batch, 0);
        bytes.write(batch.array(), 0, batch.limit());
    }

    void topic(String name, int partitions) {
        topics.put(name, new TopicsView.Topic(Uuids.random(), name, partitions, name.equals("__consumer_offsets")));
        topicsChanged();
    }

    /** Changes the number of partitions, and keeps the topic's id. */
    void resize(String name, int partitions) {
        topics.computeIfPresent(
                name, (key, topic) -> new TopicsView.Topic(topic.id(), name, partitions, false, topic.isCopy()));
        topicsChanged();
    }

    void mirror(String name, int partitions) {
        topics.put(name, new TopicsView.Topic(Uuids.random(), name, partitions, false, true));
        topicsChanged();
    }

    /** The next view is the first one of a restarted node. */
    void forgetTopics() {
        view = TopicsView.EMPTY;
    }

    UUID topicId(String name) {
        return Objects.requireNonNull(topics.get(name)).id();
    }

    void deleteTopic(String name) {
        topics.remove(name);
        topicsChanged();
    }

    private void topicsChanged() {
        Map<UUID, TopicsView.Topic> byId = new HashMap<>();
        topics.values().forEach(topic -> byId.put(topic.id(), topic));
        TopicsView next = new TopicsView(view.version() + 1, byId, Map.copyOf(topics)).after(view, nowMillis);
        TopicsChange change = TopicsChange.between(view, next);
        view = next;
        core.topicsChanged(change);
        settle();
    }

    <A> Asked<A> write(Function<KafkaGroups, Step<A>> operation) {
        Asked<A> asked = new Asked<>();
        core.write(operation, asked);
        settle();
        return asked;
    }

    <A> Asked<A> read(BiFunction<KafkaGroups, Long, A> operation) {
        Asked<A> asked = new Asked<>();
        core.read(operation, asked);
        return asked;
    }

    Asked<HeartbeatResponse> join(String group, String member, String... names) {
        return beat(HeartbeatRequest.newBuilder()
                .setGroup(group)
                .setMemberId(member)
                .setRebalanceTimeoutMs(60_000)
                .setSubscription(GroupSubscription.newBuilder().addAllTopics(List.of(names)))
                .setOwned(GroupPartitions.getDefaultInstance()));
    }

    Asked<HeartbeatResponse> beat(HeartbeatRequest.Builder request) {
        return write(groups -> groups.heartbeat(GroupClient.NODE, request.build()));
    }

    Asked<CommitOffsetsResponse> commit(String group, String member, int memberEpoch, String topic, long offset) {
        return write(groups -> groups.commit(
                GroupClient.NODE,
                CommitOffsetsRequest.newBuilder()
                        .setGroup(group)
                        .setMemberId(member)
                        .setMemberEpoch(memberEpoch)
                        .addOffsets(OffsetToCommit.newBuilder()
                                .setTopic(topic)
                                .setOffset(offset)
                                .setMetadata("m" + offset))
                        .build()));
    }

    List<CommittedOffset> positions(String group) {
        return read((groups, offset) -> groups.positions(group, List.of(), offset))
                .get();
    }

    GroupDescription describe(String group) {
        return read((groups, offset) -> groups.describe(group, offset).build()).get();
    }
}
