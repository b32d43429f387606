// SPDX-License-Identifier: Apache-2.0
package io.varve.node.health;

import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import io.varve.record.Sizes;
import io.varve.transport.DirectMemory.Failures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the node is short of heap for stored state or of direct memory, and describes that for the health check and the log. A
 * shortage never makes the node unready, because it still serves everything that exists. <i>Thread-safe.</i>
 */
public final class MemoryWatch {
    /** How often {@link #log} is to be called. */
    public static final Duration TICK = Duration.ofSeconds(1);

    /** How long a refusal or a failed allocation stays a problem. */
    static final Duration REMEMBERED = Duration.ofMinutes(5);

    /** A share can exceed its limit briefly, while another one is evicted or a coordinator moves. */
    static final Duration EXCESS_TOLERATED = Duration.ofSeconds(10);

    static final Duration LOG_INTERVAL = Duration.ofSeconds(30);

    private static final Logger LOG = LoggerFactory.getLogger(MemoryWatch.class);
    private static final List<StateShare> SHARES = List.of(StateShare.values());

    private final int nodeId;
    private final StateMemory memory;
    private final Supplier<Failures> failures;
    private final long failuresBefore;
    private final LongSupplier nanoTime;
    private final List<Supplier<String>> directHolders = new CopyOnWriteArrayList<>();
    private final List<Shortage> shares;
    private final Shortage direct;

    /** The history of one share, or of direct memory. */
    private static final class Shortage {
        private long events;
        private long eventNanos;
        private long withinLimitNanos;
        private long beganNanos;
        private boolean isActive;
        private boolean needsLogging;
        private long loggedNanos;

        Shortage(long now) {
            eventNanos = now - REMEMBERED.toNanos();
            withinLimitNanos = now;
            loggedNanos = now - LOG_INTERVAL.toNanos();
        }

        /**
         * Returns whether the shortage is active.
         *
         * @param count the refusals or failures so far
         * @param isTight whether memory is still so scarce that a recent event matters
         */
        synchronized boolean update(long now, long count, boolean isTight, boolean isAboveLimit) {
            if (count > events) {
                events = count;
                eventNanos = now;
                needsLogging = true;
            }
            if (!isAboveLimit) {
                withinLimitNanos = now;
            }
            boolean wasActive = isActive;
            isActive = (isTight && now - eventNanos < REMEMBERED.toNanos())
                    || now - withinLimitNanos >= EXCESS_TOLERATED.toNanos();
            if (isActive && !wasActive) {
                beganNanos = now;
                needsLogging = true;
            }
            return isActive;
        }

        synchronized boolean claimLogLine(long now) {
            if (!needsLogging || now - loggedNanos < LOG_INTERVAL.toNanos()) {
                return false;
            }
            needsLogging = false;
            loggedNanos = now;
            return true;
        }

        synchronized long sinceMillis(long now) {
            return Duration.ofNanos(now - beganNanos).toMillis();
        }
    }

    /** @param failures of the process; those that precede this node are ignored */
    public MemoryWatch(int nodeId, StateMemory memory, Supplier<Failures> failures, LongSupplier nanoTime) {
        this.nodeId = nodeId;
        this.memory = memory;
        this.failures = failures;
        this.failuresBefore = failures.get().count();
        this.nanoTime = nanoTime;
        long now = nanoTime.getAsLong();
        this.shares = SHARES.stream().map(share -> new Shortage(now)).toList();
        this.direct = new Shortage(now);
    }

    /** Adds a clause to the description of a failed allocation, such as "the read budget holds 3.0 MiB of 32.0 MiB". It may be empty. */
    public void addDirectHolder(Supplier<String> clause) {
        directHolders.add(clause);
    }

    /** Returns whether the share has recently refused growth, or stays above its limit. */
    public boolean isExhausted(StateShare share) {
        long used = memory.usedBytes(share);
        long limit = memory.limitBytes(share);
        // Producers fill their share by design, and temporary copies of their state may exceed it by this much.
        long tolerated = share == StateShare.PRODUCERS ? limit + memory.guaranteedBytes() : limit;
        // A share that is half empty has been cleaned up, or it has refused only a request of absurd size.
        return shares.get(share.ordinal())
                .update(nanoTime.getAsLong(), memory.refusals(share), used >= limit / 2, used > tolerated);
    }

