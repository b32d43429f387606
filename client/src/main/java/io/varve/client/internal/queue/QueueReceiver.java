// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.queue;

import io.varve.client.Delivery;
import io.varve.client.ErrorDetails;
import io.varve.client.QueueConsumer;
import io.varve.client.Serde;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Exceptions;
import io.varve.client.internal.QueueConsumerSettings;
import io.varve.client.internal.worker.Job;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** {@link QueueConsumer} over a {@link Worker}, whose lock guards the mutable fields. <i>Thread-safe.</i> */
public final class QueueReceiver<K, V> implements QueueConsumer<K, V> {
    private final ClientContext context;
    private final Serde<K> keySerde;
    private final Serde<V> valueSerde;
    private final Worker worker;

    /** The number of records that the waiting calls would take. */
    private long demand;

    private boolean isClosed;

    public QueueReceiver(
            ClientContext context, QueueConsumerSettings settings, Serde<K> keySerde, Serde<V> valueSerde) {
        this.context = context;
        this.keySerde = keySerde;
        this.valueSerde = valueSerde;
        this.worker = new Worker(context, settings);
        context.opened(this);
        worker.start();
    }

    @Override
    public List<Delivery<K, V>> receive(int max, Duration wait) {
        if (max < 1 || wait.isNegative()) {
            throw new IllegalArgumentException("receive was given max " + max + " and the wait " + wait
                    + ", but max must be at least 1 and the wait must not be negative");
        }
        long deadline = worker.now() + Math.min(TimeUnit.NANOSECONDS.convert(wait), Long.MAX_VALUE / 2);
        List<Delivery<K, V>> deliveries = new ArrayList<>();
        List<Job> jobs = take(max, deadline, true);
        while (!jobs.isEmpty()) {
            for (Iterator<Job> rest = jobs.iterator(); rest.hasNext(); ) {
                Job job = rest.next();
                try {
                    deliveries.add(new QueueDelivery<>(worker, job, GrantedBatches.decode(job, keySerde, valueSerde)));
                } catch (GrantedBatches.UnreadableException e) {
                    worker.event((core, now) -> worker.settleUnreadable(job, e, now));
                    if (e.isRegistryOutage()) { // Waiting for the registry once for each record would outlast their
                        // locks.
                        worker.event(
                                (core, now) -> rest.forEachRemaining(other -> worker.settleUnreadable(other, e, now)));
                    }
                }
            }
            jobs = deliveries.isEmpty() && worker.now() < deadline ? take(max, deadline, false) : List.of();
        }
        return deliveries;
    }

    private List<Job> take(int max, long deadline, boolean isFirst) {
        List<Job> jobs = new ArrayList<>();
        worker.lock();
        try {
            if (isClosed && isFirst) {
                throw new IllegalStateException("the consumer is closed");
            }
            demand += max;
            worker.core.demand(demand);
            try {
                awaitJobs(jobs, max, deadline);
            } finally {
                demand -= max;
                worker.core.demand(demand);
            }
            return jobs;
        } catch (InterruptedException e) {
            throw ClientContext.interrupted("waiting for records");
        } finally {
            worker.unlock();
        }
    }

    private void awaitJobs(List<Job> jobs, int max, long deadline) throws InterruptedException {
        while (!isClosed) {
            ErrorDetails failure = worker.core.failure();
            if (failure != null) {
                throw Exceptions.of(failure);
            }
            long now = worker.now();
            for (Job job = worker.core.take(now); job != null; job = jobs.size() < max ? worker.core.take(now) : null) {
                jobs.add(job);
            }
            if (!jobs.isEmpty()) {
                return;
            }
            if (now >= deadline) {
                worker.core.expect(max, now);
                return;
            }
            worker.awaitRecords(deadline - now);
        }
    }

    @Override
    public void close() {
        worker.lock();
        try {
            isClosed = true;
            worker.wakeAll();
        } finally {
            worker.unlock();
        }
        worker.close();
        context.closed(this);
    }
}
