// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Instant;

/**
 * What the unclean elections of one partition may have lost since an operator last acknowledged it. Time, leader and epoch are those of
 * the latest election. <i>Immutable.</i>
 *
 * @param elections how many unclean elections the notice covers
 * @param firstOffsetAtRisk acknowledged records from this offset on may be lost
 * @param logEndOffset the offset at which the leader continued
 * @param knownLostRecords at least this many committed records were lost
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
