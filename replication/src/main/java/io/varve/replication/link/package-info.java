// SPDX-License-Identifier: Apache-2.0
/**
 * Both ends of the replication link between two nodes, as pure cores. The leader's node connects with a
 * {@code PeerLink}, and the follower's node accepts with a {@code PeerInbox}. They handle the handshake, the
 * multiplexing of many partitions over a few streams, backpressure and heartbeats. They look only at the session and
 * the size of a message.
 */
@NullMarked
package io.varve.replication.link;

import org.jspecify.annotations.NullMarked;
