// SPDX-License-Identifier: Apache-2.0
/** Queues for both listeners: the sessions of workers, and the connection of a node's cores to its logs and to the stored state. */
@NullMarked
package io.varve.broker.queue;

import org.jspecify.annotations.NullMarked;
