// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.worker;

import com.google.protobuf.ByteString;
import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.internal.producer.TopicView;
import io.varve.proto.v1.AckAction;
import io.varve.proto.v1.WorkGrant;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One worker of a queue. The shell reports events, takes and settles records, and then calls {@link #flush}. Times are
 * nanoseconds on a monotonic clock that is never negative. <i>Not thread-safe.</i>
 */
public final class WorkerCore {
    public static final long NEVER = Long.MAX_VALUE;

    /** Handlers that are all busy with slow records keep others waiting for this long at most. */
    private static final long SURPLUS_NANOS = 100_000_000;

    private final WorkerSettings settings;
    private final WorkerPort port;
    private final LeaderStreams leaders;
    private final Credits credits;
    private final Acknowledgements acks;

    /** The grants that have unstarted records, oldest first. */
    private final ArrayDeque<Lease> leases = new ArrayDeque<>();

    /** The started records whose locks the core renews. */
    private final Set<Job> renewed = new LinkedHashSet<>();

    private long lastLease;
    private int unstarted;
    private long unstartedBytes;
    private int unconfirmed;
    private long renewAtNanos = NEVER;
    private boolean hasLostLeases;
    private long demand;
    private int expected;
    private long expectedUntilNanos;
    private boolean isPaused;
    private boolean isClosed;

    public WorkerCore(WorkerSettings settings, WorkerPort port) {
        this.settings = settings;
        this.port = port;
        this.leaders = new LeaderStreams(settings, port, this::locksLost);
        this.credits = new Credits(settings, port, leaders.links());
        this.acks = new Acknowledgements(settings, port, leaders, this::completed);
    }

    public void metadata(TopicView topic, long now) {
        if (!isClosed) {
            leaders.metadata(topic, now);
            acks.retry();
        }
    }

    public void metadataFailed(String topic, ErrorDetails error, long now) {
        leaders.metadataFailed(topic, error, now);
    }

    /** @param payload the grant's batches, which the core only passes on in each {@link Job} */
    public void granted(int stream, WorkGrant grant, Object payload, int sizeBytes, long now) {
        Link link = leaders.link(stream);
        if (link == null) {
            return;
        }
        link.failures = 0;
        credits.granted(link, Lease.count(grant), sizeBytes, now);
        WorkerPartition route = leaders.route(grant.getTopicId(), grant.getPartition());
        if (route == null || grant.getRangesCount() == 0) {
            return;
        }
        route.failures = 0;
        Lease lease = new Lease(++lastLease, route, grant, payload, sizeBytes, now);
        // Credit is counted in records, so a sudden increase in their size needs this second limit.
        if (route.leader != link || !isTaking() || unstartedBytes >= 2 * settings.prefetchBytes()) {
            lease.returnRest(acks, now);
        } else {
            leases.add(lease);
            unstarted += lease.unstarted();
            unstartedBytes += sizeBytes;
        }
    }

    /** @param refused the errors by the index of the range in the request */
    public void confirmed(long number, Map<Integer, ErrorDetails> refused, long now) {
        acks.confirmed(number, refused, now);
    }

    public void detached(int stream, ByteString topicId, int partition, ErrorDetails error, long now) {
        Link link = leaders.link(stream);
        WorkerPartition route = leaders.route(topicId, partition);
        if (link != null && route != null) {
            leaders.detached(link, route, error, now);
        }
    }

    public void ended(int stream, ErrorDetails error, long now) {
        Link link = leaders.link(stream);
        if (link != null) {
            leaders.ended(link, error, now);
        }
    }

    private void locksLost(WorkerPartition route) {
        hasLostLeases = true;
        acks.reroute(route);
    }

    /** Sets how many records the application could start now. */
    public void demand(long records) {
        demand = records;
    }

    /** Keeps requesting records for a short while, for an application that has stopped waiting and may ask again. */
    public void expect(int records, long now) {
        expected = records;
        expectedUntilNanos = now + Credits.PERIOD_NANOS;
    }

    /** While the worker is paused, it has no credit and returns the records that have not started. */
    public void pause(boolean paused) {
        isPaused = paused;
    }

    /** Stops taking records for good. Decisions are still sent on the streams that are open. */
    public void fail(ErrorDetails error) {
        leaders.fail(error);
    }

    /** Returns the failure that has stopped the worker, or null. */
    public @Nullable ErrorDetails failure() {
        return leaders.failure();
    }

    private boolean isTaking() {
        return !isPaused && !isClosed && leaders.failure() == null;
    }

    /** Starts the oldest record whose lock is not known to be lost; null if there is none. */
    public @Nullable Job take(long now) {
        returnStale(now);
        Lease lease = leases.peek();
        if (lease == null) {
            return null;
        }
        Job job = lease.start(now);
        unstarted--;
        expected = 0;
        if (lease.unstarted() == 0) {
            leases.remove();
            unstartedBytes -= lease.sizeBytes;
        }
        if (settings.renewNanos() > 0) {
            renewed.add(job);
            renewAtNanos = Math.min(renewAtNanos, job.renewAtNanos);
        }
        return job;
    }

    /**
     * Sends a decision, whose outcome {@link WorkerPort#completed} reports. Any action but a renewal settles the record.
     *
     * @param blocking whether the application may be waiting for the outcome (Q3)
     */
    public void decide(Decision decision, boolean blocking, long now) {
        if (isClosed) {
            port.completed(List.of(decision), closed(Outcome.NOT_APPLIED));
            return;
        }
        if (decision.action() == AckAction.ACK_ACTION_RENEW) {
            decision.job().hasOwnDeadline = true;
        } else {
            renewed.remove(decision.job());
            credits.finished(decision.job(), now);
            unconfirmed++;
        }
        acks.add(decision, blocking, now);
    }

    private void completed(List<Decision> decisions, @Nullable ErrorDetails error) {
        if (decisions.get(0).action() != AckAction.ACK_ACTION_RENEW) {
            unconfirmed -= decisions.size();
        } else {
            for (Decision renewal : decisions) {
                renewal.job().isRenewing = false;
                if (error != null && !error.retriable()) {
                    renewed.remove(renewal.job());
                }
            }
        }
        port.completed(decisions, error);
    }

    /** Returns the number of records that have arrived and not started. */
    public int unstarted() {
        return unstarted;
    }

    /** Returns the number of settled records that have no outcome yet. */
    public int unconfirmed() {
        return unconfirmed;
    }

    /** Does everything that is due, and returns when to call again at the latest. */
    public long flush(long now) {
        if (isClosed) {
            return NEVER;
        }
        if (leaders.connect(now)) {
            // Q8: late accepts go first, or the new leader would deliver their records to this worker again.
            acks.flush(now);
            leaders.attach(now);
        }
        long wake = Math.min(leaders.wakeNanos(), returnStale(now));
        wake = Math.min(wake, renew(now));
        if (isTaking()) {
            expected = now < expectedUntilNanos ? expected : 0;
            long wanted = Math.max(demand, expected) + credits.ahead(now);
            wake = Math.min(wake, expected > 0 ? expectedUntilNanos : NEVER);
            wake = Math.min(wake, wanted == 0 && settings.renewNanos() > 0 ? returnSurplus(now) : NEVER);
            wake = Math.min(wake, credits.update(wanted, unstarted, unstartedBytes, now));
        } else {
            // This precedes the returns, or the leaders would send the same records again.
            credits.withdrawAll();
            acks.retry();
        }
        return Math.min(wake, acks.flush(now));
    }

    /** Gives back the records that must not start, and returns when the oldest of the others will be too old. */
    private long returnStale(long now) {
        if (hasLostLeases) {
            hasLostLeases = false;
            // With stored locks the new leader would otherwise keep these records for a whole lock duration (Q8).
            leases.stream().filter(Lease::isLost).forEach(lease -> giveBack(lease, now));
            leases.removeIf(Lease::isLost);
        }
        while (!leases.isEmpty() && (!isTaking() || leases.element().startByNanos() <= now)) {
            giveBack(leases.remove(), now);
        }
        return leases.isEmpty() ? NEVER : leases.element().startByNanos();
    }

    private long returnSurplus(long now) {
        while (!leases.isEmpty() && leases.element().arrivedNanos + SURPLUS_NANOS <= now) {
            giveBack(leases.remove(), now);
        }
        return leases.isEmpty() ? NEVER : leases.element().arrivedNanos + SURPLUS_NANOS;
    }

    private void giveBack(Lease lease, long now) {
        unstarted -= lease.unstarted();
        unstartedBytes -= lease.sizeBytes;
        lease.returnRest(acks, now);
    }

    private long renew(long now) {
        if (now < renewAtNanos) {
            return renewAtNanos;
        }
        renewAtNanos = NEVER;
        renewed.removeIf(job -> now - job.startedNanos >= settings.renewNanos());
        for (Job job : renewed) {
            if (job.renewAtNanos <= now) {
                job.renewAtNanos = now + job.lease.renewalIntervalNanos();
                if (!job.isRenewing) {
                    job.isRenewing = true;
                    acks.add(new Decision(job, AckAction.ACK_ACTION_RENEW, Decision.BACK_OFF, "", null), false, now);
                }
            }
            renewAtNanos = Math.min(renewAtNanos, job.renewAtNanos);
        }
        return renewAtNanos;
    }

    /** Ends all streams, which returns the unsettled records. Decisions that are not confirmed by now fail. */
    public void close(long now) {
        if (!isClosed) {
            isClosed = true;
            credits.withdrawAll();
            returnStale(now);
            renewed.clear();
            acks.abandon(closed(Outcome.INDETERMINATE), now);
            leaders.links().forEach(leaders::close);
        }
    }

    private ErrorDetails closed(Outcome outcome) {
        return new ErrorDetails(
                ErrorCode.CANCELLED,
                "CLOSED",
                "the worker of queue " + settings.queue() + " was closed before the acknowledgement was confirmed",
                "expect the record to be delivered again",
                false,
                outcome,
                Map.of(),
                null);
    }
}
