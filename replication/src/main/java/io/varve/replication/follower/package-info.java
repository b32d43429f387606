// SPDX-License-Identifier: Apache-2.0
/**
 * The follower of one partition, as a pure core. It takes the leader's messages and the log's progress as events, and
 * produces responses and log changes. It uses no threads, clocks, random numbers, files or network, and receives the
 * time as a field of each event.
 */
@NullMarked
package io.varve.replication.follower;

import org.jspecify.annotations.NullMarked;
