// SPDX-License-Identifier: Apache-2.0
package io.varve.transport.http;

import java.util.LinkedHashSet;
import java.util.SequencedSet;

/**
 * The memory for large request bodies, from their arrival until their handlers have finished. A body is admitted as a whole, because several
 * that grew in steps could block each other. <i>Confined to the server's event loop.</i>
 */
final class BodyBudget {
    private final long limitBytes;
    private final SequencedSet<Reservation> waiting = new LinkedHashSet<>();
    private long reservedBytes;

    BodyBudget(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /** Runs the action, possibly at once, when the earlier reservations have left room. */
    Reservation reserve(int bytes, Runnable onGranted) {
        Reservation reservation = new Reservation(bytes, onGranted);
        waiting.add(reservation);
        grant();
        return reservation;
    }

    boolean isContended() {
        return !waiting.isEmpty();
    }

    private void grant() {
        while (isContended() && (reservedBytes == 0 || reservedBytes + waiting.getFirst().bytes <= limitBytes)) {
            Reservation next = waiting.removeFirst();
            reservedBytes += next.bytes;
            next.onGranted.run();
        }
    }

    final class Reservation {
        private final Runnable onGranted;
        private int bytes;

        private Reservation(int bytes, Runnable onGranted) {
            this.bytes = bytes;
            this.onGranted = onGranted;
        }

        /** Gives back all but this many bytes, or ends the wait. */
        void keep(int keptBytes) {
            if (!waiting.remove(this)) {
                reservedBytes -= bytes - keptBytes;
            }
            bytes = keptBytes;
            grant();
        }
    }
}
