// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.varve.broker.data.RefusedBatches;
import io.varve.broker.data.RefusedBatches.Sender;
import io.varve.broker.security.ClientText;
import io.varve.node.health.RecentRefusals;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts refused batches by path and reason, and logs at most one of each such kind in ten seconds. <i>Thread-safe.</i> */
public final class RefusedBatchMetrics implements RefusedBatches {
    private static final Logger LOG = LoggerFactory.getLogger(RefusedBatchMetrics.class);

    static final long LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final int CLIENT_ID_CHARS_MAX = 100;
    private static final int DETAIL_CHARS_MAX = 500;

    private record Kind(Path path, String reason) {}

    private final MeterRegistry registry;
    private final RecentRefusals recent;
    private final LongSupplier clockNanos;
    private final Consumer<String> log;
    /** Bounded, because reasons are the names of enum constants. */
    private final Map<Kind, Tally> tallies = new ConcurrentHashMap<>();

    public RefusedBatchMetrics(MeterRegistry registry, RecentRefusals recent) {
        this(registry, recent, System::nanoTime, line -> LOG.warn("{}", line));
    }

    RefusedBatchMetrics(MeterRegistry registry, RecentRefusals recent, LongSupplier clockNanos, Consumer<String> log) {
        this.recent = recent;
        this.registry = registry;
        this.clockNanos = clockNanos;
        this.log = log;
        for (Path path : Path.values()) { // The metric exists before the first refusal.
            tally(path, "INVALID_RECORD");
        }
    }

    @Override
    public void refused(Sender sender, String reason, String detail) {
        if (reason.endsWith("TOO_LARGE")) {
            recent.remember(
                    RecentRefusals.Kind.BATCH_TOO_LARGE,
                    1,
                    "of the client " + sender.clientId() + " at " + sender.host() + ": " + detail);
        }
        Tally tally = tally(sender.path(), reason);
        long unlogged = tally.add(clockNanos.getAsLong());
        if (unlogged > 0) {
            log.accept("refused a batch of client \"%s\" at %s (%s) with %s: %s%s"
                    .formatted(
                            ClientText.escaped(sender.clientId(), CLIENT_ID_CHARS_MAX),
                            sender.host(),
                            label(sender.path()),
                            reason,
                            ClientText.escaped(detail, DETAIL_CHARS_MAX),
                            unlogged == 1 ? "" : "; " + (unlogged - 1) + " more since the last such message"));
        }
    }

    private Tally tally(Path path, String reason) {
        return tallies.computeIfAbsent(
                new Kind(path, reason),
                kind -> new Tally(
                        Counter.builder("varve.batches.refused")
                                .description("Record batches from clients that were refused and not appended.")
                                .tags("path", label(path), "reason", reason)
                                .register(registry),
                        clockNanos.getAsLong()));
    }

    private static String label(Path path) {
        return path.name().toLowerCase(Locale.ROOT);
    }

    private static final class Tally {
        private final Counter counter;
        private long nextLogNanos; // guarded by this
        private long unlogged; // guarded by this

        Tally(Counter counter, long nowNanos) {
            this.counter = counter;
            this.nextLogNanos = nowNanos;
        }

        /** Returns how many refusals a message must now report, this one included; 0 if no message is due. */
        synchronized long add(long nowNanos) {
            counter.increment();
            unlogged++;
            if (nowNanos - nextLogNanos < 0) {
                return 0;
            }
            nextLogNanos = nowNanos + LOG_INTERVAL_NANOS;
            long due = unlogged;
            unlogged = 0;
            return due;
        }
    }
}
