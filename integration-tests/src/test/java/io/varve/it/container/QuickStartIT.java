// SPDX-License-Identifier: Apache-2.0
package io.varve.it.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.it.cluster.ClusterView;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The README's quick start under Compose. {@link ComposeIT} has the longer scenarios. */
@EnabledIf(value = "io.varve.it.container.ContainerEngine#isThere", disabledReason = ContainerEngine.MISSING)
@Timeout(600)
class QuickStartIT {
    @RegisterExtension
    static final ComposeCluster CLUSTER = new ComposeCluster();

    @Test
    void shouldProduceConsumeAndInspectAndSurviveTheKillOfALeader() throws IOException {
        varve("topic", "create", "greetings", "-p", "3");
        varve("produce", "greetings", "hello, world", "--acks", "all");

        assertThat(varve("consume", "greetings").lines()).containsExactly("hello, world");
        assertThat(varve("topic", "describe", "greetings")).contains("LEADER", "ISR");
        assertThat(varve("partition", "state", "greetings")).contains("leader", "follower");
        await().atMost(Duration.ofMinutes(2))
                .ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(() -> assertThat(varve("cluster", "health")).contains("HEALTHY yes"));

        try (VarveClient client = CLUSTER.client()) {
            List<String> acknowledged = new ArrayList<>(Records.read(client, "greetings"));
            acknowledged.addAll(Records.produce(client, "greetings", 300));
            int leader = new ClusterView(client, "greetings").leaders().get(TopicPartition.of("greetings", 0));

            CLUSTER.project().run("kill", "varve-" + leader);

            acknowledged.addAll(Records.produce(client, "greetings", 300));
            assertThat(Records.read(client, "greetings"))
                    .hasSize(601)
                    .containsExactlyInAnyOrderElementsOf(acknowledged);
        }
    }

    private static String varve(String... arguments) throws IOException {
        return CLUSTER.project().varve("varve-1", arguments);
    }
}
