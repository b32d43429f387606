// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.inspection;

import io.varve.proto.HealthReason;
import io.varve.proto.internal.v1.InspectDiskResponse;
import io.varve.proto.internal.v1.LinkFailure;
import java.util.Map;
import java.util.Optional;

/**
 * What each node answered to one round of probes. <i>Immutable.</i>
 *
 * @param self the node that sent the probes
 * @param reports of the nodes that answered, by node id
 * @param errors why each of the other probed nodes did not answer
 */
public record NodeSurvey(int self, Map<Integer, InspectDiskResponse> reports, Map<Integer, String> errors) {

    /** No process listens on the node's peer port. */
    public static final String REFUSED = "connection refused";

    public static final String UNKNOWN_HOST = "unknown host";

    /** The node is frozen, cut off, overloaded or powered off. */
    public static final String NO_RESPONSE = "no response";

    /** Returns an empty report for a node that did not answer. */
    public InspectDiskResponse report(int node) {
        return reports.getOrDefault(node, InspectDiskResponse.getDefaultInstance());
    }

    /** Whether the node answered and has finished its start. */
    public boolean isServing(int node) {
        return reports.containsKey(node) && report(node).getStarting().isEmpty();
    }

    public boolean hasLostDisk(int node) {
        return hasProblem(node, HealthReason.DISK_LOST);
    }

    public boolean cannotWriteAsVoter(int node) {
        return hasProblem(node, HealthReason.VOTER_CANNOT_WRITE);
    }

    /** Whether a node of the voter set is running with its vote. */
    public boolean canVote(int node) {
        return isServing(node) && !hasLostDisk(node) && !cannotWriteAsVoter(node);
    }

    private boolean hasProblem(int node, HealthReason reason) {
        return report(node).getProblemsList().stream().anyMatch(reason::matches);
    }

    /** Whether the node's host answered that the node is not running. */
    public boolean isRefused(int node) {
        return REFUSED.equals(errors.get(node));
    }

    public Optional<String> error(int node) {
        return Optional.ofNullable(errors.get(node));
    }

    /** The failure of the replication link from one node to another, if the first reports one. */
    public Optional<LinkFailure> linkFailure(int from, int to) {
        return report(from).getLinkFailuresList().stream()
                .filter(link -> link.getNodeId() == to)
                .findFirst();
    }
}
