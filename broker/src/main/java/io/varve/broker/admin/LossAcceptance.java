// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import static io.varve.proto.v1.LostTransactionOutcome.LOST_TRANSACTION_OUTCOME_COMMIT;
import static io.varve.proto.v1.LostTransactionOutcome.LOST_TRANSACTION_OUTCOME_CONTINUE;
import static io.varve.proto.v1.LostTransactionOutcome.LOST_TRANSACTION_OUTCOME_UNSPECIFIED;

import com.google.protobuf.Message;
import io.varve.broker.error.BrokerException;
import io.varve.broker.peer.PeerCalls;
import io.varve.metadata.command.CommandBody.AbandonRange;
import io.varve.metadata.image.AbandonedRange;
import io.varve.metadata.image.AbandonedRange.Marker;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.DescribeHolesRequest;
import io.varve.proto.internal.v1.DescribeHolesResponse;
import io.varve.proto.internal.v1.InspectRangeRequest;
import io.varve.proto.internal.v1.InspectRangeResponse;
import io.varve.proto.internal.v1.ReplicaHole;
import io.varve.proto.v1.AcceptLossRequest;
import io.varve.proto.v1.AcceptLossResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.LostRange;
import io.varve.proto.v1.LostTransaction;
import io.varve.proto.v1.LostTransactionOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Serves one request to abandon offsets (H13). It asks the replicas themselves, so it needs no leader. It handles only the first range without a
 * copy, because the transactions that are open at a later one depend on this one's markers. <i>Its steps run one after another.</i>
 */
public final class LossAcceptance {
    private static final Duration LIST_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration INSPECT_TIMEOUT = Duration.ofSeconds(50);
    private static final int FURTHER_RANGES_MAX = 100;
    private static final CompletableFuture<Void> NOTHING = CompletableFuture.completedFuture(null);

    private final PeerCalls peers;
    private final AcceptLossRequest request;
    private final TopicImage topic;
    private final PartitionImage partition;
    private final String name;
    private final Set<Integer> unreachable = new ConcurrentSkipListSet<>();
    private final AcceptLossResponse.Builder response = AcceptLossResponse.newBuilder();
    /** The partition's holes on each replica that has answered, in the order of their offsets. */
    private final Map<Integer, List<ReplicaHole>> holes = new TreeMap<>();
    /** The ranges for which some replica has found no copy, by base offset. */
    private final TreeMap<Long, LostRange> candidates = new TreeMap<>();

    /** @throws BrokerException if the partition does not exist */
    public LossAcceptance(MetadataImage image, PeerCalls peers, AcceptLossRequest request) {
        this.peers = peers;
        this.request = request;
        this.topic = AdminErrors.requirePartition(image, request.getTopic(), request.getPartition());
        this.partition = topic.partitions().get(request.getPartition());
        this.name = topic.name() + ":" + request.getPartition();
    }

    /** Previews the loss and, if the request names the range, submits the command. */
    public CompletableFuture<AcceptLossResponse> run(Function<AbandonRange, CompletableFuture<?>> submit) {
        var list = DescribeHolesRequest.newBuilder().setTopicId(Uuids.toBytes(topic.id()));
        return ask(list.build(), DescribeHolesResponse.class, LIST_TIMEOUT)
                .thenCompose(answers -> {
                    answers.forEach(this::note);
                    return inspectFirst();
                })
                .thenCompose(done -> response.hasRange() ? NOTHING : inspectLeastDamaged())
                .thenCompose(done -> {
                    AcceptLossResponse preview = response.addAllUnreachableNodes(unreachable)
                            .addAllFurtherRanges(candidates.values().stream()
                                    .limit(FURTHER_RANGES_MAX)
                                    .toList())
                            .build();
                    return request.hasRange()
                            ? submit.apply(command(preview)).thenApply(applied -> preview)
                            : CompletableFuture.completedFuture(preview);
                });
    }

