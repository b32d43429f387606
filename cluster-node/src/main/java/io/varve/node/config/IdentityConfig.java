// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import io.varve.broker.data.ReplicaSelector;

/**
 * The node's identity and location. <i>Immutable.</i>
 *
 * @param id unique in the cluster, at least 1
 * @param rack the rack or availability zone; empty if unknown
 * @param replicaSelector whether the node sends consumers to followers in their racks
 */
public record IdentityConfig(int id, String rack, ReplicaSelector replicaSelector) {}
