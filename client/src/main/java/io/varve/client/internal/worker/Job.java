// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.worker;

/** A record that the application has started. Its public methods are <i>thread-safe</i>. */
public final class Job {
    final Lease lease;
    final long offset;
    final long startedNanos;
    private final int index;
    private final int deliveryCount;
    long renewAtNanos;
    boolean isRenewing;

    /** Whether the application has renewed the lock, which may then outlast those of its neighbours. */
    boolean hasOwnDeadline;

    Job(Lease lease, int index, long offset, int deliveryCount, long startedNanos) {
        this.lease = lease;
        this.index = index;
        this.offset = offset;
        this.deliveryCount = deliveryCount;
        this.startedNanos = startedNanos;
        this.renewAtNanos = lease.arrivedNanos + lease.renewalIntervalNanos();
    }

    public String topic() {
        return lease.route.topic;
    }

    public int partition() {
        return lease.route.partition;
    }

    public long offset() {
        return offset;
    }

    public int deliveryCount() {
        return deliveryCount;
    }

    /** Returns what the shell passed to {@link WorkerCore#granted} with the record's grant. */
    public Object payload() {
        return lease.payload;
    }

    /** Returns the record's position among the acquired records of its grant. */
    public int index() {
        return index;
    }

    /** Returns whether the lock has had time to expire after the worker has renewed it for the given time. */
    public boolean hasOutlastedRenewals(long renewNanos, long now) {
        return now - startedNanos >= renewNanos && now - lease.arrivedNanos >= lease.grant.getLockMs() * 1_000_000L;
    }

    @Override
    public String toString() {
        return "offset " + offset + " of " + lease.route;
    }
}
