// SPDX-License-Identifier: Apache-2.0
package io.varve.node.repair;

import io.varve.broker.error.BrokerException;
import io.varve.loop.Loop;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.node.upkeep.DiskWatch;
import io.varve.node.upkeep.Job;
import io.varve.node.upkeep.Maintenance;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.DescribeHolesRequest;
import io.varve.proto.internal.v1.DescribeHolesResponse;
import io.varve.proto.internal.v1.ReplicaHole;
import io.varve.replication.BackgroundPace;
import io.varve.storage.Hole;
import io.varve.storage.LogId;
import io.varve.storage.LogRepair.Outcome;
import io.varve.storage.PartitionLog;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs the holes of this node's logs (H5), and applies the fillers of abandoned offsets (H13). Each log has one step in flight, and a few
 * logs have one at a time. A log without progress is tried again after a growing pause, without end. <i>Thread-safe.</i>
 */
public final class HoleRepair {
    private static final Logger LOG = LoggerFactory.getLogger(HoleRepair.class);
    private static final int ACTIVE_MAX = 4;
    private static final int DESCRIBED_MAX = 1000;
    private static final Duration AFTER_NEWS = Duration.ofMillis(100);

    private final RepairNode node;
    private final Loop loop;
    private final Maintenance jobs;
    private final Map<LogId, Case> cases = new ConcurrentHashMap<>(); // changed on the loop
    private final LongAdder patchedBytes = new LongAdder();
    private final LongAdder patches = new LongAdder();
    private final LongAdder rebuilds = new LongAdder();

    /** A log with holes or fillers. */
    private final class Case implements Job {
        final LogId id;
        final Set<ByteBuffer> fillers = new LinkedHashSet<>();
        boolean hasNews; // a hole or a filler was reported since its last step ended
        String lastFailure = "";
        Map<Long, RepairRound.Missing> lastMissing = Map.of();

        /** What two rounds in a row have missed: in the first, a donor may not know the bounds of its own hole yet. */
        volatile Map<Long, RepairRound.Missing> lost = Map.of();

        Case(LogId id) {
            this.id = id;
        }

        @Override
        public Progress step(long maxBytes) {
            PartitionLog log = node.directory().find(id).orElse(null);
            if (log == null || (fillers.isEmpty() && log.holes().isEmpty())) {
                cases.remove(id);
                return new Ended();
            }
            return new Later(advance(this, log).handleAsync(this::ended, loop::post));
        }

        private Progress ended(@Nullable Boolean progressed, @Nullable Throwable failure) {
            String problem = failure == null
                    ? ""
                    : String.valueOf(BrokerException.unwrap(failure).getMessage());
            if (!problem.isEmpty() && !problem.equals(lastFailure)) {
                LOG.warn("log {}: its repair is retried: {}", id, problem);
            }
            lastFailure = problem;
            boolean restartsBackOff = hasNews;
            hasNews = false;
            if (Boolean.TRUE.equals(progressed)) {
                return new Completed(0, Duration.ZERO);
            }
            return restartsBackOff ? new Completed(0, AFTER_NEWS) : new Stalled();
        }
    }

    public HoleRepair(RepairNode node, Loop loop) {
        this.node = node;
        this.loop = loop;
        // Producers may wait for a repair, so it is not paced, and shares no places with compaction. Its steps never
        // block.
        jobs = new Maintenance(loop, Runnable::run, ACTIVE_MAX, new BackgroundPace(() -> 0), TaskWatch.NONE);
        jobs.watch(() -> node.directory().failure().isEmpty() ? DiskWatch.State.OK : DiskWatch.State.OFFLINE);
    }

    /** Also deletes the copies that repairs no longer need. */
    public void sweep(ReplacedLogs replaced) {
        jobs.add(replaced, Job.Kind.REPLACED_LOGS, null, replaced.interval());
    }

    /** Starts to repair the holes of a log, unless that is under way. */
    public void check(LogId id) {
        add(id, null);
    }

    /**
     * Replaces the offsets that these batches cover on this node, whether they are a hole or intact. It is idempotent, and is retried until
     * it is done or the log is gone.
     */
    public void fill(LogId id, ByteBuffer fillers) {
        add(id, fillers.slice());
    }

