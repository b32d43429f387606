// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.storage.LogId;
import java.util.HashMap;
import java.util.Map;

/**
 * What an idempotent producer sent is committed in the order of its sequences, without a gap, and no record twice. A
 * restored topic is a new one, so the batches that the restore has copied do not count (O18).
 */
final class Idempotence extends Invariant {
    private record Progress(int epoch, int nextSequence, long lastOffset) {
        static final Progress NONE = new Progress(-1, 0, -1);
    }

    private record Values(int producer, long firstValue) {}

    /** What the first committed batches of one partition contain. */
    private static final class Prefix {
        final Map<Long, Progress> byProducerId = new HashMap<>();
        final Map<Values, Long> offsets = new HashMap<>();
        int batches;
    }

    private final Map<LogId, Prefix> prefixes = new HashMap<>();

    Idempotence(Evidence evidence) {
        super("I16", evidence);
    }

    @Override
    void advanced(ReplicaMirror leader, ReplicaView view, int fromIndex) {
        PartitionTruth partition = leader.partition;
        Prefix prefix = prefixes.computeIfAbsent(partition.id, id -> new Prefix());
        for (; prefix.batches < partition.committed.size(); prefix.batches++) {
            BatchSeen batch = partition.committed.at(prefix.batches);
            Ledger.Sent sent = evidence.ledger.batch(batch.batchId());
            if (sent != null && sent.sending().isIdempotent()) {
                Sending sending = sent.sending();
                if (prefix.batches >= fromIndex) { // The others were checked when they were first committed.
                    check(partition, prefix, batch, sending);
                }
                int next = (sending.baseSequence() + sending.count()) & Integer.MAX_VALUE;
                prefix.byProducerId.put(
                        sending.producerId(), new Progress(sending.producerEpoch(), next, batch.baseOffset()));
                prefix.offsets.put(new Values(sending.producer(), sending.firstValue()), batch.baseOffset());
            }
        }
    }

    @Override
    void forgiven(PartitionTruth partition) {
        prefixes.remove(partition.id);
    }

    private void check(PartitionTruth partition, Prefix prefix, BatchSeen batch, Sending sending) {
        long forgottenBelow = partition.restoredEnd;
        Progress last = prefix.byProducerId.getOrDefault(sending.producerId(), Progress.NONE);
        boolean continues = sending.producerEpoch() == last.epoch && sending.baseSequence() == last.nextSequence;
        boolean mayBegin = sending.producerEpoch() > last.epoch || last.lastOffset < forgottenBelow;
        if (!continues && !(mayBegin && sending.baseSequence() == 0)) {
            fail(
                    partition.id,
                    sending + " is committed at " + batch + "; expected was sequence " + last.nextSequence
                            + " of epoch " + last.epoch);
        }
        if (prefix.offsets.getOrDefault(new Values(sending.producer(), sending.firstValue()), -1L) >= forgottenBelow) {
            fail(partition.id, "the records of " + sending + " are committed twice, again at " + batch);
        }
    }
}
