// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import com.google.protobuf.Message;
import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.data.PartitionCoordinatorLog;
import io.varve.broker.error.BrokerException;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.peer.PeerCalls;
import io.varve.broker.transaction.LocalTransactions;
import io.varve.broker.transaction.MarkerRoutes;
import io.varve.broker.transaction.MarkerWriter;
import io.varve.broker.transaction.WriteAdmissions;
import io.varve.group.GroupClient;
import io.varve.loop.Loop;
import io.varve.memory.StateMemory;
import io.varve.proto.internal.v1.AdmitWriteRequest;
import io.varve.proto.internal.v1.WriteMarkersRequest;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.record.BatchHeader;
import io.varve.record.CoordinatorPosition;
import io.varve.replication.Append;
import io.varve.replication.CoordinatorCheck;
import io.varve.replication.ReadIsolation;
import io.varve.simulation.client.ClientAnswer;
import io.varve.simulation.client.ClientRequest;
import io.varve.simulation.client.NodeErrors;
import io.varve.simulation.client.NodeFront;
import io.varve.simulation.client.TransactionRequest;
import io.varve.simulation.engine.NetStream;
import io.varve.simulation.engine.SimRandom;
import io.varve.storage.LogId;
import io.varve.transaction.TransactionCoordinator;
import io.varve.transaction.TransactionObserver;
import io.varve.transaction.machine.PartitionId;
import io.varve.transaction.machine.TransactionSettings;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The transaction coordinator of a simulated process with its links to partitions and groups, and the handler of their requests. */
final class NodeTransactions {
    /** Loading takes many steps, and other events happen in between. */
    private static final int READ_BYTES = 2_000;

    private final NodeGroups groups;
    private final FrontDoor front;
    private final RequestLimbo limbo;
    private final TransactionCoordinator coordinator;
    private final LocalTransactions local;
    private final WriteAdmissions admissions;
    private final MarkerWriter markers;

    NodeTransactions(SimHost host, NodeWorld world, RunningNode node, FrontDoor front, Loop.Factory loops) {
        NodeReplicas replicas = node.replicas();
        SimRandom random = host.random().stream("transactions", (int) host.starts());
        PeerCalls peers = new SimPeerCalls(node, new ClientMachine(host.process(), world.network(), random));
        this.groups = node.groups();
        this.front = front;
        this.limbo = new RequestLimbo(world, node.loop(), random);
        this.markers = new MarkerWriter(
                (topicId, partition) -> {
                    HostedReplica found = replicas.find(new LogId(topicId, partition));
                    return found == null ? null : found.partition();
                },
                groups.coordinator()::writeMarker,
                node.loop()::nowNanos);
        this.coordinator = new TransactionCoordinator(
                TransactionSettings.DEFAULT,
                StateMemory.unbounded(),
                front.producerIds()::next,
                shard -> LocalTransactions.uncleanEpoch(replicas.heard(), shard),
                new MarkerRoutes(replicas::heard, peers, markers),
                TransactionObserver.NONE,
                NodeGroups.divided(loops, node.nodeId()),
                (doing, cause) -> node.events().groups().threw(node.nodeId(), doing, cause));
        InternalTopic topic = new InternalTopic(
                coordinator.runtime(),
                node.nodeId(),
                replicas::heard,
                partition ->
                        new PartitionCoordinatorLog(partition, ReplicaWatch.HEAP, node.loop()::nowNanos, READ_BYTES));
        this.local = new LocalTransactions(coordinator, topic, replicas::heard);
        this.admissions = new WriteAdmissions(local, new LeaderRouter(peers, replicas::heard));
    }

    TransactionCoordinator coordinator() {
        return coordinator;
    }

    WriteAdmissions admissions() {
        return admissions;
    }

    InternalTopic topic() {
        return local.topic();
    }

    void isolated(boolean now) {
        coordinator.runtime().onIsolated(now);
    }

