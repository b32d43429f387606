// SPDX-License-Identifier: Apache-2.0
/** Queues: the coordinator that stores their delivery state. */
@NullMarked
package io.varve.queue;

import org.jspecify.annotations.NullMarked;
