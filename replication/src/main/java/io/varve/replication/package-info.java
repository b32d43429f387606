// SPDX-License-Identifier: Apache-2.0
/**
 * The runtime of a partition on one node: the thread-safe handle {@link io.varve.replication.Partition}, the loops that
 * own its state, and its readers. The protocol's decisions are made in {@link io.varve.replication.replica},
 * {@link io.varve.replication.leader} and {@link io.varve.replication.follower}; this package supplies them with
 * threads, a clock and a log. It depends on the loop, record and storage modules, but not on gRPC.
 */
@NullMarked
package io.varve.replication;

import org.jspecify.annotations.NullMarked;
