// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Instant;

/**
 * The records that unclean leader elections of a partition may have lost since an operator last acknowledged a notice.
 * The time, leader and leader epoch are those of the latest election. <i>Immutable.</i>
 *
 * @param elections the number of unclean elections that the notice covers
 * @param firstOffsetAtRisk the first offset from which acknowledged records may have been lost
 * @param logEndOffset the offset at which the new leader continued the log
 * @param knownLostRecords a lower bound on the number of committed records that were lost
 */
public record DataLossNotice(
        TopicPartition partition,
        Instant time,
        int leader,
        int leaderEpoch,
        int elections,
        long firstOffsetAtRisk,
        long logEndOffset,
        long knownLostRecords) {}
