// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.client.ClusterHealth;
import io.varve.client.NewTopic;
import io.varve.client.QuorumDescription;
import io.varve.client.VarveClient;
import io.varve.it.cluster.Directories;
import io.varve.it.process.ClusterProcesses;
import io.varve.it.process.NodeProcess;
import io.varve.metadata.ratis.RaftDirectory;
import io.varve.proto.Uuids;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A voter loses its disk: one command, and the cluster can lose another one. */
@Timeout(300)
@Tag("quick")
class ReplacedVoterIT {
    private static final Duration LIMIT = Duration.ofSeconds(90);

    @TempDir
    Path directory;

    @Test
    void shouldHaveThreeVotersAgainAfterOneCommand() throws IOException {
        try (ClusterProcesses nodes = ClusterProcesses.format(directory, 3)) {
            nodes.startAll();
            try (VarveClient client =
                    VarveClient.builder().bootstrap(nodes.bootstrap()).build()) {
                client.admin().createTopic(NewTopic.of("before", 1, 3)).join();

                loseDisk(nodes, 2);
                nodes.launch(2);
                nodes.awaitReady();
                await().atMost(LIMIT)
                        .untilAsserted(() -> assertThat(client.admin()
                                        .cluster()
                                        .describeHealth()
                                        .join()
                                        .problems())
                                .extracting(ClusterHealth.Problem::reason, ClusterHealth.Problem::nextStep)
                                .contains(
                                        org.assertj.core.groups.Tuple.tuple("DISK_LOST", "`varve quorum replace 2`")));

                String done =
                        new String(Varve.in(directory).ok("quorum", "replace", "2", "-y", "-b", nodes.bootstrap()));

                assertThat(done).contains("the metadata quorum consists of nodes 1, 2, 3");
                await().atMost(LIMIT).until(() -> reachableVoters(client) == 3);
                await().atMost(LIMIT)
                        .until(() -> client.admin()
                                .cluster()
                                .describeHealth()
                                .join()
                                .problems()
                                .isEmpty());
                nodes.kill(3);
                client.admin().createTopic(NewTopic.of("after", 1, 2)).join();
                assertThat(client.admin().listTopics().join())
                        .extracting(topic -> topic.name())
                        .contains("before", "after");
            }
        }
    }

    private static void loseDisk(ClusterProcesses nodes, int id) throws IOException {
        nodes.kill(id);
        Path data = nodes.files(id).dataDirectory();
        String cluster = Uuids.toText(
                RaftDirectory.identity(data.resolve("raft")).orElseThrow().clusterId());
        Directories.delete(data);
        NodeProcess.format(nodes.files(id), List.of("--cluster-id", cluster));
    }

    private static long reachableVoters(VarveClient client) {
        return client.admin().cluster().describeMetadataQuorum().join().members().stream()
                .filter(member -> member.role() != QuorumDescription.Role.OBSERVER)
                .filter(member -> member.state() == QuorumDescription.State.REACHABLE)
                .count();
    }
}