    private void note(int node, DescribeHolesResponse answer) {
        List<ReplicaHole> own = answer.getHolesList().stream()
                .filter(hole -> hole.getPartition() == request.getPartition())
                .toList();
        holes.put(node, own);
        for (ReplicaHole hole : own) {
            lost(hole).ifPresentOrElse(this::addCandidate, this::addPending);
        }
    }

    private void addPending() {
        response.setPendingHoles(response.getPendingHoles() + 1);
    }

    private void addCandidate(LostRange range) {
        candidates.merge(range.getBaseOffset(), range, (a, b) -> a.getEndOffset() <= b.getEndOffset() ? a : b);
    }

    /** Returns the beginning of the hole if its repair has found no copy, or empty while it is being repaired or filled. */
    private Optional<LostRange> lost(ReplicaHole hole) {
        long base = hole.getBaseOffset();
        long end = hole.getLostEndOffset();
        for (AbandonedRange earlier : topic.abandoned(hole.getPartition())) {
            if (earlier.leaderEpoch() == hole.getLeaderEpoch() && earlier.overlaps(base, end)) {
                end = earlier.baseOffset();
            }
        }
        var range = LostRange.newBuilder().setBaseOffset(base).setEndOffset(end).setLeaderEpoch(hole.getLeaderEpoch());
        return end <= base ? Optional.empty() : Optional.of(range.build());
    }

    /** Inspects the first candidate, together with those that adjoin it. */
    private CompletableFuture<Void> inspectFirst() {
        if (candidates.isEmpty()) {
            return NOTHING;
        }
        LostRange.Builder range = candidates.firstEntry().getValue().toBuilder();
        for (LostRange next : candidates.values()) {
            if (next.getBaseOffset() <= range.getEndOffset() && next.getLeaderEpoch() == range.getLeaderEpoch()) {
                range.setEndOffset(Math.max(range.getEndOffset(), next.getEndOffset()));
            }
        }
        return inspect(range.build());
    }

    /** Shrinks a range to the offsets that no reachable replica can read now, because the last repair attempt may be outdated. */
    private CompletableFuture<Void> inspect(LostRange range) {
        return askAbout(range).thenCompose(answers -> {
            long end = answers.values().stream()
                    .mapToLong(InspectRangeResponse::getFirstIntactOffset)
                    .min()
                    .orElseThrow();
            if (end <= range.getBaseOffset()) {
                candidates.remove(range.getBaseOffset());
                addPending();
                return inspectFirst();
            }
            if (end < range.getEndOffset()) {
                return inspect(range.toBuilder().setEndOffset(end).build());
            }
            if (answers.values().stream().anyMatch(InspectRangeResponse::getKnowsTransactions)) {
                offer(range, answers.values());
            } else { // Every replay waits at an earlier hole.
                response.setPendingHoles(Math.max(1, response.getPendingHoles()));
            }
            return NOTHING;
        });
    }

    /**
     * H11: if the replicas of a compacted log refuse each other's copies and none is whole, none can be rebuilt either. Abandoning the holes of
     * the one that has lost the fewest offsets makes it whole.
     */
    private CompletableFuture<Void> inspectLeastDamaged() {
        List<Integer> members = Stream.of(partition.isr(), partition.elr())
                .filter(nodes -> !nodes.isEmpty())
                .findFirst()
                .orElse(partition.replicas());
        var answered = holes.entrySet().stream()
                .filter(replica -> members.contains(replica.getKey()))
                .toList();
        if (answered.isEmpty() || !answered.stream().allMatch(replica -> areAllLost(replica.getValue()))) {
            return NOTHING;
        }
        var least = Collections.min(answered, Comparator.comparingLong(replica -> offsets(replica.getValue())));
        List<ReplicaHole> own = least.getValue();
        LostRange range = lost(own.get(0)).orElseThrow();
        return askAbout(range).thenAccept(answers -> {
            List<Integer> readers = answers.entrySet().stream()
                    .filter(answer -> answer.getValue().getFirstIntactOffset() < range.getEndOffset())
                    .map(Map.Entry::getKey)
                    .toList();
            InspectRangeResponse ofLeast = answers.get(least.getKey());
            // A copy counts as refused only if its node has answered the repair's last attempt.
            if (ofLeast != null
                    && ofLeast.getKnowsTransactions()
                    && isCompacted(answers.values())
                    && Collections.disjoint(readers, own.get(0).getUnreachableNodesList())) {
                candidates.clear();
                own.forEach(hole -> addCandidate(lost(hole).orElseThrow()));
                response.addAllUnusableCopyNodes(readers).clearPendingHoles();
                offer(range, answers.values());
            }
        });
    }

