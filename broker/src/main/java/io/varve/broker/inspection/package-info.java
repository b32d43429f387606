// SPDX-License-Identifier: Apache-2.0
/**
 * Queries for state that only one node has, such as the offsets of a leader or the free space of a disk. This node is
 * queried directly, and other nodes through their peer ports.
 */
@NullMarked
package io.varve.broker.inspection;

import org.jspecify.annotations.NullMarked;
