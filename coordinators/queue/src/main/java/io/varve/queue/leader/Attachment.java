// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.leader;

import io.varve.proto.v1.Error;
import io.varve.queue.core.Grant;
import io.varve.queue.core.QueueCore.Departure;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.Receipt;
import io.varve.queue.core.Worker;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One session as a worker of one partition. It outlives a core that is replaced. <i>Confined to the queue loop.</i> */
final class Attachment implements Worker {
    /** @param fetch null if the grant was reserved against the session's credit */
    record Reservation(int records, long bytes, @Nullable PendingFetch fetch) {}

    final QueuePartition partition;
    boolean isPaused;
    private final WorkerSession session;
    private final Map<Receipt, Reservation> reservations = new LinkedHashMap<>();
    private OpenCore core;

    Attachment(WorkerSession session, OpenCore core) {
        this.session = session;
        this.core = core;
        this.partition = core.partition();
    }

    OpenCore core() {
        return core;
    }

    void join(OpenCore next) {
        core = next;
        next.attachments.add(this);
        next.run(open -> {
            open.join(this);
            open.wake(this);
        });
    }

    void wake() {
        if (!isPaused && !core.isClosed()) {
            core.run(open -> open.wake(this));
        }
    }

    void leave(Departure departure) {
        core.attachments.remove(this);
        core.run(open -> open.leave(this, departure));
        dropReservations();
    }

    /** The partition is no longer served here. */
    void end(Error why) {
        session.ended(this, why);
    }

    /** Restores the session's demand for what the core has neither delivered nor cancelled. */
    void dropReservations() {
        List<Reservation> dropped = List.copyOf(reservations.values());
        reservations.clear();
        dropped.forEach(reservation -> session.cancelled(partition, reservation));
    }

    @Override
    public Demand demand() {
        return isPaused ? Demand.NONE : session.demand(partition);
    }

    @Override
    public void reserve(Grant grant, boolean isSuspect) {
        reservations.put(grant.receipt(), session.reserve(partition, grant, isSuspect));
    }

    @Override
    public void deliver(Grant grant) {
        Reservation reservation = reservations.remove(grant.receipt());
        if (reservation == null) {
            session.giveBack(partition, grant);
        } else {
            session.deliver(partition, grant, reservation);
        }
    }

    @Override
    public void cancel(Grant grant) {
        Reservation reservation = reservations.remove(grant.receipt());
        if (reservation != null) {
            session.cancelled(partition, reservation);
        }
    }
}
