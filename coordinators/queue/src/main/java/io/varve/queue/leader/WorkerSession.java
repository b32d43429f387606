// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.leader;

import io.varve.coordinator.core.CoordinatorException;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.queue.core.Ack;
import io.varve.queue.core.Grant;
import io.varve.queue.core.QueueCore.Departure;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.Worker.Demand;
import io.varve.queue.leader.Attachment.Reservation;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One worker on one node, with the partitions that it has attached. It takes records either as a stream, against credit that all its partitions
 * share, or by one {@link #fetch} at a time. It checks no ACLs. <i>Confined to the queue loop.</i>
 */
public final class WorkerSession {
    /** Only the first batch of a streamed grant may exceed this size. */
    static final long GRANT_BYTES = 1 << 20;

    /** The connection of a session. Its methods are called on the queue loop, and must not call the session. */
    public interface Client {
        /** Returns how many more bytes the worker may be sent. When the number has grown, the client calls {@link WorkerSession#resume}. */
        long roomBytes();

        /** Receives records that were acquired against credit, and takes the references to their batches. */
        void deliver(QueuePartition partition, Grant grant);

        /** The partition has ended for this session, or could not be attached. */
        void detached(QueuePartition partition, Error why);
    }

    /**
     * @param records the most records of all partitions together
     * @param bytes only the first batch may exceed this size
     * @param finishesBatch whether the fetch may exceed {@code records} to include the rest of a batch
     * @param lockMillis 0 for the queue's lock duration
     */
    public record Fetch(int records, long bytes, long waitMillis, boolean finishesBatch, int lockMillis) {}

    /** What a fetch has got from one partition. The receiver takes the references to the batches. */
    public record Fetched(QueuePartition partition, Grant grant) {}

    private final LeaderCores table;
    private final Client client;
    private final Map<QueuePartition, Attachment> attachments = new LinkedHashMap<>();
    private final Set<QueuePartition> detached = new HashSet<>(); // since the last fetch was answered
    private @Nullable PendingFetch fetch;
    private long credit;
    private int lockMillis;
    private long reservedBytes; // not yet known to the client
    private int rotation;
    private boolean wasRefused; // a core was told that the session takes nothing
    private boolean needsWake;
    private boolean isClosed;

    WorkerSession(LeaderCores table, Client client) {
        this.table = table;
        this.client = client;
    }

    /** Makes the session a worker of the partition, or resumes a paused one. A refusal is reported to {@link Client#detached}. */
    public void attach(QueuePartition partition) {
        Attachment known = attachments.get(partition);
        if (known != null) {
            known.isPaused = false;
            known.wake();
        } else if (!isClosed) {
            try {
                Attachment attachment = table.attach(this, partition);
                attachments.put(partition, attachment);
                detached.remove(partition);
                attachment.join(attachment.core());
            } catch (CoordinatorException refusal) {
                report(partition, refusal.error());
            }
        }
    }

    /** Takes no more records of the partition, but keeps the locks. */
    public void pause(QueuePartition partition) {
        Attachment known = attachments.get(partition);
        if (known != null) {
            known.isPaused = true;
        }
    }

    public void detach(QueuePartition partition, Departure departure) {
        Attachment known = attachments.remove(partition);
        if (known != null) {
            table.detached();
            known.leave(departure);
        }
    }

    /** Detaches a partition against the worker's will. Its locks end without a failure. */
    public void expel(QueuePartition partition, Error why) {
        detach(partition, Departure.RETURNED);
        report(partition, why);
    }

    public List<QueuePartition> partitions() {
        return List.copyOf(attachments.keySet());
    }

    /**
     * @param records a negative number withdraws credit, which may then fall below 0
     * @param lockMillis for all later grants; 0 for the queue's lock duration
     */
    public void addCredit(int records, int lockMillis) {
        credit = Math.max(Integer.MIN_VALUE, Math.min(Integer.MAX_VALUE, credit + records));
        this.lockMillis = lockMillis;
        resume();
    }

    /** Asks the cores again if the session has refused records. */
    public void resume() {
        if (wasRefused) {
            wakeAll();
        }
    }

    /** Returns the partitions that have fewer ready records than these, each with the offset from which more are being read. */
    public Map<OpenCore, Long> toppingUp(int records) {
        Map<OpenCore, Long> offsets = new HashMap<>();
        for (Attachment attachment : attachments.values()) {
            long offset = attachment.isPaused ? -1 : attachment.core().core().topsUpFrom(records);
            if (offset >= 0) {
                offsets.put(attachment.core(), offset);
            }
        }
        return offsets;
    }

    /**
     * Takes records once, with at most one grant from each partition. The reply comes at the end of the first turn that has records or in which a
     * partition was detached, or when the wait is over. A fetch that is still waiting is answered first.
     */
    public void fetch(Fetch request, Consumer<List<Fetched>> reply) {
        answer();
        if (isClosed || request.records() <= 0) {
            reply.accept(List.of());
            return;
        }
        PendingFetch started = new PendingFetch(this, table.nextNumber(), request, reply);
        fetch = started;
        table.wakeAt(started, table.steadyMillis() + request.waitMillis());
        table.changed(this);
        wakeAll();
    }

    /**
     * Acknowledges records. With receipts this needs no attachment, and opens the core if necessary (Q8).
     *
     * @param byHolder whether the acknowledgements have no receipts, and concern the records that this session holds
     * @param reply receives the errors by index, once
     */
    public void acknowledge(
            QueuePartition partition,
            List<Ack> acks,
            boolean byHolder,
            boolean isUrgent,
            Consumer<Map<Integer, Error>> reply) {
        Attachment holder = byHolder ? attachments.get(partition) : null;
        OpenCore core;
        try {
            if (byHolder && holder == null) {
                throw new CoordinatorException(
                        ErrorReason.ERROR_REASON_INVALID_RECORD_STATE,
                        table.leadership(partition).name() + ": this session holds no record of the partition");
            }
            core = table.open(partition);
        } catch (CoordinatorException refusal) {
            reply.accept(refuseAll(acks.size(), refusal.error()));
            return;
        }
        core.acknowledge(acks, holder, isUrgent, reply);
    }

    /** Returns the reply that refuses this many acknowledgements with the same error. */
    public static Map<Integer, Error> refuseAll(int count, Error why) {
        Map<Integer, Error> errors = new HashMap<>();
        for (int i = 0; i < count; i++) {
            errors.put(i, why);
        }
        return errors;
    }

    /** Returns the acknowledgements that end the locks of these records without a failure. */
    private static List<Ack> returnAll(Grant grant) {
        return grant.ranges().stream()
                .map(range -> Ack.of(range.firstOffset(), range.lastOffset(), Ack.Action.RETURN, grant.receipt()))
                .toList();
    }

    /** Detaches all partitions. A fetch that is waiting is answered without records. Idempotent. */
    public void close(Departure departure) {
        isClosed = true;
        credit = 0;
        PendingFetch waiting = fetch;
        if (waiting != null) {
            for (Fetched unsent : waiting.fetched) {
                reservedBytes -= unsent.grant().sizeBytes();
                returnNow(unsent.partition(), unsent.grant());
            }
            waiting.fetched.clear();
            answer();
        }
        partitions().forEach(partition -> detach(partition, departure));
    }

    // ---- for the table

    void endOfTurn() {
        if (needsWake) {
            wakeAll();
            table.changed(this); // The cores come first.
            return;
        }
        PendingFetch waiting = fetch;
        if (waiting == null) {
            return;
        }
        long now = table.steadyMillis();
        boolean isDue = now >= waiting.wakeMillis;
        if (waiting.isEnding) {
            if (isDue || !waiting.hasReservations()) {
                answer();
            }
        } else if (isDue || !detached.isEmpty() || !waiting.fetched.isEmpty()) {
            if (waiting.hasReservations()) {
                waiting.isEnding = true;
                table.wakeAt(waiting, now + PendingFetch.STORE_WAIT_MILLIS);
            } else {
                answer();
            }
        }
    }

    private void answer() {
        PendingFetch waiting = fetch;
        if (waiting != null) {
            fetch = null;
            detached.clear();
            table.forget(waiting);
            waiting.fetched.forEach(one -> reservedBytes -= one.grant().sizeBytes());
            waiting.reply.accept(waiting.fetched);
        }
    }

    /** Each time another partition comes first, so that a busy one cannot use up all the demand. */
    private void wakeAll() {
        wasRefused = false;
        needsWake = false;
        List<Attachment> all = List.copyOf(attachments.values());
        rotation = rotation + 1 < all.size() ? rotation + 1 : 0;
        for (int i = 0; i < all.size(); i++) {
            all.get((rotation + i) % all.size()).wake();
        }
    }

    /** As {@link #resume}, from within a core. */
    private void resumeLater() {
        needsWake |= wasRefused;
        table.changed(this);
    }

    // ---- for attachments, from within a core

    void ended(Attachment attachment, Error why) {
        if (attachments.remove(attachment.partition, attachment)) {
            table.detached();
            report(attachment.partition, why);
        }
    }

    private void report(QueuePartition partition, Error why) {
        detached.add(partition);
        table.changed(this);
        client.detached(partition, why);
    }

    Demand demand(QueuePartition partition) {
        long room = fetch == null && credit <= 0 ? 0 : client.roomBytes() - reservedBytes;
        Demand demand = Demand.NONE;
        if (fetch != null) {
            demand = fetch.demand(partition, room);
        } else if (room > 0) {
            int records = (int) Math.min(credit, Integer.MAX_VALUE);
            demand = new Demand(records, Math.min(room, GRANT_BYTES), false, true, lockMillis);
        }
        wasRefused |= demand.records() == 0;
        return demand;
    }

    Reservation reserve(QueuePartition partition, Grant grant, boolean isSuspect) {
        Reservation reservation = new Reservation(grant.recordCount(), grant.sizeBytes(), fetch);
        reservedBytes += reservation.bytes();
        if (fetch == null) {
            credit -= reservation.records();
            wasRefused |= credit <= 0;
        } else {
            fetch.reserve(partition, reservation, isSuspect);
        }
        return reservation;
    }

    void deliver(QueuePartition partition, Grant grant, Reservation reservation) {
        reservedBytes -= reservation.bytes();
        PendingFetch target = reservation.fetch();
        if (target == null) {
            credit += reservation.records() - grant.recordCount();
            client.deliver(partition, grant);
            if (credit > 0) {
                resumeLater(); // The client may have sent fewer bytes than were reserved.
            }
        } else if (target == fetch) {
            reservedBytes += grant.sizeBytes();
            target.add(partition, grant);
            table.changed(this);
        } else {
            giveBack(partition, grant);
            resumeLater();
        }
    }

    void cancelled(QueuePartition partition, Reservation reservation) {
        reservedBytes -= reservation.bytes();
        PendingFetch target = reservation.fetch();
        if (target != null) {
            target.cancel(partition, reservation);
            wasRefused = true; // A core may have kept back a record that must be sent alone.
        } else if (!isClosed) {
            credit += reservation.records();
        }
        resumeLater();
    }

    /** Returns records that arrived too late for their fetch or their session. */
    void giveBack(QueuePartition partition, Grant grant) {
        table.loop.post(() -> returnNow(partition, grant));
    }

    private void returnNow(QueuePartition partition, Grant grant) {
        grant.release();
        if (table.isOpen(partition)) {
            acknowledge(partition, returnAll(grant), false, false, errors -> {}); // After an error the locks expire.
        }
    }
}
