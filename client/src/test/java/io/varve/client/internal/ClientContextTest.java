// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ClientContextTest {
    @Test
    void shouldCompleteAFutureWhoseAnswerArrivesAfterTheClientWasClosed() {
        ClientContext context = new ClientContext(
                new ClientSettings(
                        List.of(new NodeAddress("localhost", 1)),
                        "test",
                        "",
                        Duration.ofSeconds(1),
                        new ClientSettings.Access(null, false, null)),
                null);
        CompletableFuture<String> answer = new CompletableFuture<>();
        CompletableFuture<String> result = context.toUser(answer);

        context.close();
        answer.complete("late");

        assertThat(result).isCompletedWithValue("late");
    }
}
