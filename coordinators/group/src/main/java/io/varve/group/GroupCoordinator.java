// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import io.varve.group.core.Done;
import io.varve.group.core.GroupException;
import io.varve.group.core.Reply;
import io.varve.group.core.Step;
import io.varve.group.core.TopicsView;
import io.varve.group.machine.KafkaGroups;
import io.varve.loop.Loop;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupListing;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.PartitionName;
import io.varve.proto.v1.RemoveMemberResult;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The groups that this node looks after: those whose partition of the internal topic it leads. Every method returns at once. Futures fail with a
 * {@link GroupException}, and complete on the groups' own loop: whoever waits there goes on elsewhere. *Thread-safe.*
 */
public final class GroupCoordinator implements AutoCloseable {
    /** The topic that keeps them. */
    public static final String TOPIC = "__consumer_offsets";

    /** A member's stream, from the side of the node that has it. *Thread-safe.* */
    public interface Session {
        void heartbeat(HeartbeatRequest request);

        /** The stream is gone; the member may open another one. */
        void close();
    }

    private static final long NEVER = Long.MAX_VALUE;

    private final Groups groups; // confined to the loop
    private final Loop loop;
    private long alarmMillis = NEVER; // confined to the loop: when it is to wake up

    /** @param onFailure hears what was done when something threw that never should; the groups go on as far as they can */
    public GroupCoordinator(GroupSettings settings, Loop.Factory loops, BiConsumer<String, Throwable> onFailure) {
        this.groups = new Groups(settings, this::post, onFailure);
        this.loop = loops.open("group-loop", this::endOfTurn);
    }

    // ---- the loop

    private void post(Runnable event) {
        loop.post(() -> {
            groups.now(steadyMillis(), loop.nowMillis());
            event.run();
        });
    }

    private void endOfTurn() {
        try {
            groups.endOfTurn();
        } finally { // whatever was thrown, alarms go on
            wakeUp(groups.nextAlarmMillis());
        }
    }

    /** Has a turn at that time, whose end does what is due. */
    private void wakeUp(long atMillis) {
        if (atMillis < alarmMillis) {
            alarmMillis = atMillis;
            loop.schedule(TimeUnit.MILLISECONDS.toNanos(Math.max(1, atMillis - steadyMillis())), () -> {
                groups.now(steadyMillis(), loop.nowMillis());
                if (alarmMillis == atMillis) {
                    alarmMillis = NEVER;
                }
            });
        }
    }

    private long steadyMillis() {
        return TimeUnit.NANOSECONDS.toMillis(loop.nowNanos());
    }

    // ---- what the node says

    /** This node leads a partition of the internal topic. Known to be current are the topics that were told last. */
    public void onLeading(int partition, int epoch, GroupLog log) {
        post(() -> groups.lead(partition, epoch, log));
    }

    public void onLeadingEnded(int partition, int epoch) {
        post(() -> groups.follow(partition, epoch));
    }

    public void topicsChanged(TopicsView topics) {
        post(() -> groups.topics(topics));
    }

    /** Whether this node hears nothing from the controller: it then answers nobody. */
    public void onIsolated(boolean isolated) {
        post(() -> groups.isolated(isolated));
    }

    // ---- members

    /** @param onHeartbeat and {@code onEnd}: called on the groups' own loop */
    public Session open(
            Caller caller, HeartbeatRequest first, Consumer<HeartbeatResponse> onHeartbeat, Consumer<Error> onEnd) {
        OpenSession session = new OpenSession();
        post(() -> session.open = groups.open(caller, first, new MemberSession.Listener() {
            @Override
            public void onHeartbeat(HeartbeatResponse response) {
                onHeartbeat.accept(response);
            }

            @Override
            public void onEnd(Error error) {
                onEnd.accept(error);
            }
        }));
        return session;
    }

    private final class OpenSession implements Session {
        @SuppressWarnings("NullAway.Init") // set by the first event, before any other
        private MemberSession open;

        @Override
        public void heartbeat(HeartbeatRequest request) {
            post(() -> groups.heartbeat(open, request));
        }

        @Override
        public void close() {
            post(() -> groups.close(open));
        }
    }

    public CompletableFuture<HeartbeatResponse> heartbeat(Caller caller, HeartbeatRequest request) {
        return write(request.getGroup(), groups -> groups.heartbeat(caller, request));
    }

    public CompletableFuture<List<RemoveMemberResult>> removeMembers(
            Caller caller, String group, List<String> members) {
        return write(group, groups -> groups.remove(caller, group, members));
    }

    // ---- positions

    public CompletableFuture<CommitOffsetsResponse> commit(Caller caller, CommitOffsetsRequest request) {
        return write(request.getGroup(), groups -> groups.commit(caller, request));
    }

    /** @param partitions none for all */
    public CompletableFuture<List<CommittedOffset>> positions(String group, List<PartitionName> partitions) {
        return read(GroupSettings.partitionOf(group), (groups, offset) -> groups.positions(group, partitions, offset));
    }

    public CompletableFuture<List<CommittedOffset>> deletePositions(
            Caller caller, String group, List<PartitionName> partitions) {
        return write(group, groups -> groups.deletePositions(caller, group, partitions));
    }

    // ---- groups

    /** Of one partition of the internal topic. */
    public CompletableFuture<List<GroupListing>> list(int partition) {
        return read(partition, KafkaGroups::list);
    }

    /** Without positions. */
    public CompletableFuture<GroupDescription> describe(String group) {
        return read(
                GroupSettings.partitionOf(group),
                (groups, offset) -> groups.describe(group, offset).build());
    }

    public CompletableFuture<Done> delete(Caller caller, String group) {
        return write(group, groups -> groups.delete(caller, group));
    }

    /** Any change of a group; answered when it is stored. */
    public <A> CompletableFuture<A> write(String group, Function<KafkaGroups, Step<A>> operation) {
        Answer<A> answer = new Answer<>();
        post(() -> groups.write(GroupSettings.partitionOf(group), operation, answer));
        return answer.future;
    }

    /** Looks at the groups of one partition of the internal topic, as of the offset that the operation gets. */
    public <A> CompletableFuture<A> read(int partition, BiFunction<KafkaGroups, Long, A> operation) {
        Answer<A> answer = new Answer<>();
        post(() -> groups.read(partition, operation, answer));
        return answer.future;
    }

    private static final class Answer<A> implements Reply<A> {
        private final CompletableFuture<A> future = new CompletableFuture<>();

        @Override
        public void answered(A answer) {
            future.complete(answer);
        }

        @Override
        public void failed(Error error) {
            future.completeExceptionally(new GroupException(error));
        }
    }

    /** What waits for its log is not answered: the calls it belongs to are ended with their connections. */
    @Override
    public void close() {
        loop.close();
    }
}
