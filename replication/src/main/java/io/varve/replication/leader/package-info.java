// SPDX-License-Identifier: Apache-2.0
/**
 * The leader of one partition, as a pure core that takes events and calls two ports. It uses no threads, clocks, random
 * numbers, files or network, and receives the time as a field of each event. It sees records only as batch headers and
 * {@code Chunk}s.
 */
@NullMarked
package io.varve.replication.leader;

import org.jspecify.annotations.NullMarked;
