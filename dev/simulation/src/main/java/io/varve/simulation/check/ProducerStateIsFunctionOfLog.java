// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.record.BatchCopy;
import io.varve.record.BatchHeader;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.producer.ProducerView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * What a replica remembers of producers is what a replay of its log gives; looked at when it begins to lead, and
 * every so often. An entry may be missing, or have begun again, only if P57 allowed its eviction.
 *
 * <p>The replay begins after the restored records (O18), and a reset to the remote end closes its transactions (O5). Compaction
 * keeps only the last batch and marker of a producer (T19), so a compacted log must agree only on what those determine.
 */
final class ProducerStateIsFunctionOfLog extends Invariant {
    private static final int CHECKED_IN_ROUNDS = 4;

    private final ByteBuffer header = ByteBuffer.allocate(BatchHeader.SIZE_BYTES);
    /** By batch id: when any replica first appended it. No replica can have seen it earlier. */
    private final Map<Long, Long> firstAppendedMillis = new HashMap<>();

    /** The batches of compacted logs that were followed by a committed one of the same {@link Origin}. */
    private final Set<BatchSeen> superseded = new HashSet<>();

    private record Origin(long producerId, boolean isMarker) {
        static Origin of(ByteBuffer batch) {
            return new Origin(BatchHeader.producerId(batch, 0), BatchHeader.isControl(batch, 0));
        }
    }

    private static final class Replay {
        final ProducerStates states = new ProducerStates();
        final Map<Long, Long> firstSeenMillis = new HashMap<>();
        final Map<Origin, BatchSeen> lastBatches = new HashMap<>();
    }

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

    @Override
    void advanced(ReplicaMirror leader, ReplicaView view, int fromIndex) {
        MirrorLog log = leader.partition.committed;
        for (int i = fromIndex; leader.partition.isCompacted && i < log.size(); i++) {
            Origin origin = originOf(log.at(i));
            for (int earlier = i - 1; earlier >= 0; earlier--) {
                if (originOf(log.at(earlier)).equals(origin)) {
                    superseded.add(log.at(earlier));
                    break;
                }
            }
        }
    }

    private Origin originOf(BatchSeen batch) {
        return Origin.of(Objects.requireNonNull(evidence.userLogs.bytes(batch.batchId())));
    }

    private void check(ReplicaMirror replica, ReplicaView view) {
        ProducerStates kept = view.producers();
        if (kept == null) {
            return;
        }
        if (awaitsMergedBatch(replica, view)) {
            evidence.count("compacted producer states exempted", 1);
            return;
        }
        List<String> expected = new ArrayList<>();
        for (long from :
                replica.partition.resets.headSet(view.logStartOffset(), true).descendingSet()) {
            Replay replay = replay(replica, from);
            if (replay == null) {
                return; // I22 reports a batch that no client sent.
            }
            LongPredicate mayBeEvicted = id -> mayBeEvicted(replica, replay, kept, id);
            if (replica.partition.isCompacted) {
                if (agreesAfterCompaction(replay, kept, mayBeEvicted)) {
                    return;
                }
            } else if (replay.states.sameAs(kept, mayBeEvicted)) {
                if (from > 0) {
                    evidence.count("producer states checked after a reset", 1);
                }
                return;
            }
            expected.add(replay.states + " after a reset at offset " + from);
        }
        fail(
                replica.id(),
                "node " + replica.node + " remembers " + kept + " of its producers, its log up to "
                        + replica.log.endOffset() + " says " + String.join(", or ", expected));
    }

    /** P41: an empty log has the state as of the leader's log start, but begins with the batch that compaction has merged across that offset. */
    private static boolean awaitsMergedBatch(ReplicaMirror replica, ReplicaView view) {
        long end = replica.log.endOffset();
        return replica.partition.isCompacted && end == view.logStartOffset() && end < replica.partition.decidedStart;
    }

