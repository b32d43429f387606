// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.security.Caller;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AutoTopicCreatorTest {

    private static final ErrorReason RETRY = ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE;

    @AutoClose
    private TestBroker node = cluster(3, 3);

    @Test
    void shouldCreateATopicOnceThoughManyClientsAskForIt() {
        node.commandGate = new CompletableFuture<>();

        create("orders");
        create("orders", "payments");

        assertThat(node.commands)
                .flatExtracting(command -> ((CommandBody.CreateTopics) command.body()).topics())
                .extracting(topic -> topic.name())
                .containsExactly("orders", "payments");
    }

    @ParameterizedTest
    @CsvSource({"1, 1, 1", "1, 2, 2", "3, 3, 3", "5, 5, 3", "3, 9, 3"})
    void shouldGiveATopicUpToThreeReplicas(int voters, int nodes, int replicas) {
        restart(cluster(voters, nodes));

        create("orders");

        assertThat(node.image.get().topic("orders").orElseThrow().replicationFactor())
                .isEqualTo(replicas);
    }

    @Test
    void shouldWaitForTheNodesOfANewClusterInsteadOfCreatingFewerReplicas() {
        restart(cluster(3, 2));

        assertThat(create("orders").get("orders")).isCompletedWithValue(RETRY);
        assertThat(node.commands).isEmpty();
    }

    @Test
    void shouldNotWaitForANodeThatWasRemovedFromAClusterInUse() {
        restart(cluster(3, 2).topics("old"));

        create("orders");

        assertThat(node.image.get().topic("orders").orElseThrow().replicationFactor())
                .isEqualTo(2);
    }

    @Test
    void shouldBoundTheTopicsInFlightAndCreateTheRestLater() {
        CompletableFuture<Void> gate = new CompletableFuture<>();
        node.commandGate = gate;
        create(IntStream.range(0, AutoTopicCreator.IN_FLIGHT_MAX)
                .mapToObj(i -> "t" + i)
                .toArray(String[]::new));

        assertThat(create("late").get("late")).isCompletedWithValue(RETRY);
        assertThat(node.commands).hasSize(1);

        gate.completeExceptionally(new TimeoutException());
        create("late");
        assertThat(node.commands).hasSize(2);
    }

    @Test
    void shouldReportOnlyAFinalRefusalByItsOwnReason() {
        assertThat(create("__transaction_state").get("__transaction_state"))
                .isCompletedWithValue(ErrorReason.ERROR_REASON_INVALID_TOPIC_EXCEPTION);

        node.topicDefaults.put("retention.ms", "soon");
        assertThat(create("orders").get("orders")).isCompletedWithValue(ErrorReason.ERROR_REASON_INVALID_CONFIG);

        node.topicDefaults.clear();
        node.quorumLostAfter = 0;
        assertThat(create("orders").get("orders")).isCompletedWithValue(RETRY);
    }

    @Test
    void shouldCreateOnlyWhatTheClientMayDescribeAndCreate() {
        Caller client = node.security.user("app");
        node.security
                .enforce()
                .allow("app", Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, "seen")
                .allow("app", Operation.OPERATION_ALL, Resource.RESOURCE_TOPIC, "own");

        var outcomes = node.broker.admin().autoCreator().createMissing(client, List.of("hidden", "seen", "own"));

        assertThat(outcomes).containsOnlyKeys("seen", "own");
        assertThat(outcomes.get("seen")).isCompletedWithValue(ErrorReason.ERROR_REASON_TOPIC_AUTHORIZATION_FAILED);
        assertThat(node.image.get().topics().all()).extracting(TopicImage::name).containsExactly("own");
    }

    private static TestBroker cluster(int voters, int nodes) {
        return new TestBroker(
                new TestImage().nodes(IntStream.rangeClosed(1, nodes).toArray()), true, voters);
    }

    private void restart(TestBroker next) {
        node.close();
        node = next;
    }

    private Map<String, CompletableFuture<ErrorReason>> create(String... names) {
        return node.broker.admin().autoCreator().createMissing(Caller.cluster(), List.of(names));
    }
}
