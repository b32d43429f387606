// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.Options;
import io.varve.simulation.check.Checker;
import io.varve.simulation.check.HealingCheck;
import io.varve.simulation.check.SlowNodeCheck;
import io.varve.simulation.check.Violation;
import io.varve.simulation.engine.FaultPlan;
import io.varve.simulation.engine.Scheduler;
import io.varve.simulation.engine.Trace;
import io.varve.simulation.run.SeedResult;
import io.varve.simulation.run.SeedRun;
import io.varve.storage.Chunk;
import io.varve.storage.LogId;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Runs a whole cluster once: faults and traffic, then healing, then nothing but looking. */
public final class ClusterRun implements SeedRun {
    private static final long SECOND = 1_000_000_000L;
    private static final long START_NANOS = 1 * SECOND;
    /** Producers stop so long before the end: everything must have settled by then. */
    private static final long QUIET_NANOS = 15 * SECOND;

    /** The clients of tiering and mirroring are expensive, so they stop if healing takes longer than this after the faults. */
    private static final long LOADED_HEALING_NANOS = 10 * SECOND;

    @Override
    public SeedResult run(FaultPlan plan, Options options) {
        long openBefore = Chunk.openCountOfThread();
        SeedResult result = new Run(plan, options).run();
        long open = Chunk.openCountOfThread() - openBefore;
        return open != 0 && result.isOk() ? result.failed("I26", open + " buffers are open after the end") : result;
    }

    private static final class Run {
        private final Options options;
        private final FaultPlan plan;
        private final Trace trace;
        private final World world;
        private final Scheduler scheduler;
        private final Checker checker;
        private final SlowNodeCheck slowNodes;
        private final ClientWorkload traffic;
        private final @Nullable HealingCheck healing;
        private final @Nullable MirroringTraffic mirroring;
        private final @Nullable TieringTraffic tiering;
        private final @Nullable StallScenario stalls;
        private final @Nullable SmallDisks disks;
        private final RepairCheck repairs;
        private final Map<LogId, Integer> epochs = new HashMap<>();
        private long elections;
        private SeedResult.@Nullable Failure failure;

        Run(FaultPlan plan, Options options) {
            this.plan = plan;
            this.options = options;
            this.trace = new Trace(options.trace());
            this.world = new World(plan, trace);
            this.scheduler = world.scheduler();
            this.checker = world.checker();
            this.slowNodes = new SlowNodeCheck(plan);
            this.traffic = new ClientWorkload(world, world.operatorView());
            this.stalls = traffic.stalls();
            world.administration(stalls == null ? traffic : stalls);
            HealingTraffic scenario = traffic.healing();
            this.healing = scenario == null ? null : scenario.check();
            this.mirroring = traffic.mirroring();
            this.tiering = traffic.tiering();
            this.disks = plan.shape().smallDisks() ? new SmallDisks(world) : null;
            this.repairs = new RepairCheck(world);
        }

        SeedResult run() {
            try {
                world.begin();
                world.log().onCommit(this::committed);
                scheduler.at(START_NANOS, "traffic begins", traffic::begin);
                if (disks != null) {
                    disks.begin(this::fail);
                }
                if (plan.shape().hasScenario()) {
                    awaitScenarios();
                } else if (plan.shape().mqtt()) {
                    awaitDevices();
                } else {
                    until(plan.shape().endNanos() - QUIET_NANOS, checker::hasRecovered);
                }
                traffic.stopProducing();
                until(plan.shape().endNanos(), this::isSettled);
                if (failure == null && scheduler.executed() < options.maxEvents()) {
                    lookAtTheEnd();
                }
            } catch (RuntimeException | Error e) {
                StringWriter text = new StringWriter();
                e.printStackTrace(new PrintWriter(text));
                fail("EXCEPTION", text.toString());
            }
            if (failure != null && repairs.exempts(failure.invariant())) {
                failure = null;
            }
            SeedResult result = new SeedResult(failure, stats(), trace.hash());
            end();
            return result;
        }

        /** Healing comes last, because the other scenarios create topics. */
        private void awaitScenarios() {
            if (mirroring != null || tiering != null) {
                until(
                        plan.shape().endNanos() - (tiering == null ? 1 : 2) * QUIET_NANOS,
                        () -> (mirroring == null || mirroring.isDone()) && (tiering == null || tiering.isDone()));
            }
            if (healing != null) {
                awaitHealing(healing);
            }
        }

        /** The producers continue after the cluster has healed, because changing sizes must not start further reassignments. */
        private void awaitHealing(HealingCheck check) {
            until(plan.shape().faultsEndNanos());
            if (mirroring != null || tiering != null) {
                until(
                        plan.shape().faultsEndNanos() + LOADED_HEALING_NANOS,
                        () -> check.missing().isEmpty());
                if (check.missing().isPresent()) {
                    traffic.stopProducing();
                }
            }
            until(plan.shape().endNanos() - QUIET_NANOS, () -> check.missing().isEmpty());
            if (failure == null && scheduler.executed() < options.maxEvents()) {
                check.missing().ifPresent(this::fail);
            }
            check.expectNoMoreMoves();
            until(scheduler.now() + 3 * SECOND);
        }

