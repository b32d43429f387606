// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.leader;

import io.varve.queue.core.Grant;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.Worker.Demand;
import io.varve.queue.leader.Attachment.Reservation;
import io.varve.queue.leader.WorkerSession.Fetch;
import io.varve.queue.leader.WorkerSession.Fetched;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** One fetch of a session that has not been answered yet. <i>Confined to the queue loop.</i> */
final class PendingFetch {
    /**
     * How long a fetch that is otherwise complete waits for records whose state is being stored (Q7, Q8). Without this time, a worker with short
     * fetches would never get a record of a queue with stored locks.
     */
    static final long STORE_WAIT_MILLIS = 1_000;

    final WorkerSession session;
    final long number;
    final List<Fetched> fetched = new ArrayList<>();
    final Consumer<List<Fetched>> reply;
    long wakeMillis;

    /** Whether it takes no more records, and only waits for those that are reserved. */
    boolean isEnding;

    private final Fetch request;
    private final Set<QueuePartition> partitions = new HashSet<>(); // reserved or delivered
    private long records;
    private long bytes;
    private boolean hasSuspect;

    PendingFetch(WorkerSession session, long number, Fetch request, Consumer<List<Fetched>> reply) {
        this.session = session;
        this.number = number;
        this.request = request;
        this.reply = reply;
    }

    /** The first grant may have any size, so that a large batch cannot block a worker. */
    Demand demand(QueuePartition partition, long roomBytes) {
        long bytesLeft = Math.min(Math.max(1, request.bytes()) - bytes, roomBytes);
        if (isEnding
                || hasSuspect
                || records >= request.records()
                || bytesLeft <= 0
                || partitions.contains(partition)) {
            return Demand.NONE;
        }
        return new Demand(
                (int) (request.records() - records),
                bytesLeft,
                request.finishesBatch(),
                partitions.isEmpty(),
                request.lockMillis());
    }

    void reserve(QueuePartition partition, Reservation reservation, boolean isSuspect) {
        partitions.add(partition);
        records += reservation.records();
        bytes += reservation.bytes();
        hasSuspect |= isSuspect;
    }

    void cancel(QueuePartition partition, Reservation reservation) {
        partitions.remove(partition);
        records -= reservation.records();
        bytes -= reservation.bytes();
        hasSuspect &= !partitions.isEmpty();
    }

    void add(QueuePartition partition, Grant grant) {
        fetched.add(new Fetched(partition, grant));
    }

    boolean hasReservations() {
        return partitions.size() > fetched.size();
    }
}
