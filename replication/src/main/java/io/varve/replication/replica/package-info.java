// SPDX-License-Identifier: Apache-2.0
/**
 * One replica of a partition, as a pure core: its log, its high watermark, its producer state and the role that the
 * metadata assigns to it. This package owns the state that the leader and the follower share, and the transitions
 * between the roles.
 */
@NullMarked
package io.varve.replication.replica;

import org.jspecify.annotations.NullMarked;
