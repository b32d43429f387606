// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import io.varve.queue.core.QueueObserver.Outcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Gives ready records to the waiting workers in turn (Q6), within the window of Q9. */
final class Dispatcher {
    /** A record with this many failures is a suspect, which is kept apart from other records (Q7). */
    private static final int SUSPECT_FAILURES = 2;

    private static final int SUSPECT_GROUP_RECORDS = 32;

    private record Reservation(Worker worker, Grant grant) {}

    private final CoreContext context;
    private final RunTable table;
    private final StateWriter writer;
    private final Transitions transitions;
    private final BatchCache cache;
    private final Set<Worker> workers = new HashSet<>();
    private final SequencedSet<Worker> waiting = new LinkedHashSet<>();
    private final Map<Long, Reservation> reservations = new LinkedHashMap<>(); // by acquisition; they wait for a write
    private final Map<Worker, Run> latestAbandoned = new HashMap<>();
    private long acquisitions;
    private long deliveries;
    private long unstoredAcks;
    private long grantedRecords; // in the latest turn that had a grant
    private long grantedBytes;

    Dispatcher(CoreContext context, RunTable table, StateWriter writer, Transitions transitions, BatchCache cache) {
        this.context = context;
        this.table = table;
        this.writer = writer;
        this.transitions = transitions;
        this.cache = cache;
    }

    int workerCount() {
        return workers.size();
    }

    long deliveries() {
        return deliveries;
    }

    long grantedRecords() {
        return grantedRecords;
    }

    long grantedBytes() {
        return grantedBytes;
    }

    /** Returns how many more records may be acquired (Q9). */
    long room() {
        return context.settings.maxLocks() - table.records(Run.State.ACQUIRED) - unstoredAcks;
    }

    /** Keeps acknowledged records in the window until they are stored (Q9). */
    void holdUntilStored(long records) {
        if (records > 0) {
            unstoredAcks += records;
            // Q3: while the window is full, all workers wait for this write.
            writer.whenStored(room() <= 0, () -> unstoredAcks -= records);
        }
    }

    void join(Worker worker) {
        workers.add(worker);
        waiting.add(worker);
    }

    void wake(Worker worker) {
        if (workers.contains(worker)) {
            waiting.add(worker);
        }
    }

    void leave(Worker worker, QueueCore.Departure departure) {
        workers.remove(worker);
        waiting.remove(worker);
        latestAbandoned.remove(worker);
        for (Reservation reservation : List.copyOf(reservations.values())) {
            if (reservation.worker() == worker) {
                reservations.remove(reservation.grant().receipt().acquisition());
                runsOf(reservation.grant()).forEach(transitions::giveBack);
                cancel(reservation);
            }
        }
        if (departure == QueueCore.Departure.KEEP_LOCKS) {
            return;
        }
        for (Run run : table.acquired.stream()
                .filter(one -> one.lock().holder() == worker)
                .toList()) {
            if (departure == QueueCore.Departure.LOST) { // Q7
                transitions.fail(run, Outcome.CONNECTION_LOST, Ack.DEFAULT_MILLIS, "the worker's connection ended");
            } else {
                transitions.giveBack(run);
            }
        }
    }

    void close() {
        List<Reservation> open = List.copyOf(reservations.values());
        reservations.clear();
        workers.clear();
        waiting.clear();
        open.forEach(Dispatcher::cancel);
    }

    /** Returns whether a worker has taken records, or still waits for some. */
    boolean dispatch(long stateEpoch) {
        long records = 0;
        long bytes = 0;
        List<Worker> unserved = new ArrayList<>(0);
        while (hasWaiting() && room() > 0 && nextCached(0) >= 0) {
            Worker worker = waiting.removeFirst();
            Grant grant = acquire(worker, stateEpoch);
            if (grant == null) {
                unserved.add(worker);
            } else {
                records += grant.recordCount();
                bytes += grant.sizeBytes();
                wake(worker);
            }
        }
        unserved.forEach(this::wake);
        if (records > 0) {
            grantedRecords = records;
            grantedBytes = bytes;
        }
        return records > 0 || hasWaiting();
    }

