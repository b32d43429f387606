// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import io.varve.coordinator.Coordinator;
import io.varve.coordinator.CoordinatorLoops;
import io.varve.coordinator.core.CoordinatorException;
import io.varve.coordinator.core.CoordinatorMemory;
import io.varve.coordinator.core.Done;
import io.varve.coordinator.core.Reply;
import io.varve.coordinator.core.Step;
import io.varve.group.machine.IdleGroups;
import io.varve.group.machine.KafkaGroups;
import io.varve.group.machine.KafkaMachines;
import io.varve.group.machine.KafkaTransactionalOffsets;
import io.varve.loop.Loop;
import io.varve.memory.SharedSum;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupListing;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.PartitionName;
import io.varve.proto.v1.RemoveMemberResult;
import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The consumer, Streams and share groups that this node coordinates: those whose partition of the internal topic it leads. No method blocks. Futures fail with a
 * {@link CoordinatorException} and complete on the loop of the group's shard, so their dependents must not block. *Thread-safe.*
 */
public final class GroupCoordinator implements AutoCloseable {
    /** The topic that keeps them. */
    public static final String TOPIC = "__consumer_offsets";

    static final Duration MARKER_TIMEOUT = Duration.ofSeconds(8);

    /**
     * The coordinator's side of a member's heartbeat stream. Methods enqueue their work and do not block. Responses and the end of the session arrive
     * through the callbacks that were passed to {@link #open}. *Thread-safe.*
     */
    public interface Session {
        /** Submits the member's next heartbeat, which must name the same group and member as the first. */
        void heartbeat(HeartbeatRequest request);

        /** Reports that the stream has ended. The member stays in the group until its session times out, and may open another stream. */
        void close();
    }

    private final GroupSettings settings;
    private final IdleGroups idle;
    private final SharedSum heldCommits = new SharedSum();
    private final CoordinatorLoops<Part> parts;

    /** What is confined to one loop. */
    private final class Part {
        final KafkaMachines machines;
        final Coordinator<KafkaGroups> runtime;
        final MemberSessions sessions;
        final TransactionalCommits commits;
        final StableReads stableReads;
        final BoundedWaits<CompletableFuture<Done>> markers;

        Part(Loop.Factory loop, int loops, CoordinatorMemory memory, BiConsumer<String, Throwable> onFailure) {
            machines = new KafkaMachines(
                    settings, memory, new IdleGroups.OnLoop(idle, memory, this::post), this::groupChanged);
            runtime = new Coordinator<>(
                    GroupSettings.TOPIC, machines::machine, memory, loop, this::endOfTurn, this::onIsolated, onFailure);
            sessions = new MemberSessions(settings, runtime, loops);
            commits = new TransactionalCommits(runtime, heldCommits.newPart());
            stableReads = new StableReads(runtime);
            markers = new BoundedWaits<>(runtime.loop(), MARKER_TIMEOUT, GroupCoordinator::timeOut);
        }

        private void post(Runnable event) {
            runtime.loop().post(event);
        }

        private void groupChanged(String group) {
            sessions.groupChanged(group);
        }

        private void endOfTurn() {
            sessions.endOfTurn();
        }

        private void onIsolated(Error error) {
            sessions.endAll(error);
            runtime.pauseTimers(); // A member must not expire for heartbeats that this node rejects.
        }
    }

    /** Creates a coordinator that never refuses state for lack of memory. */
    public GroupCoordinator(GroupSettings settings, Loop.Factory loops, BiConsumer<String, Throwable> onFailure) {
        this(settings, StateMemory.unbounded(), loops, onFailure);
    }

    /** @param onFailure receives unexpected exceptions, with a description of the failed activity */
    public GroupCoordinator(
            GroupSettings settings, StateMemory pool, Loop.Factory loops, BiConsumer<String, Throwable> onFailure) {
        this.settings = settings;
        this.idle = new IdleGroups(settings);
        this.parts = new CoordinatorLoops<>(
                loops,
                new CoordinatorMemory(pool, StateShare.GROUPS),
                (index, loop, memory) -> new Part(loop, loops.parallelism(), memory, onFailure),
                part -> part.runtime);
    }

