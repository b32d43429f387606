// SPDX-License-Identifier: Apache-2.0
/**
 * A deterministic simulation of a whole cluster in one thread, from one seed. It runs the real cores and the real log
 * code on simulated disks, networks and clocks.
 *
 * <p>{@code engine} provides time, randomness, the network and faults. {@code node} assembles the cores of a node,
 * {@code client} has the clients and operators, {@code check} has the invariants, and {@code run} is the command-line
 * program.
 */
@NullMarked
package io.varve.simulation;

import org.jspecify.annotations.NullMarked;
