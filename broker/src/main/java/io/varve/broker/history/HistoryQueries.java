// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.history;

import com.google.common.primitives.Floats;
import io.varve.broker.admin.AdminErrors;
import io.varve.broker.error.Futures;
import io.varve.broker.peer.PeerCalls;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.internal.v1.ReadSamplesRequest;
import io.varve.proto.internal.v1.ReadSamplesResponse;
import io.varve.proto.v1.DescribeGroupHistoryRequest;
import io.varve.proto.v1.DescribeGroupHistoryResponse;
import io.varve.proto.v1.DescribeNodeHistoryRequest;
import io.varve.proto.v1.DescribeNodeHistoryResponse;
import io.varve.proto.v1.DescribeTopicHistoryRequest;
import io.varve.proto.v1.DescribeTopicHistoryResponse;
import io.varve.proto.v1.History;
import io.varve.proto.v1.HistorySeries;
import io.varve.proto.v1.Resource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.DoubleBinaryOperator;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Combines the histories of all nodes for a client. <i>Thread-safe.</i> */
public record HistoryQueries(NodeHistory local, Supplier<MetadataImage> image, PeerCalls peers, Executor calls) {
    private static final int SUBJECTS_MAX = 100;
    private static final int ALL_NODES = 0;
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    public CompletableFuture<DescribeNodeHistoryResponse> ofNodes(Caller caller, DescribeNodeHistoryRequest request) {
        caller.authorize(request);
        int node = request.getNodeId();
        if (node != ALL_NODES && image.get().broker(node).isEmpty()) {
            throw AdminErrors.invalid("there is no node " + node + "; varve broker list shows the nodes");
        }
        return gather(
                        node,
                        Resource.RESOURCE_CLUSTER,
                        Map.of(NodeHistory.NODE, ""),
                        Double::sum,
                        TrafficMetrics::withQuantiles)
                .thenApply(history -> DescribeNodeHistoryResponse.newBuilder()
                        .setHistory(history)
                        .build());
    }

    public CompletableFuture<DescribeTopicHistoryResponse> ofTopics(
            Caller caller, DescribeTopicHistoryRequest request) {
        caller.authorize(request);
        Map<String, String> names = new TreeMap<>();
        for (String name : bounded("topics", request.getTopicsList())) {
            image.get().topic(name).ifPresent(topic -> names.put(topic.id().toString(), name));
        }
        return gather(ALL_NODES, Resource.RESOURCE_TOPIC, names, Double::sum, metrics -> metrics)
                .thenApply(history -> DescribeTopicHistoryResponse.newBuilder()
                        .setHistory(history)
                        .build());
    }

    public CompletableFuture<DescribeGroupHistoryResponse> ofGroups(
            Caller caller, DescribeGroupHistoryRequest request) {
        caller.authorize(request);
        Map<String, String> names = new TreeMap<>();
        // The check above skips an empty id, which a Kafka client can use.
        bounded("groups", request.getGroupsList()).stream()
                .filter(caller::seesGroup)
                .forEach(group -> names.put(group, group));
        // While a group moves to another coordinator, both may have a sample of it.
        return gather(ALL_NODES, Resource.RESOURCE_GROUP, names, Math::max, byTopic -> visibleLag(caller, byTopic))
                .thenApply(history -> DescribeGroupHistoryResponse.newBuilder()
                        .setHistory(history)
                        .build());
    }

    private static List<String> bounded(String field, List<String> names) {
        if (names.size() > SUBJECTS_MAX) {
            throw AdminErrors.invalid("the request names %d %s, and the limit is %d; split it"
                    .formatted(names.size(), field, SUBJECTS_MAX));
        }
        return names;
    }

    private static Map<String, float[]> visibleLag(Caller caller, Map<String, float[]> byTopic) {
        return byTopic.entrySet().stream()
                .filter(topic -> caller.seesTopic(topic.getKey()))
                .map(Map.Entry::getValue)
                .reduce((total, lag) -> merge(total, lag, Double::sum))
                .map(total -> Map.of("lag", total))
                .orElse(Map.of());
    }

    /**
     * @param names the client's name of each subject
     * @param combine combines the samples of two nodes
     * @param finish converts the combined metrics of one subject to those of the response
     */
    private CompletableFuture<History> gather(
            int nodeId,
            Resource kind,
            Map<String, String> names,
            DoubleBinaryOperator combine,
            UnaryOperator<Map<String, float[]>> finish) {
        var request = ReadSamplesRequest.newBuilder()
                .setKind(kind)
                .addAllSubjects(names.keySet())
                .setNowMs(local.nowMillis())
                .build();
        List<BrokerImage> nodes = new ArrayList<>(image.get().brokers().values());
        nodes.removeIf(node -> nodeId != ALL_NODES && node.id() != nodeId);
        // Each response is merged when it arrives, so that a request's memory does not grow with the cluster.
        Map<String, Map<String, float[]>> subjects = new TreeMap<>();
        var fullness = nodes.stream()
                .map(node -> ask(node, request)
                        .thenApplyAsync(
                                response -> {
                                    response.ifPresent(samples -> add(subjects, samples, combine));
                                    return response.map(ReadSamplesResponse::getFull);
                                },
                                calls));
        return Futures.all(fullness.toList()).thenApply(isFull -> {
            var history = History.newBuilder()
                    .setEndMs(NodeHistory.endMillis(request.getNowMs()))
                    .setIntervalMs(NodeHistory.INTERVAL_MILLIS);
            for (int i = 0; i < nodes.size(); i++) {
                if (isFull.get(i).isEmpty()) {
                    history.addMissingNodes(nodes.get(i).id());
                } else if (isFull.get(i).orElseThrow()) {
                    history.addFullNodes(nodes.get(i).id());
                }
            }
            names.forEach((subject, name) -> finish.apply(subjects.getOrDefault(subject, Map.of()))
                    .forEach((metric, values) -> history.addSeriesBuilder()
                            .setSubject(name)
                            .setMetric(metric)
                            .addAllValues(Floats.asList(values))));
            return history.build();
        });
    }

    private CompletableFuture<Optional<ReadSamplesResponse>> ask(BrokerImage node, ReadSamplesRequest request) {
        if (node.id() == peers.self()) {
            return CompletableFuture.completedFuture(Optional.of(local.read(request)));
        }
        if (node.fenced()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return peers.call(node.id(), request, ReadSamplesResponse.class, TIMEOUT)
                .handle((response, failure) -> Optional.ofNullable(response));
    }

    private static void add(
            Map<String, Map<String, float[]>> subjects, ReadSamplesResponse samples, DoubleBinaryOperator combine) {
        synchronized (subjects) {
            for (HistorySeries series : samples.getSeriesList()) {
                subjects.computeIfAbsent(series.getSubject(), subject -> new TreeMap<>())
                        .merge(
                                series.getMetric(),
                                Floats.toArray(series.getValuesList()),
                                (into, other) -> merge(into, other, combine));
            }
        }
    }

    /** A sample stays unknown only if both are. */
    private static float[] merge(float[] into, float[] other, DoubleBinaryOperator combine) {
        for (int i = 0; i < into.length; i++) {
            into[i] = into[i] < 0 || other[i] < 0
                    ? Math.max(into[i], other[i])
                    : (float) combine.applyAsDouble(into[i], other[i]);
        }
        return into;
    }
}
