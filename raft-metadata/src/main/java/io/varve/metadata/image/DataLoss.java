// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

/**
 * The notice that unclean elections of one partition may have lost records. It stays until an operator acknowledges it. Time, leader
 * and epoch are those of the latest election. <i>Immutable.</i>
 *
 * @param timeMillis by the clock of the node that submitted the election
 * @param elections how many unclean elections the notice covers
 */
public record DataLoss(int partition, long timeMillis, int leader, int leaderEpoch, int elections, LossEstimate loss) {

    /** Merges a later notice of the same partition into this one. */
    public DataLoss plus(DataLoss later) {
        return new DataLoss(
                partition,
                later.timeMillis,
                later.leader,
                later.leaderEpoch,
                elections + later.elections,
                loss.plus(later.loss));
    }
}
