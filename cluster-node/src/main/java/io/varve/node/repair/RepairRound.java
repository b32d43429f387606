// SPDX-License-Identifier: Apache-2.0
package io.varve.node.repair;

import io.varve.loop.Loop;
import io.varve.metadata.image.PartitionImage;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.RepairReadRequest;
import io.varve.proto.internal.v1.RepairReadResponse;
import io.varve.replication.Partition;
import io.varve.replication.ReplicaRepair;
import io.varve.storage.Donation;
import io.varve.storage.EpochEntry;
import io.varve.storage.Hole;
import io.varve.storage.LogException;
import io.varve.storage.LogRepair.Outcome;
import io.varve.storage.PartitionLog;
import io.varve.storage.ProducerSnapshot;
import java.time.Duration;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt at each hole of a log (H5). It asks the donors in turn until one has an acceptable copy of the hole's first batches. If copies
 * exist but H11 refuses them all, it has the replica rebuilt once another ISR member has proved that its log is whole.
 * <i>Confined to the repair loop.</i>
 */
final class RepairRound {
    static final Duration TIMEOUT = Duration.ofSeconds(10);

    private static final Logger LOG = LoggerFactory.getLogger(RepairRound.class);

    /** No donor that answered has the offsets from a hole's first up to {@code endOffset}. */
    record Missing(long endOffset, List<Integer> unreachable) {}

    /** By the first offset of each hole that this round could not shrink. */
    final Map<Long, Missing> missing = new TreeMap<>();

    long patchedBytes;
    int patches;
    boolean rebuilds;

    private final RepairNode node;
    private final Loop loop;
    private final PartitionLog log;
    private final PartitionImage state;
    private final List<Integer> donors;
    private final Set<Integer> unreachable = new TreeSet<>();
    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private Iterator<Hole> holes = List.<Hole>of().iterator();
    private @Nullable Hole refused; // the last one for which a copy was refused
    private String refusal = ""; // describes a hole for which only such copies exist

    RepairRound(RepairNode node, Loop loop, PartitionLog log, PartitionImage state) {
        this.node = node;
        this.loop = loop;
        this.log = log;
        this.state = state;
        // A node that is down costs a timeout, and this node's own other copies may need the object store.
        donors = state.replicas().stream()
                .sorted(Comparator.comparingInt(donor ->
                        donor == node.peers().self() ? 1 : node.image().get().isEligible(donor) ? 0 : 2))
                .toList();
    }

    /** The future completes on the loop, and fails if the log cannot be patched now. */
    CompletableFuture<Void> run() {
        then(log.repair().recheck(), none -> {
            holes = log.holes().iterator();
            nextHole();
        });
        return done;
    }

    private <T> void then(CompletableFuture<T> step, Consumer<T> next) {
        var unused = step.thenAcceptAsync(next, loop::post).whenComplete((none, failure) -> {
            if (failure != null) {
                loop.post(() -> done.completeExceptionally(failure));
            }
        });
    }

    private void nextHole() {
        if (holes.hasNext()) {
            Hole hole = holes.next();
            ask(hole, donors.iterator(), Math.min(hole.endOffset(), endOfEpoch(hole.baseOffset())));
        } else if (patches == 0 && !refusal.isEmpty()) {
            rebuildFrom(state.isr().stream()
                    .filter(member -> member != node.peers().self())
                    .filter(member -> member == state.leader()
                            || state.leader() == node.peers().self())
                    .iterator());
        } else {
            done.complete(null);
        }
    }

    private long endOfEpoch(long offset) {
        return log.epochChain().stream()
                .mapToLong(EpochEntry::startOffset)
                .filter(start -> start > offset)
                .findFirst()
                .orElse(Long.MAX_VALUE);
    }

    /** @param missingEnd the end of the offsets that none of the earlier donors has */
    private void ask(Hole hole, Iterator<Integer> remaining, long missingEnd) {
        if (!remaining.hasNext()) {
            giveUp(hole, missingEnd);
            return;
        }
        int donor = remaining.next();
        if (unreachable.contains(donor)) {
            ask(hole, remaining, missingEnd);
            return;
        }
        then(read(donor, hole).exceptionally(failure -> unanswered(donor, failure)), response -> {
            if (!response.getProducers().isEmpty()) {
                restore(response);
            } else if (!response.getBatches().isEmpty()) {
                patch(hole, donor, response, () -> ask(hole, remaining, missingEnd));
            } else {
                long next = response.getMissingEndOffset();
                if (next < 0) {
                    unreachable.add(donor);
                }
                ask(hole, remaining, next > hole.baseOffset() ? Math.min(missingEnd, next) : missingEnd);
            }
        });
    }

