// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.replication.Partition;
import io.varve.replication.replica.Replica;
import io.varve.storage.PartitionLog;

/** An open partition of a simulated node, and what the checks see of it. */
record HostedReplica(Partition partition, Replica replica, PartitionLog log) {}
