// SPDX-License-Identifier: Apache-2.0
/** The pure state machine that stores the delivery state of queues (Q1 to Q3, Q20, Q21). */
@NullMarked
package io.varve.queue.state;

import org.jspecify.annotations.NullMarked;
