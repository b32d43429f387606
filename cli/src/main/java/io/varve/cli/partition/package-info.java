// SPDX-License-Identifier: Apache-2.0
/**
 * The {@code varve partition} commands, which show replication state, move replicas and leadership, and recover offline
 * partitions.
 */
@NullMarked
package io.varve.cli.partition;

import org.jspecify.annotations.NullMarked;