        /** The devices publish for 2 s after the faults, and after a late recovery from a loss. */
        private void awaitDevices() {
            until(plan.shape().faultsEndNanos() + 2 * SECOND);
            if (checker.mqtt().isRecovering()) {
                until(plan.shape().endNanos() / 2, () -> !checker.mqtt().isRecovering());
                until(scheduler.now() + 2 * SECOND);
            }
        }

        /** A failed run may not even end well; what it failed by is known already. */
        private void end() {
            try {
                world.end();
            } catch (RuntimeException | Error e) {
                if (failure == null) {
                    throw e;
                }
            }
        }

        private void committed(MetadataImage image) {
            checker.committed(image);
            if (plan.shape().mqtt()) {
                checker.mqtt().imageCommitted(image);
            }
            slowNodes.committed(image, scheduler.now());
            if (stalls != null) {
                stalls.committed(image);
            }
            if (healing != null) {
                healing.committed(image, scheduler.now());
            }
            for (TopicImage topic : image.topics().all()) {
                for (PartitionImage p : topic.partitions()) {
                    Integer before = epochs.put(new LogId(topic.id(), p.partition()), p.leaderEpoch());
                    if (before != null && p.leaderEpoch() > before && p.hasLeader()) {
                        elections++;
                    }
                }
            }
        }

        /** A run with transactions, queues, MQTT, healing, mirroring, tiering or a stall stops waiting in the first second in which the condition holds and no request can be in limbo. */
        private void until(long limitNanos, BooleanSupplier condition) {
            boolean isScenario = plan.shape().hasScenario() || stalls != null;
            long limboNanos = isScenario ? 0 : RequestLimbo.DELAY_MAX_NANOS;
            long nanos = Math.max(plan.shape().faultsEndNanos() + limboNanos, scheduler.now() + SECOND);
            boolean endsEarly = isScenario
                    || plan.shape().transactions()
                    || plan.shape().queues()
                    || plan.shape().mqtt();
            for (; endsEarly && nanos < limitNanos; nanos += SECOND) {
                until(nanos);
                if (failure != null || condition.getAsBoolean()) {
                    return;
                }
            }
            until(limitNanos);
        }

        private boolean isSettled() {
            return traffic.waiting() == 0
                    && traffic.waitingForCoordinators() == 0
                    && checker.unhealed().isEmpty()
                    && traffic.missing().isEmpty()
                    && repairs.missing().isEmpty();
        }

        private void until(long nanos) {
            while (failure == null
                    && scheduler.nextNanos() <= nanos
                    && scheduler.executed() < options.maxEvents()
                    && scheduler.step()) {
                if (!checker.isClean()) {
                    fail(checker.violations().get(0));
                }
            }
        }

        private void lookAtTheEnd() {
            checker.finish();
            List<Violation> all = checker.isClean() ? checker.unhealed() : checker.violations();
            if (!all.isEmpty()) {
                fail(all.get(0));
            } else if (traffic.waiting() > 0) {
                fail("L4", traffic.waiting() + " batches are still open");
            } else if (traffic.waitingForCoordinators() > 0) {
                fail("L10", traffic.waitingForCoordinators() + " calls to transaction coordinators have no answer");
            } else {
                traffic.missing().stream()
                        .findFirst()
                        .or(slowNodes::violation)
                        .or(repairs::missing)
                        .ifPresent(this::fail);
            }
        }

        private void fail(Violation violation) {
            fail(violation.invariant(), violation.toString());
        }

        private void fail(String invariant, String text) {
            failure = new SeedResult.Failure(scheduler.executed(), invariant, text, trace.last());
        }

        private SeedResult.Stats stats() {
            Map<String, Map<String, Long>> counts = Map.of(
                    "logs",
                    checker.logCounts(),
                    "transactions",
                    checker.transactionCounts(),
                    "queues",
                    checker.queueCounts(),
                    "MQTT",
                    checker.mqtt().counts(),
                    "healing",
                    healing == null ? Map.of() : healing.counts(),
                    "mirroring",
                    mirroring == null ? Map.of() : mirroring.counts(),
                    "tiering",
                    tiering == null ? Map.of() : tiering.counts(),
                    "stalls",
                    stalls == null ? Map.of() : stalls.counts(),
                    "disks",
                    disks == null ? Map.of() : disks.counts(),
                    "damage",
                    repairs.counts());
            return new SeedResult.Stats(
                    scheduler.executed(),
                    scheduler.now(),
                    new SeedResult.Traffic(checker.acknowledgedBatches(), counts),
                    elections,
                    world.truncations(),
                    world.pressure(),
                    checker.forgave(),
                    world.faults().happened());
        }
    }
}
