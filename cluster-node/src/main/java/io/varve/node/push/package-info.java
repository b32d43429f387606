// SPDX-License-Identifier: Apache-2.0
/**
 * Push replication between nodes: the gRPC streams that carry the links ({@code PeerLink}, {@code PeerInbox}), and the
 * encoding of their frames. Each link and each inbox runs on one network loop, and replicas run on partition loops. They
 * hand each other messages in lists, one list per loop iteration.
 */
@NullMarked
package io.varve.node.push;

import org.jspecify.annotations.NullMarked;
