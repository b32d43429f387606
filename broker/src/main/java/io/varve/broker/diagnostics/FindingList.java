// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.ExplainResponse;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** Collects the findings of one explanation, and sorts them into problems and notices by their {@link HealthReason}. */
final class FindingList {
    private final List<ClusterProblem> found = new ArrayList<>();

    /** Returns a finding whose reason is no {@link HealthReason}: an error that is passed on, or a gap in a copy of the cluster. */
    static ClusterProblem of(String reason, String subject, String message, String nextStep) {
        return ClusterProblem.newBuilder()
                .setReason(reason)
                .setSubject(subject)
                .setMessage(message)
                .setSinceMs(-1)
                .setNextStep(nextStep)
                .build();
    }

    FindingList add(ClusterProblem finding) {
        found.add(finding);
        return this;
    }

    FindingList addAll(Collection<ClusterProblem> findings) {
        found.addAll(findings);
        return this;
    }

    /** @param summary empty for findings that are merged into another explanation */
    ExplainResponse explain(String summary) {
        var response = ExplainResponse.newBuilder().setSummary(summary);
        for (ClusterProblem finding : found) {
            if (HealthReason.severityOf(finding) == HealthReason.Severity.NOTICE) {
                response.addNotices(finding);
            } else {
                response.addProblems(finding);
            }
        }
        return response.build();
    }
}
