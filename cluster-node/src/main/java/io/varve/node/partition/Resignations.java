// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import io.varve.replication.DamageException;
import io.varve.replication.Partition;
import io.varve.replication.PartitionEvents;
import io.varve.replication.port.Resignation;
import io.varve.storage.LogId;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports to the controller that a replica cannot lead, or can again. The replica decides when to send and repeat that. It reports damage only once,
 * so the receiver must retry until the controller knows.
 *
 * <p>A sole replica whose log fails reopens it, offers to lead again, and is elected at once. If the cause persists, that would fill the metadata
 * log with elections, so each further offer waits for a growing pause (P36). A report that lets another replica take over never waits.
 * <i>Thread-safe.</i>
 */
public final class Resignations implements PartitionEvents {

    private static final Logger LOG = LoggerFactory.getLogger(Resignations.class);

    private static final long PAUSE_MIN_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Short, because the partition serves no reads and applies no retention meanwhile. */
    private static final long PAUSE_MAX_NANOS = TimeUnit.SECONDS.toNanos(8);

    private static final long FORGET_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** A replica's latest offer to lead again, and the pause before it may make one for another epoch. */
    private record Offer(int leaderEpoch, long sentNanos, long pauseNanos) {}

    private final Executor executor;
    private final Controller controller;
    private final BiConsumer<LogId, String> damaged;
    private final Map<LogId, Offer> offers = new LinkedHashMap<>(); // guarded by this; oldest first

    /**
     * @param executor runs the calls to the controller, so that no partition loop waits for them
     * @param damaged receives each replica that has stopped because it is damaged, and the reason; it must not block
     */
    public Resignations(Executor executor, Controller controller, BiConsumer<LogId, String> damaged) {
        this.executor = executor;
        this.controller = controller;
        this.damaged = damaged;
    }

    /** Submits resignations to the controller. */
    public interface Controller {

        /** Completes when the resignation is in the metadata, or was refused as out of date. */
        CompletableFuture<?> resign(LogId replica, Resignation resignation);
    }

    @Override
    public void onResigned(Partition partition, Resignation resignation) {
        if (!admits(partition.id(), resignation, System.nanoTime())) {
            return; // The replica repeats its report every second.
        }
        executor.execute(() -> {
            var unused = controller.resign(partition.id(), resignation).whenComplete((done, failure) -> {
                if (failure != null) {
                    LOG.warn(
                            "partition {} epoch {}: could not resign the leadership",
                            partition.name(),
                            resignation.leaderEpoch(),
                            failure);
                }
            });
        });
    }

    @Override
    public void onFailed(Partition partition, Throwable cause) {
        // A replica that leads resigns by itself, and has logged why.
        if (cause instanceof DamageException) {
            damaged.accept(partition.id(), String.valueOf(cause.getMessage()));
        }
    }

    /** Returns whether the report may be sent now. */
    synchronized boolean admits(LogId replica, Resignation report, long nowNanos) {
        for (var oldest = offers.values().iterator();
                oldest.hasNext() && nowNanos - oldest.next().sentNanos > FORGET_NANOS; ) {
            oldest.remove();
        }
        Offer last = offers.get(replica);
        if (!report.reopened() || (last != null && last.leaderEpoch == report.leaderEpoch())) {
            return true;
        }
        if (last != null && nowNanos - last.sentNanos < last.pauseNanos) {
            return false;
        }
        long pauseNanos = last == null ? PAUSE_MIN_NANOS : Math.min(PAUSE_MAX_NANOS, 2 * last.pauseNanos);
        offers.remove(replica);
        offers.put(replica, new Offer(report.leaderEpoch(), nowNanos, pauseNanos));
        return true;
    }
}
