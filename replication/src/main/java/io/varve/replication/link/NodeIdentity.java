// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.link;

import java.util.UUID;

/**
 * The identity of this node's process. <i>Immutable.</i>
 *
 * @param incarnation chosen at random when the process starts
 */
public record NodeIdentity(UUID clusterId, int nodeId, UUID incarnation, ProtocolRange versions) {}
