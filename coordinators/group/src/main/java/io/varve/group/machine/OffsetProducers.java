// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.coordinator.core.CoordinatorException;
import io.varve.coordinator.core.Done;
import io.varve.coordinator.core.MarkerEntry;
import io.varve.coordinator.core.Step;
import io.varve.coordinator.core.UndoMap;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.BatchHeader;
import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import java.util.List;
import java.util.Map;

/**
 * The producers that commit offsets to one shard in transactions. The shard is the only writer of its partition, so it applies T10 to T12 itself, with
 * this state (T21). Confined to the coordinator's loop.
 */
public final class OffsetProducers {
    /** Beyond this number, the producer whose last transaction ended longest ago is forgotten. An open transaction is never forgotten. */
    static final int PRODUCERS_MAX = 4096;

    /** Stands for the position of anything that was loaded from the log. */
    static final CoordinatorPosition EARLIEST = new CoordinatorPosition(-1, -1);

    /** Stands for the position of an operator's marker or a forgotten one, which may have ended any transaction. */
    private static final CoordinatorPosition LATEST = new CoordinatorPosition(Integer.MAX_VALUE, Long.MAX_VALUE);

    /** The moment at which the shard asked a transaction coordinator. */
    public static final class Question {
        private final OffsetProducers asker;
        private final long markers;

        private Question(OffsetProducers asker) {
            this.asker = asker;
            this.markers = asker.markers;
        }
    }

    /**
     * @param coordinatorEpoch of the last marker
     * @param markerNumber the value of {@link #markers} after the last marker
     * @param decided the highest position of the markers since the producer last opened a transaction
     */
    private record Producer(
            short epoch, boolean isOpen, int coordinatorEpoch, long markerNumber, CoordinatorPosition decided) {}

    private final String name;
    private final UndoMap<Long, Producer> producers = new UndoMap<>();
    private final Map<Long, CoordinatorPosition> admitted;
    private long markers; // Counts all markers. Unlike an offset, it does not repeat after a rollback.
    private long forgottenMarkerNumber;
    private long recordsEndOffset; // follows the last transactional record or marker

    /**
     * @param admitted the position at which each open transaction was admitted (T11); it must outlive a reload, which does not change the leader epoch
     *     and therefore does not fence delayed markers
     */
    OffsetProducers(String name, Map<Long, CoordinatorPosition> admitted) {
        this.name = name;
        this.admitted = admitted;
    }

    // ---- T10 and T11

    /** Returns whether the producer may write without a question to its coordinator. */
    public boolean isOpen(long producerId, short epoch) {
        Producer known = producers.get(producerId);
        return known != null && known.isOpen && known.epoch == epoch;
    }

    public Question question() {
        return new Question(this);
    }

    /**
     * Takes a coordinator's consent. The caller must write the producer's records before the loop runs anything else.
     *
     * @return false if the consent may be outdated, and the coordinator must be asked again
     * @throws CoordinatorException if the shard has seen a later epoch of the producer
     */
    public boolean admit(long producerId, short epoch, Question question, CoordinatorPosition position) {
        Producer known = producer(producerId);
        // A marker from before the admission ends an earlier transaction, as is usual for a producer without pauses.
        boolean isOvertaken = known.markerNumber > question.markers && !known.decided.isBefore(position);
        if (question.asker != this || isOvertaken || position.epoch() < known.coordinatorEpoch) {
            return false;
        }
        requireEpoch(producerId, epoch, known);
        admitted.merge(producerId, position, (before, now) -> before.isBefore(now) ? now : before);
        return true;
    }

    // ---- T12 and T14

    /** Returns the step that appends a coordinator's marker, even if nothing is open. An obsolete marker is refused. */
    public Step<Done> end(TransactionMarker marker, CoordinatorPosition position) {
        long producerId = marker.producerId();
        Producer known = producer(producerId);
        if (marker.coordinatorEpoch() < known.coordinatorEpoch) {
            throw new CoordinatorException(
                    ErrorReason.ERROR_REASON_TRANSACTION_COORDINATOR_FENCED,
                    name + ": the marker of producer " + producerId + " has coordinator epoch "
                            + marker.coordinatorEpoch() + ", and its last marker has " + known.coordinatorEpoch);
        }
        requireEpoch(producerId, marker.producerEpoch(), known);
        CoordinatorPosition since = admitted.get(producerId);
        if (since != null && position.isBefore(since)) {
            throw new CoordinatorException(
                    ErrorReason.ERROR_REASON_TRANSACTION_COORDINATOR_FENCED,
                    name + ": the marker of producer " + producerId + " belongs to an earlier transaction");
        }
        return append(marker, position);
    }

