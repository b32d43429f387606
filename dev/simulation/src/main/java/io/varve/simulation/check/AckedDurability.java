// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.replication.AckLevel;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Whatever was acknowledged with acks=all is committed at the offset that was named, for ever; with the
 * committed records being in every later leader's log, that is where every reader finds it. Only the batches that
 * a permitted loss gave up are exempt.
 */
final class AckedDurability extends Invariant {
    /** @param baseOffset negative for a duplicate whose offset the leader no longer knows */
    private record Ack(PartitionTruth partition, long batchId, long baseOffset) {
        boolean names(BatchSeen batch) {
            return batch.batchId() == batchId && (baseOffset < 0 || batch.baseOffset() == baseOffset);
        }

        boolean isCommitted() {
            MirrorLog log = partition.committed;
            if (baseOffset < 0) {
                return IntStream.range(0, log.size()).mapToObj(log::at).anyMatch(this::names);
            }
            int index = log.indexOf(baseOffset);
            return index >= 0 && names(log.at(index));
        }

        boolean isLost() {
            return !isCommitted() && partition.lostBatches().anyMatch(this::names);
        }
    }

    private final List<Ack> acks = new ArrayList<>();

    AckedDurability(Evidence evidence) {
        super("I1", evidence);
    }

    @Override
    void acked(PartitionTruth partition, long batchId, Sending sending, long baseOffset) {
        if (sending.acks() != AckLevel.ALL) {
            return;
        }
        Ack ack = new Ack(partition, batchId, baseOffset);
        acks.add(ack);
        if (ack.isLost()) {
            return;
        } else if (!partition.losses().isEmpty()) {
            evidence.count("acknowledgements checked after a loss", 1);
        }
        if (!ack.isCommitted()) {
            int index = partition.committed.indexOf(baseOffset);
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
