// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.balance;

import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Everything that the planner needs except the sizes of the logs. <i>Immutable.</i>
 *
 * @param movable the partitions that the plan may change; the others stay where they are, and count towards the balance
 * @param spared ids of the nodes that keep what they have and get nothing
 */
public record PlanTask(MetadataImage image, Goal goal, Predicate<PartitionImage> movable, Set<Integer> spared) {

    public PlanTask {
        spared = Set.copyOf(spared);
    }
}
