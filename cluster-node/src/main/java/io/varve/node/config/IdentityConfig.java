// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import io.varve.broker.data.ReplicaSelector;

/**
 * Who the node is. <i>Immutable.</i>
 *
 * @param id unique in the cluster, at least 1
 * @param rack where it stands; empty for unknown
 * @param replicaSelector whether it sends consumers to followers in their racks
 */
public record IdentityConfig(int id, String rack, ReplicaSelector replicaSelector) {}
