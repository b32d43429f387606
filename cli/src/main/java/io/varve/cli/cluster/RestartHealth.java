// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterResponse;
import java.util.Optional;
import java.util.Set;

/** What the cluster's health means for a rolling restart. <i>Immutable.</i> */
public record RestartHealth(DescribeClusterResponse health) {
    /** Returns the first problem that a restart must wait for. A slow node is none, because it may stay slow. */
    Optional<String> obstacle() {
        return health.getProblemsList().stream()
                .filter(problem -> !problem.getReason().equals("BROKER_SLOW"))
                .map(ClusterProblem::getMessage)
                .findFirst();
    }

    /** Returns whether the node should now be drained, so that slow replicas replace it in its ISRs before it stops (P54). */
    public boolean needsDrain(int nodeId) {
        String subject = "broker=" + nodeId;
        // A drain would cancel a decommission.
        boolean hasDuty = health.getNoticesList().stream()
                .filter(notice -> notice.getSubject().equals(subject))
                .map(ClusterProblem::getReason)
                .anyMatch(Set.of("BROKER_LEAVING", "BROKER_DRAINED")::contains);
        return !hasDuty
                && obstacle().isEmpty()
                && health.getProblemsList().stream()
                        .anyMatch(slow -> !slow.getSubject().equals(subject));
    }
}
