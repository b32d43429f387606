// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class MissingDeadLetterTopicTest extends GroupFixture {
    MissingDeadLetterTopicTest() {
        super(1);
    }

    @Test
    void shouldCreateTheTopicBeforeARecordFails() {
        Listen options = Listen.concurrency(1).commitEvery(SHORT).onError(Retry.NONE.thenDeadLetter("failed"));
        try (Subscription subscription = consumer().listen("t", r -> Integer.parseInt(r.value()), options)) {
            await().until(() -> cluster.topic("failed") != null);
            send(0, "x");
            await().until(() -> coordinator.committed("g", T0) == 1);

            cluster.deleteTopic("failed");
            send(0, "y");

            await().atMost(Duration.ofSeconds(90)).until(() -> coordinator.committed("g", T0) == 2);
            assertThat(cluster.topic("failed").log(0).values()).containsExactly("y");
            assertThat(subscription.ended()).isNotDone();
        }
    }
}
