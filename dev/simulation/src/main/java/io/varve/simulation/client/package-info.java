/**
 * Simulated clients, each on its own host: producers that run the real producer core, consumers, group members and
 * operators. The package also defines the messages that they exchange with a node.
 */
@NullMarked
package io.varve.simulation.client;

import org.jspecify.annotations.NullMarked;
