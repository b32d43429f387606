// SPDX-License-Identifier: Apache-2.0
/** Reads of remote records through one bounded cache (O9 to O11). It has no thread or clock of its own, so the simulator runs it. */
@NullMarked
package io.varve.tiering.read;

import org.jspecify.annotations.NullMarked;