    private static long offsets(List<ReplicaHole> ofReplica) {
        return ofReplica.stream()
                .mapToLong(hole -> hole.getEndOffset() - hole.getBaseOffset())
                .sum();
    }

    private boolean areAllLost(List<ReplicaHole> ofReplica) {
        return !ofReplica.isEmpty() && ofReplica.stream().map(this::lost).allMatch(Optional::isPresent);
    }

    private boolean isCompacted(Collection<InspectRangeResponse> answers) {
        return TopicConfigCatalog.isCompacted(topic) || answers.stream().anyMatch(InspectRangeResponse::getCompacted);
    }

    private void offer(LostRange range, Collection<InspectRangeResponse> answers) {
        candidates.headMap(range.getEndOffset()).clear();
        response.setRange(range)
                .setCompacted(isCompacted(answers))
                .addAllTransactions(transactions(answers).values());
        // An inspection reads only the log. Only a repair finds that a replaced log or the remote store is unreadable.
        holes.values().stream()
                .flatMap(List::stream)
                .filter(hole ->
                        hole.getBaseOffset() < range.getEndOffset() && range.getBaseOffset() < hole.getLostEndOffset())
                .forEach(hole -> unreachable.addAll(hole.getUnreachableNodesList()));
    }

    private CompletableFuture<Map<Integer, InspectRangeResponse>> askAbout(LostRange range) {
        var inspect = InspectRangeRequest.newBuilder()
                .setTopicId(Uuids.toBytes(topic.id()))
                .setPartition(request.getPartition())
                .setRange(range);
        return ask(inspect.build(), InspectRangeResponse.class, INSPECT_TIMEOUT);
    }

    /** Takes each transaction from the replica that knows most about it. */
    private static SortedMap<Long, LostTransaction> transactions(Collection<InspectRangeResponse> answers) {
        Comparator<LostTransaction> evidence = Comparator.comparing(
                        (LostTransaction one) -> one.getKnownOutcome() != LOST_TRANSACTION_OUTCOME_UNSPECIFIED)
                .thenComparing(one -> one.getNextMarker() != LOST_TRANSACTION_OUTCOME_UNSPECIFIED)
                .thenComparing(LostTransaction::hasNextOffset);
        SortedMap<Long, LostTransaction> all = new TreeMap<>();
        answers.forEach(answer -> answer.getTransactionsList()
                .forEach(one -> all.merge(one.getProducerId(), one, (a, b) -> evidence.compare(a, b) >= 0 ? a : b)));
        return all;
    }

