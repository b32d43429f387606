// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestImage;
import io.varve.metadata.Controller;
import io.varve.metadata.NewTopicSpec;
import io.varve.proto.v1.DeleteTopicResult;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** O28 */
class FinalBackupTest {
    @AutoClose
    private final TestBroker node = new TestBroker(new TestImage().nodes(1), false, 1);

    private final Controller controller = new Controller(
            command -> CompletableFuture.completedFuture(node.image.apply(command)), node.image, UUID::randomUUID);
    private final CompletableFuture<Map<String, String>> backup = new CompletableFuture<>();

    @Test
    void shouldDeleteWithAWarningIfTheBackupFails() {
        var result = createAndDelete();
        assertThat(node.image.get().topic("orders")).isPresent();

        backup.completeExceptionally(
                new BrokerException(ErrorReason.ERROR_REASON_REMOTE_STORE_UNAVAILABLE, "the store is lost"));

        assertThat(result.join().getWarning()).contains("the store is lost");
        assertThat(node.image.get().topic("orders")).isEmpty();
    }

    @Test
    void shouldSpareATopicThatHasTakenTheNameDuringTheBackup() {
        var result = createAndDelete();
        controller.deleteTopics(List.of("orders")).join();
        create();

        backup.complete(Map.of());

        assertThat(result.join().getError().getMessage()).contains("was created after");
        assertThat(node.image.get().topic("orders")).isPresent();
    }

    private void create() {
        controller.checkStoreWith(() -> CompletableFuture.completedFuture(new UUID(5, 5)));
        controller
                .createTopics(List.of(NewTopicSpec.of("orders", 1, 1, Map.of("remote.storage.enable", "true"))), false)
                .join();
    }

    private CompletableFuture<DeleteTopicResult> createAndDelete() {
        create();
        TopicAdmin topics = node.broker.admin().topics();
        topics.beforeDeletion((tiered, limit) -> backup);
        var batch = topics.deleteEach(node.security.user("app"));
        batch.forTopic("orders").accept("orders");
        return batch.submit().thenApply(results -> results.get(0));
    }
}
