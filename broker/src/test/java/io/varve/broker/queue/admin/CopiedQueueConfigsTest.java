// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.broker.security.AuditLog;
import io.varve.broker.state.ConfigState;
import io.varve.broker.state.StateKind;
import io.varve.metadata.Controller;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class CopiedQueueConfigsTest {
    @Test
    void shouldKeepTheConfigsOfAQueueThatHasState(@TempDir Path directory) {
        try (var west = new AdminFixture(directory)) {
            west.create();
            var image = west.cluster.image;
            StateKind configs = new ConfigState(
                    west.cluster.broker.image(),
                    west.cluster.broker.admin(),
                    west.cluster.broker.groups(),
                    west.cluster.broker.queues(),
                    new Controller(
                            command -> CompletableFuture.completedFuture(image.apply(command)),
                            image,
                            UUID::randomUUID),
                    new AuditLog(),
                    Runnable::run);

            var kept = configs.remove(configs.read(ByteString.EMPTY).join().getEntriesList())
                    .join();

            assertThat(kept.get("queue " + AdminFixture.QUEUE).why()).contains("has state");
            assertThat(image.get().hasGroupConfig(AdminFixture.QUEUE)).isTrue();
        }
    }
}
