// SPDX-License-Identifier: Apache-2.0
/** Parses a stored batch for the queues that need its offsets, keys or due times (Q10, Q14, Q15, Q17). */
@NullMarked
package io.varve.queue.scan;

import org.jspecify.annotations.NullMarked;