    private void add(LogId id, @Nullable ByteBuffer fillers) {
        loop.post(() -> {
            Case known = cases.get(id);
            Case one = known == null ? new Case(id) : known;
            one.hasNews = known != null;
            if (fillers != null) {
                one.fillers.add(fillers);
            }
            if (known == null) {
                cases.put(id, one);
                jobs.add(one, Job.Kind.REPAIR, null, Duration.ZERO);
            }
        });
    }

    /** Completes with whether the next step may follow at once. */
    private CompletableFuture<Boolean> advance(Case one, PartitionLog log) {
        PartitionImage state = node.state(one.id).orElse(null);
        if (state == null || log.damage().isPresent()) {
            return CompletableFuture.completedFuture(false);
        }
        // A fill that fails has often just found a hole, so the round runs in any case.
        return fill(one, log)
                .exceptionally(failure -> {
                    LOG.debug("log {}: could not apply fillers yet: {}", one.id, failure.toString());
                    return false;
                })
                .thenComposeAsync(
                        filled -> filled
                                ? CompletableFuture.completedFuture(true)
                                : repair(one, new RepairRound(node, loop, log, state)),
                        loop::post);
    }

    private CompletableFuture<Boolean> fill(Case one, PartitionLog log) {
        if (one.fillers.isEmpty()) {
            return CompletableFuture.completedFuture(false);
        }
        ByteBuffer fillers = one.fillers.iterator().next();
        one.fillers.remove(fillers);
        one.fillers.add(fillers); // It goes last, because it may have to wait for one of the others.
        return node.onDisk(() -> log.repair().fill(fillers))
                .thenCompose(Function.identity())
                .thenApplyAsync(
                        outcome ->
                                outcome == Outcome.APPLIED || (outcome == Outcome.DONE && one.fillers.remove(fillers)),
                        loop::post);
    }

    private CompletableFuture<Boolean> repair(Case one, RepairRound round) {
        return round.run().thenApply(none -> {
            patchedBytes.add(round.patchedBytes);
            patches.add(round.patches);
            rebuilds.add(round.rebuilds ? 1 : 0);
            Map<Long, RepairRound.Missing> confirmed = new TreeMap<>(round.missing);
            confirmed.keySet().retainAll(one.lastMissing.keySet());
            one.lastMissing = round.missing;
            one.lost = confirmed;
            return round.patches > 0;
        });
    }

    /** Lists the known holes. It does not block. */
    public DescribeHolesResponse describe(DescribeHolesRequest request) {
        int limit = request.getLimit() <= 0 ? DESCRIBED_MAX : Math.min(request.getLimit(), DESCRIBED_MAX);
        var response = DescribeHolesResponse.newBuilder();
        for (PartitionLog log : node.directory().logs().values()) {
            for (Hole hole : log.holes()) {
                if (request.getTopicId().isEmpty()
                        || Uuids.toBytes(log.id().topicId()).equals(request.getTopicId())) {
                    response.setTotal(response.getTotal() + 1);
                    if (response.getHolesCount() < limit) {
                        response.addHoles(describe(log, hole));
                    }
                }
            }
        }
        return response.build();
    }

    private ReplicaHole describe(PartitionLog log, Hole hole) {
        Case one = cases.get(log.id());
        RepairRound.Missing lost = one == null ? null : one.lost.get(hole.baseOffset());
        var described = ReplicaHole.newBuilder()
                .setTopicId(Uuids.toBytes(log.id().topicId()))
                .setPartition(log.id().partition())
                .setBaseOffset(hole.baseOffset())
                .setEndOffset(hole.endOffset())
                .setLeaderEpoch(log.epochAt(hole.baseOffset()))
                .setDetail(hole.detail());
        if (lost != null && !hole.isStartSnapshot()) {
            described.setLostEndOffset(Math.min(lost.endOffset(), hole.endOffset()));
        }
        return described
                .addAllUnreachableNodes(lost == null ? List.of() : lost.unreachable())
                .build();
    }

    /** Returns the bytes that donors have sent for the patches. */
    public long patchedBytes() {
        return patchedBytes.sum();
    }

    /** Returns the number of patches, each of which has one or more batches. */
    public long patches() {
        return patches.sum();
    }

    /** Returns how often a replica was stopped for a new copy, because it could not be patched (H11). */
    public long rebuilds() {
        return rebuilds.sum();
    }
}
