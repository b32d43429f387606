// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.hold;

import io.varve.broker.data.AppendGate;
import io.varve.broker.data.PartitionWriter;
import io.varve.broker.peer.LeaderRouter;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.ErrorReasons;
import io.varve.proto.ShellWord;
import io.varve.proto.internal.v1.DescribeQueueHoldsRequest;
import io.varve.proto.internal.v1.DescribeQueueHoldsResponse;
import io.varve.proto.internal.v1.QueueHold;
import io.varve.proto.internal.v1.QueuePosition;
import io.varve.proto.internal.v1.QueuePositions;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import io.varve.replication.Partition;
import io.varve.storage.LogId;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the queues that hold or have lost records of the partitions that this node leads, and refuses writes to the held ones while the disk of a
 * replica is nearly full (Q32). No method blocks. <i>Thread-safe.</i>
 */
public final class HeldPartitions {

    public static final Duration TIMEOUT = Duration.ofSeconds(2);

    public static final Comparator<QueueHold> WORST_FIRST = Comparator.comparing(QueueHold::getRefusingPartitions)
            .thenComparing(QueueHold::getHeldRecords)
            .thenComparing(QueueHold::getLostRecords)
            .thenComparing(QueueHold::getWaitingRecords)
            .reversed();

    private static final int HOLDS_MAX = 1_000;

    /** A partition at one moment before the queues were asked, so that a queue which has moved on is not blamed. */
    private record Led(
            LogId id, TopicImage topic, long startOffset, long endOffset, long expiredOffset, boolean isHeldOnDisk) {

        List<Integer> replicas() {
            return topic.partitions().get(id.partition()).replicas();
        }
    }

    private final QueueHolds holds;
    private final LeaderRouter router;
    private final Supplier<Stream<Partition>> replicas;
    private final PartitionWriter writer;
    private final AppendGate disk;
    private final Set<Integer> nearlyFull = ConcurrentHashMap.newKeySet(); // by each node's latest answer
    private volatile List<QueueHold> latest = List.of(); // volatile: written by the node's timer, read by metrics

    public HeldPartitions(
            QueueHolds holds,
            LeaderRouter router,
            Supplier<Stream<Partition>> replicas,
            PartitionWriter writer,
            AppendGate disk) {
        this.holds = holds;
        this.router = router;
        this.replicas = replicas;
        this.writer = writer;
        this.disk = disk;
    }

    /** Returns the queues that held expired records at the latest {@link #check}. */
    public List<QueueHold> latest() {
        return latest;
    }

    /** The node calls this periodically. It asks other nodes only while a queue holds expired records. */
    public void check() {
        Positions positions = holds.latest();
        List<Led> held = led(replicas.get().filter(one -> one.hold().keepsExpired()));
        var request = DescribeQueueHoldsRequest.newBuilder().setOnlyDisk(true).build();
        Set<Integer> nodes =
                held.stream().flatMap(one -> one.replicas().stream()).collect(Collectors.toSet());
        nearlyFull.retainAll(nodes);
        nodes.forEach(node -> {
            var unused = ask(node, request)
                    .thenApply(answer -> answer.getDiskNearlyFull() ? nearlyFull.add(node) : nearlyFull.remove(node))
                    .exceptionally(silent -> nearlyFull.remove(node));
        });
        Map<LogId, Error> refusals = new HashMap<>();
        for (Led one : held) {
            positions.queues(one.id).stream()
                    .filter(queue -> heldRecords(positions, queue, one) > 0)
                    .min(Comparator.comparingLong(queue -> positions.heldOffset(queue, one.id.partition())))
                    .ifPresent(queue -> nearlyFullReplica(one)
                            .ifPresent(node -> refusals.put(one.id, refusal(one, queue.getQueue(), node))));
        }
        writer.refuse(refusals);
        latest = findings(held, positions);
    }

    private Optional<Integer> nearlyFullReplica(Led one) {
        return one.replicas().stream()
                .filter(node -> one.isHeldOnDisk && nearlyFull.contains(node))
                .findFirst();
    }

    private static Error refusal(Led one, String queue, int node) {
        return ErrorReasons.error(
                ErrorReason.ERROR_REASON_DISK_FULL,
                "topic %s refuses writes, because the disk of node %d is nearly full and queue %s has not finished records that are past retention.ms"
                        .formatted(one.topic.name(), node, queue),
                remedy(queue).replace("`", ""),
                Outcome.OUTCOME_NOT_APPLIED,
                Map.of("queue", queue));
    }

