// SPDX-License-Identifier: Apache-2.0
/**
 * The life cycle of this node's replicas: they are created, become leaders or followers, and are deleted as the metadata
 * changes. This package depends on replication, storage and the metadata image, but not on gRPC or Raft.
 */
@NullMarked
package io.varve.node.partition;

import org.jspecify.annotations.NullMarked;
