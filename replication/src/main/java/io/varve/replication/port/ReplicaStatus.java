// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.port;

import io.varve.replication.Role;

/**
 * A snapshot of a replica's role and epochs. <i>Immutable.</i>
 *
 * @param detail why the replica is not healthy, or empty
 * @param leaderEpoch the newest known leader epoch, or 0
 * @param partitionEpoch the newest known partition epoch, or -1
 */
public record ReplicaStatus(Role role, String detail, int leaderEpoch, int partitionEpoch) {}
