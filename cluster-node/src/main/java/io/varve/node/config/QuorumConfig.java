// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import java.util.List;
import java.util.Optional;

/**
 * The configured voters: 1, 3 or 5 nodes, the same on every node. Once the quorum has formed, its log decides which nodes are voters, and this list
 * only supplies addresses. <i>Immutable.</i>
 *
 * @param voters with distinct node ids
 */
public record QuorumConfig(List<VoterAddress> voters) {

    public QuorumConfig {
        voters = List.copyOf(voters);
    }

    public Optional<VoterAddress> voter(int nodeId) {
        return voters.stream().filter(v -> v.nodeId() == nodeId).findFirst();
    }

    public boolean isVoter(int nodeId) {
        return voter(nodeId).isPresent();
    }
}
