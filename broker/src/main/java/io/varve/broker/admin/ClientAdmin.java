// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import com.google.protobuf.Message;
import io.varve.broker.clients.ClientActivity;
import io.varve.broker.clients.ClientDirectory;
import io.varve.broker.data.DataPlane;
import io.varve.broker.data.ReadSession;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Refusals;
import io.varve.broker.peer.PeerCalls;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.machine.FeatureLevels;
import io.varve.proto.internal.v1.ReadClientsRequest;
import io.varve.proto.internal.v1.ReadClientsResponse;
import io.varve.proto.internal.v1.ReadWritersRequest;
import io.varve.proto.internal.v1.ReadWritersResponse;
import io.varve.proto.v1.ClientIdentity;
import io.varve.proto.v1.ClientListing;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.FindWriterRequest;
import io.varve.proto.v1.FindWriterResponse;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.ListClientsRequest;
import io.varve.proto.v1.ListClientsResponse;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.RecordWriter;
import io.varve.proto.v1.Resource;
import io.varve.record.BatchCopy;
import io.varve.replication.producer.InternalProducers;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The operations of {@code ClientService}, which merge the directories of all live nodes. They belong on a call thread. <i>Thread-safe.</i> */
public record ClientAdmin(ClientDirectory directory, DataPlane data, Executor calls) {
    private static final int LIMIT_DEFAULT = 100;
    private static final int LIMIT_MAX = 10_000;

    /** Each node reports more than the limit, because a client's traffic is spread over them. */
    private static final int SURPLUS = 4;

    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    public CompletableFuture<ListClientsResponse> listClients(Caller caller, ListClientsRequest request) {
        caller.authorize(request);
        if (!request.getTopic().isEmpty()) {
            caller.require(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, request.getTopic());
            AdminErrors.requireTopic(data.router().image(), request.getTopic());
        }
        int limit = request.getLimit() == 0 ? LIMIT_DEFAULT : request.getLimit();
        if (limit < 0 || limit > LIMIT_MAX) {
            throw AdminErrors.invalid("the limit must be from 1 to %d, but is %d".formatted(LIMIT_MAX, limit));
        }
        var question = ReadClientsRequest.newBuilder()
                .setTopic(request.getTopic())
                .setLimit(Math.min(LIMIT_MAX, SURPLUS * limit))
                .build();
        var response = ListClientsResponse.newBuilder();
        return askAll(question, ReadClientsResponse.class, () -> directory.read(question), response::addErrors)
                .thenApply(byNode -> {
                    Map<ClientIdentity, ClientListing> merged = new HashMap<>();
                    byNode.forEach((node, part) -> {
                        response.setConnections(response.getConnections() + part.getConnections());
                        part.getClientsList()
                                .forEach(one -> merged.merge(
                                        one.getClient(),
                                        one.toBuilder().addNodeIds(node).build(),
                                        ClientAdmin::sum));
                    });
                    merged.values().stream()
                            .sorted(ClientDirectory.ORDER)
                            .limit(limit)
                            .forEach(one -> response.addClients(one.toBuilder()
                                    .clearTopics()
                                    .addAllTopics(one.getTopicsList().stream()
                                            .distinct()
                                            .filter(caller::seesTopic)
                                            .limit(ClientActivity.TOPICS_LISTED)
                                            .toList())));
                    return response.setTruncated(merged.size() > limit
                                    || byNode.values().stream().anyMatch(ReadClientsResponse::getTruncated))
                            .build();
                });
    }

    private static ClientListing sum(ClientListing one, ClientListing other) {
        return one.toBuilder()
                .setConnections(one.getConnections() + other.getConnections())
                .addAllNodeIds(other.getNodeIdsList())
                .setProduceBytesPerSecond(one.getProduceBytesPerSecond() + other.getProduceBytesPerSecond())
                .setConsumeBytesPerSecond(one.getConsumeBytesPerSecond() + other.getConsumeBytesPerSecond())
                .addAllTopics(other.getTopicsList())
                .build();
    }

