// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.kubernetes;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.proto.v1.NodeListing;
import java.util.List;
import org.junit.jupiter.api.Test;

class CheckScaleCommandTest {
    private static final List<NodeListing> NODES =
            List.of(node(3, true, 9), node(4, false, 7), node(5, true, 0), node(6, false, 0));

    @Test
    void shouldRefuseToDeleteANodeWithReplicasOrAVote() {
        assertThatThrownBy(() -> CheckScaleCommand.requireUnused(NODES, 4, 3))
                .hasMessage("going from 4 to 3 nodes would stop node 4, which hosts 7 replicas");
        assertThatThrownBy(() -> CheckScaleCommand.requireUnused(NODES, 6, 4))
                .hasMessage("going from 6 to 4 nodes would stop node 5, which hosts 0 replicas and is a voter");
    }

    @Test
    void shouldAllowDeletingANodeThatWasEmptied() {
        assertThatCode(() -> CheckScaleCommand.requireUnused(NODES, 6, 5)).doesNotThrowAnyException();
    }

    private static NodeListing node(int id, boolean voter, int replicas) {
        return NodeListing.newBuilder()
                .setId(id)
                .setVoter(voter)
                .setReplicas(replicas)
                .build();
    }
}