    /** Returns the runtime, to which the node reports leadership, topics and isolation. */
    public CoordinatorLoops<?> runtime() {
        return parts;
    }

    /** Returns how many idle groups this coordinator has deleted for lack of memory. */
    public long evictedGroups() {
        return idle.evictedGroups();
    }

    /** Tells the coordinator where the configs of groups are. Until then, no group has any. */
    public void readConfigsFrom(GroupConfigs source) {
        parts.all().forEach(part -> part.machines.readConfigsFrom(source));
    }

    // ---- members

    /** Opens a member's session with its first heartbeat. Both callbacks run on the coordinator's loop and must not block. */
    public Session open(
            GroupClient caller,
            HeartbeatRequest first,
            Consumer<HeartbeatResponse> onHeartbeat,
            Consumer<Error> onEnd) {
        MemberSession session = new MemberSession(caller, first, onHeartbeat, onEnd);
        Part part = parts.of(session.group);
        part.runtime.execute(() -> part.sessions.open(session, first));
        return new Session() {

            @Override
            public void heartbeat(HeartbeatRequest request) {
                part.runtime.execute(() -> part.sessions.heartbeat(session, request));
            }

            @Override
            public void close() {
                part.runtime.execute(() -> part.sessions.close(session));
            }
        };
    }

    public CompletableFuture<HeartbeatResponse> heartbeat(GroupClient caller, HeartbeatRequest request) {
        return write(request.getGroup(), groups -> groups.heartbeat(caller, request));
    }

    public CompletableFuture<List<RemoveMemberResult>> removeMembers(
            GroupClient caller, String group, List<String> members) {
        return write(group, groups -> groups.remove(caller, group, members));
    }

    // ---- positions

    public CompletableFuture<CommitOffsetsResponse> commit(GroupClient caller, CommitOffsetsRequest request) {
        return write(request.getGroup(), groups -> groups.commit(caller, request));
    }

    /** @param partitions none for all */
    public CompletableFuture<List<CommittedOffset>> positions(String group, List<PartitionName> partitions) {
        return read(GroupSettings.partitionOf(group), (groups, offset) -> groups.positions(group, partitions, offset));
    }

    public CompletableFuture<List<CommittedOffset>> deletePositions(
            GroupClient caller, String group, List<PartitionName> partitions) {
        return write(group, groups -> groups.deletePositions(caller, group, partitions));
    }

    // ---- transactions

    /** Commits offsets as part of the request's transaction. See {@link TransactionalProducer} for the admission. */
    public CompletableFuture<CommitOffsetsResponse> commitInTransaction(
            GroupClient caller,
            CommitOffsetsRequest request,
            Supplier<CompletableFuture<CoordinatorPosition>> admission) {
        return writeInTransaction(
                request.getGroup(),
                new TransactionalProducer(request.getProducerId(), (short) request.getProducerEpoch(), admission),
                KafkaTransactionalOffsets.commit(caller, request));
    }

    /** Like {@link #write}, for an operation whose records are part of the producer's transaction. It runs once the producer is admitted (T10). */
    public <A> CompletableFuture<A> writeInTransaction(
            String group, TransactionalProducer producer, Function<KafkaGroups, Step<A>> operation) {
        int shard = GroupSettings.partitionOf(group);
        Part part = parts.of(shard);
        return part.runtime.submit(reply -> part.commits.write(shard, producer, operation, reply));
    }

    /** Like {@link #positions}, but an offset that an open transaction may change has the error UNSTABLE_OFFSET_COMMIT (T22). */
    public CompletableFuture<List<CommittedOffset>> stablePositions(String group, List<PartitionName> partitions) {
        return readStable(
                GroupSettings.partitionOf(group),
                (groups, offset) -> groups.positions(group, partitions, offset),
                found -> found.stream()
                        .noneMatch(
                                one -> one.getError().getReason() == ErrorReason.ERROR_REASON_UNSTABLE_OFFSET_COMMIT));
    }

