// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.inspection.LeaderDescriptions;
import io.varve.broker.inspection.LeaderQueries;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.proto.ErrorReasons;
import io.varve.proto.internal.v1.InspectPartitionResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.LeaderView;
import io.varve.proto.v1.NodeShare;
import io.varve.proto.v1.PlanReassignmentsRequest;
import io.varve.proto.v1.PlanReassignmentsResponse;
import io.varve.proto.v1.Share;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Plans with what leaders tell of their logs. */
class PlacementPlansTest {

    /** More than one leader is asked for at a time. */
    private static final int MANY = 2 * LogSizes.MAX_IN_FLIGHT + 1;

    private final Leaders leaders = new Leaders();
    private final PlacementPlans plans = new PlacementPlans(leaders, Runnable::run);

    @Test
    void shouldTakeSizesFromLeadersAndTheAverageForWhoIsSilent() {
        MetadataImage image = new TestImage()
                .nodes(1, 2, 3)
                .topic("orders")
                .partition("orders", 1, List.of(1), List.of(1))
                .partition("orders", 2, List.of(2), List.of(2))
                .partition("orders", 3, List.of(3), List.of(3))
                .get();

        PlanReassignmentsResponse plan = plan(image, PlanReassignmentsRequest.newBuilder());

        assertThat(plan.getReassignmentsList()).isEmpty();
        assertThat(plan.getNodesList())
                .extracting(NodeShare::getBefore)
                .extracting(Share::getBytes)
                .containsExactly(100L, 200L, 150L);
    }

    @Test
    void shouldAskASilentLeaderOnce() {
        TestImage image = new TestImage().nodes(1, 3).topic("orders");
        for (int i = 0; i < MANY; i++) {
            image.partition("orders", 3, List.of(3), List.of(3)).partition("orders", 1, List.of(1), List.of(1));
        }

        PlanReassignmentsResponse plan = plan(image.get(), PlanReassignmentsRequest.newBuilder());

        assertThat(plan.getNodes(1).getBefore().getBytes()).isEqualTo(100L * MANY);
        assertThat(leaders.askedSilent).hasValue(LogSizes.MAX_IN_FLIGHT);
        assertThat(leaders.asked).hasValue(LogSizes.MAX_IN_FLIGHT + MANY);
    }

    @Test
    void shouldAnswerWithMovesSharesAndProblems() {
        MetadataImage image = new TestImage()
                .nodes(1, 2)
                .topic("orders")
                .partition("orders", 1, List.of(1), List.of(1))
                .partition("orders", 2, List.of(2, 1), List.of(2, 1))
                .get();

        PlanReassignmentsResponse plan =
                plan(image, PlanReassignmentsRequest.newBuilder().addLeavingNodes(1));

        assertThat(plan.getReassignmentsList()).singleElement().satisfies(move -> {
            assertThat(move.getTopic()).isEqualTo("orders");
            assertThat(move.getPartition()).isZero();
            assertThat(move.getFromList()).containsExactly(1);
            assertThat(move.getToList()).containsExactly(2);
            assertThat(move.getBytes()).isEqualTo(100);
        });
        assertThat(plan.getNodes(1).getAfter())
                .isEqualTo(Share.newBuilder()
                        .setReplicas(2)
                        .setPreferredLeaders(2)
                        .setBytes(300)
                        .build());
        assertThat(plan.getProblemsList())
                .singleElement()
                .satisfies(why -> assertThat(why.getMessage()).contains("orders-1 cannot be moved off node 1"));
    }

    @Test
    void shouldRefuseWhatIsNotThere() {
        MetadataImage image = new TestImage().nodes(1, 2).get();

        refused(
                image,
                PlanReassignmentsRequest.newBuilder().addTopics("nobody"),
                ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION);
        refused(
                image,
                PlanReassignmentsRequest.newBuilder().addLeavingNodes(9),
                ErrorReason.ERROR_REASON_BROKER_ID_NOT_REGISTERED);
        refused(
                image,
                PlanReassignmentsRequest.newBuilder().addLeavingNodes(1).setReplicationFactor(2),
                ErrorReason.ERROR_REASON_INVALID_REPLICATION_FACTOR);
        refused(
                image,
                PlanReassignmentsRequest.newBuilder().setReplicationFactor(-1),
                ErrorReason.ERROR_REASON_INVALID_REPLICATION_FACTOR);
    }

    private void refused(MetadataImage image, PlanReassignmentsRequest.Builder request, ErrorReason reason) {
        assertThatThrownBy(() -> plan(image, request))
                .satisfies(failure ->
                        assertThat(BrokerException.errorOf(failure).getReason()).isEqualTo(reason));
    }

    private PlanReassignmentsResponse plan(MetadataImage image, PlanReassignmentsRequest.Builder request) {
        return plans.plan(image, request.build()).join();
    }

    /** Logs have 100 bytes for each number of their leader; node 3 is silent. */
    private static final class Leaders implements LeaderQueries {
        final AtomicInteger asked = new AtomicInteger();
        final AtomicInteger askedSilent = new AtomicInteger();

        @Override
        public CompletableFuture<InspectPartitionResponse> partition(UUID topicId, PartitionImage partition) {
            asked.incrementAndGet();
            if (partition.leader() == 3) {
                askedSilent.incrementAndGet();
                return CompletableFuture.completedFuture(LeaderDescriptions.missing(
                        ErrorReasons.error(ErrorReason.ERROR_REASON_NETWORK_EXCEPTION, "silent")));
            }
            return CompletableFuture.completedFuture(InspectPartitionResponse.newBuilder()
                    .setView(LeaderView.newBuilder()
                            .setSizeBytes(100L * partition.leader())
                            .build())
                    .addAllReplicas(List.of())
                    .build());
        }
    }
}
