// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.Controller;
import io.varve.metadata.NewTopicSpec;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** O28 */
class DeletionWarningTest {
    @AutoClose
    private final TestListener listener = new TestListener();

    @ParameterizedTest
    @ValueSource(ints = {4, 5})
    void shouldDeleteWithoutAnErrorAndWarnIfTheVersionHasAMessage(int version) throws Exception {
        var image = listener.node.image;
        var controller = new Controller(command -> completedFuture(image.apply(command)), image, UUID::randomUUID);
        controller.checkStoreWith(() -> completedFuture(new UUID(5, 5)));
        controller
                .createTopics(List.of(NewTopicSpec.of("tiered", 1, 1, Map.of("remote.storage.enable", "true"))), false)
                .join();
        listener.node
                .broker
                .admin()
                .topics()
                .beforeDeletion((topics, limit) -> completedFuture(Map.of("tiered", "it lags")));

        AbstractResponse response = listener.ask(
                version,
                new DeleteTopicsRequestData().setTopicNames(List.of("tiered")).setTimeoutMs(30_000));

        assertThat(response.errorCounts()).containsOnlyKeys(Errors.NONE);
        assertThat(response.toString().contains("it lags")).isEqualTo(version >= 5);
    }
}
