// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.admin.AdminContext;
import io.varve.broker.admin.AdminErrors;
import io.varve.broker.admin.ClusterSnapshot;
import io.varve.broker.admin.PartitionDescriptions;
import io.varve.broker.data.PartitionQueries;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.group.GroupOperations;
import io.varve.broker.mqtt.admin.MqttAdmin;
import io.varve.broker.queue.admin.QueueAdmin;
import io.varve.broker.security.AccessControl;
import io.varve.broker.security.Caller;
import io.varve.broker.security.ClientText;
import io.varve.broker.transaction.TransactionOperations;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.Uuids;
import io.varve.proto.v1.AdvertisedAddress;
import io.varve.proto.v1.ClusterCopy;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterRequest;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.DescribeGroupsRequest;
import io.varve.proto.v1.DescribeGroupsResponse;
import io.varve.proto.v1.DescribeProtectionRequest;
import io.varve.proto.v1.DescribeProtectionResponse;
import io.varve.proto.v1.DescribeQueuesRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ExplainRequest;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.QueueDescription;
import io.varve.proto.v1.Resource;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Checks the cluster's health, and explains the state of a node, topic, group, queue or MQTT client. A method throws a {@link BrokerException} if it refuses
 * before it starts; after that, its future fails with one. Call the methods on a call thread. <i>Thread-safe.</i>
 */
public final class Diagnostics {

    private static final Duration MQTT_HEALTH_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration MQTT_EXPLAIN_TIMEOUT = Duration.ofSeconds(4);

    private final AdminContext context;
    private final GroupOperations groups;
    private final QueueAdmin queues;
    private final FencedNodeTracker fenced;
    private final List<TopicPurpose> internalTopics = new CopyOnWriteArrayList<>();
    private final CallerNotices callerNotices;
    private final TransactionExplanations openTransactions;
    private final MqttDiagnostics mqtt;
    private final List<Source> sources = new CopyOnWriteArrayList<>();
    private final ProtectionCheck protection = new ProtectionCheck();
    private final CommitProbe probe;

    /** A feature's findings. It omits what the caller may not see. Its futures complete within a few seconds, and report a failure as a notice. */
    public interface Source {
        /** Returns notices for the cluster's health check. */
        CompletableFuture<List<ClusterProblem>> ofCluster(Caller caller);

        /** Returns problems and notices for the explanation of a topic that the caller may describe. */
        default CompletableFuture<ExplainResponse> ofTopic(
                Caller caller, MetadataImage image, String name, OptionalInt partition) {
            return CompletableFuture.completedFuture(ExplainResponse.getDefaultInstance());
        }
    }

    public Diagnostics(
            AdminContext context,
            GroupOperations groups,
            TransactionOperations transactions,
            QueueAdmin queues,
            MqttAdmin mqttAdmin,
            AccessControl access,
            PartitionQueries offsets) {

        this.openTransactions =
                new TransactionExplanations(transactions, offsets, offsets::nowMillis, Duration.ofSeconds(1));
        this.mqtt = new MqttDiagnostics(
                new MqttDiagnostics.Shards(mqttAdmin::describeShards, mqttAdmin::describeSession),
                offsets,
                openTransactions,
                access,
                context.calls(),
                offsets::nowMillis);
        this.probe = new CommitProbe(context.controller()::probe, System::nanoTime, CommitProbe.TIMEOUT);
        this.context = context;
        this.groups = groups;
        this.queues = queues;
        this.callerNotices = new CallerNotices(context.image(), internalTopics, groups::offsetsAtRisk);
        this.fenced = new FencedNodeTracker(context.image(), System::nanoTime);
        fenced.imageChanged();
    }

    /** Adds the internal topic of a feature to those whose replicas are checked. */
    public void watch(TopicPurpose topic) {
        internalTopics.add(topic);
    }

    public void add(Source source) {
        sources.add(source);
    }

    /** The node calls this for every new image, on any thread. It never blocks. */
    public void imageChanged() {
        fenced.imageChanged();
    }

    public CompletableFuture<DescribeClusterResponse> describeCluster(Caller caller, DescribeClusterRequest request) {
        caller.authorize(request);
        return snapshot()
                .thenCombine(
                        notices(caller),
                        (cluster, notices) -> health(cluster, notices).toBuilder()
                                .addAllAddresses(
                                        addresses(cluster, caller.origin().listener()))
                                .build());
    }

    public ProtectionCheck protection() {
        return protection;
    }

