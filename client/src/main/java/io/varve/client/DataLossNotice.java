// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Instant;

/**
 * The records that a partition may have lost, in unclean leader elections and abandoned ranges of offsets, since an
 * operator last acknowledged a notice. <i>Immutable.</i>
 *
 * @param time the time of the latest election or abandonment
 * @param leader the node that the latest election chose, or 0 if the notice covers no election
 * @param leaderEpoch the leader epoch that began with the latest election
 * @param elections the number of unclean elections that the notice covers; 0 if it covers only abandoned offsets
 * @param firstOffsetAtRisk the first offset from which acknowledged records may have been lost
 * @param logEndOffset the offset at which the new leader continued the log or, without an election, the latest
 *     abandoned range ends
 * @param knownLostRecords a lower bound on the number of committed records that the elections lost
 * @param abandonedOffsets the number of offsets that an operator has given up, because no replica had an intact copy
 */
public record DataLossNotice(
        TopicPartition partition,
        Instant time,
        int leader,
        int leaderEpoch,
        int elections,
        long firstOffsetAtRisk,
        long logEndOffset,
        long knownLostRecords,
        long abandonedOffsets) {}
