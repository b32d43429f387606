// SPDX-License-Identifier: Apache-2.0
/**
 * The pure core that owns a reader's positions: where it starts, what it has returned and finished, and what it may commit. Consumers,
 * listeners and transforms share it, and the simulator runs it.
 */
@NullMarked
package io.varve.client.internal.position;

import org.jspecify.annotations.NullMarked;
