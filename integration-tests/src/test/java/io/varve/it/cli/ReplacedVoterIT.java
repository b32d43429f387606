// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.varve.client.ClusterHealth;
import io.varve.client.NewTopic;
import io.varve.client.QuorumDescription;
import io.varve.client.VarveClient;
import io.varve.it.advice.FollowsAdvice;
import io.varve.it.process.ClusterProcesses;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A voter loses its disk: one command, and the cluster can lose another one. */
@Timeout(300)
@Tag("release")
class ReplacedVoterIT {
    private static final Duration LIMIT = Duration.ofSeconds(90);

    @TempDir
    Path directory;

    @Test
    @FollowsAdvice("DISK_LOST")
    void shouldHaveThreeVotersAgainAfterOneCommand() throws IOException {
        try (ClusterProcesses nodes = ClusterProcesses.format(directory, 3)) {
            nodes.startAll();
            try (VarveClient client = nodes.client()) {
                client.admin().createTopic(NewTopic.of("before", 1, 3)).join();

                nodes.kill(2);
                nodes.replaceDisk(2);
                nodes.launch(2);
                nodes.awaitReady();
                var cluster = client.admin().cluster();
                await().atMost(LIMIT)
                        .untilAsserted(
                                () -> assertThat(cluster.describeHealth().join().problems())
                                        .extracting(ClusterHealth.Problem::reason, ClusterHealth.Problem::nextStep)
                                        .contains(tuple("DISK_LOST", "`varve quorum replace 2`")));

                String done = Varve.in(directory).text("quorum", "replace", "2", "-y", "-b", nodes.bootstrap());

                assertThat(done).contains("the metadata quorum consists of nodes 1, 2, 3");
                await().atMost(LIMIT).until(() -> reachableVoters(client) == 3);
                await().atMost(LIMIT)
                        .until(() -> cluster.describeHealth().join().problems().isEmpty());
                nodes.kill(3);
                client.admin().createTopic(NewTopic.of("after", 1, 2)).join();
                assertThat(client.admin().listTopics().join())
                        .extracting(topic -> topic.name())
                        .contains("before", "after");
            }
        }
    }

    private static long reachableVoters(VarveClient client) {
        return client.admin().cluster().describeMetadataQuorum().join().members().stream()
                .filter(member -> member.role() != QuorumDescription.Role.OBSERVER)
                .filter(member -> member.state() == QuorumDescription.State.REACHABLE)
                .count();
    }
}
