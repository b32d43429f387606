// SPDX-License-Identifier: Apache-2.0
/** Copies the dead records of queues to their dead-letter topics, exactly once (Q11, Q12). */
@NullMarked
package io.varve.broker.queue.dead;

import org.jspecify.annotations.NullMarked;