    public CompletableFuture<DescribeProtectionResponse> describeProtection(
            Caller caller, DescribeProtectionRequest request) {
        caller.authorize(request);
        CompletableFuture<ClusterSnapshot> snapshot = snapshot();
        CompletableFuture<List<ClusterCopy>> copies = protection.copies();
        return SingleCopies.find(context.image().get(), context.nodes())
                .thenCompose(singleCopies -> snapshot.thenCombineAsync(
                        copies,
                        (cluster, found) -> ProtectionCheck.describe(
                                caller, cluster.image(), health(cluster, List.of()), found, singleCopies),
                        context.calls()));
    }

    /** A node that knows that it is stale sends no probe, which would only time out. */
    private CompletableFuture<ClusterSnapshot> snapshot() {
        return ClusterSnapshot.take(
                context,
                context.local().metadataAge().isPresent() ? CompletableFuture.completedFuture(false) : probe.confirm());
    }

    private static List<AdvertisedAddress> addresses(ClusterSnapshot cluster, String listener) {
        return cluster.image().brokers().values().stream()
                .filter(node ->
                        node.eligible() && !node.isStalled() && cluster.survey().isServing(node.id()))
                .flatMap(node -> node.endpoint(listener).stream()
                        .map(endpoint -> AdvertisedAddress.newBuilder()
                                .setNodeId(node.id())
                                .setHost(endpoint.host())
                                .setPort(endpoint.port())
                                .build()))
                .toList();
    }

    private CompletableFuture<List<ClusterProblem>> notices(Caller caller) {
        return callerNotices
                .of(caller)
                .thenCombine(mqtt.notices(caller, context.image().get(), MQTT_HEALTH_TIMEOUT), Diagnostics::concat)
                .thenCombine(RejoinNotices.of(context.image().get(), context.nodes()), Diagnostics::concat)
                .thenCombine(ListenerNotices.of(context.image().get(), context.nodes()::settings), Diagnostics::concat)
                .thenCombineAsync(
                        ask(source -> source.ofCluster(caller)),
                        (own, more) -> more.stream().reduce(own, Diagnostics::concat),
                        context.calls());
    }

    private <T> CompletableFuture<List<T>> ask(Function<Source, CompletableFuture<T>> question) {
        return Futures.all(sources.stream().map(question).toList());
    }