    private AbandonRange command(AcceptLossResponse preview) {
        LostRange range = request.getRange();
        if (!preview.hasRange() || !preview.getRange().equals(range)) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_UPDATE_VERSION,
                    "offsets %d to %d are not the first range of %s without a copy"
                            .formatted(range.getBaseOffset(), range.getEndOffset() - 1, name),
                    "preview the loss again; a replica with a copy may have returned");
        }
        Map<Long, LostTransactionOutcome> decisions = new HashMap<>();
        request.getDecisionsList().forEach(one -> decisions.put(one.getProducerId(), one.getOutcome()));
        List<Marker> markers = new ArrayList<>();
        List<Long> leftOpen = new ArrayList<>();
        for (LostTransaction one : preview.getTransactionsList()) {
            LostTransactionOutcome outcome =
                    outcome(one, decisions.getOrDefault(one.getProducerId(), one.getKnownOutcome()));
            if (outcome != LOST_TRANSACTION_OUTCOME_CONTINUE) {
                markers.add(new Marker(
                        one.getProducerId(),
                        (short) one.getProducerEpoch(),
                        outcome == LOST_TRANSACTION_OUTCOME_COMMIT,
                        one.getCoordinatorEpoch()));
            } else if (!one.hasNextOffset() && one.getKnownOutcome() != LOST_TRANSACTION_OUTCOME_CONTINUE) {
                leftOpen.add(one.getProducerId());
            }
        }
        // Only a range that is full of markers proves that the remaining transactions did not end in it.
        if (!leftOpen.isEmpty() && markers.size() < range.getEndOffset() - range.getBaseOffset()) {
            throw refused(
                    leftOpen.get(0), "has no batch after the range, and could stay open forever", "commit or abort it");
        }
        return new AbandonRange(new AbandonedRange(
                topic.id(),
                request.getPartition(),
                range.getBaseOffset(),
                range.getEndOffset(),
                range.getLeaderEpoch(),
                markers));
    }

    private LostTransactionOutcome outcome(LostTransaction one, LostTransactionOutcome decision) {
        if (decision == LOST_TRANSACTION_OUTCOME_UNSPECIFIED || decision == LostTransactionOutcome.UNRECOGNIZED) {
            throw refused(one.getProducerId(), "may have had its marker in the range", "give it an outcome");
        }
        // The next marker gives the same outcome without splitting a transaction that did continue.
        LostTransactionOutcome outcome = decision == one.getNextMarker() ? LOST_TRANSACTION_OUTCOME_CONTINUE : decision;
        LostTransactionOutcome known = one.getKnownOutcome();
        // A snapshot proves a commit, but not its offset, which may be in a later hole.
        boolean mayEndLater =
                known == LOST_TRANSACTION_OUTCOME_COMMIT && one.getNextMarker() == LOST_TRANSACTION_OUTCOME_UNSPECIFIED;
        if (known != LOST_TRANSACTION_OUTCOME_UNSPECIFIED
                && known != decision
                && known != outcome
                && !(mayEndLater && outcome == LOST_TRANSACTION_OUTCOME_CONTINUE)) {
            throw refused(one.getProducerId(), "is known to have another outcome", "leave out its decision");
        }
        return outcome;
    }

    private BrokerException refused(long producerId, String problem, String hint) {
        return new BrokerException(
                ErrorReason.ERROR_REASON_INVALID_REQUEST,
                "the transaction of producer " + producerId + " in " + name + " " + problem,
                hint);
    }

    /** Returns the answers of the replicas by node, and notes those that give none. It fails if none answers. */
    private <R extends Message> CompletableFuture<Map<Integer, R>> ask(
            Message question, Class<R> type, Duration timeout) {
        Map<Integer, R> answers = new ConcurrentSkipListMap<>();
        return CompletableFuture.allOf(partition.replicas().stream()
                        .filter(node -> !unreachable.contains(node))
                        .map(node -> peers.call(node, question, type, timeout)
                                .thenAccept(answer -> answers.put(node, answer))
                                .exceptionally(failure -> {
                                    unreachable.add(node);
                                    return null;
                                }))
                        .toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> {
                    if (answers.isEmpty()) {
                        throw new BrokerException(
                                ErrorReason.ERROR_REASON_KAFKA_STORAGE_ERROR,
                                "no replica of " + name + " has described its log",
                                "start one of the nodes " + unreachable);
                    }
                    return answers;
                });
    }
}
