// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.fixture.TestImage;
import io.varve.broker.inspection.LeaderQueries;
import io.varve.metadata.ApplyReply;
import io.varve.metadata.Controller;
import io.varve.metadata.command.CommandBody.AlterReassignments;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.CommandResult.PartitionResult;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.FeatureRecord;
import io.varve.metadata.image.PartitionImage;
import io.varve.proto.internal.v1.InspectPartitionResponse;
import io.varve.proto.v1.AlterReassignmentsRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.LeaderView;
import io.varve.proto.v1.ListReassignmentsRequest;
import io.varve.proto.v1.PartitionReassignment;
import io.varve.proto.v1.ReassignmentListing;
import io.varve.proto.v1.ReplicaSession;
import io.varve.proto.v1.ReplicaState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Moves as operators ask for them and see them, and what is said about partitions in trouble. */
class ReassignmentsTest {

    private static final List<Integer> ALL = List.of(1, 2, 3);

    private final MetadataImage image = new TestImage()
            .nodes(1, 2, 3, 4)
            .node(5, true)
            .topic("orders")
            .partition("orders", 1, ALL, ALL)
            .moving("orders", 1, ALL, List.of(1, 2, 4), ALL)
            .moving("orders", 1, ALL, List.of(1, 2, 5), ALL)
            .partition("orders", 1, List.of(1, 2, 5), List.of(1, 2))
            .partition("orders", 0, List.of(5, 3), List.of())
            .get();
    private final List<AlterReassignments> asked = new ArrayList<>();
    private boolean tooSlow;

    @Test
    void shouldAskForWhatIsThereAndTellItemsApart() {
        var answer = Reassignments.alter(
                        controller(),
                        image,
                        AlterReassignmentsRequest.newBuilder()
                                .setBytesPerSecond(50)
                                .addPartitions(move("nobody", 0, 1))
                                .addPartitions(move("orders", 0, 4, 2, 3))
                                .addPartitions(move("orders", 9, 1))
                                .addPartitions(move("orders", 1))
                                .build())
                .join();

        assertThat(asked).singleElement().satisfies(command -> {
            assertThat(command.partitions()).extracting(one -> one.partition()).containsExactly(0, 1);
            assertThat(command.partitions().get(0).replicas()).containsExactly(4, 2, 3);
            assertThat(command.partitions().get(0).bytesPerSecond()).isEqualTo(50);
        });
        assertThat(answer.getResultsList())
                .extracting(result -> result.getError().getReason())
                .containsExactly(
                        ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION,
                        ErrorReason.ERROR_REASON_UNSPECIFIED,
                        ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION,
                        ErrorReason.ERROR_REASON_NO_REASSIGNMENT_IN_PROGRESS);
        assertThatThrownBy(
                        () -> Reassignments.alter(controller(), image, AlterReassignmentsRequest.getDefaultInstance()))
                .hasMessageContaining("1 to 10000");
    }

    @Test
    void shouldTellHowFarMovesAreAndWhatTheyWaitFor() {
        List<ReassignmentListing> moves = new Reassignments(new Leaders())
                .list(image, ListReassignmentsRequest.getDefaultInstance())
                .join()
                .getReassignmentsList();

        assertThat(moves).extracting(ReassignmentListing::getPartition).containsExactly(1, 2);
        assertThat(moves.get(0).getWaitsFor()).isEqualTo("node 4 to catch up");
        assertThat(moves.get(0).getTargetsList()).singleElement().satisfies(target -> {
            assertThat(target.getNodeId()).isEqualTo(4);
            assertThat(target.getTotalBytes()).isEqualTo(1000);
            assertThat(target.getLeftBytes()).isEqualTo(300);
        });
        assertThat(moves.get(1).getWaitsFor()).isEqualTo("node 5 to become available");
        assertThat(moves.get(1).getTargets(0).getLeftBytes())
                .as("nobody knows yet where its log goes on")
                .isEqualTo(1000);
    }

    @Test
    void shouldSayThatAMoveNeverEndsWhichIsSlowerThanProducers() {
        tooSlow = true;
        assertThat(new Reassignments(new Leaders())
                        .list(image, ListReassignmentsRequest.getDefaultInstance())
                        .join()
                        .getReassignments(0)
                        .getWaitsFor())
                .isEqualTo("node 4 to catch up, but producers write faster than the data is copied");
    }

    /** Does not move what is not moving. */
    private Controller controller() {
        return new Controller(
                command -> {
                    AlterReassignments moves = (AlterReassignments) command.body();
                    asked.add(moves);
                    List<PartitionResult> results = moves.partitions().stream()
                            .map(one -> new PartitionResult(
                                    one.topicId(),
                                    one.partition(),
                                    image.partition(one.topicId(), one.partition()),
                                    one.replicas().isEmpty()
                                            ? Optional.of(MetadataError.of(
                                                    ErrorReason.ERROR_REASON_NO_REASSIGNMENT_IN_PROGRESS, "not moving"))
                                            : Optional.empty()))
                            .toList();
                    return CompletableFuture.completedFuture(
                            new ApplyReply(1, 1, new CommandResult.Partitions(results)));
                },
                () -> image.plus(new FeatureRecord(FeatureRange.BASELINE)),
                UUID::randomUUID);
    }

    private static PartitionReassignment move(String topic, int partition, Integer... replicas) {
        return PartitionReassignment.newBuilder()
                .setTopic(topic)
                .setPartition(partition)
                .addAllReplicas(List.of(replicas))
                .build();
    }

    /** Every log has 1000 bytes, of which node 4 lacks 300. */
    private final class Leaders implements LeaderQueries {

        @Override
        public CompletableFuture<InspectPartitionResponse> partition(UUID topicId, PartitionImage partition) {
            return CompletableFuture.completedFuture(InspectPartitionResponse.newBuilder()
                    .setView(LeaderView.newBuilder()
                            .setNodeId(1)
                            .setSizeBytes(1000)
                            .build())
                    .addAllReplicas(List.of(
                            ReplicaState.newBuilder()
                                    .setNodeId(4)
                                    .setSession(ReplicaSession.REPLICA_SESSION_CATCH_UP)
                                    .setLagBytes(300)
                                    .setFallsBehind(tooSlow)
                                    .build(),
                            ReplicaState.newBuilder()
                                    .setNodeId(5)
                                    .setLagBytes(-1)
                                    .build()))
                    .build());
        }
    }
}
