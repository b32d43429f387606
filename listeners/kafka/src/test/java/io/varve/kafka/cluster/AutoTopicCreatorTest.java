// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.CreateTopicResult;
import io.varve.proto.v1.CreateTopicsRequest;
import io.varve.proto.v1.CreateTopicsResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.NewTopic;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AutoTopicCreatorTest {
    private final AutoTopicCreator creator = new AutoTopicCreator(true, 3);
    private final List<CreateTopicsRequest> requests = new ArrayList<>();
    private final List<CompletableFuture<CreateTopicsResponse>> responses = new ArrayList<>();

    @Test
    void shouldCreateATopicOnceThoughManyClientsAskForIt() {
        create(3, "orders");
        create(3, "orders", "payments");

        assertThat(requests)
                .flatExtracting(CreateTopicsRequest::getTopicsList)
                .extracting(NewTopic::getName)
                .containsExactly("orders", "payments");
    }

    @ParameterizedTest
    @CsvSource({"1, 1, 1", "1, 2, 2", "3, 3, 3", "5, 5, 3", "3, 9, 3"})
    void shouldGiveATopicUpToThreeReplicas(int voters, int nodes, int replicas) {
        new AutoTopicCreator(true, voters).create(List.of("orders"), nodes, false, this::submit);

        assertThat(requests.get(0).getTopics(0).getReplicationFactor()).isEqualTo(replicas);
    }

    @Test
    void shouldWaitForTheNodesOfANewClusterInsteadOfCreatingFewerReplicas() {
        assertThat(create(2, "orders").get("orders")).isCompletedWithValue(Errors.LEADER_NOT_AVAILABLE);
        assertThat(requests).isEmpty();
    }

    @Test
    void shouldNotWaitForANodeThatWasRemovedFromAClusterInUse() {
        creator.create(List.of("orders"), 2, true, this::submit);

        assertThat(requests.get(0).getTopics(0).getReplicationFactor()).isEqualTo(2);
    }

    @Test
    void shouldBoundTheTopicsInFlightAndCreateTheRestLater() {
        create(
                3,
                IntStream.range(0, AutoTopicCreator.IN_FLIGHT_MAX)
                        .mapToObj(i -> "t" + i)
                        .toArray(String[]::new));

        assertThat(create(3, "late").get("late")).isCompletedWithValue(Errors.LEADER_NOT_AVAILABLE);
        assertThat(requests).hasSize(1);

        responses.get(0).completeExceptionally(new IllegalStateException("no quorum"));
        create(3, "late");
        assertThat(requests).hasSize(2);
    }

    @ParameterizedTest
    @CsvSource({
        "ERROR_REASON_INVALID_TOPIC_EXCEPTION, INVALID_TOPIC_EXCEPTION",
        "ERROR_REASON_TOPIC_ALREADY_EXISTS, LEADER_NOT_AVAILABLE",
        "ERROR_REASON_QUORUM_UNAVAILABLE, LEADER_NOT_AVAILABLE"
    })
    void shouldReportOnlyAFinalRefusalByItsOwnCode(ErrorReason reason, Errors reported) {
        CompletableFuture<Errors> outcome = create(3, "orders").get("orders");

        responses
                .get(0)
                .complete(CreateTopicsResponse.newBuilder()
                        .addResults(CreateTopicResult.newBuilder().setError(ErrorReasons.error(reason, "refused")))
                        .build());

        assertThat(outcome).isCompletedWithValue(reported);
    }

    @Test
    void shouldTryAgainAfterARequestCouldNotBeSubmitted() {
        creator.create(List.of("orders"), 3, false, request -> {
            throw new RejectedExecutionException();
        });

        create(3, "orders");
        assertThat(requests).hasSize(1);
    }

    private Map<String, CompletableFuture<Errors>> create(int nodes, String... names) {
        return creator.create(List.of(names), nodes, false, this::submit);
    }

    private CompletableFuture<CreateTopicsResponse> submit(CreateTopicsRequest request) {
        CompletableFuture<CreateTopicsResponse> response = new CompletableFuture<>();
        requests.add(request);
        responses.add(response);
        return response;
    }
}