    /** Calls {@link #describe} on any node. */
    public CompletableFuture<DescribeQueueHoldsResponse> ask(int node, DescribeQueueHoldsRequest request) {
        return node == router.peers().self()
                ? describe(request).orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                : router.peers().call(node, request, DescribeQueueHoldsResponse.class, TIMEOUT);
    }

    /** Serves {@code DescribeQueueHolds}, with the current positions of the queues. */
    public CompletableFuture<DescribeQueueHoldsResponse> describe(DescribeQueueHoldsRequest request) {
        var response = DescribeQueueHoldsResponse.newBuilder().setDiskNearlyFull(disk.isNearlyFull());
        List<Led> led = request.getOnlyDisk() ? List.of() : led(replicas.get());
        return led.isEmpty()
                ? CompletableFuture.completedFuture(response.build())
                : holds.ask()
                        .thenApply(positions ->
                                response.addAllHolds(findings(led, positions)).build());
    }

    /** A mirror is left out, because it deletes what its source has deleted (X12). */
    private List<Led> led(Stream<Partition> candidates) {
        MetadataImage image = router.image();
        return candidates
                .flatMap(one -> image
                        .topic(one.id().topicId())
                        .filter(topic -> topic.hasQueues() && !topic.mode().isMirror())
                        .filter(topic -> topic.partition(one.id().partition())
                                .filter(state ->
                                        state.leader() == router.peers().self())
                                .isPresent())
                        .map(topic -> new Led(
                                one.id(),
                                topic,
                                one.logStartOffset(),
                                one.lastStableOffset(),
                                one.hold().expiredOffset(),
                                one.hold().localExpiredOffset()
                                        > one.status().positions().localStartOffset()))
                        .stream())
                .toList();
    }

    private List<QueueHold> findings(List<Led> led, Positions positions) {
        Map<List<String>, QueueHold> found = new LinkedHashMap<>();
        for (Led one : led) {
            for (QueuePositions queue : positions.queues(one.id)) {
                long held = heldRecords(positions, queue, one);
                long lost = lostRecords(queue, one);
                long waiting = Math.max(
                        0, one.endOffset - Math.max(one.startOffset, positions.heldOffset(queue, one.id.partition())));
                if (held > 0 || lost > 0 || waiting > 0) {
                    QueueHold hold = QueueHold.newBuilder()
                            .setQueue(queue.getQueue())
                            .setTopic(one.topic.name())
                            .setHeldRecords(held)
                            .setLostRecords(lost)
                            .setWaitingRecords(waiting)
                            .setRefusingPartitions(
                                    held > 0 && nearlyFullReplica(one).isPresent() ? 1 : 0)
                            .build();
                    found.merge(key(hold), hold, HeldPartitions::sum);
                }
            }
        }
        return found.values().stream().sorted(WORST_FIRST).limit(HOLDS_MAX).toList();
    }

    private static long heldRecords(Positions positions, QueuePositions queue, Led one) {
        return Math.max(
                0, one.expiredOffset - Math.max(one.startOffset, positions.heldOffset(queue, one.id.partition())));
    }

    /** Only a core counts lost records (Q16), and a queue without workers has none. */
    private static long lostRecords(QueuePositions queue, Led one) {
        QueuePosition stored = queue.getPartitionsMap().get(one.id.partition());
        if (stored == null) {
            return 0;
        }
        long read = stored.getFirstUnfinishedOffset() < Math.min(one.startOffset, stored.getEndOffset()) ? 1 : 0;
        return stored.getExpired() + read + Math.max(0, one.startOffset - stored.getEndOffset());
    }

    public static List<String> key(QueueHold hold) {
        return List.of(hold.getQueue(), hold.getTopic());
    }

    public static QueueHold sum(QueueHold one, QueueHold other) {
        return one.toBuilder()
                .setHeldRecords(one.getHeldRecords() + other.getHeldRecords())
                .setLostRecords(one.getLostRecords() + other.getLostRecords())
                .setWaitingRecords(one.getWaitingRecords() + other.getWaitingRecords())
                .setRefusingPartitions(one.getRefusingPartitions() + other.getRefusingPartitions())
                .build();
    }

    /** Returns the ways to end a queue's hold. */
    public static String remedy(String queue) {
        return "start its workers, or give up its jobs with `varve queue delete %1$s` or `varve queue alter %1$s --set %2$s=false`"
                .formatted(ShellWord.of(queue), GroupConfigCatalog.HOLDS_RETENTION);
    }
}
