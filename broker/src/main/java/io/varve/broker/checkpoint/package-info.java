// SPDX-License-Identifier: Apache-2.0
/**
 * Decides which committed offsets of another cluster may be stored in this one (X16 to X18). It is pure: the caller reads and writes the offsets.
 */
@NullMarked
package io.varve.broker.checkpoint;

import org.jspecify.annotations.NullMarked;
