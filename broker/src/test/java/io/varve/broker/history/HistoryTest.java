// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.data.TopicBytes;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.fixture.TestPeers;
import io.varve.broker.fixture.TestSecurity;
import io.varve.broker.group.TopicLags;
import io.varve.broker.security.Caller;
import io.varve.proto.internal.v1.ReadSamplesRequest;
import io.varve.proto.v1.DescribeGroupHistoryRequest;
import io.varve.proto.v1.DescribeNodeHistoryRequest;
import io.varve.proto.v1.DescribeTopicHistoryRequest;
import io.varve.proto.v1.History;
import io.varve.proto.v1.Latencies;
import io.varve.proto.v1.NodeTraffic;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class HistoryTest {
    private final TestImage image = new TestImage().nodes(1, 2).topic("orders").topic("idle");
    private final UUID orders = image.get().topic("orders").orElseThrow().id();
    private final Node first = new Node();
    private final Node second = new Node();
    private final TestPeers peers =
            new TestPeers().script(2, request -> second.history.read((ReadSamplesRequest) request));
    private final HistoryQueries queries = new HistoryQueries(first.history, image, peers, Runnable::run);

    private static final class Node {
        final TopicBytes bytes = new TopicBytes();
        final NodeTraffic.Builder traffic = NodeTraffic.newBuilder();
        long clockMillis = 1_800_000_002_000L;
        int lagCalls;
        CompletableFuture<TopicLags> lags = CompletableFuture.completedFuture(TopicLags.NONE);
        final NodeHistory history =
                new NodeHistory(() -> clockMillis, traffic::build, () -> bytes.drain(id -> true), () -> {
                    lagCalls++;
                    return lags;
                });

        void pass(int millis) {
            clockMillis += millis;
            traffic.setUptimeMs(traffic.getUptimeMs() + millis);
            history.tick();
        }
    }

    @Test
    void shouldAddTheThroughputOfAllNodesAndKeepFifteenMinutes() {
        for (int i = 1; i <= 400; i++) {
            first.bytes.produced(orders, 5 * i);
            second.bytes.produced(orders, 5_000);
            sample(1);
        }

        assertThat(values(topic("orders"), "produced"))
                .hasSize(180)
                .startsWith(1221f)
                .endsWith(1400f)
                .isSorted();
        assertThat(values(topic("idle"), "produced")).containsOnly(0f);
        assertThat(topic("typo").getSeriesList()).isEmpty();
    }

    @Test
    void shouldAlignNodesWhoseClocksDifferOrStep() {
        for (int stepMillis : new int[] {3_600_000, -7_200_000, 0}) {
            second.clockMillis += stepMillis;
            first.bytes.consumed(orders, 5);
            second.bytes.consumed(orders, 50);
            sample(1);
        }

        assertThat(values(topic("orders"), "consumed")).endsWith(-1f, 11f, 11f, 11f);
    }

    @Test
    void shouldShowNoSpikeAfterAPauseAndNoDipWhileASampleIsLate() {
        second.bytes.produced(orders, 150);
        second.pass(15_000);
        second.clockMillis += 5_000;
        first.pass(20_000);

        assertThat(values(topic("orders"), "produced")).endsWith(-1f, 10f, 10f, 10f, 10f);
    }

    @Test
    void shouldComputeQuantilesFromTheHistogramsOfAllNodes() {
        var buckets = Latencies.newBuilder().addBoundsMicros(1_000).addBoundsMicros(101_000);
        first.traffic.setProduce(buckets.clone().addCounts(100).addCounts(100));
        second.traffic.setProduce(buckets.clone().addCounts(0).addCounts(100));
        sample(2);

        assertThat(values(nodes(0), "produce.p50")).endsWith(1f, -1f);
        assertThat(values(nodes(0), "produce.p99")).endsWith(99f, -1f);
        assertThat(values(nodes(2), "produce.p50")).endsWith(51f, -1f);
    }

    @Test
    void shouldNameSilentNodesAndSendNothingToDeadOnes() {
        image.nodes(3).node(4, true);

        assertThat(nodes(0).getMissingNodesList()).containsExactly(3, 4);
        assertThat(peers.called).containsExactly(2, 3);
    }

    @Test
    void shouldReportItsLimitAndMakeRoomWhenTopicsFallIdle() {
        for (int i = 0; i < SampleTable.SERIES_MAX / 2; i++) {
            first.bytes.produced(new UUID(-1, i), 1);
        }
        sample(1);
        assertThat(topic("orders").getFullNodesList()).isEmpty();
        first.bytes.produced(orders, 5);
        sample(1);
        assertThat(topic("orders").getFullNodesList()).containsExactly(1);

        sample(SampleTable.SAMPLES);
        first.bytes.produced(orders, 5);
        sample(1);

        assertThat(topic("orders").getFullNodesList()).isEmpty();
        assertThat(values(topic("orders"), "produced")).endsWith(0f, 1f);
    }

    @Test
    void shouldCountTheLagOfAMovingGroupOnceAndOnlyInTopicsThatTheCallerMayDescribe() {
        first.lags = CompletableFuture.completedFuture(
                new TopicLags(Map.of("billing", Map.of("orders", 7L, "salaries", 100L)), 3, false));
        second.lags = first.lags;
        sample(1);
        var request =
                DescribeGroupHistoryRequest.newBuilder().addGroups("billing").build();
        try (TestSecurity security = new TestSecurity(image)) {
            Caller ann = security.enforce().user("ann");
            assertThatThrownBy(() -> queries.ofGroups(ann, request).join())
                    .hasMessageContaining("may not describe group billing");

            security.allow("ann", Operation.OPERATION_DESCRIBE, Resource.RESOURCE_GROUP, "billing")
                    .allow("ann", Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, "orders");

            assertThat(values(queries.ofGroups(ann, request).join().getHistory(), "lag"))
                    .endsWith(-1f, 7f);
            assertThat(values(queries.ofGroups(Caller.cluster(), request).join().getHistory(), "lag"))
                    .endsWith(107f);
        }
    }

    @Test
    void shouldMeasureLagOnceAtATimeAndLessOftenForManyOffsets() {
        first.lags = new CompletableFuture<>();
        second.lags = CompletableFuture.completedFuture(new TopicLags(Map.of(), 4_000, false));
        sample(10);
        assertThat(List.of(first.lagCalls, second.lagCalls)).containsExactly(1, 2);

        first.lags.completeExceptionally(new IllegalStateException());
        sample(1);
        assertThat(first.lagCalls).isEqualTo(2);
    }

    @Test
    void shouldRefuseTooManyNames() {
        var request = DescribeTopicHistoryRequest.newBuilder().addAllTopics(Collections.nCopies(101, "orders"));

        assertThatThrownBy(() ->
                        queries.ofTopics(Caller.cluster(), request.build()).join())
                .hasMessageContaining("101 topics, and the limit is 100");
    }

    private void sample(int times) {
        for (int i = 0; i < times; i++) {
            first.pass(NodeHistory.INTERVAL_MILLIS);
            second.pass(NodeHistory.INTERVAL_MILLIS);
        }
    }

    private History topic(String name) {
        return queries.ofTopics(
                        Caller.cluster(),
                        DescribeTopicHistoryRequest.newBuilder().addTopics(name).build())
                .join()
                .getHistory();
    }

    private History nodes(int id) {
        return queries.ofNodes(
                        Caller.cluster(),
                        DescribeNodeHistoryRequest.newBuilder().setNodeId(id).build())
                .join()
                .getHistory();
    }

    private static List<Float> values(History history, String metric) {
        return history.getSeriesList().stream()
                .filter(series -> series.getMetric().equals(metric))
                .findFirst()
                .orElseThrow()
                .getValuesList();
    }
}
