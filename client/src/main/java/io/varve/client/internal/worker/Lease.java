// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.worker;

import io.varve.proto.v1.GrantedRange;
import io.varve.proto.v1.WorkGrant;

/** The records of one grant. They start in offset order. */
final class Lease {
    private static final long START_WITHIN_NANOS = 1_000_000_000;

    final long number;
    final WorkerPartition route;
    final WorkGrant grant;
    final Object payload;
    final int sizeBytes;
    final long arrivedNanos;
    private final int tenure;
    private final int count;
    private int started;
    private int range;
    private int startedInRange;

    Lease(long number, WorkerPartition route, WorkGrant grant, Object payload, int sizeBytes, long arrivedNanos) {
        this.number = number;
        this.route = route;
        this.grant = grant;
        this.payload = payload;
        this.sizeBytes = sizeBytes;
        this.arrivedNanos = arrivedNanos;
        this.tenure = route.tenure;
        this.count = count(grant);
    }

    static int count(WorkGrant grant) {
        long records = 0;
        for (GrantedRange range : grant.getRangesList()) {
            records += range.getLastOffset() - range.getFirstOffset() + 1;
        }
        return (int) records;
    }

    int unstarted() {
        return count - started;
    }

    /** Q8: the locks have ended with the attachment through which they came. */
    boolean isLost() {
        return tenure != route.tenure;
    }

    /** A third of the lock duration leaves time to repeat a renewal. */
    long renewalIntervalNanos() {
        return Math.max(grant.getLockMs(), 1) * 1_000_000L / 3;
    }

    /** Returns when the unstarted records are returned. They never need a renewal. */
    long startByNanos() {
        return arrivedNanos + Math.min(START_WITHIN_NANOS, renewalIntervalNanos());
    }

    Job start(long now) {
        GrantedRange current = grant.getRanges(range);
        long offset = current.getFirstOffset() + startedInRange++;
        if (offset == current.getLastOffset()) {
            range++;
            startedInRange = 0;
        }
        return new Job(this, started++, offset, current.getDeliveryCount(), now);
    }

    /** Returns the unstarted records to the queue, which counts no failure for them (Q6). */
    void returnRest(Acknowledgements acks, long now) {
        for (; range < grant.getRangesCount(); range++) {
            GrantedRange rest = grant.getRanges(range);
            acks.giveBack(this, rest.getFirstOffset() + startedInRange, rest.getLastOffset(), now);
            startedInRange = 0;
        }
        started = count;
    }
}
