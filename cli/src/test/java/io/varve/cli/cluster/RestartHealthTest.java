// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterResponse;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RestartHealthTest {
    private final DescribeClusterResponse.Builder health =
            DescribeClusterResponse.newBuilder().addProblems(about(3, "BROKER_SLOW"));

    private static ClusterProblem about(int node, String reason) {
        return ClusterProblem.newBuilder()
                .setReason(reason)
                .setSubject("broker=" + node)
                .setMessage(reason)
                .build();
    }

    @Test
    void shouldWaitForEveryProblemButASlowNode() {
        assertThat(new RestartHealth(health.build()).obstacle()).isEmpty();

        health.addProblems(about(2, "BROKER_DOWN"));
        assertThat(new RestartHealth(health.build()).obstacle()).contains("BROKER_DOWN");
    }

    @Test
    void shouldDrainNeitherTheSlowNodeNorOneThatIsBeingDecommissioned() {
        var restart =
                new RestartHealth(health.addNotices(about(2, "BROKER_LEAVING")).build());

        assertThat(Stream.of(1, 2, 3).filter(restart::needsDrain)).containsExactly(1);
    }
}
