// SPDX-License-Identifier: Apache-2.0
/**
 * Plans reassignments that balance replicas and leaders across the nodes, and that empty the nodes being
 * decommissioned. The planner is pure: it takes an image, partition sizes and a goal, and returns a list of moves
 * without executing them.
 */
@NullMarked
package io.varve.metadata.balance;

import org.jspecify.annotations.NullMarked;
