// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import io.varve.cli.Units;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.PlanScrubResponse;
import io.varve.proto.v1.ScrubFinding;
import io.varve.proto.v1.ScrubReport;
import io.varve.proto.v1.ScrubStepRequest;
import io.varve.proto.v1.ScrubStepResponse;
import io.varve.proto.v1.ScrubTopic;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Drives a scrub on all nodes at once, with one step in flight on each. Confined to one thread, except for {@link #progress}. */
final class ScrubRun {

    /** A step at this offset reads no batch, and reports the replica's open holes. */
    private static final long BEYOND_END = Long.MAX_VALUE;

    private final Function<ScrubStepRequest, ScrubStepResponse> steps;
    private final Map<Integer, List<ScrubFinding.Builder>> byNode = new TreeMap<>();
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicInteger finished = new AtomicInteger();
    private final int total;

    /** The steps that have found damage, and whose batches have not been read intact since. */
    private final Map<Replica, Deque<Range>> suspects = new ConcurrentHashMap<>();

    private record Replica(String topic, int partition, int node) {
        Replica(ScrubFinding.Builder finding) {
            this(finding.getTopic(), finding.getPartition(), finding.getNodeId());
        }
    }

    private record Range(long baseOffset, long endOffset) {}

    /** @param steps makes one blocking call, on any thread */
    ScrubRun(PlanScrubResponse plan, Function<ScrubStepRequest, ScrubStepResponse> steps) {
        this.steps = steps;
        for (ScrubTopic topic : plan.getTopicsList()) {
            for (int partition : topic.getPartitionsList()) {
                byNode.computeIfAbsent(topic.getNodeId(), node -> new ArrayList<>())
                        .add(ScrubFinding.newBuilder()
                                .setTopic(topic.getTopic())
                                .setPartition(partition)
                                .setNodeId(topic.getNodeId()));
            }
        }
        this.total = replicas().size();
    }

    /** Scrubs every replica once. Until the future completes, only {@link #progress} may be called. */
    CompletableFuture<Void> start(Executor threads) {
        return CompletableFuture.allOf(byNode.values().stream()
                .map(replicas -> CompletableFuture.runAsync(() -> scrubNode(replicas), threads))
                .toArray(CompletableFuture<?>[]::new));
    }

    private void scrubNode(List<ScrubFinding.Builder> replicas) {
        @Nullable Error unreachable = null; // Each further replica would wait for the same timeout.
        for (ScrubFinding.Builder replica : replicas) {
            if (unreachable != null) {
                replica.setError(unreachable);
            } else {
                scrub(replica);
                if (replica.getError().getReason() == ErrorReason.ERROR_REASON_NETWORK_EXCEPTION) {
                    unreachable = replica.getError();
                }
            }
            finished.incrementAndGet();
        }
    }

    private void scrub(ScrubFinding.Builder replica) {
        long offset = 0;
        long endOffset = BEYOND_END;
        while (true) {
            ScrubStepResponse done = step(replica, offset);
            if (done.hasError()) {
                replica.setError(done.getError());
                return;
            }
            bytes.addAndGet(done.getBytes());
            replica.setHolesFound(replica.getHolesFound() + done.getHolesFound())
                    .setHolesOpen(done.getHolesOpen());
            if (done.getHolesFound() > 0) {
                suspects.computeIfAbsent(new Replica(replica), any -> new ArrayDeque<>())
                        .add(new Range(offset, done.getNextOffset()));
            }
            if (done.getFinished() || offset == BEYOND_END) {
                return;
            }
            // Later appends are left out, because fast producers would keep the scrub from ending.
            endOffset = Math.min(endOffset, done.getLogEndOffset());
            offset = done.getNextOffset() >= endOffset ? BEYOND_END : done.getNextOffset();
        }
    }

    private ScrubStepResponse step(ScrubFinding.Builder replica, long offset) {
        return steps.apply(ScrubStepRequest.newBuilder()
                .setTopic(replica.getTopic())
                .setPartition(replica.getPartition())
                .setNodeId(replica.getNodeId())
                .setOffset(offset)
                .build());
    }

    /** Asks the replicas with holes again, and returns how many holes are still open. One that does not answer keeps its count. */
    int refreshHoles() {
        int open = 0;
        for (ScrubFinding.Builder replica : replicas()) {
            Deque<Range> ranges = suspects.getOrDefault(new Replica(replica), new ArrayDeque<>());
            if (!replica.hasError() && (replica.getHolesOpen() > 0 || !ranges.isEmpty())) {
                ScrubStepResponse now = step(replica, BEYOND_END);
                int known = now.hasError() ? replica.getHolesOpen() : now.getHolesOpen();
                // A node records a hole only after a delay, so only a second read proves a repair.
                while (known == 0 && !ranges.isEmpty() && isIntact(replica, ranges.element())) {
                    ranges.remove();
                }
                replica.setHolesOpen(known > 0 ? known : ranges.size());
                open += replica.getHolesOpen();
            }
        }
        return open;
    }

    private boolean isIntact(ScrubFinding.Builder replica, Range range) {
        long offset = range.baseOffset();
        while (true) {
            ScrubStepResponse done = step(replica, offset);
            if (done.hasError() || done.getHolesFound() > 0) {
                return false;
            }
            offset = done.getNextOffset();
            if (done.getFinished() || offset >= range.endOffset()) {
                // A replica that is being rebuilt has not copied the range yet.
                return range.baseOffset() == BEYOND_END || done.getLogEndOffset() >= range.endOffset();
            }
        }
    }

    String progress() {
        return "scrubbing: " + Units.grouped(finished.get()) + " of " + Units.counted(total, "replica") + ", "
                + Units.humanBytes((double) bytes.get());
    }

    ScrubReport report() {
        var report = ScrubReport.newBuilder().setBytes(bytes.get());
        for (ScrubFinding.Builder replica : replicas()) {
            report.setScrubbedReplicas(report.getScrubbedReplicas() + (replica.hasError() ? 0 : 1));
            if (replica.hasError() || replica.getHolesFound() > 0 || replica.getHolesOpen() > 0) {
                report.addFindings(replica);
            }
        }
        return report.build();
    }

    private List<ScrubFinding.Builder> replicas() {
        return byNode.values().stream().flatMap(List::stream).toList();
    }
}
