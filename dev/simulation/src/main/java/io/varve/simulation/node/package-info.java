/**
 * A simulated node: the real cores and the real log on a simulated disk, network and clock. Work that a production node
 * spreads over its threads runs here as events of a single loop.
 */
@NullMarked
package io.varve.simulation.node;

import org.jspecify.annotations.NullMarked;
