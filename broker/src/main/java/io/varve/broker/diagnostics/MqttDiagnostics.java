// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import static io.varve.broker.diagnostics.QueueExplanations.count;

import io.varve.broker.data.PartitionQueries;
import io.varve.broker.diagnostics.MqttFindings.Backlog;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.mqtt.MqttViews;
import io.varve.broker.security.AccessControl;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MqttRoute;
import io.varve.mqttcoordinator.MqttNode;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeMqttSessionRequest;
import io.varve.proto.v1.DescribeMqttSessionResponse;
import io.varve.proto.v1.DescribeMqttShardsRequest;
import io.varve.proto.v1.DescribeMqttShardsResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.MqttBacklog;
import io.varve.proto.v1.MqttShardDescription;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.BinaryOperator;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/**
 * Asks the shards and the routed partitions for what the health check and the explanations of MQTT need. The caller must be allowed to describe the
 * cluster. <i>Thread-safe</i>; no method blocks.
 */
record MqttDiagnostics(
        Shards shards,
        PartitionQueries offsets,
        TransactionExplanations transactions,
        AccessControl access,
        Executor calls,
        LongSupplier nowMillis) {
    private static final int ASKED_TOPICS_MAX = 100;
    private static final int ASKED_PARTITIONS_MAX = 1_000;

    /** The two operations of {@code MqttAdmin} that describe shards and sessions. */
    record Shards(
            BiFunction<Caller, DescribeMqttShardsRequest, CompletableFuture<DescribeMqttShardsResponse>> describe,
            BiFunction<Caller, DescribeMqttSessionRequest, CompletableFuture<DescribeMqttSessionResponse>> session) {}

    /**
     * Returns the findings for the health check. They are only notices, because a rolling restart waits for a healthy cluster. The future never
     * fails, and leaves out what is not known within the timeout.
     */
    CompletableFuture<List<ClusterProblem>> notices(Caller caller, MetadataImage image, Duration timeout) {
        if (image.mqttRoutes().list().isEmpty() && MqttFindings.hasCopiedTopic(image)) {
            return CompletableFuture.completedFuture(
                    MqttFindings.setup(image).stream().toList());
        }
        return hasShards(image)
                ? findings(caller, image, describeShards(timeout), timeout)
                : CompletableFuture.completedFuture(
                        MqttFindings.withoutTopic(image, image.mqttRoutes().list()));
    }

    /** @param clientId empty for the service as a whole */
    CompletableFuture<ExplainResponse> explain(Caller caller, MetadataImage image, String clientId, Duration timeout) {
        if (!hasShards(image)) {
            return CompletableFuture.completedFuture(
                    clientId.isEmpty() ? unused(image) : MqttSessionExplanation.withoutSession(clientId, image));
        }
        return clientId.isEmpty()
                ? explainService(caller, image, timeout)
                : explainSession(caller, image, clientId, timeout);
    }

    private static boolean hasShards(MetadataImage image) {
        return image.topic(MqttNode.STATE_TOPIC).isPresent();
    }

    private static ExplainResponse unused(MetadataImage image) {
        FindingList findings = new FindingList();
        MqttFindings.setup(image).ifPresent(findings::add);
        return findings.addAll(
                        MqttFindings.withoutTopic(image, image.mqttRoutes().list()))
                .add(HealthReason.MQTT_NOT_USED.finding(
                        "",
                        "no MQTT client has connected to this cluster yet",
                        "connect one to a node that has a listener with `protocol: mqtt` or `protocol: mqtt-ws`"))
                .explain("MQTT is not in use");
    }

    private CompletableFuture<ExplainResponse> explainService(Caller caller, MetadataImage image, Duration timeout) {
        List<MqttRoute> routes = image.mqttRoutes().list();
        var described = describeShards(timeout);
        return described.thenCombine(findings(caller, image, described, timeout), (all, found) -> {
            FindingList findings = new FindingList();
            MqttFindings.setup(image).ifPresent(findings::add);
            findings.addAll(MqttFindings.unwritableTopics(image, routes)).addAll(found);
            MqttFindings.lagging(all).ifPresent(findings::add);
            return findings.explain("MQTT has %s, %s, %s, %s and %s%s"
                    .formatted(
                            count(routes.size(), "route"),
                            total(all, MqttShardDescription::getConnected, "connected client"),
                            total(all, MqttShardDescription::getSessions, "session"),
                            total(all, MqttShardDescription::getSubscriptions, "subscription"),
                            total(all, MqttShardDescription::getRetained, "retained message"),
                            all.stream().anyMatch(MqttShardDescription::hasError)
                                    ? " in the shards that answered"
                                    : ""));
        });
    }

    private static String total(
            List<MqttShardDescription> all, ToLongFunction<MqttShardDescription> value, String noun) {
        return count(all.stream().mapToLong(value).sum(), noun);
    }

    private CompletableFuture<ExplainResponse> explainSession(
            Caller caller, MetadataImage image, String clientId, Duration timeout) {
        var request =
                DescribeMqttSessionRequest.newBuilder().setClientId(clientId).build();
        return shards.session()
                .apply(node(timeout), request)
                .thenComposeAsync(
                        described -> {
                            var explanation = new MqttSessionExplanation(described, image);
                            Duration rest = timeout.dividedBy(2);
                            return within(rest, ages(described.getBacklogsList(), rest))
                                    .thenCombineAsync(
                                            blocked(caller, image, explanation.sources(), rest),
                                            (backlogs, blocked) -> explanation.explain(
                                                    access, backlogs, blocked, nowMillis.getAsLong()),
                                            calls);
                        },
                        calls)
                .exceptionally(failure -> undescribed(image, clientId, BrokerException.errorOf(failure)));
    }

    /** A missing session or coordinator is the explanation, not a failure. */
    private static ExplainResponse undescribed(MetadataImage image, String clientId, Error error) {
        if (error.getReason() == ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND) {
            return MqttSessionExplanation.withoutSession(clientId, image);
        }
        if (!error.getRetriable()) {
            throw new BrokerException(error);
        }
        MqttView view = MqttViews.of(image);
        return new FindingList()
                .add(MqttFindings.unavailable(
                        "its session has no coordinator",
                        error.getMessage(),
                        view.leader(view.shardOf(clientId)).nodeId()))
                .explain(MqttFindings.session(clientId) + " cannot be described");
    }

    /** A shard that has not answered after half of the timeout is described with an error. */
    private CompletableFuture<List<MqttShardDescription>> describeShards(Duration timeout) {
        return shards.describe()
                .apply(node(timeout), DescribeMqttShardsRequest.getDefaultInstance())
                .thenApplyAsync(DescribeMqttShardsResponse::getShardsList, calls);
    }

    private CompletableFuture<List<ClusterProblem>> findings(
            Caller caller,
            MetadataImage image,
            CompletableFuture<List<MqttShardDescription>> described,
            Duration timeout) {
        List<MqttRoute> routes = image.mqttRoutes().list();
        var endangered = described
                .thenCompose(all -> ages(oldestOfEachPartition(all), timeout.dividedBy(3)))
                .thenApply(backlogs -> MqttFindings.endangered(image, backlogs));
        return joined(List.of(
                within(
                        timeout,
                        described.thenApply(
                                all -> MqttFindings.unavailable(all).stream().toList())),
                CompletableFuture.completedFuture(MqttFindings.withoutTopic(image, routes)),
                blocked(caller, image, routes, timeout),
                within(timeout, endangered)));
    }

    private static List<MqttBacklog> oldestOfEachPartition(List<MqttShardDescription> all) {
        Map<String, MqttBacklog> oldest = new TreeMap<>();
        BinaryOperator<MqttBacklog> older =
                BinaryOperator.minBy(Comparator.comparingLong(MqttBacklog::getOldestOffset));
        all.stream()
                .flatMap(shard -> shard.getOldestBacklogsList().stream())
                .forEach(backlog -> oldest.merge(backlog.getTopic() + ":" + backlog.getPartition(), backlog, older));
        return List.copyOf(oldest.values());
    }

    private CompletableFuture<List<Backlog>> ages(List<MqttBacklog> backlogs, Duration timeout) {
        List<OffsetQuery> queries = backlogs.stream()
                .limit(ASKED_PARTITIONS_MAX)
                .map(backlog -> PartitionQueries.query(backlog.getTopic(), backlog.getPartition())
                        .setOffset(backlog.getOldestOffset())
                        .build())
                .toList();
        return offsets.find(queries, timeout)
                .thenApply(found -> IntStream.range(0, found.size())
                        .mapToObj(i -> aged(backlogs.get(i), found.get(i)))
                        .toList());
    }

    private Backlog aged(MqttBacklog backlog, OffsetResult record) {
        return new Backlog(
                backlog,
                record.hasError() || record.getTimestampMs() < 0 ? -1 : nowMillis.getAsLong() - record.getTimestampMs(),
                record.getBacklogBytes(),
                record.getError().getReason() == ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE);
    }

    /** Dispatchers read committed records (T16). This finds the oldest open transaction of each topic that the routes deliver. */
    private CompletableFuture<List<ClusterProblem>> blocked(
            Caller caller, MetadataImage image, List<MqttRoute> routes, Duration timeout) {
        Map<String, MqttRoute> byTopic = new LinkedHashMap<>();
        routes.stream()
                .filter(route -> route.direction().outward()
                        && image.topic(route.topicId()).isPresent())
                .forEach(route -> byTopic.putIfAbsent(route.topicName(), route));
        return joined(byTopic.values().stream()
                        .limit(ASKED_TOPICS_MAX)
                        .map(route -> within(timeout, blocked(caller, image, route)))
                        .toList())
                .thenApply(found -> found.stream().limit(MqttFindings.NAMED_MAX).toList());
    }

    private CompletableFuture<List<ClusterProblem>> blocked(Caller caller, MetadataImage image, MqttRoute route) {
        return transactions
                .of(caller, image, route.topicName(), OptionalInt.empty())
                .thenApply(open -> open.stream()
                        .filter(one -> one.getSinceMs() >= MqttFindings.DELAY_MIN_MILLIS)
                        .limit(1)
                        .map(oldest -> MqttFindings.blocked(route, oldest))
                        .toList());
    }

    private static Caller node(Duration timeout) {
        return Caller.cluster().during("", "", timeout);
    }

    private static <T> CompletableFuture<List<T>> within(Duration timeout, CompletableFuture<List<T>> found) {
        return found.exceptionally(failure -> List.of())
                .completeOnTimeout(List.of(), timeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    private static CompletableFuture<List<ClusterProblem>> joined(List<CompletableFuture<List<ClusterProblem>>> parts) {
        return Futures.all(parts)
                .thenApply(found -> found.stream().flatMap(List::stream).toList());
    }
}
