// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub;

import io.varve.broker.data.DataPlane;
import io.varve.broker.data.ReadSession;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Refusals;
import io.varve.broker.pubsub.member.MemberPorts;
import io.varve.broker.pubsub.member.MemberSettings;
import io.varve.broker.pubsub.member.StreamMember;
import io.varve.broker.security.Caller;
import io.varve.group.StreamMembers;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.ForwardConsumeRequest;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.FetchOffsetsRequest;
import io.varve.proto.v1.FetchOffsetsResponse;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.Resource;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One {@code Consume} stream: it gives a {@link StreamMember} its clock, its calls, the client's ACLs and quota, and the read budget. Events run on
 * call threads under this object's lock, which may be held while the budget's lock is taken. <i>Thread-safe.</i>
 */
public final class ConsumeSession {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);

    private static final long HELD_BYTES_MAX = 2 << 20;

    /** The transport of a stream. No method may block. */
    public interface Client {
        /** Sends a response. {@link ConsumeSession#flushed} must follow when the socket has taken all responses. */
        void send(ConsumeResponse response);

        /** Whether the socket has taken all responses. */
        boolean isFlushed();

        /** Ends the stream behind its responses, normally if the error is null. */
        void end(@Nullable Error error);

        /** Closes the connection, which frees the responses that the client does not read. */
        void disconnect(String why);
    }

    private final PubSub node;
    private final DataPlane plane;
    private final Caller caller;
    private final Client client;
    private final ReadSession memory;
    private final PartitionPermits permits;
    private final Ports ports = new Ports();
    private final long startNanos = System.nanoTime();
    private final CompletableFuture<StreamMember> member = new CompletableFuture<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final Runnable onTurn = () -> execute(this::useTurn);
    private boolean hasTurn; // guarded by this
    private long unflushedBytes; // guarded by this
    private long timerMillis = Long.MAX_VALUE; // guarded by this

    private ConsumeSession(PubSub node, Caller caller, Client client) {
        this.node = node;
        this.plane = node.plane;
        this.caller = caller;
        this.client = client;
        this.permits = new PartitionPermits(node.consumed);
        // A caller may work on its records for as long as ack_timeout_ms allows, unless others need its memory.
        this.memory = plane.reads(caller, (why, othersWait) -> {
            if (othersWait) {
                client.disconnect(why.getMessage());
            }
        });
    }

    static ConsumeSession start(PubSub node, Caller caller, ConsumeRequest first, Client client) {
        MemberSettings settings = MemberSettings.of(first);
        CompletableFuture<List<TopicImage>> topics = node.topics(caller, settings.topics());
        if (!node.consumed.tryAcquire()) {
            throw new BrokerException(tooMany());
        }
        ConsumeSession session = new ConsumeSession(node, caller, client);
        var unused = topics.whenComplete((found, failure) -> {
            if (failure != null) {
                session.ports.end(BrokerException.errorOf(failure));
            } else {
                session.join(settings, found);
            }
        });
        return session;
    }

    private void join(MemberSettings settings, List<TopicImage> topics) {
        var sizes = topics.stream()
                .collect(Collectors.toMap(
                        topic -> Uuids.toBytes(topic.id()),
                        topic -> topic.partitions().size()));
        member.complete(new StreamMember(settings, sizes, StreamMembers.memberId(UUID.randomUUID()), ports));
        post(core -> {});
        plane.router()
                .during(
                        ended,
                        image -> !plane.progress().isCutOff(),
                        () -> post(core -> core.abort(Retries.cutOff(plane, Outcome.OUTCOME_NOT_APPLIED)
                                .error())));
    }

    private static Error tooMany() {
        return Refusals.of(
                ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                "this node's Consume streams and their partitions have reached their common limit of "
                        + PubSub.CONSUMED_MAX,
                "spread the streams over more nodes, or close unused ones");
    }

    /** Handles a request after the first, on the calling thread. Before the member exists, there is nothing to acknowledge. */
    public void request(ConsumeRequest request) {
        memory.flushed(0); // A caller that acknowledges is not stalled.
        if (member.isDone()) {
            run(core -> core.request(request));
        }
    }

    /** Commits what was acknowledged and leaves the group. Then it ends the stream with this error, or normally if it is null. */
    public void finish(@Nullable Error error) {
        post(core -> core.finish(error));
    }

    /** Reports that the socket has taken all responses. */
    public synchronized void flushed() {
        if (unflushedBytes > 0 && client.isFlushed()) {
            memory.flushed(unflushedBytes);
            unflushedBytes = 0;
            run(core -> {});
        }
    }

    /** Reports that the stream is gone, and with it the responses that were not sent. */
    public void close() {
        memory.close();
        finish(Refusals.of(ErrorReason.ERROR_REASON_NETWORK_EXCEPTION, "the client has disconnected", ""));
    }

    /** Runs an event on a call thread, once the member exists. */
    private void post(Consumer<StreamMember> event) {
        var unused = member.thenRun(() -> execute(() -> run(event)));
    }

    private void execute(Runnable task) {
        try {
            plane.resources().calls().execute(task);
        } catch (RejectedExecutionException shuttingDown) {
            // The stream ends with its connection.
        }
    }

    private synchronized void useTurn() {
        hasTurn = true;
        run(core -> {});
        if (hasTurn) {
            hasTurn = false;
            node.turns.giveBack();
        }
    }

    private synchronized void run(Consumer<StreamMember> event) {
        StreamMember core = member.join();
        long nowMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
        try {
            wakeAt(core.handle(nowMillis, () -> event.accept(core)), nowMillis);
        } catch (RuntimeException | OutOfMemoryError e) { // A response may be lost, so the stream must not continue.
            core.abort(BrokerException.errorOf(e));
        }
    }

    /** A timer lasts at most a second, so that it does not keep an ended session alive. */
    private void wakeAt(long dueMillis, long nowMillis) {
        long atMillis = Math.min(dueMillis, nowMillis + 1_000);
        if (dueMillis != Long.MAX_VALUE && (atMillis < timerMillis || timerMillis <= nowMillis)) {
            timerMillis = atMillis;
            plane.resources().schedule(() -> post(core -> {}), atMillis - nowMillis + 1);
        }
    }

    private final class Ports implements MemberPorts {
        @Override
        public void heartbeat(HeartbeatRequest request, Consumer<HeartbeatResponse> answered, Consumer<Error> failed) {
            call(within -> node.groups.heartbeat(within, request), answered, failed);
        }

        @Override
        public void fetchOffsets(
                FetchOffsetsRequest request, Consumer<FetchOffsetsResponse> answered, Consumer<Error> failed) {
            call(within -> node.groups.fetchOffsets(within, request), answered, failed);
        }

        @Override
        public void commit(
                CommitOffsetsRequest request, Consumer<CommitOffsetsResponse> answered, Consumer<Error> failed) {
            call(within -> node.groups.commitOffsets(within, request), answered, failed);
        }

        @Override
        public void listOffsets(
                List<OffsetQuery> queries, Consumer<List<OffsetResult>> answered, Consumer<Error> failed) {
            call(within -> plane.queries().find(queries, CALL_TIMEOUT), answered, failed);
        }

        private <T> void call(
                Function<Caller, CompletableFuture<T>> call, Consumer<T> answered, Consumer<Error> failed) {
            var unused = CompletableFuture.completedFuture(caller.during("Consume", caller.clientId(), CALL_TIMEOUT))
                    .thenCompose(call)
                    .orTimeout(CALL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .whenComplete((answer, failure) -> post(core -> {
                        if (failure == null) {
                            answered.accept(answer);
                        } else {
                            failed.accept(BrokerException.errorOf(failure));
                        }
                    }));
        }

        @Override
        public void read(ForwardConsumeRequest request, Consumer<ReadResponse> answered, Consumer<Error> failed) {
            ReadRequest read = request.getRead();
            permits.readStarted();
            CompletableFuture<Void> done = node.read(request)
                    .whenComplete((found, failure) -> permits.readEnded())
                    .thenAccept(found -> arrived(read, found, answered, failed))
                    .exceptionally(failure -> {
                        post(core -> failed.accept(BrokerException.errorOf(failure)));
                        return null;
                    });
            if (read.getMaxWaitMs() == 0) {
                node.endTurnAfter(done);
            }
        }

        /** Charges or drops the records on the thread that received them, so that the queue of the call threads stays within the budget. */
        private void arrived(
                ReadRequest request, ReadResponse found, Consumer<ReadResponse> answered, Consumer<Error> failed) {
            int bytes = found.getSerializedSize();
            boolean fits = found.getRecordsCount() > 0
                    && memory.throttleMillis() == 0
                    && memory.tryHold(bytes, HELD_BYTES_MAX);
            ReadResponse kept = fits || found.getRecordsCount() == 0
                    ? found
                    : found.toBuilder()
                            .clearRecords()
                            .setNextOffset(request.getOffset())
                            .build();
            execute(() -> {
                memory.releaseHeld(fits ? bytes : 0);
                run(core -> {
                    Error denial = caller.denial(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, request.getTopic());
                    if (denial == null) {
                        answered.accept(kept);
                    } else {
                        failed.accept(denial);
                    }
                });
            });
        }

        @Override
        public int admitRead() {
            int throttleMillis = memory.throttleMillis();
            if (throttleMillis > 0) {
                long nowMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
                wakeAt(nowMillis + throttleMillis, nowMillis);
            }
            // A client with a quota gets no more than a second's worth at a time.
            long quota = caller.consumeQuota();
            long room = unflushedBytes > 0 || throttleMillis > 0
                    ? 0
                    : memory.roomBytes(HELD_BYTES_MAX, () -> post(core -> {}));
            if (room == 0 || !(hasTurn || node.turns.tryTake(onTurn))) {
                return 0;
            }
            hasTurn = false;
            return (int) Math.min(room, quota == 0 ? Long.MAX_VALUE : quota);
        }

        @Override
        public void send(ConsumeResponse response) {
            int bytes = response.getSerializedSize();
            if (response.getRecordsCount() > 0) {
                caller.consumed(bytes);
                caller.activity().in(response.getTopic()).consumed(bytes);
            }
            response.getAssignment()
                    .getTopicsList()
                    .forEach(owned -> caller.activity().in(owned.getTopic()));
            memory.sending(bytes);
            unflushedBytes += bytes;
            client.send(response);
        }

        @Override
        public @Nullable Error reservePartitions(int more) {
            return permits.reserve(more) ? null : tooMany();
        }

        @Override
        public void end(@Nullable Error error) {
            node.consumed.release();
            ended.complete(null);
            client.end(error);
        }
    }
}
