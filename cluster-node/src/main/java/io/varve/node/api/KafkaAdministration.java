// SPDX-License-Identifier: Apache-2.0
package io.varve.node.api;

import com.google.protobuf.Message;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.AuditLog;
import io.varve.broker.security.Caller;
import io.varve.grpc.call.CallContext;
import io.varve.kafka.port.Administration;
import io.varve.metadata.Controller;
import io.varve.metadata.command.CommandBody;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.AlterReassignmentsRequest;
import io.varve.proto.v1.AlterReassignmentsResponse;
import io.varve.proto.v1.AlterTopicConfigsRequest;
import io.varve.proto.v1.AlterTopicConfigsResponse;
import io.varve.proto.v1.CreatePartitionsRequest;
import io.varve.proto.v1.CreatePartitionsResponse;
import io.varve.proto.v1.CreateTopicsRequest;
import io.varve.proto.v1.CreateTopicsResponse;
import io.varve.proto.v1.DeleteRecordsRequest;
import io.varve.proto.v1.DeleteRecordsResponse;
import io.varve.proto.v1.DeleteTopicsRequest;
import io.varve.proto.v1.DeleteTopicsResponse;
import io.varve.proto.v1.DescribeNodeConfigsRequest;
import io.varve.proto.v1.DescribeNodeConfigsResponse;
import io.varve.proto.v1.DescribeQuorumRequest;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.ElectLeadersRequest;
import io.varve.proto.v1.ElectLeadersResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.NodeDisk;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/** Asks the public services in the name of clients that speak Kafka's protocol. <i>Thread-safe.</i> */
public final class KafkaAdministration implements Administration {

    /** The most items that the services take in one call. */
    private static final int PART_ITEMS = 1000;

    /** The most items of one request: what Kafka's controller changes in one operation. */
    private static final int ITEMS_MAX = 10_000;

    private final ServiceSet services;
    private final Supplier<NodeDisk> disk;
    private final Executor calls;
    private final Controller controller;
    private final AuditLog audit;
    private final Caller rights;

    /** @param calls where services are asked: they may wait */
    public KafkaAdministration(
            ServiceSet services, Supplier<NodeDisk> disk, Controller controller, AuditLog audit, Executor calls) {
        this(services, disk, controller, audit, calls, Caller.cluster());
    }

    private KafkaAdministration(
            ServiceSet services,
            Supplier<NodeDisk> disk,
            Controller controller,
            AuditLog audit,
            Executor calls,
            Caller rights) {
        this.rights = rights;
        this.services = services;
        this.disk = disk;
        this.controller = controller;
        this.audit = audit;
        this.calls = calls;
    }

    @Override
    public Administration by(Caller who) {
        return new KafkaAdministration(services, disk, controller, audit, calls, who);
    }

    @Override
    public CompletableFuture<CreateTopicsResponse> createTopics(CreateTopicsRequest request) {
        return askInParts(
                services.topics()::createTopics,
                request.getTopicsList(),
                part -> request.toBuilder().clearTopics().addAllTopics(part).build());
    }

    @Override
    public CompletableFuture<DeleteTopicsResponse> deleteTopics(DeleteTopicsRequest request) {
        return askInParts(
                services.topics()::deleteTopics,
                request.getNamesList(),
                part -> request.toBuilder().clearNames().addAllNames(part).build());
    }

    @Override
    public CompletableFuture<CreatePartitionsResponse> createPartitions(CreatePartitionsRequest request) {
        return askInParts(
                services.topics()::createPartitions,
                request.getTopicsList(),
                part -> request.toBuilder().clearTopics().addAllTopics(part).build());
    }

    @Override
    public CompletableFuture<AlterReassignmentsResponse> alterReassignments(AlterReassignmentsRequest request) {
        return ask(services.operators().placement()::alterReassignments, request);
    }

    @Override
    public CompletableFuture<DeleteRecordsResponse> deleteRecords(DeleteRecordsRequest request) {
        return askInParts(
                services.topics()::deleteRecords,
                request.getPartitionsList(),
                part -> request.toBuilder()
                        .clearPartitions()
                        .addAllPartitions(part)
                        .build());
    }

    @Override
    public CompletableFuture<AlterTopicConfigsResponse> alterConfigs(AlterTopicConfigsRequest request) {
        return askInParts(
                services.configs()::alterTopicConfigs,
                request.getChangesList(),
                part -> request.toBuilder().clearChanges().addAllChanges(part).build());
    }

    @Override
    public CompletableFuture<DescribeNodeConfigsResponse> nodeConfigs(DescribeNodeConfigsRequest request) {
        return ask(services.configs()::describeNodeConfigs, request);
    }

    @Override
    public CompletableFuture<ElectLeadersResponse> electLeaders(ElectLeadersRequest request) {
        return askInParts(
                services.operators().cluster()::electLeaders,
                request.getPartitionsList(),
                part -> request.toBuilder()
                        .clearPartitions()
                        .addAllPartitions(part)
                        .build());
    }

    @Override
    public CompletableFuture<DescribeQuorumResponse> quorum() {
        return ask(services.operators().cluster()::describeQuorum, DescribeQuorumRequest.getDefaultInstance());
    }

    @Override
    public CompletableFuture<Void> changeSecurity(CommandBody.OfSecurity what) {
        return controller.change(rights.principal(), what).handle((done, failure) -> {
            if (failure != null) {
                throw new BrokerException(BrokerException.errorOf(failure));
            }
            audit.changed(rights, what.toString());
            return done;
        });
    }

    @Override
    public NodeDisk disk() {
        return disk.get();
    }

    /** Passes the items on in consecutive calls, and concatenates the results. An empty list makes one call. */
    @SuppressWarnings("unchecked") // A message's builder builds the same class.
    private <I, Q, A extends Message> CompletableFuture<A> askInParts(
            BiConsumer<Q, StreamObserver<A>> service, List<I> items, Function<List<I>, Q> request) {
        if (items.size() > ITEMS_MAX) {
            return CompletableFuture.failedFuture(new BrokerException(ErrorReasons.error(
                    ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                    "the request names %d topics or partitions, the most is %d: split it"
                            .formatted(items.size(), ITEMS_MAX))));
        }
        IntFunction<Q> partAt = from -> request.apply(items.subList(from, Math.min(items.size(), from + PART_ITEMS)));
        CompletableFuture<A> all = ask(service, partAt.apply(0));
        for (int from = PART_ITEMS; from < items.size(); from += PART_ITEMS) {
            Q part = partAt.apply(from);
            all = all.thenCompose(before -> ask(service, part)
                    .thenApply(more -> (A) before.toBuilder().mergeFrom(more).build()));
        }
        return all;
    }

    private <Q, A> CompletableFuture<A> ask(BiConsumer<Q, StreamObserver<A>> service, Q request) {
        Answer<A> answer = new Answer<>(new CompletableFuture<>());
        calls.execute(() -> Context.ROOT
                .withValue(CallContext.KEY, new CallContext(rights))
                .run(() -> {
                    try {
                        service.accept(request, answer);
                    } catch (RuntimeException e) {
                        answer.onError(e);
                    }
                }));
        return answer.future();
    }

    private record Answer<A>(CompletableFuture<A> future) implements StreamObserver<A> {

        @Override
        public void onNext(A value) {
            future.complete(value);
        }

        @Override
        public void onError(Throwable failure) {
            future.completeExceptionally(new BrokerException(
                    ErrorReasons.fromThrowable(failure).orElseGet(() -> BrokerException.errorOf(failure))));
        }

        @Override
        public void onCompleted() {}
    }
}
