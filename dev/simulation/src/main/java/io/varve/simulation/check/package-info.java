/**
 * The invariants of the cluster, one class each, which are checked after simulated events. The checks compare the
 * cluster with a record of what was committed and acknowledged, and with a mirror of every log. They never modify the
 * state that they inspect.
 */
@NullMarked
package io.varve.simulation.check;

import org.jspecify.annotations.NullMarked;
