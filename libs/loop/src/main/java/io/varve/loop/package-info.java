// SPDX-License-Identifier: Apache-2.0
/**
 * The event loop on which the components of a node run. A loop runs one event at a time, on a real thread in production
 * and in virtual time in the simulator.
 */
@NullMarked
package io.varve.loop;

import org.jspecify.annotations.NullMarked;
