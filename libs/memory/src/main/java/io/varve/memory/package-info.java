// SPDX-License-Identifier: Apache-2.0
/** Accounts for the heap that a node's stored state takes. It has no threads, clock or I/O, so pure cores may use it. */
@NullMarked
package io.varve.memory;

import org.jspecify.annotations.NullMarked;
