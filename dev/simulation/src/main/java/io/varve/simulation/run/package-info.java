// SPDX-License-Identifier: Apache-2.0
/**
 * The program behind {@code dev/sim}. It runs seeds, collects statistics, and shrinks a failing fault schedule to a
 * smaller one.
 */
@NullMarked
package io.varve.simulation.run;

import org.jspecify.annotations.NullMarked;
