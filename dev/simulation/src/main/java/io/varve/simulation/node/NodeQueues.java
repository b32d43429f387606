// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import com.google.protobuf.Message;
import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.error.BrokerException;
import io.varve.broker.queue.hold.QueueHolds;
import io.varve.coordinator.core.CoordinatorException;
import io.varve.loop.Loop;
import io.varve.memory.StateShare;
import io.varve.metadata.Controller;
import io.varve.metadata.image.PartitionImage;
import io.varve.node.registration.ProducerIdBlocks;
import io.varve.proto.ErrorReasons;
import io.varve.proto.internal.v1.AdministerQueueStateRequest;
import io.varve.proto.internal.v1.OpenQueueStateRequest;
import io.varve.proto.internal.v1.QueuePositions;
import io.varve.proto.internal.v1.QueueStateWrite;
import io.varve.proto.internal.v1.ReadQueuePagesRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.queue.QueueCoordinator;
import io.varve.queue.core.Grant;
import io.varve.queue.core.PendingBudget;
import io.varve.queue.core.QueueObserver;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.QueuePort;
import io.varve.queue.leader.LeaderCores;
import io.varve.queue.leader.LeaderHost;
import io.varve.queue.leader.OpenCore;
import io.varve.queue.state.QueueStates;
import io.varve.simulation.check.QueueEvents;
import io.varve.simulation.client.ClientAnswer;
import io.varve.simulation.client.NodeCalls;
import io.varve.simulation.client.NodeFront;
import io.varve.simulation.client.QueueRequest;
import io.varve.simulation.client.QueueScenario;
import io.varve.simulation.engine.NetStream;
import io.varve.simulation.engine.SimRandom;
import io.varve.storage.LogId;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The queue coordinator of a simulated process and the cores of the partitions that it leads, on one loop. */
final class NodeQueues implements LeaderHost {
    /** Every page is a piece of its own, so that an open takes several calls. */
    private static final QueueStates.Limits STATE_LIMITS = new QueueStates.Limits(10, 100, 1);

    private static final long PENDING_BYTES = 32 << 20;
    private static final long CALL_TIMEOUT_NANOS = 1_500_000_000L;

    final RunningNode node;
    final QueueScenario scenario;
    final SimRandom random;
    final NodeCalls calls;
    final ProducerIdBlocks producerIds;
    final LeaderCores cores;
    final Controller controller;
    private final QueueHolds holds;

    private final NodeWorld world;
    private final QueueCoordinator coordinator;
    private final InternalTopic topic;
    private final RequestLimbo limbo;
    private long latestWallMillis;
    private boolean isIsolated;

    NodeQueues(
            SimHost host,
            NodeWorld world,
            RunningNode node,
            FrontDoor front,
            Controller controller,
            Loop.Factory loops) {
        this.node = node;
        this.world = world;
        this.scenario = QueueScenario.draw(world.random());
        this.random = host.random().stream("queues", (int) host.starts());
        this.calls = new NodeCalls(new ClientMachine(host.process(), world.network(), random));
        this.producerIds = front.producerIds();
        this.limbo = new RequestLimbo(world, node.loop(), random);
        this.coordinator =
                new QueueCoordinator(STATE_LIMITS, MemorySqueeze.pool(host, StateShare.QUEUES), loops, this::failed);
        this.topic = new InternalTopic(
                coordinator.runtime(),
                node.nodeId(),
                node.replicas()::heard,
                partition -> new CompactedStateLog(node, partition, random));
        this.cores = new LeaderCores(
                coordinator.loops().getFirst(),
                this,
                new PendingBudget(PENDING_BYTES, coordinator.pool()),
                LeaderCores.Limits.DEFAULT);
        this.controller = controller;
        this.holds = new QueueHolds(node::image, this::positions, controller, Runnable::run);
        coordinator.onEndOfTurn(0, () -> {
            var unused = now();
            cores.endOfTurn();
        });
    }

    InternalTopic topic() {
        return topic;
    }

    Loop loop() {
        return coordinator.loops().getFirst();
    }

    QueueEvents events() {
        return world.events().queues();
    }

    QueueEvents.Moment now() {
        long wallMillis = loop().nowMillis();
        latestWallMillis = Math.max(latestWallMillis, wallMillis);
        events().wallRead(wallMillis);
        return new QueueEvents.Moment(
                world.scheduler().now(),
                TimeUnit.NANOSECONDS.toMillis(loop().nowNanos()),
                wallMillis,
                latestWallMillis);
    }

    void isolated(boolean now) {
        coordinator.runtime().onIsolated(now);
        loop().post(() -> {
            isIsolated = now;
            cores.recheck();
        });
    }

