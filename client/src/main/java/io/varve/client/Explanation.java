// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.List;

/**
 * The diagnosis of a topic, partition, node or consumer group. <i>Immutable.</i>
 *
 * @param summary a sentence that describes the current state
 * @param problems the problems, most severe first; empty if the subject is healthy
 * @param notices other relevant conditions, such as a reassignment in progress
 */
public record Explanation(String summary, List<ClusterHealth.Problem> problems, List<ClusterHealth.Problem> notices) {
    public Explanation {
        problems = List.copyOf(problems);
        notices = List.copyOf(notices);
    }
}
