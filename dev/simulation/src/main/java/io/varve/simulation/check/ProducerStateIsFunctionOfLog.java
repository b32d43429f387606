// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.record.BatchHeader;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.producer.ProducerView;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * What a replica remembers of producers is what a replay of its log gives; looked at when it begins to lead, and
 * every so often. An entry may be missing, or have begun again, only if P57 allowed its eviction.
 */
final class ProducerStateIsFunctionOfLog extends Invariant {
    private static final int CHECKED_IN_ROUNDS = 4;

    private final ByteBuffer header = ByteBuffer.allocate(BatchHeader.SIZE_BYTES);
    /** By batch id: when any replica first appended it. No replica can have seen it earlier. */
    private final Map<Long, Long> firstAppendedMillis = new HashMap<>();

    ProducerStateIsFunctionOfLog(Evidence evidence) {
        super("I18", evidence);
    }

    @Override
    void appending(ReplicaMirror replica, BatchSeen batch) {
        firstAppendedMillis.putIfAbsent(batch.batchId(), evidence.cluster.wallMillis(replica.node));
    }

    @Override
    void elected(ReplicaMirror leader, ReplicaView view) {
        check(leader, view);
    }

    @Override
    void full(long round) {
        someReplicas(round, CHECKED_IN_ROUNDS, this::check);
    }

    private void check(ReplicaMirror replica, ReplicaView view) {
        ProducerStates kept = view.producers();
        // The mirror of such a log has batches that the replica never had.
        if (kept == null || replica.partition.isCompacted || replica.partition.resetOffset > 0) {
            return;
        }
        ProducerStates replayed = new ProducerStates();
        Map<Long, Long> firstSeenMillis = new HashMap<>();
        for (int i = 0; i < replica.log.size(); i++) {
            BatchSeen batch = replica.log.at(i);
            long millis = firstAppendedMillis.getOrDefault(batch.batchId(), 0L);
            Ledger.Sent sent = evidence.ledger.batch(batch.batchId());
            ByteBuffer whole = evidence.userLogs.isObserved(replica.id())
                    ? evidence.userLogs.bytes(batch.batchId())
                    : evidence.transactions.bytes(batch.batchId());
            if (whole != null) { // I36, X7
                whole.putLong(BatchHeader.BASE_OFFSET_AT, batch.baseOffset());
                replayed.replay(whole, 0, millis);
                firstSeenMillis.putIfAbsent(BatchHeader.producerId(whole, 0), millis);
                continue;
            }
            if (evidence.groups.wrote(batch.batchId())) {
                continue; // It has no producer.
            }
            if (sent == null) {
                return; // Others say what is wrong with that.
            }
            Sending s = sent.sending();
            header.putLong(BatchHeader.BASE_OFFSET_AT, batch.baseOffset());
            header.putInt(BatchHeader.LAST_OFFSET_DELTA_AT, s.count() - 1);
            header.putInt(BatchHeader.RECORD_COUNT_AT, s.count());
            header.putLong(BatchHeader.PRODUCER_ID_AT, s.producerId());
            header.putShort(BatchHeader.PRODUCER_EPOCH_AT, s.producerEpoch());
            header.putInt(BatchHeader.BASE_SEQUENCE_AT, s.baseSequence());
            replayed.replay(header, 0, millis);
            firstSeenMillis.putIfAbsent(s.producerId(), millis);
        }
        long idleBefore = evidence.cluster.wallMillis(replica.node) - ClusterView.PRODUCER_MIN_IDLE.toMillis();
        LongPredicate mayBeEvicted = id -> id <= kept.highestEvictedId()
                && firstSeenMillis.getOrDefault(id, 0L) < idleBefore
                && isExplainedByEviction(Objects.requireNonNull(replayed.view(id)), kept.view(id), idleBefore);
        if (!replayed.sameAs(kept, mayBeEvicted)) {
            fail(
                    replica.id(),
                    "node " + replica.node + " remembers " + kept + " of its producers, its log up to "
                            + replica.log.endOffset() + " says " + replayed);
        }
    }

    /** A producer that has returned after its eviction lacks only its earlier batches and markers. */
    private static boolean isExplainedByEviction(ProducerView inLog, @Nullable ProducerView kept, long idleBefore) {
        return kept == null
                ? inLog.lastSeenMillis() < idleBefore && inLog.transactionFirstOffset() < 0
                : kept.epoch() == inLog.epoch()
                        && kept.transactionFirstOffset() == inLog.transactionFirstOffset()
                        && (kept.lastSequence() == inLog.lastSequence()
                                || kept.lastSequence() == BatchHeader.NO_SEQUENCE);
    }
}