    /** Like {@link #read}, for a fetch of offsets that sees open transactions. An unstable result waits up to a second for their markers (T22). */
    public <A> CompletableFuture<A> readStable(
            int shard, BiFunction<KafkaGroups, Long, A> query, Predicate<A> isStable) {
        Part part = parts.of(shard);
        return part.runtime.submit(reply -> part.stableReads.read(shard, query, isStable, reply));
    }

    /**
     * Ends a transaction in one shard (T12, T21). The future completes when the marker is committed, and fails after a bounded time otherwise. An
     * obsolete marker fails with TRANSACTION_COORDINATOR_FENCED or INVALID_PRODUCER_EPOCH.
     */
    public CompletableFuture<Done> writeMarker(
            int shard, int leaderEpoch, TransactionMarker marker, CoordinatorPosition position) {
        return appendMarker(shard, groups -> {
            int epoch = parts.of(shard).runtime.epoch(shard);
            if (leaderEpoch != epoch) {
                throw new CoordinatorException(
                        leaderEpoch < epoch
                                ? ErrorReason.ERROR_REASON_FENCED_LEADER_EPOCH
                                : ErrorReason.ERROR_REASON_UNKNOWN_LEADER_EPOCH,
                        GroupSettings.TOPIC.partitionName(shard) + " has leader epoch " + epoch + ", not "
                                + leaderEpoch);
            }
            return groups.producers().end(marker, position);
        });
    }

    /** Aborts a hanging transaction in one shard for an operator (T14). */
    public CompletableFuture<Done> abortOpenTransaction(int shard, long producerId, short producerEpoch) {
        return appendMarker(shard, groups -> groups.producers().abort(producerId, producerEpoch));
    }

    private CompletableFuture<Done> appendMarker(int shard, Function<KafkaGroups, Step<Done>> operation) {
        CompletableFuture<Done> written = new CompletableFuture<>();
        Part part = parts.of(shard);
        part.runtime.execute(() -> {
            part.markers.add(written);
            part.runtime.writeNow(
                    shard,
                    operation,
                    Reply.of(
                            done -> {
                                part.markers.remove(written);
                                written.complete(done);
                            },
                            error -> {
                                part.markers.remove(written);
                                written.completeExceptionally(new CoordinatorException(error));
                            }));
            part.stableReads.markerApplied(shard);
        });
        return written;
    }

    private static void timeOut(CompletableFuture<Done> marker) {
        marker.completeExceptionally(new CoordinatorException(ErrorReasons.error(
                ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT,
                "the marker was not committed to " + TOPIC + " within " + MARKER_TIMEOUT.toSeconds() + " s",
                "find the cause with varve cluster health",
                Outcome.OUTCOME_INDETERMINATE,
                Map.of())));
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

    public CompletableFuture<Done> delete(GroupClient caller, String group) {
        return write(group, groups -> groups.delete(caller, group));
    }

    public CompletableFuture<GroupUse> use(String group) {
        return read(
                GroupSettings.partitionOf(group),
                (groups, offset) -> groups.shares().use(group, offset));
    }

    /** Succeeds if there is no such share group, and fails if it has members. */
    public CompletableFuture<Done> deleteShareGroup(String group) {
        return write(group, groups -> groups.shares().delete(group));
    }

    /** Any change of a group; answered when it is stored. */
    public <A> CompletableFuture<A> write(String group, Function<KafkaGroups, Step<A>> operation) {
        int shard = GroupSettings.partitionOf(group);
        return parts.of(shard).runtime.write(shard, operation);
    }

    /** Looks at the groups of one partition of the internal topic, as of the offset that the operation gets. */
    public <A> CompletableFuture<A> read(int partition, BiFunction<KafkaGroups, Long, A> operation) {
        return parts.of(partition).runtime.read(partition, operation);
    }

    @Override
    public void close() {
        parts.close();
    }

    public GroupSettings settings() {
        return settings;
    }
}
