// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import static io.varve.broker.queue.admin.AdminFixture.QUEUE;
import static io.varve.broker.queue.admin.AdminFixture.creation;
import static io.varve.broker.queue.admin.AdminFixture.root;
import static io.varve.broker.queue.admin.AdminFixture.take;
import static io.varve.metadata.image.GroupConfigCatalog.DEAD_LETTER_TOPIC;
import static io.varve.metadata.image.GroupConfigCatalog.DELIVERY_COUNT_LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.metadata.image.DeadLetterTopics;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.MetadataRecord;
import io.varve.proto.v1.AlterQueueRequest;
import io.varve.proto.v1.DeleteQueuesRequest;
import io.varve.proto.v1.ErrorReason;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Administration does not leave a queue with defaults that discard records. */
class KeptRecordsTest {
    @AutoClose
    private AdminFixture fixture;

    @BeforeEach
    void start(@TempDir Path directory) {
        fixture = new AdminFixture(directory);
        fixture.node.fill(0, 1, 8);
        fixture.admin.createQueue(root(), creation().build()).join();
    }

    @Test
    void shouldRestoreTheConfigsIfAWorkerStartsDuringADeletion() {
        GroupConfig before = config();
        var gate = new CompletableFuture<Void>();
        fixture.cluster.commandGate = gate;
        var deletion = fixture.admin.deleteQueues(
                root(), DeleteQueuesRequest.newBuilder().addQueues(QUEUE).build());
        await().until(() -> gate.getNumberOfDependents() > 0);
        take(fixture.worker(), 1);

        gate.complete(null);

        assertThat(deletion.join().getResults(0).getError().getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_NON_EMPTY_GROUP);
        assertThat(config()).isEqualTo(before);
    }

    @Test
    void shouldDiscardOnlyWhileTheQueueChoosesTo() {
        assertThat(topicAfter(change().addUnset(DEAD_LETTER_TOPIC))).contains("dlq.mailers");
        assertThat(topicAfter(change().putSet(DEAD_LETTER_TOPIC, ""))).contains("dlq.mailers");
        assertThat(topicAfter(change().putSet("queue.dead.letters", "discard"))).isEmpty();
        assertThat(topicAfter(withTopicAndLimit())).contains("dlq.mailers");
        assertThat(topicAfter(change().putSet("queue.dead.letters", "discard"))).isEmpty();
    }

    private Optional<String> topicAfter(AlterQueueRequest.Builder change) {
        fixture.admin.alterQueue(root(), change.build()).join();
        return DeadLetterTopics.of(fixture.node.image.get(), QUEUE);
    }

    @Test
    void shouldRemoveTheDefaultDeliveryLimitWithTheDeadLetterTopicBelowTheLevel() {
        fixture.node.image.plus(new MetadataRecord.FeatureRecord(FeatureRange.SAFE_DEFAULTS - 1));
        assertThat(limitAfter(change().putSet("queue.max.pending", "5000"))).isEqualTo(5);
        assertThat(limitAfter(change().addUnset(DEAD_LETTER_TOPIC))).isZero();

        assertThat(limitAfter(withTopicAndLimit())).isEqualTo(3);
        assertThat(limitAfter(change().putSet(DEAD_LETTER_TOPIC, "").addUnset(DELIVERY_COUNT_LIMIT)))
                .isZero();
    }

    @Test
    void shouldKeepAChosenDeliveryLimitWithoutTheDeadLetterTopic() {
        assertThat(limitAfter(change().addUnset(DEAD_LETTER_TOPIC).putSet(DELIVERY_COUNT_LIMIT, "7")))
                .isEqualTo(7);

        assertThat(limitAfter(withTopicAndLimit())).isEqualTo(3);
        assertThat(limitAfter(change().addUnset(DEAD_LETTER_TOPIC))).isEqualTo(3);
    }

    private static AlterQueueRequest.Builder change() {
        return AlterQueueRequest.newBuilder().setQueue(QUEUE);
    }

    private static AlterQueueRequest.Builder withTopicAndLimit() {
        return change().putSet(DEAD_LETTER_TOPIC, "dlq." + QUEUE).putSet(DELIVERY_COUNT_LIMIT, "3");
    }

    private int limitAfter(AlterQueueRequest.Builder change) {
        fixture.admin.alterQueue(root(), change.build()).join();
        return config().deliveryLimit();
    }

    private GroupConfig config() {
        return fixture.node.image.get().groupConfig(QUEUE);
    }
}
