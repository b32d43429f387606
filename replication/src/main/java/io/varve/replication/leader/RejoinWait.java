// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

/**
 * A follower that must be stable for longer before it rejoins the ISR (P23). <i>Immutable.</i>
 *
 * @param repeated whether its repeated departures set the period; otherwise a flush stall does
 */
public record RejoinWait(int node, boolean repeated, long leftNanos) {}
