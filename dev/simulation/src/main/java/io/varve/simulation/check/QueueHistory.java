// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.coordinator.v1.QueuePage;
import io.varve.proto.coordinator.v1.StoredRun;
import io.varve.proto.coordinator.v1.StoredState;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.QueueSettings;
import io.varve.storage.LogId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The committed state of one queue in one partition, and what was observed about its records. */
final class QueueHistory {
    private static final int PAGE_OFFSETS = 1024; // Q1

    /** What workers have decided about a record, as far as it can justify that the record is done. */
    static final class Decisions {
        int acquisitions;
        boolean isAccepted;
        boolean isRejected;
    }

    /** An offset alone does not identify a record, because an unclean election lets the log use it again. */
    private record RecordId(long offset, long batchId) {}

    /**
     * The state that one record of the head has committed.
     *
     * @param unfinished the run of each unfinished offset
     * @param changed those of them whose run is new, or differs from the previous state's
     */
    record State(QueueHead head, NavigableMap<Long, StoredRun> unfinished, Map<Long, StoredRun> changed) {
        boolean isDone(long offset) {
            return offset < head.getEndOffset() && !unfinished.containsKey(offset);
        }

        boolean isDead(long offset) {
            StoredRun run = unfinished.get(offset);
            return run != null && run.getState() == StoredState.STORED_STATE_DEAD;
        }

        /** Whether the record can never be delivered again. */
        boolean isSettled(long offset) {
            return isDone(offset) || isDead(offset);
        }

        boolean hasLocks() {
            return unfinished.values().stream().anyMatch(run -> run.getState() == StoredState.STORED_STATE_ACQUIRED);
        }

        int failures(long offset) {
            StoredRun run = unfinished.get(offset);
            return run == null ? 0 : run.getFailures();
        }
    }

    final QueuePartition partition;
    final LogId log;
    final QueueSettings settings;

    /** The number of committed dead letters, by offset. */
    final Map<Long, Integer> copies = new HashMap<>();

    /** The offsets that a committed state has listed as dead. */
    final Set<Long> everDead = new HashSet<>();

    /** The offsets whose dead letters were in flight during a loss, and may be late or repeated (Q12). */
    final Set<Long> uncountedCopies = new HashSet<>();

    /** The leader epoch in which a core last compared the state with the log and then stored it (Q18). */
    int comparedEpoch;

    /** The latest {@link #comparedEpoch} of each core, by state epoch. */
    final Map<Long, Integer> comparedEpochs = new HashMap<>();

    /** The state of the offsets below this one was lost. It is {@link PartitionTruth#NEVER} from that loss until the next open. */
    long checkedFromOffset;

    /** The partition of {@code __queue_state} with its records. */
    @Nullable
    PartitionTruth shard;

    /** The end offset of the first head. */
    long startOffset;

    /** Null before the first head is committed, and after its tombstone. */
    @Nullable
    State state;

    private final ToLongFunction<LogId> backupEnds;
    private final Map<Long, QueuePage> pages = new TreeMap<>();
    private final Map<RecordId, Decisions> decisions = new HashMap<>();

    QueueHistory(QueuePartition partition, QueueSettings settings, ToLongFunction<LogId> backupEnds) {
        this.backupEnds = backupEnds;
        this.partition = partition;
        this.log = new LogId(partition.topicId(), partition.partition());
        this.settings = settings;
    }

    /** A restored record is the same in the store and in its loaded copy, although their batches differ (O29). */
    Decisions decisions(long offset, long batchId) {
        var id = new RecordId(offset, offset < backupEnds.applyAsLong(log) ? 0 : batchId);
        return decisions.computeIfAbsent(id, absent -> new Decisions());
    }

    /** Whether a worker has rejected the record, or it was acquired often enough to have reached the limit. */
    boolean mayBeDead(long offset, long batchId) {
        Decisions made = decisions(offset, batchId);
        return made.isRejected || (settings.deliveryLimit() > 0 && made.acquisitions >= settings.deliveryLimit());
    }

    /** A page counts from the next head on, which follows it in the same write. */
    void pageCommitted(long number, @Nullable QueuePage page) {
        if (page == null) {
            pages.remove(number);
        } else {
            pages.put(number, page);
        }
    }

    State headCommitted(QueueHead head) {
        NavigableMap<Long, StoredRun> unfinished = new TreeMap<>();
        Map<Long, StoredRun> changed = new TreeMap<>();
        Map<Long, StoredRun> before = state == null ? Map.of() : state.unfinished();
        pages.forEach((number, page) -> {
            for (StoredRun run : page.getRunsList()) {
                long first = number * PAGE_OFFSETS + run.getFirst();
                for (long offset = first; offset < Math.min(first + run.getCount(), head.getEndOffset()); offset++) {
                    if (isMarkedDone(offset)) {
                        continue;
                    }
                    unfinished.put(offset, run);
                    if (!run.equals(before.get(offset))) {
                        changed.put(offset, run);
                    }
                }
            }
        });
        if (state == null) {
            startOffset = head.getEndOffset();
            comparedEpoch = head.getLeaderEpoch();
        }
        state = new State(head, unfinished, changed);
        return state;
    }

    void clearState() {
        state = null;
        pages.clear();
    }

    void exemptCopiesInFlight(State of) {
        of.unfinished().keySet().stream().filter(of::isDead).forEach(uncountedCopies::add);
    }

    /** Reads the bitmaps of Q1 without the product's code. */
    private boolean isMarkedDone(long offset) {
        QueuePage bitmap = pages.get(-1 - offset / PAGE_OFFSETS);
        int bit = (int) (offset % PAGE_OFFSETS);
        return bitmap != null
                && bit / Byte.SIZE < bitmap.getDone().size()
                && (bitmap.getDone().byteAt(bit / Byte.SIZE) & (1 << (bit % Byte.SIZE))) != 0;
    }

    String describe(long offset) {
        return "offset " + offset + " of queue " + partition.queue();
    }
}