    private @Nullable Replay replay(ReplicaMirror replica, long resetOffset) {
        Replay replay = new Replay();
        // A reset replaces the loaded batches with the backup's, whose producers the restored manifest lacks (O5).
        long first = Math.max(replica.partition.restoredEnd, Math.min(resetOffset, replica.partition.backupEnd));
        for (int i = replica.log.countBelow(first); i < replica.log.size(); i++) {
            BatchSeen batch = replica.log.at(i);
            ByteBuffer bytes = evidence.userLogs.isObserved(replica.id())
                    ? evidence.userLogs.bytes(batch.batchId())
                    : evidence.transactions.bytes(batch.batchId()); // I36, X7
            if (bytes == null) {
                Ledger.Sent sent = evidence.ledger.batch(batch.batchId());
                if (evidence.groups.wrote(batch.batchId())) {
                    continue; // It has no producer.
                } else if (sent == null) {
                    return null;
                }
                bytes = headerOf(sent.sending());
            }
            long millis = firstAppendedMillis.getOrDefault(batch.batchId(), 0L);
            bytes.putLong(BatchHeader.BASE_OFFSET_AT, batch.baseOffset());
            if (isCutByReset(replica, batch, bytes)) {
                continue;
            }
            replay.states.replay(bytes, 0, millis);
            if (batch.endOffset() <= resetOffset) {
                replay.states.forgetOpenTransactions();
            }
            replay.firstSeenMillis.putIfAbsent(BatchHeader.producerId(bytes, 0), millis);
            if (replica.partition.isCompacted) {
                replay.lastBatches.put(Origin.of(bytes), batch);
            }
        }
        return replay;
    }

    /** O5: a trim can put the remote end inside a batch. A reset loses the rest of that batch, so its retry is not a duplicate. */
    private static boolean isCutByReset(ReplicaMirror replica, BatchSeen batch, ByteBuffer bytes) {
        return replica.partition.resets.contains(batch.endOffset())
                && batch.baseOffset() + BatchHeader.lastOffsetDelta(bytes, 0) >= batch.endOffset();
    }

    private ByteBuffer headerOf(Sending sending) {
        return header.putInt(BatchHeader.LAST_OFFSET_DELTA_AT, sending.count() - 1)
                .putInt(BatchHeader.RECORD_COUNT_AT, sending.count())
                .putLong(BatchHeader.PRODUCER_ID_AT, sending.producerId())
                .putShort(BatchHeader.PRODUCER_EPOCH_AT, sending.producerEpoch())
                .putInt(BatchHeader.BASE_SEQUENCE_AT, sending.baseSequence());
    }

    /** A replica that has copied only a part of a compacted log can lack a batch that a later part supersedes. */
    private boolean agreesAfterCompaction(Replay replay, ProducerStates kept, LongPredicate mayBeEvicted) {
        long[] differing = LongStream.concat(
                        LongStream.of(replay.states.producerIds()), LongStream.of(kept.producerIds()))
                .filter(id -> !endsAlike(replay.states.view(id), kept.view(id)) && !mayBeEvicted.test(id))
                .toArray();
        evidence.count("compacted producer states " + (differing.length == 0 ? "checked" : "exempted"), 1);
        return LongStream.of(differing)
                .allMatch(id -> superseded.contains(replay.lastBatches.get(new Origin(id, false)))
                        || superseded.contains(replay.lastBatches.get(new Origin(id, true))));
    }

    /**
     * A transaction whose records were all removed is not open (T17), and a copied producer then has no entry (X7). Compaction therefore does not
     * keep such a producer's last batch, and nothing reads its sequence.
     */
    private static boolean endsAlike(@Nullable ProducerView inLog, @Nullable ProducerView kept) {
        if (inLog == null || kept == null) {
            return inLog != null && BatchCopy.isCopiedProducer(inLog.producerId());
        }
        return kept.epoch() == inLog.epoch()
                && (kept.lastSequence() == inLog.lastSequence() || BatchCopy.isCopiedProducer(kept.producerId()))
                && (kept.transactionFirstOffset() < 0 || inLog.transactionFirstOffset() >= 0);
    }

    private boolean mayBeEvicted(ReplicaMirror replica, Replay replay, ProducerStates kept, long id) {
        long idleBefore = evidence.cluster.wallMillis(replica.node) - ClusterView.PRODUCER_MIN_IDLE.toMillis();
        ProducerView inLog = replay.states.view(id);
        return inLog != null
                && id <= kept.highestEvictedId()
                && replay.firstSeenMillis.getOrDefault(id, 0L) < idleBefore
                && isExplainedByEviction(inLog, kept.view(id), idleBefore);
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
