// SPDX-License-Identifier: Apache-2.0
/**
 * What the leader of a tiered partition does in the object store: claims, uploads, retention and the deletion of orphans. The code has no thread,
 * clock or randomness of its own. It runs on one loop per node, so the simulator runs it unchanged.
 */
@NullMarked
package io.varve.tiering.core;

import org.jspecify.annotations.NullMarked;
