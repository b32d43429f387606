// SPDX-License-Identifier: Apache-2.0
/**
 * The simulation engine: virtual time, random numbers, the network, clocks, an idealized metadata log, and fault plans.
 * Everything here is confined to the thread that runs the simulation, and its behaviour depends only on the seed.
 */
@NullMarked
package io.varve.simulation.engine;

import org.jspecify.annotations.NullMarked;
