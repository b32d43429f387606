// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import com.google.protobuf.ByteString;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Fetch;
import io.varve.mirror.api.Fetched;
import io.varve.mirror.api.GroupOffset;
import io.varve.mirror.api.OpenTransaction;
import io.varve.mirror.api.Source;
import io.varve.mirror.api.SourceAcl;
import io.varve.mirror.api.SourceConfigs;
import io.varve.mirror.api.SourceFailure.Reason;
import io.varve.mirror.api.SourceGroup;
import io.varve.mirror.api.SourceMetadata;
import io.varve.mirror.api.SourcePartition;
import io.varve.proto.state.v1.StatePage;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A source that speaks Kafka's protocol. It has no thread: its owner calls {@link #poll}, in which all futures complete. After {@link #close}, calls
 * return completed futures. <i>Confined to one thread</i>, except for {@link #wakeup}.
 */
public final class KafkaSource implements Source, AutoCloseable {
    private static final int TOPICS_PER_REQUEST = 100;
    private static final int OFFSETS_PER_REQUEST = 5_000;

    /** DescribeProducers also returns every idle producer of a partition. */
    private static final int PRODUCER_LISTS_PER_REQUEST = 50;

    private final Router router;
    private final GroupCalls groups;
    private final int fetchPoolBytes;

    KafkaSource(Router router, int fetchPoolBytes) {
        this.router = router;
        this.groups = new GroupCalls(router);
        this.fetchPoolBytes = fetchPoolBytes;
    }

    /** Sends and receives, and completes futures. If nothing happens, it waits for at most this long; with 0 it does not wait. */
    public void poll(long timeoutMillis) {
        router.poll(timeoutMillis);
    }

    /** Ends the wait of the current or the next {@link #poll}. Any thread may call it, also after {@link #close}. */
    public void wakeup() {
        router.wakeup();
    }

    /** Closes the connections, and fails the pending calls as {@code CLOSED}. Responses that were handed out must still be released. */
    @Override
    public void close() {
        router.close();
    }

    @Override
    public CompletableFuture<Answer<SourceMetadata>> metadata(@Nullable Collection<String> topics) {
        return router.send(Router.ANY, ClusterRequests.metadata(router.cluster(), topics, metadata -> metadata));
    }

    @Override
    public CompletableFuture<Answer<Fetched>> fetch(Fetch fetch) {
        return router.send(
                fetch.broker(),
                Objects.checkIndex(fetch.lane(), LANES),
                PartitionRequests.fetch(fetch, fetchPoolBytes));
    }

    @Override
    public CompletableFuture<Map<SourcePartition, Answer<Long>>> listOffsets(
            Collection<SourcePartition> partitions, OffsetKind kind) {
        return atLeaders(partitions, OFFSETS_PER_REQUEST, part -> PartitionRequests.listOffsets(part, kind));
    }

    /** Returns the open transactions of each partition, from the leader that it names. It needs the permission to read the topic. */
    public CompletableFuture<Map<SourcePartition, Answer<List<OpenTransaction>>>> openTransactions(
            Collection<SourcePartition> partitions) {
        var budget = new Batches.Budget();
        return atLeaders(
                partitions, PRODUCER_LISTS_PER_REQUEST, part -> PartitionRequests.openTransactions(part, budget));
    }

    /** Returns the bytes that each partition takes on its leader's disk. It needs the permission to describe the cluster. */
    public CompletableFuture<Map<SourcePartition, Answer<Long>>> sizes(Collection<SourcePartition> partitions) {
        return atLeaders(partitions, OFFSETS_PER_REQUEST, PartitionRequests::sizes);
    }

    private <V> CompletableFuture<Map<SourcePartition, Answer<V>>> atLeaders(
            Collection<SourcePartition> partitions,
            int perRequest,
            Function<List<SourcePartition>, Request<?, Map<SourcePartition, Answer<V>>>> request) {
        Map<SourcePartition, Answer<Integer>> leaders = Batches.each(
                partitions,
                partition -> partition.leader() < 0
                        ? Answer.failed(
                                Reason.NOT_LEADER,
                                Failures.quote(PartitionRequests.subject(partition)) + " has no leader on the source")
                        : Answer.of(partition.leader()));
        return Batches.byBroker(
                leaders,
                (broker, own) -> Batches.split(
                        own, perRequest, PartitionRequests::subject, part -> router.send(broker, request.apply(part))));
    }

    @Override
    public CompletableFuture<Map<String, Answer<SourceConfigs>>> configs(ConfigKind kind, Collection<String> names) {
        Map<SourceConfigs, SourceConfigs> seen = new HashMap<>();
        var budget = new Batches.Budget();
        boolean ofBroker = kind == ConfigKind.BROKER; // Only a broker itself knows its configs.
        return Batches.split(
                names,
                ofBroker ? 1 : TOPICS_PER_REQUEST,
                name -> ClusterRequests.subject(kind, name),
                part -> router.send(
                        ofBroker ? Integer.parseInt(part.get(0)) : Router.ANY,
                        ClusterRequests.configs(kind, part, seen, budget)));
    }

    @Override
    public CompletableFuture<Answer<List<SourceGroup>>> groups() {
        return groups.list();
    }

    @Override
    public CompletableFuture<Answer<List<String>>> configuredGroups() {
        return router.send(Router.ANY, ClusterRequests.configuredGroups())
                .thenApply(answer -> answer.failedAs(Reason.UNSUPPORTED) ? Answer.of(List.of()) : answer);
    }

    @Override
    public CompletableFuture<Map<String, Answer<Integer>>> members(Collection<String> names) {
        return groups.members(names);
    }

    @Override
    public CompletableFuture<Map<String, Answer<List<GroupOffset>>>> committedOffsets(
            Collection<String> names, boolean requireStable) {
        return groups.committedOffsets(names, requireStable);
    }

    @Override
    public CompletableFuture<Map<String, Answer<List<GroupOffset>>>> shareStartOffsets(Collection<String> names) {
        return groups.shareStartOffsets(names);
    }

    @Override
    public CompletableFuture<Answer<StatePage>> state(String kind, ByteString cursor) {
        return router.send(Router.ANY, ClusterRequests.state(kind, cursor));
    }

    @Override
    public CompletableFuture<Answer<List<SourceAcl>>> acls() {
        return router.send(Router.ANY, ClusterRequests.acls());
    }

    /** Returns the sorted names of the users that have SCRAM credentials. */
    public CompletableFuture<Answer<List<String>>> scramUsers() {
        return router.send(Router.ANY, ClusterRequests.scramUsers());
    }

    /** Returns what the link's principal may do with each topic, as Kafka's names of operations, such as READ and DESCRIBE_CONFIGS. */
    public CompletableFuture<Map<String, Answer<Set<String>>>> authorizedOperations(Collection<String> topics) {
        return Batches.split(
                topics,
                TOPICS_PER_REQUEST,
                name -> "topic " + name,
                part -> router.send(Router.ANY, ClusterRequests.authorizedOperations(part)));
    }

    /** Makes one round trip to a broker at its advertised address, and returns the broker's cluster id. */
    public CompletableFuture<Answer<String>> probe(int broker) {
        return router.send(broker, ClusterRequests.metadata(router.cluster(), List.of(), SourceMetadata::clusterId));
    }
}
