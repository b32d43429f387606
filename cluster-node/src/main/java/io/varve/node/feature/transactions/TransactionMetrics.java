// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.transactions;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.varve.broker.security.ClientText;
import io.varve.node.logging.NodeLogging;
import io.varve.node.metrics.LatencyMetrics;
import io.varve.proto.v1.EndCause;
import io.varve.transaction.TransactionCoordinator;
import io.varve.transaction.TransactionObserver;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts the transactions that this node coordinates, and logs those that their producers did not end. <i>Thread-safe.</i> */
public final class TransactionMetrics implements TransactionObserver {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionMetrics.class);
    private static final int LOGGED_CHARS_MAX = 200;

    private final MeterRegistry registry;
    private final Counter commits;
    private final Map<EndCause, Counter> aborts = new EnumMap<>(EndCause.class);
    private final Timer commitTimes;

    public TransactionMetrics(MeterRegistry registry) {
        this.registry = registry;
        commits = counter(registry, "commit", "producer");
        aborts.put(EndCause.END_CAUSE_PRODUCER, counter(registry, "abort", "producer"));
        aborts.put(EndCause.END_CAUSE_TIMEOUT, counter(registry, "abort", "timeout"));
        aborts.put(EndCause.END_CAUSE_FENCED, counter(registry, "abort", "fenced"));
        aborts.put(EndCause.END_CAUSE_OPERATOR, counter(registry, "abort", "operator"));
        commitTimes = LatencyMetrics.timer(
                registry,
                "varve.transaction.commit",
                "Commit latency: the time from the arrival of a commit at its coordinator until the decision is durable.");
    }

    private static Counter counter(MeterRegistry registry, String outcome, String cause) {
        return Counter.builder("varve.transactions")
                .description("Transactions that this node has ended as their coordinator, by outcome (commit or abort)"
                        + " and cause (producer, timeout, fenced or operator).")
                .tags("outcome", outcome, "cause", cause)
                .register(registry);
    }

    /** Adds the gauges. */
    public void bind(TransactionCoordinator coordinator) {
        Gauge.builder("varve.transactions.open", coordinator::openTransactions)
                .description("Open transactions that this node coordinates.")
                .register(registry);
        Gauge.builder("varve.transaction.markers.pending", coordinator::pendingMarkers)
                .description("Commit and abort markers that this node, as a coordinator, has yet to get written to"
                        + " their partitions.")
                .register(registry);
    }

    @Override
    public void decided(String transactionalId, boolean commit, EndCause cause) {
        (commit ? commits : Objects.requireNonNull(aborts.get(cause))).increment();
        if (cause == EndCause.END_CAUSE_TIMEOUT) {
            LOG.info(
                    NodeLogging.REPETITIVE,
                    "aborted the transaction of {}, because it was open for longer than its timeout",
                    ClientText.escaped(transactionalId, LOGGED_CHARS_MAX));
        } else if (cause == EndCause.END_CAUSE_OPERATOR) {
            LOG.info(
                    NodeLogging.REPETITIVE,
                    "aborted the transaction of {} at an operator's request",
                    ClientText.escaped(transactionalId, LOGGED_CHARS_MAX));
        }
    }

    @Override
    public void commitAcknowledged(long nanos) {
        commitTimes.record(nanos, TimeUnit.NANOSECONDS);
    }
}
