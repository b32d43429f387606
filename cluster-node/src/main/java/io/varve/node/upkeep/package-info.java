// SPDX-License-Identifier: Apache-2.0
/**
 * The node's periodic background tasks: retention, compaction, timed flushes, checkpoints, scrubbing and the disk space check.
 */
@NullMarked
package io.varve.node.upkeep;

import org.jspecify.annotations.NullMarked;
