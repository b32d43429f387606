// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.coordinator.CoordinatorTopic;
import io.varve.coordinator.core.CoordinatorException;
import io.varve.metadata.ApplyReply;
import io.varve.metadata.Controller;
import io.varve.metadata.command.CommandBody.CreateTopics;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.CommandResult.TopicResult;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.BrokerRecord;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class InternalTopicCreatorTest {
    private static final CoordinatorTopic TOPIC = new CoordinatorTopic("__consumer_offsets", 16, "group");
    private static final int VOTERS = 3;
    private static final int LEVEL_BEFORE_GROUPS = 1;

    private final List<TopicToCreate> asked = new ArrayList<>();
    private final List<CompletableFuture<ApplyReply>> answers = new ArrayList<>();
    private MetadataImage image = MetadataImage.EMPTY.at(1, 1);

    private final InternalTopicCreator topic =
            new InternalTopicCreator(TOPIC, () -> image, controller(), VOTERS, 8 << 20);

    /** Made with fewer replicas it would keep them for ever. */
    @Test
    void shouldWaitForAllNodesThatItsReplicasNeed() {
        register(1, FeatureRange.SUPPORTED);
        register(2, FeatureRange.SUPPORTED);

        Error refusal = refusal();
        assertThat(refusal.getReason()).isEqualTo(ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE);
        assertThat(refusal.getMessage()).contains("3 nodes", "2 have registered");
        assertThat(asked).isEmpty();
    }

    /** A lost machine keeps the registration of its last release. */
    @Test
    void shouldNotWaitForANodeThatTheUpgradeHasSkipped() {
        register(1, FeatureRange.SUPPORTED);
        register(2, FeatureRange.SUPPORTED);
        register(3, new FeatureRange(1, LEVEL_BEFORE_GROUPS));

        assertThat(topic.ready()).isNotDone();
    }

    @Test
    void shouldBeMadeOnceHoweverManyAskForIt() {
        for (int node = 1; node <= 4; node++) {
            register(node, FeatureRange.SUPPORTED);
        }
        CompletableFuture<Void> first = topic.ready();
        CompletableFuture<Void> second = topic.ready();

        assertThat(asked).hasSize(1);
        assertThat(asked.get(0).replicationFactor()).isEqualTo(3);
        assertThat(asked.get(0).configs()).containsEntry("cleanup.policy", "compact");

        answers.get(0)
                .complete(new ApplyReply(
                        1,
                        1,
                        new CommandResult.Topics(List.of(TopicResult.failed(
                                "__consumer_offsets",
                                new UUID(0, 0),
                                MetadataError.of(ErrorReason.ERROR_REASON_TOPIC_ALREADY_EXISTS, "it is there", ""))))));
        assertThat(first).as("another node was faster").isCompleted();
        assertThat(second).isCompleted();
    }

    @Test
    void shouldPassOnAnAnswerThatIsThereAtOnce() {
        register(1, FeatureRange.SUPPORTED);
        var quick = new Controller(
                command -> CompletableFuture.failedFuture(new IllegalStateException("no")),
                () -> image,
                UUID::randomUUID);

        assertThat(new InternalTopicCreator(TOPIC, () -> image, quick, 1, 8 << 20).ready())
                .isCompletedExceptionally();
    }

    private void register(int node, FeatureRange features) {
        image = image.plus(new BrokerRecord(new BrokerImage(
                node,
                100 + node,
                new BrokerImage.Identity(new UUID(1, node), new UUID(2, node)),
                List.of(),
                "",
                features,
                new BrokerImage.Liveness(false, false, 100 + node),
                List.of())));
    }

    private Error refusal() {
        Error error = Objects.requireNonNull(topic.missing());
        assertThatThrownBy(topic.ready()::join)
                .cause()
                .isInstanceOfSatisfying(
                        CoordinatorException.class, e -> assertThat(e.error()).isEqualTo(error));
        return error;
    }

    /** Of which only topics are asked for. */
    private Controller controller() {
        return new Controller(
                command -> {
                    asked.addAll(((CreateTopics) command.body()).topics());
                    answers.add(new CompletableFuture<>());
                    return answers.get(answers.size() - 1);
                },
                () -> image,
                UUID::randomUUID);
    }
}