    /** Returns the step that aborts an open transaction for an operator. */
    public Step<Done> abort(long producerId, short epoch) {
        Producer known = producer(producerId);
        if (!known.isOpen) {
            throw new CoordinatorException(
                    ErrorReason.ERROR_REASON_INVALID_TXN_STATE,
                    name + ": producer " + producerId + " has no open transaction");
        }
        if (epoch != known.epoch) {
            throw wrongEpoch(producerId, epoch, known);
        }
        return append(new TransactionMarker(producerId, epoch, false, known.coordinatorEpoch), LATEST);
    }

    private Step<Done> append(TransactionMarker marker, CoordinatorPosition position) {
        CoordinatorPosition ended = admitted.get(marker.producerId());
        return new Step<>(List.of(new MarkerEntry(marker, position)), Done.DONE, true, true, committed -> {
            if (committed && !producer(marker.producerId()).isOpen) {
                admitted.remove(marker.producerId(), ended); // The next transaction may have been admitted since.
            }
        });
    }

    private void requireEpoch(long producerId, short epoch, Producer known) {
        if (epoch < known.epoch) {
            throw wrongEpoch(producerId, epoch, known);
        }
    }

    private CoordinatorException wrongEpoch(long producerId, short epoch, Producer known) {
        return new CoordinatorException(
                ErrorReason.ERROR_REASON_INVALID_PRODUCER_EPOCH,
                name + ": producer " + producerId + " has epoch " + known.epoch + ", not " + epoch);
    }

    /** Returns whether transactions make no difference between the snapshot at this offset and the newest state, and none is open. */
    public boolean isSettled(long committedOffset) {
        return recordsEndOffset <= committedOffset && admitted.isEmpty();
    }

    // ---- the log

    private Producer producer(long producerId) {
        Producer known = producers.get(producerId);
        return known != null
                ? known
                : new Producer(BatchHeader.NO_PRODUCER_EPOCH, false, -1, forgottenMarkerNumber, LATEST);
    }

    void replayRecord(long offset, long producerId, short epoch) {
        recordsEndOffset = Math.max(recordsEndOffset, offset + 1);
        if (!isOpen(producerId, epoch)) {
            Producer known = producer(producerId);
            producers.write(
                    offset,
                    producerId,
                    new Producer(epoch, true, known.coordinatorEpoch, known.markerNumber, EARLIEST));
        }
    }

    void replayMarker(long offset, TransactionMarker marker, CoordinatorPosition position) {
        CoordinatorPosition before = producer(marker.producerId()).decided;
        CoordinatorPosition decided = before.isBefore(position) ? position : before;
        recordsEndOffset = Math.max(recordsEndOffset, offset + 1);
        producers.write(
                offset,
                marker.producerId(),
                new Producer(marker.producerEpoch(), false, marker.coordinatorEpoch(), ++markers, decided));
        if (producers.newest().size() > PRODUCERS_MAX) {
            forgetOldest(offset);
        }
    }

    private void forgetOldest(long offset) {
        for (Map.Entry<Long, Producer> one : producers.newest().entrySet()) {
            if (!one.getValue().isOpen) {
                forgottenMarkerNumber = Math.max(forgottenMarkerNumber, one.getValue().markerNumber);
                producers.write(offset, one.getKey(), null);
                return;
            }
        }
    }

    /** Called when the log is loaded. A transaction that another leader admitted has no known position, and any marker may end it. */
    void begin() {
        admitted.keySet().removeIf(producerId -> !producer(producerId).isOpen);
        producers.newest().forEach((producerId, known) -> {
            if (known.isOpen) {
                admitted.putIfAbsent(producerId, EARLIEST);
            }
        });
    }

    void revertTo(long offset) {
        producers.revertTo(offset);
        recordsEndOffset = Math.min(recordsEndOffset, offset);
    }

    void forgetBefore(long offset) {
        producers.forgetBefore(offset);
    }
}
