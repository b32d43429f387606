// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Optional;

/**
 * The result of a leader election for one partition. <i>Immutable.</i>
 *
 * @param leader the node id of the current leader, or 0 if there is none
 * @param error the failure, or empty on success
 */
public record ElectionResult(TopicPartition partition, int leader, int leaderEpoch, Optional<VarveException> error) {}