    void receive(NetStream stream, TransactionRequest request, NodeFront.Reply reply) {
        limbo.pass(stream, () -> handle(request, reply));
    }

    private void handle(TransactionRequest request, NodeFront.Reply reply) {
        if (request instanceof TransactionRequest.Write write) {
            front.produce(write.produce(), check(write), Append.ANY_OFFSET, reply);
        } else if (request instanceof TransactionRequest.AppendIf append) {
            front.produce(append.produce(), null, append.expectedEndOffset(), reply);
        } else if (request instanceof TransactionRequest.ReadCommitted read) {
            front.fetch(read.fetch(), ReadIsolation.COMMITTED, reply);
        } else if (request instanceof TransactionRequest.LastStable stable) {
            front.end(stable.partition(), ReadIsolation.COMMITTED, reply);
        } else if (request instanceof TransactionRequest.Peer peer) {
            var unused = answer(peer.request())
                    .whenComplete((response, failure) -> reply.answer(
                            new ClientAnswer.Value(failure == null ? response : BrokerException.errorOf(failure))));
        } else {
            var unused = coordinate(request)
                    .whenComplete((value, failure) -> reply.answer(
                            failure == null
                                    ? new ClientAnswer.Value(value)
                                    : NodeErrors.refused(BrokerException.errorOf(failure))));
        }
    }

    private CoordinatorCheck check(TransactionRequest.Write write) {
        ClientRequest.Produce produce = write.produce();
        AdmitWriteRequest question = WriteAdmissions.request(
                write.id(),
                BatchHeader.producerId(produce.batch(), 0),
                BatchHeader.producerEpoch(produce.batch(), 0),
                produce.topicId(),
                produce.partition(),
                write.v2());
        CoordinatorCheck check = admissions.check(() -> question);
        return callback -> check.ask(verdict -> limbo.passAnswer(() -> callback.accept(verdict)));
    }

    CompletableFuture<?> answer(Message request) {
        return request instanceof AdmitWriteRequest admit
                ? local.admit(admit)
                : markers.write((WriteMarkersRequest) request);
    }

    CompletableFuture<?> coordinate(TransactionRequest request) {
        if (request instanceof TransactionRequest.Init init) {
            return local.init(init.id(), init.timeoutMillis(), init.given());
        } else if (request instanceof TransactionRequest.Add add) {
            List<PartitionId> partitions = add.partitions().stream()
                    .map(one -> new PartitionId(one.topicId(), one.partition()))
                    .toList();
            return local.add(add.id(), add.producer(), partitions);
        } else if (request instanceof TransactionRequest.End end) {
            return local.end(end.id(), end.producer(), end.commit(), end.v2());
        } else if (request instanceof TransactionRequest.Abort abort) {
            return local.abort(abort.id());
        } else if (request instanceof TransactionRequest.Offsets commit) {
            return commitOffsets(commit);
        }
        TransactionRequest.StableOffset wanted = (TransactionRequest.StableOffset) request;
        return groups.coordinator()
                .stablePositions(wanted.group(), List.of(wanted.partition()))
                .thenApply(offsets -> offsets.get(0));
    }

    private CompletableFuture<CommitOffsetsResponse> commitOffsets(TransactionRequest.Offsets commit) {
        CommitOffsetsRequest offsets = commit.offsets();
        AdmitWriteRequest question = WriteAdmissions.request(
                offsets.getTransactionalId(),
                offsets.getProducerId(),
                (short) offsets.getProducerEpoch(),
                commit.shard().topicId(),
                commit.shard().partition(),
                commit.v2());
        return groups.coordinator().commitInTransaction(GroupClient.NODE, offsets, () -> askThroughLimbo(question));
    }

    private CompletableFuture<CoordinatorPosition> askThroughLimbo(AdmitWriteRequest question) {
        return admissions.ask(question).thenCompose(position -> {
            CompletableFuture<CoordinatorPosition> delivered = new CompletableFuture<>();
            limbo.passAnswer(() -> delivered.complete(position));
            return delivered;
        });
    }
}