    private static List<ClusterProblem> concat(List<ClusterProblem> first, List<ClusterProblem> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    private DescribeClusterResponse health(ClusterSnapshot cluster, List<ClusterProblem> notices) {
        return new HealthCheck(cluster, fenced)
                .describe(Uuids.toText(context.node().clusterId())).toBuilder()
                        .addAllNotices(notices)
                        .build();
    }

    public CompletableFuture<ExplainResponse> explain(Caller caller, ExplainRequest request) {
        caller.authorize(request);
        int subjects = (request.getTopic().isEmpty() ? 0 : 1)
                + (request.getNodeId() == 0 ? 0 : 1)
                + (request.getGroup().isEmpty() ? 0 : 1);
        if (request.hasMqttClientId()) {
            if (subjects > 0 || request.hasPartition()) {
                throw AdminErrors.invalid("a request that sets mqtt_client_id must set no other field");
            }
            return mqtt.explain(caller, context.image().get(), request.getMqttClientId(), MQTT_EXPLAIN_TIMEOUT)
                    .thenCombineAsync(
                            snapshot(),
                            (own, cluster) -> withStaleMetadata(
                                    withRefusals(own, cluster, request.getMqttClientId()),
                                    Optional.of(cluster).filter(ClusterSnapshot::isStale)),
                            context.calls());
        }
        if (subjects > 1 || (request.hasPartition() && request.getTopic().isEmpty())) {
            throw AdminErrors.invalid(
                    "the request must set at most one of topic, node_id and group, and may set partition"
                            + " only with topic");
        }
        if (!request.getTopic().isEmpty()) {
            caller.require(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, request.getTopic());
            OptionalInt partition =
                    request.hasPartition() ? OptionalInt.of(request.getPartition()) : OptionalInt.empty();
            var descriptions = new PartitionDescriptions(context.nodes());
            return snapshot()
                    .thenCompose(cluster ->
                            new Explanations(cluster, fenced).ofTopic(request.getTopic(), partition, descriptions))
                    .thenCombine(
                            openTransactions.of(caller, context.image().get(), request.getTopic(), partition),
                            Diagnostics::withTransactions)
                    .thenCombine(
                            ask(source -> source.ofTopic(caller, context.image().get(), request.getTopic(), partition)),
                            (own, more) -> more.stream().reduce(own, Diagnostics::merged))
                    .thenCombine(
                            TieringProblems.ofTopic(
                                    context.image().get(), request.getTopic(), partition, context.nodes()),
                            Diagnostics::merged);
        }
        if (!request.getGroup().isEmpty()) {
            return explainGroupOrQueue(caller, request.getGroup());
        }
        return snapshot()
                .thenCombine(
                        notices(caller),
                        (cluster, notices) -> request.getNodeId() == 0
                                ? new Explanations(cluster, fenced).ofCluster(health(cluster, notices))
                                : new Explanations(cluster, fenced)
                                        .ofNode(request.getNodeId(), health(cluster, notices)));
    }

    private static ExplainResponse merged(ExplainResponse explained, ExplainResponse more) {
        return explained.toBuilder().mergeFrom(more).build();
    }

    /** A refused client may have no session that could tell of it, so the nodes' own reports are added. */
    private static ExplainResponse withRefusals(ExplainResponse own, ClusterSnapshot cluster, String clientId) {
        String named = "the client " + ClientText.escaped(clientId, Integer.MAX_VALUE) + ":";
        return own.toBuilder()
                .addAllNotices(NodeProblems.refusals(cluster).stream()
                        .filter(refusal -> refusal.getReason().startsWith("MQTT_")
                                && (clientId.isEmpty() || refusal.getMessage().contains(named)))
                        .toList())
                .build();
    }

    private static ExplainResponse withTransactions(ExplainResponse explained, List<ClusterProblem> found) {
        return merged(explained, new FindingList().addAll(found).explain(""));
    }

    /** Groups and queues share their names. A queue without configs is recognized only when there is no such consumer group. */
    private CompletableFuture<ExplainResponse> explainGroupOrQueue(Caller caller, String name) {
        if (context.image().get().hasGroupConfig(name)) {
            return describeQueue(caller, name).thenCompose(this::explainQueue);
        }
        var describe = DescribeGroupsRequest.newBuilder().addGroups(name).setIncludeLag(true);
        var described = groups.describeGroups(caller, describe.build());
        return described.thenCompose(response -> {
            ErrorReason reason = response.getGroups(0).getError().getReason();
            boolean mayBeQueue = reason == ErrorReason.ERROR_REASON_GROUP_ID_NOT_FOUND
                    || reason == ErrorReason.ERROR_REASON_INCONSISTENT_GROUP_PROTOCOL;
            if (!mayBeQueue) {
                return explainGroup(caller, described);
            }
            return describeQueue(caller, name)
                    .thenCompose(queue -> queue.hasError() && reason == ErrorReason.ERROR_REASON_GROUP_ID_NOT_FOUND
                            ? explainGroup(caller, described)
                            : explainQueue(queue));
        });
    }

    private CompletableFuture<QueueDescription> describeQueue(Caller caller, String name) {
        var describe = DescribeQueuesRequest.newBuilder().addQueues(name);
        return queues.describeQueues(caller, describe.build()).thenApply(response -> response.getQueues(0));
    }

    private CompletableFuture<ExplainResponse> explainQueue(QueueDescription queue) {
        return ClusterSnapshot.takeIfStale(context)
                .thenApplyAsync(
                        stale -> withStaleMetadata(
                                QueueExplanations.of(queue, context.image().get()), stale),
                        context.calls());
    }

    private ExplainResponse withStaleMetadata(ExplainResponse own, Optional<ClusterSnapshot> stale) {
        return stale.map(cluster -> new Explanations(cluster, fenced)
                        .response(own.getSummary(), own.getProblemsList(), own.getNoticesList()))
                .orElse(own);
    }

    /** A missing coordinator is the explanation, not a failure that the client should retry until its timeout. */
    private CompletableFuture<ExplainResponse> explainGroup(
            Caller caller, CompletableFuture<DescribeGroupsResponse> described) {
        var transactions = described.thenCompose(
                response -> openTransactions.of(caller, context.image().get(), response.getGroups(0)));
        return described
                .thenCombineAsync(
                        ClusterSnapshot.takeIfStale(context),
                        (response, stale) -> {
                            GroupDescription group = response.getGroups(0);
                            boolean unavailable = group.getError().getRetriable()
                                    && (stale.isPresent()
                                            || group.getError().getReason()
                                                    == ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE);
                            ExplainResponse own = unavailable
                                    ? GroupExplanations.withoutCoordinator(group)
                                    : GroupExplanations.of(
                                            group, context.image().get());
                            return withStaleMetadata(own, stale);
                        },
                        context.calls())
                .thenCombine(transactions, Diagnostics::withTransactions);
    }
}