    /** What the waiting workers would take if it were read. */
    enum Shortage {
        NONE,
        /** Each of them holds an abandoned suspect, or has records on their way (Q7). */
        EXCEPT_ABANDONED,
        ANY;

        boolean excludes(Run run) {
            return this == EXCEPT_ABANDONED && run.wasAbandoned && run.failures >= SUSPECT_FAILURES;
        }
    }

    /** Must follow a {@link #dispatch} that left room, so that every waiting worker has declined the ready records in the cache. */
    Shortage shortage() {
        if (!hasWaiting()) {
            return Shortage.NONE;
        } else if (nextCached(0) < 0) {
            return Shortage.ANY;
        }
        return waiting.stream().map(Worker::demand).anyMatch(demand -> demand.records() > 0 && demand.isAlone())
                ? Shortage.EXCEPT_ABANDONED
                : Shortage.NONE;
    }

    boolean hasWaiting() {
        while (!waiting.isEmpty()) {
            if (waiting.getFirst().demand().records() > 0) {
                return true;
            }
            waiting.removeFirst();
        }
        return false;
    }

    /** Returns the first offset from a position on that is ready and whose batch is in the cache, or -1. */
    private long nextCached(long position) {
        long offset = position;
        while (true) {
            Run run = table.from(table.ready, offset);
            QueueBatch batch = run == null ? null : cache.from(Math.max(offset, run.first));
            if (run == null || batch == null) {
                return -1;
            }
            offset = Math.max(Math.max(offset, run.first), batch.baseOffset());
            if (offset <= run.last) {
                return offset;
            }
        }
    }

    /** Takes the lowest offsets, so retries come before new records (Q6). */
    private @Nullable Grant acquire(Worker worker, long stateEpoch) {
        Worker.Demand demand = worker.demand();
        long room = room();
        long wanted = Math.min(demand.records(), room);
        long limit = demand.finishesBatch() ? room : wanted;
        List<QueueBatch> batches = new ArrayList<>();
        List<Grant.Range> ranges = new ArrayList<>();
        long records = 0;
        long bytes = 0;
        boolean isSuspect = false;
        boolean isAbandoned = false;
        boolean holdsAbandoned = holdsAbandoned(worker);
        for (long first = nextCached(0); first >= 0 && records < limit; ) {
            Run run = Objects.requireNonNull(table.from(table.ready, first));
            QueueBatch batch = Objects.requireNonNull(cache.from(first));
            boolean mayBeAlone = records == 0 && demand.isAlone() && !(run.wasAbandoned && holdsAbandoned);
            if (isSuspect && (run.failures != SUSPECT_FAILURES || run.wasAbandoned != isAbandoned)) {
                break;
            } else if (!isSuspect && run.failures >= SUSPECT_FAILURES && !mayBeAlone) { // Q7
                first = nextCached(run.last + 1);
                continue;
            }
            if (batches.isEmpty() || batches.get(batches.size() - 1) != batch) {
                boolean fits = bytes + batch.sizeBytes() <= demand.bytes() || (records == 0 && demand.isAlone());
                if (records >= wanted || !fits) {
                    break;
                }
                batches.add(batch);
                bytes += batch.sizeBytes();
            }
            if (run.failures >= SUSPECT_FAILURES) {
                isSuspect = true;
                isAbandoned = run.wasAbandoned;
                limit = Math.min(wanted, suspectsPerGrant(run, demand));
            }
            long last = Math.min(Math.min(run.last, batch.lastOffset()), first + limit - records - 1);
            add(ranges, new Grant.Range(first, last, run.failures + 1));
            records += last - first + 1;
            first = nextCached(last + 1);
        }
        if (records == 0) {
            return null;
        }
        int lockMillis = demand.lockMillis() > 0 ? demand.lockMillis() : context.settings.lockMillis();
        Grant grant = new Grant(batches, ranges, new Receipt(stateEpoch, ++acquisitions), lockMillis);
        reserve(worker, grant, isSuspect);
        return grant;
    }

