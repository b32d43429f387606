// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.admin.ClusterSnapshot;
import io.varve.proto.v1.ClusterProblem;
import java.util.List;
import java.util.function.IntPredicate;

/** The nodes' lack of memory. */
final class MemoryProblems {

    private MemoryProblems() {}

    static List<ClusterProblem> of(ClusterSnapshot cluster, IntPredicate nodes) {
        return cluster.survey().reports().keySet().stream()
                .filter(nodes::test)
                .sorted()
                .flatMap(node -> cluster.survey().report(node).getMemoryProblemsList().stream())
                .toList();
    }
}
