// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.replication.AckLevel;
import java.util.ArrayList;
import java.util.List;

/**
 * Whatever was acknowledged with acks=all is committed at the offset that was named, for ever; with the
 * committed records being in every later leader's log, that is where every reader finds it. Only the batches that
 * a permitted loss gave up are exempt.
 */
final class AckedDurability extends Invariant {
    private record Ack(PartitionTruth partition, long batchId, long baseOffset) {
        boolean isLost() {
            return partition.lostBatches().anyMatch(one -> one.batchId() == batchId && one.baseOffset() == baseOffset);
        }
    }

    private final List<Ack> acks = new ArrayList<>();

    AckedDurability(Evidence evidence) {
        super("I1", evidence);
    }

    @Override
    void acked(PartitionTruth partition, long batchId, Sending sending, long baseOffset) {
        if (sending.acks() != AckLevel.ALL || baseOffset < 0) {
            return;
        }
        Ack ack = new Ack(partition, batchId, baseOffset);
        acks.add(ack);
        if (ack.isLost()) {
            return;
        } else if (!partition.losses().isEmpty()) {
            evidence.count("acknowledgements checked after a loss", 1);
        }
        int index = partition.committed.indexOf(baseOffset);
        if (index < 0 || partition.committed.at(index).batchId() != batchId) {
            fail(
                    partition.id,
                    sending + " was acknowledged at offset " + baseOffset + ", where "
                            + (index < 0
                                    ? "nothing begins; committed is everything below " + partition.committed.endOffset()
                                    : partition.committed.describe(index) + " is committed"));
        }
    }

    @Override
    void full(long round) {
        if (round < 0) {
            acks.forEach(ack -> evidence.count("acknowledgements " + (ack.isLost() ? "exempted" : "checked"), 1));
        }
    }
}
