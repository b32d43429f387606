// SPDX-License-Identifier: Apache-2.0
/** The cores that one node has open, and the sessions of their workers. All of it runs on the queue loop, on a node or in the simulator. */
@NullMarked
package io.varve.queue.leader;

import org.jspecify.annotations.NullMarked;