    public CompletableFuture<FindWriterResponse> findWriter(Caller caller, FindWriterRequest request) {
        caller.authorize(request);
        AdminErrors.requireTopic(data.router().image(), request.getTopic());
        requireLevel();
        return producerId(caller, request).thenCompose(producerId -> {
            var question = ReadWritersRequest.newBuilder()
                    .setTopic(request.getTopic())
                    .setProducerId(producerId)
                    .build();
            var response = FindWriterResponse.newBuilder().setProducerId(producerId);
            return askAll(question, ReadWritersResponse.class, () -> directory.read(question), response::addErrors)
                    .thenApply(byNode -> {
                        Set<ClientIdentity> seen = new HashSet<>();
                        byNode.values().stream()
                                .flatMap(part -> part.getWritersList().stream())
                                .sorted(Comparator.comparingLong(RecordWriter::getLastWriteMs)
                                        .reversed())
                                .filter(writer -> seen.add(writer.getClient()))
                                .limit(ClientDirectory.WRITERS_LISTED)
                                .forEach(response::addWriters);
                        return response.setDoubt(doubt(producerId, response.getWritersList()))
                                .build();
                    });
        });
    }

    private CompletableFuture<Long> producerId(Caller caller, FindWriterRequest request) {
        ReadSession session = data.reads(Caller.cluster().during("FindWriter", "", caller.timeLeft()), (_, _) -> {});
        return session.read(ReadRequest.newBuilder()
                        .setTopic(request.getTopic())
                        .setPartition(request.getPartition())
                        .setOffset(request.getOffset())
                        .setMaxRecords(1)
                        .setIsolation(Isolation.ISOLATION_READ_UNCOMMITTED)
                        .build())
                .whenComplete((_, _) -> session.close())
                .thenApply(read -> {
                    if (read.getRecordsCount() == 0 || read.getRecords(0).getOffset() != request.getOffset()) {
                        throw new BrokerException(
                                ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND,
                                "partition %s:%d has no record at offset %d, and ends at offset %d"
                                        .formatted(
                                                request.getTopic(),
                                                request.getPartition(),
                                                request.getOffset(),
                                                read.getHighWatermark()),
                                "use an offset that varve consume prints");
                    }
                    return read.getProducerId();
                });
    }

    private static String doubt(long producerId, List<RecordWriter> writers) {
        if (InternalProducers.contains(producerId)) {
            return "the cluster wrote the record itself, for example for an MQTT device or as a dead letter; see its headers";
        } else if (BatchCopy.isCopiedProducer(producerId)) {
            return "the record was copied from another cluster";
        } else if (producerId < 0) {
            return "the record has no producer id; the list has the clients that have lately written to the topic without one";
        } else if (writers.isEmpty()
                || writers.stream()
                        .anyMatch(one -> one.getClient().getPrincipal().isEmpty())) {
            return "no node remembers who used the producer id; a node forgets that when it restarts, or has seen too many clients";
        }
        return writers.size() > 1 ? "several clients have used the producer id, as HTTP clients of one user do" : "";
    }

    private void requireLevel() {
        FeatureLevels.below(data.router().image(), FeatureRange.CLIENT_LISTS).ifPresent(refusal -> {
            throw new BrokerException(refusal.reason(), refusal.message(), refusal.hint());
        });
    }

    /** Completes on a call thread with the responses by node id, after it has reported the nodes that gave none. */
    private <R extends Message> CompletableFuture<Map<Integer, R>> askAll(
            Message question, Class<R> type, Supplier<R> own, Consumer<Error> onSilence) {
        requireLevel();
        PeerCalls peers = data.router().peers();
        Map<Integer, CompletableFuture<R>> asked = new TreeMap<>();
        data.router().image().brokers().values().stream()
                .filter(node -> !node.fenced() && node.id() != peers.self())
                .forEach(node -> asked.put(node.id(), peers.call(node.id(), question, type, TIMEOUT)));
        asked.put(peers.self(), CompletableFuture.completedFuture(own.get()));
        return CompletableFuture.allOf(asked.values().toArray(CompletableFuture<?>[]::new))
                .handleAsync(
                        (_, _) -> {
                            Map<Integer, R> responses = new TreeMap<>();
                            asked.forEach((node, call) -> {
                                if (call.isCompletedExceptionally()) {
                                    onSilence.accept(Refusals.of(
                                            ErrorReason.ERROR_REASON_NETWORK_EXCEPTION,
                                            "node " + node + " did not report its clients",
                                            "check whether the node is alive with varve broker list"));
                                } else {
                                    responses.put(node, call.join());
                                }
                            });
                            return responses;
                        },
                        calls);
    }
}
