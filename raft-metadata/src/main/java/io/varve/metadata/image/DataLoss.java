// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

/**
 * The notice that unclean elections or abandoned ranges of one partition may have lost records. It stays until an operator acknowledges
 * it. The time is that of the latest of them, and leader and epoch are those of the latest election. <i>Immutable.</i>
 *
 * @param timeMillis by the clock of the node that submitted the command
 * @param elections how many unclean elections the notice covers
 * @param abandonedOffsets how many offsets an operator has given up (H13)
 */
public record DataLoss(
        int partition,
        long timeMillis,
        int leader,
        int leaderEpoch,
        int elections,
        LossEstimate loss,
        long abandonedOffsets) {

    /** Creates the notice of elections. */
    public DataLoss(int partition, long timeMillis, int leader, int leaderEpoch, int elections, LossEstimate loss) {
        this(partition, timeMillis, leader, leaderEpoch, elections, loss, 0);
    }

    /**
     * Returns whether the partition began again at offset 0, and all its replicas are on replaced disks. Such a partition has lost every record that
     * it had, whereas one with a surviving disk was probably empty. The logs alone do not tell the two apart.
     */
    public boolean lostAllReplicas(MetadataImage image, TopicImage topic) {
        return loss.logEndOffset() == 0
                && topic.partition(partition).orElseThrow().replicas().stream()
                        .allMatch(node -> image.broker(node)
                                .map(broker -> broker.liveness().diskReplaced())
                                .orElse(false));
    }

    /** Merges a later notice of the same partition into this one. */
    public DataLoss plus(DataLoss later) {
        DataLoss elected = later.elections == 0 && elections > 0 ? this : later;
        LossEstimate both = loss.plus(later.loss);
        return new DataLoss(
                partition,
                later.timeMillis,
                elected.leader,
                elected.leaderEpoch,
                elections + later.elections,
                new LossEstimate(both.firstOffsetAtRisk(), elected.loss.logEndOffset(), both.knownLostRecords()),
                abandonedOffsets + later.abandonedOffsets);
    }
}