    void imageChanged() {
        loop().post(cores::recheck);
    }

    /** Whether the committed metadata lacks the topic. */
    boolean isDeleted(UUID topicId) {
        return world.log().committed().topic(topicId).isEmpty();
    }

    // ---- retention

    /** Runs a pass of retention when the coordinators have answered. */
    void retain(Consumer<ToLongFunction<LogId>> pass) {
        for (HostedReplica each : node.replicas().all()) {
            LogId id = each.partition().id();
            if (node.image()
                    .partition(id.topicId(), id.partition())
                    .filter(one -> one.leader() == node.nodeId())
                    .isPresent()) {
                events().retaining(id, each.partition().hold().expiredOffset());
            }
        }
        var unused = holds.retain(pass).exceptionally(failure -> {
            failed("retention", failure);
            return null;
        });
    }

    @SuppressWarnings("unchecked")
    private CompletableFuture<List<QueuePositions>> positions(int shard) {
        CompletableFuture<List<QueuePositions>> positions = new CompletableFuture<>();
        call(
                topic.leader(shard),
                AdministerQueueStateRequest.newBuilder()
                        .setPositionsOfShard(shard)
                        .build(),
                answer -> {
                    if (answer instanceof Error error) {
                        events().count("unanswered questions of retention", 1);
                        positions.completeExceptionally(new BrokerException(error));
                    } else {
                        positions.complete((List<QueuePositions>) answer);
                    }
                });
        return positions;
    }

    // ---- the coordinator

    /** Sends a request to a queue's coordinator. The reply receives the response or an {@link Error}. */
    void callCoordinator(String queue, Message request, Consumer<Object> reply) {
        call(topic.coordinatorOf(queue), request, reply);
    }

    private void call(int leader, Message request, Consumer<Object> reply) {
        calls.call(
                leader == 0 ? node.nodeId() : leader,
                new QueueRequest.State(request),
                CALL_TIMEOUT_NANOS,
                answer -> reply.accept(
                        answer instanceof ClientAnswer.Value value
                                ? value.value()
                                : ErrorReasons.error(ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT, "no response")));
    }

    void receive(NetStream stream, QueueRequest.State call, NodeFront.Reply reply) {
        limbo.pass(stream, () -> {
            var unused = answer(call.request())
                    .whenComplete((response, failure) -> limbo.passAnswer(() -> reply.answer(
                            new ClientAnswer.Value(failure == null ? response : BrokerException.errorOf(failure)))));
        });
    }

    private CompletableFuture<?> answer(Message request) {
        if (request instanceof OpenQueueStateRequest open) {
            topic.imageChanged();
            return coordinator.open(open);
        }
        if (request instanceof AdministerQueueStateRequest ask) {
            return coordinator.positions(ask.getPositionsOfShard(), Runnable::run);
        }
        return request instanceof QueueStateWrite write
                ? coordinator.write(write)
                : coordinator.readPages((ReadQueuePagesRequest) request);
    }

    // ---- the cores

    @Override
    public Leadership leadership(QueuePartition partition) {
        PartitionImage image = node.image()
                .partition(partition.topicId(), partition.partition())
                .orElse(null);
        HostedReplica replica = replica(partition);
        if (image == null || replica == null || image.leader() != node.nodeId() || isIsolated) {
            throw new CoordinatorException(
                    ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER,
                    "node " + node.nodeId() + " does not lead " + partition);
        }
        return new Leadership(
                "queue " + partition.queue() + ", " + replica.partition().name(),
                image.leaderEpoch(),
                scenario.queue(partition.queue()).settings());
    }

    @Nullable
    HostedReplica replica(QueuePartition partition) {
        return node.replicas().find(new LogId(partition.topicId(), partition.partition()));
    }

    @Override
    public QueuePort port(OpenCore core) {
        return new SimQueuePort(
                this, core, Objects.requireNonNull(replica(core.partition())).partition());
    }

    @Override
    public QueueObserver observer(OpenCore core) {
        return new QueueObserver() {
            @Override
            public void acquired(Grant grant) {
                if (node.isAlive()) {
                    events().acquired(QueueEvents.Handout.of(core.partition(), grant), grant.lockMillis(), now());
                }
            }

            @Override
            public void outcome(long firstOffset, long lastOffset, QueueObserver.Outcome outcome) {
                events().count(outcome.name().toLowerCase(Locale.ROOT).replace('_', ' '), lastOffset - firstOffset + 1);
            }
        };
    }

    @Override
    public void failed(String doing, Throwable cause) {
        if (node.isAlive()) {
            node.events().groups().threw(node.nodeId(), doing, cause);
        }
    }
}