    /**
     * Kafka's share consumers fail all that they have prefetched when they close, so two restarts make thousands of suspects. One fetch for each
     * would stall the group. The last two deliveries are always single.
     */
    private int suspectsPerGrant(Run run, Worker.Demand demand) {
        int limit = context.settings.deliveryLimit();
        boolean hasSpareDelivery = limit == 0 || limit > SUSPECT_FAILURES + 2;
        return demand.finishesBatch() && run.failures == SUSPECT_FAILURES && hasSpareDelivery
                ? SUSPECT_GROUP_RECORDS
                : 1;
    }

    /** A stream can hold many grants. If it held two records that may have crashed a worker, the harmless one would fail as often as the other. */
    private boolean holdsAbandoned(Worker worker) {
        Run run = latestAbandoned.get(worker);
        return run != null && run.state == Run.State.ACQUIRED && run.lock().holder() == worker;
    }

    private static void add(List<Grant.Range> ranges, Grant.Range next) {
        Grant.Range last = ranges.isEmpty() ? null : ranges.get(ranges.size() - 1);
        if (last != null
                && last.lastOffset() + 1 == next.firstOffset()
                && last.deliveryCount() == next.deliveryCount()) {
            ranges.set(ranges.size() - 1, new Grant.Range(last.firstOffset(), next.lastOffset(), next.deliveryCount()));
        } else {
            ranges.add(next);
        }
    }

    private void reserve(Worker worker, Grant grant, boolean isSuspect) {
        boolean isRetry = grant.ranges().stream().anyMatch(range -> range.deliveryCount() > 1);
        boolean mustStore = context.settings.mode().storesLocks() // Q8
                || (isRetry && !transitions.areFailuresStored()); // Q7
        long deadline = mustStore ? CoreContext.NEVER : context.steadyMillis + grant.lockMillis();
        Run.Lock lock = new Run.Lock(worker, grant.receipt(), grant.lockMillis(), deadline);
        for (Grant.Range range : grant.ranges()) {
            table.cut(range.firstOffset(), range.lastOffset()).forEach(run -> transitions.lock(run, lock));
        }
        if (isSuspect && runsOf(grant).get(0).wasAbandoned) {
            latestAbandoned.put(worker, runsOf(grant).get(0));
        }
        for (QueueBatch batch : grant.batches()) {
            batch.retain();
            cache.used(batch);
        }
        context.observer.acquired(grant);
        worker.reserve(grant, isSuspect);
        if (mustStore) {
            long acquisition = grant.receipt().acquisition();
            reservations.put(acquisition, new Reservation(worker, grant));
            writer.whenStored(true, () -> onStored(acquisition));
        } else {
            deliver(worker, grant);
        }
    }

    /**
     * Starts the locks when the write was sent. A new leader can only have opened the state after that, so the lock that it keeps for one lock duration
     * outlasts this one (I39).
     */
    private void onStored(long acquisition) {
        Reservation reservation = reservations.remove(acquisition);
        if (reservation == null) {
            return;
        }
        Grant grant = reservation.grant();
        long deadline = writer.confirmedSentMillis() + grant.lockMillis();
        if (deadline <= context.steadyMillis) {
            runsOf(grant).forEach(transitions::giveBack);
            cancel(reservation);
            wake(reservation.worker());
            return;
        }
        Run.Lock lock = new Run.Lock(reservation.worker(), grant.receipt(), grant.lockMillis(), deadline);
        runsOf(grant).forEach(run -> table.setAcquired(run, lock));
        int remainingMillis = (int) (deadline - context.steadyMillis);
        deliver(reservation.worker(), new Grant(grant.batches(), grant.ranges(), grant.receipt(), remainingMillis));
    }

    private void deliver(Worker worker, Grant grant) {
        deliveries += grant.recordCount();
        worker.deliver(grant);
    }

    private static void cancel(Reservation reservation) {
        reservation.worker().cancel(reservation.grant());
        reservation.grant().release();
    }

    /** Returns the runs of a reserved grant. Only retention can have removed any. */
    private List<Run> runsOf(Grant grant) {
        List<Run> runs = new ArrayList<>();
        grant.ranges().forEach(range -> runs.addAll(table.overlapping(range.firstOffset(), range.lastOffset())));
        return runs;
    }
}
