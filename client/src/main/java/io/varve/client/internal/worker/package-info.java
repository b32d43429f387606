// SPDX-License-Identifier: Apache-2.0
/**
 * The state machine of a queue's worker. It decides which leaders get credit, which records start, and when
 * acknowledgements are sent. It is deterministic: events carry their time, effects go through
 * {@link io.varve.client.internal.worker.WorkerPort}, and it uses no threads, clocks, randomness or I/O.
 */
@NullMarked
package io.varve.client.internal.worker;

import org.jspecify.annotations.NullMarked;