    private RepairReadResponse unanswered(int donor, Throwable failure) {
        LOG.debug("log {}: node {} could not be asked for a repair: {}", log.id(), donor, failure.toString());
        return RepairReadResponse.newBuilder().setMissingEndOffset(-1).build();
    }

    private CompletableFuture<RepairReadResponse> read(int donor, Hole hole) {
        var request = RepairReadRequest.newBuilder()
                .setTopicId(Uuids.toBytes(log.id().topicId()))
                .setPartition(log.id().partition())
                .setOffset(hole.baseOffset())
                .setEndOffset(hole.endOffset())
                .setLeaderEpoch(log.epochAt(hole.baseOffset()))
                .build();
        return donor == node.peers().self()
                ? new Donor(node).read(request)
                : node.peers().call(donor, request, RepairReadResponse.class, TIMEOUT);
    }

    private void patch(Hole hole, int donor, RepairReadResponse response, Runnable onRefusal) {
        var donation = new Donation(response.getBatches().asReadOnlyByteBuffer(), response.getCompactedEndOffset());
        then(
                node.onDisk(() -> log.repair().patch(hole.baseOffset(), donation))
                        .thenCompose(Function.identity()),
                outcome -> {
                    if (outcome == Outcome.REFUSED) {
                        refused = hole;
                        onRefusal.run();
                        return;
                    }
                    if (outcome == Outcome.APPLIED) {
                        patches++;
                        patchedBytes += response.getBatches().size();
                        LOG.info(
                                "log {}: patched its log from offset {} with batches that node {} has supplied",
                                log.id(),
                                hole.baseOffset(),
                                donor);
                    }
                    nextHole();
                });
    }

    private void restore(RepairReadResponse response) {
        var snapshot = new ProducerSnapshot(
                response.getProducersOffset(), response.getProducers().asReadOnlyByteBuffer());
        then(
                replica()
                        .map(replica -> replica.restoreProducers(snapshot))
                        .orElse(CompletableFuture.completedFuture(false)),
                isAtStart -> {
                    patches += isAtStart ? 1 : 0;
                    nextHole();
                });
    }

    private Optional<ReplicaRepair> replica() {
        return node.replicas().apply(log.id()).map(Partition::repair);
    }

    private void giveUp(Hole hole, long missingEnd) {
        if (hole.isStartSnapshot() && unreachable.isEmpty()) {
            LOG.error(
                    "log {}: no replica has the producer state at offset {}, so retries of earlier batches may be stored twice",
                    log.id(),
                    hole.baseOffset());
            then(node.onDisk(this::abandonStartSnapshot), none -> nextHole());
            return;
        }
        refusal = hole.equals(refused) ? hole.detail() : refusal;
        missing.put(hole.baseOffset(), new Missing(hole.isStartSnapshot() ? 0 : missingEnd, List.copyOf(unreachable)));
        passIfDeleted(hole);
    }

    /** H8: if the leader has deleted the hole's offsets, only its producer state lets this log's start offset follow. */
    private void passIfDeleted(Hole hole) {
        int leader = state.leader();
        if (!state.hasLeader() || leader == node.peers().self() || unreachable.contains(leader)) {
            nextHole();
            return;
        }
        Hole snapshot = new Hole(hole.baseOffset(), hole.baseOffset(), hole.detail());
        then(read(leader, snapshot).exceptionally(failure -> unanswered(leader, failure)), response -> {
            if (!response.getProducers().isEmpty() && response.getProducersOffset() > hole.baseOffset()) {
                restore(response);
            } else {
                nextHole();
            }
        });
    }

    private boolean abandonStartSnapshot() throws LogException {
        log.repair().abandonStartSnapshot();
        return true;
    }

    /** H11: a follower needs a whole leader. A leader needs any whole ISR member, and its stop hands over to one of them. */
    private void rebuildFrom(Iterator<Integer> members) {
        if (!members.hasNext()) {
            done.complete(null);
            return;
        }
        int member = members.next();
        then(node.isWholeOn(member, log), isWhole -> {
            if (!isWhole) {
                rebuildFrom(members);
                return;
            }
            rebuilds = !log.holes().isEmpty();
            if (rebuilds) {
                missing.clear();
                replica()
                        .ifPresent(replica ->
                                replica.rebuild("log " + log.id() + ": no replica has the same batch, and node "
                                        + member + " has a whole log: " + refusal));
            }
            done.complete(null);
        });
    }
}
