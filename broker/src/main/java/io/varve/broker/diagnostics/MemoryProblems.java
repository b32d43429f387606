// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.admin.ClusterSnapshot;
import io.varve.metadata.image.FeatureRange;
import io.varve.proto.v1.ClusterProblem;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * The nodes' lack of memory. Until an upgrade is finished it is only a notice, because the rolling restart of an older release waits for every
 * problem that it does not know.
 */
record MemoryProblems(List<ClusterProblem> problems, List<ClusterProblem> notices) {
    static MemoryProblems of(ClusterSnapshot cluster, IntPredicate nodes) {
        List<ClusterProblem> found = cluster.survey().reports().keySet().stream()
                .filter(nodes::test)
                .sorted()
                .flatMap(node -> cluster.survey().report(node).getMemoryProblemsList().stream())
                .toList();
        return cluster.image().featureLevel() >= FeatureRange.MEMORY_BOUNDS
                ? new MemoryProblems(found, List.of())
                : new MemoryProblems(List.of(), found);
    }
}
