// SPDX-License-Identifier: Apache-2.0
/**
 * The traffic between nodes and controllers on the peer port: commands, heartbeats, the metadata stream for non-voters, and
 * the controller's probes of nodes. It depends on gRPC, the peer channels and the metadata cores, but not on partitions.
 */
@NullMarked
package io.varve.node.control;

import org.jspecify.annotations.NullMarked;
