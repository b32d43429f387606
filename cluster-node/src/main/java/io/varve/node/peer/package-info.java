// SPDX-License-Identifier: Apache-2.0
/**
 * Connections between nodes: the listener on the peer port, to which other components add their services, and the channels
 * to other nodes by node id.
 */
@NullMarked
package io.varve.node.peer;

import org.jspecify.annotations.NullMarked;
