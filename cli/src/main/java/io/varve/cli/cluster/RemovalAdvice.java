// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import io.varve.proto.v1.NodeCertificate;
import io.varve.proto.v1.NodeListing;
import io.varve.proto.v1.NodeStatus;
import java.util.List;
import java.util.Optional;

/** What an operator must do before and after a node is removed. Stateless. */
final class RemovalAdvice {
    private RemovalAdvice() {}

    /** Returns advice on removing a voter without reducing the number of failures that the quorum tolerates. */
    static String forVoter(int id, List<NodeListing> nodes) {
        long voters = nodes.stream().filter(NodeListing::getVoter).count();
        if (voters % 2 == 0) {
            return ("the other %d voters tolerate as many failures without this one, so remove it from the"
                            + " quorum first: varve quorum remove %d")
                    .formatted(voters - 1, id);
        }
        return nodes.stream()
                .filter(node -> !node.getVoter() && node.getStatus() == NodeStatus.NODE_STATUS_ALIVE)
                .findFirst()
                .map(node ->
                        "make another node a voter in its place first: varve quorum replace " + id + " " + node.getId())
                .orElse(("no running node can replace this voter%s, so start a new node"
                                + " (docs/operations/scaling.md) and make it a voter: varve quorum replace %d NEW_ID")
                        .formatted(
                                voters == 1
                                        ? ""
                                        : ", and " + (voters - 1) + " voters tolerate fewer failures than " + voters,
                                id));
    }

    /** Returns empty if the nodes do not use certificates among themselves. */
    static Optional<String> forCertificate(int id, List<NodeCertificate> nodes) {
        if (nodes.stream().anyMatch(node -> node.getPeerTls().equals("plain"))
                || nodes.stream().allMatch(node -> node.getSerial().isEmpty())) {
            return Optional.empty();
        }
        return Optional.of(nodes.stream()
                .filter(node -> node.getNodeId() == id && !node.getSerial().isEmpty())
                .findFirst()
                .map(node -> access(id) + ": varve cert revoke " + node.getSerial())
                .orElse(forUnknownCertificate(id)));
    }

    static String forUnknownCertificate(int id) {
        return access(id)
                + ": varve cert revoke SERIAL, with the number that openssl x509 -noout -serial prints for its tls.crt";
    }

    private static String access(int id) {
        return "node " + id + " keeps its access to the Raft and peer ports until its certificate is revoked";
    }
}