    public long failedAllocations() {
        return failures.get().count() - failuresBefore;
    }

    private boolean lacksDirectMemory() {
        return direct.update(nanoTime.getAsLong(), failedAllocations(), true, false);
    }

    public List<ClusterProblem> problems() {
        List<ClusterProblem> problems = new ArrayList<>();
        if (lacksDirectMemory()) {
            problems.add(directProblem());
        }
        SHARES.stream().filter(this::isExhausted).map(this::stateProblem).forEach(problems::add);
        return problems;
    }

    /** Logs each shortage when it begins, and at a bounded rate while refusals or failures continue. */
    public void log() {
        if (lacksDirectMemory() && direct.claimLogLine(nanoTime.getAsLong())) {
            ClusterProblem problem = directProblem();
            LOG.error(
                    "{}; {}",
                    problem.getMessage(),
                    problem.getNextStep(),
                    failures.get().latest());
        }
        for (StateShare share : SHARES) {
            if (isExhausted(share) && shares.get(share.ordinal()).claimLogLine(nanoTime.getAsLong())) {
                ClusterProblem problem = stateProblem(share);
                LOG.error("{}; {}", problem.getMessage(), problem.getNextStep());
            }
        }
    }

    private ClusterProblem directProblem() {
        return problem(
                HealthReason.DIRECT_MEMORY_EXHAUSTED,
                direct,
                "node %d has run out of direct memory (failed allocations: %d)".formatted(nodeId, failedAllocations())
                        + directHolders.stream()
                                .map(Supplier::get)
                                .map(clause -> clause.isEmpty() ? "" : "; " + clause)
                                .collect(Collectors.joining()),
                "restart the node with a larger VARVE_MEMORY or -XX:MaxDirectMemorySize, or lower the budgets that you"
                        + " have raised");
    }

    private ClusterProblem stateProblem(StateShare share) {
        StateMemory.Usage usage = memory.usage(share);
        String holders = usage.largest().stream()
                .map(holder -> holder.name() + " with " + Sizes.of(holder.bytes()))
                .collect(Collectors.joining(", "));
        String pool = SHARES.stream()
                .filter(each -> memory.usedBytes(each) > 0)
                .map(each -> each.label() + " " + Sizes.of(memory.usedBytes(each)))
                .collect(Collectors.joining(", "));
        return problem(
                HealthReason.STATE_MEMORY_EXHAUSTED,
                shares.get(share.ordinal()),
                "the memory of node %d for %s is exhausted (%s of %s, refusals: %d)%s; all shares draw from state.memory.bytes (%s), and hold: %s"
                        .formatted(
                                nodeId,
                                share.label(),
                                Sizes.of(usage.usedBytes()),
                                Sizes.of(usage.limitBytes()),
                                usage.refusals(),
                                holders.isEmpty() ? "" : "; its largest holders are " + holders,
                                Sizes.of(memory.limitBytes()),
                                pool),
                "restart the node with a larger VARVE_MEMORY, which state.memory.bytes follows unless it is set, or "
                        + remedy(share));
    }

    private static String remedy(StateShare share) {
        return switch (share) {
            case PARTITIONS -> "delete unused topics (`varve topic list`)";
            case PRODUCERS -> "change the applications that create many producers so that they reuse them";
            case GROUPS -> "delete unused groups (`varve group list`)";
            case TRANSACTIONS ->
                "change the applications so that they reuse transactional ids (`varve transaction list`)";
            case QUEUES -> "let workers finish the pending records, or delete unused queues (`varve queue list`)";
            case MQTT -> "delete unused sessions (`varve mqtt session list`) and retained messages";
        };
    }

    private ClusterProblem problem(HealthReason reason, Shortage shortage, String message, String nextStep) {
        return reason.finding("broker=" + nodeId, message, shortage.sinceMillis(nanoTime.getAsLong()), 0, nextStep);
    }
}
