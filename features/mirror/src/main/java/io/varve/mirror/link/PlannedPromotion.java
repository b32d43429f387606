// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.checkpoint.OffsetCheckpoint.End;
import io.varve.broker.error.BrokerException;
import io.varve.group.GroupConflicts;
import io.varve.loop.Loop;
import io.varve.metadata.command.MirrorCommand.TopicToPromote;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.mirror.api.Findings;
import io.varve.mirror.api.Source.OffsetKind;
import io.varve.mirror.link.Checkpoints.Taken;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.MirrorFinding;
import io.varve.proto.v1.MirrorTopicState;
import io.varve.proto.v1.PromoteMirrorRequest;
import io.varve.proto.v1.PromoteMirrorResponse;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** One planned promotion (X20). It repeats its attempt until that succeeds, is refused, or runs out of time. <i>Confined to the loop.</i> */
final class PlannedPromotion {
    private static final Set<ErrorReason> OVERTAKEN =
            Set.of(ErrorReason.ERROR_REASON_FENCED_LEADER_EPOCH, ErrorReason.ERROR_REASON_INVALID_UPDATE_VERSION);

    final PromoteMirrorRequest request;

    /** Completes on the loop, and fails with a {@link BrokerException} unless the task has a bug. */
    final CompletableFuture<PromoteMirrorResponse> result = new CompletableFuture<>();

    private final TaskState state;
    private final Task task;
    private final Promotions promotions;
    private final Run run;
    private String lastBlocker = "the source or this cluster has not answered, or too little time was allowed";
    private boolean isSubmitting;

    /** @param topics the selected mirrors as they were before the checkpoint */
    private record Round(MirrorLink link, SortedMap<String, TopicImage> topics, TopicSync sync, Taken taken) {}

    PlannedPromotion(TaskState state, Loop loop, PromoteMirrorRequest request) {
        this.state = state;
        this.task = state.task;
        this.request = request;
        this.promotions = new Promotions(state, request);
        this.run = new Run(loop);
    }

    void start(long timeoutMillis) {
        var timeout =
                run.sleep(timeoutMillis).thenRun(() -> abandon(run.blocker.isEmpty() ? lastBlocker : run.blocker));
        var unused = run.until(
                task.settings().checkpointMillis(),
                () -> Run.done().thenCompose(ready -> attempt()).handle((response, failure) -> {
                    isSubmitting = false;
                    Throwable cause = failure == null ? null : BrokerException.unwrap(failure);
                    if (cause instanceof TaskFailure blocked && !timeout.isDone()) {
                        lastBlocker = blocked.sentence;
                        run.blocker = "";
                        return false;
                    }
                    run.cancel();
                    if (cause instanceof TaskFailure blocked) {
                        abandon(blocked.sentence);
                    } else if (cause != null) {
                        result.completeExceptionally(cause);
                    } else {
                        result.complete(response);
                    }
                    return true;
                }));
    }

    private void abandon(String blocker) {
        abandon(refusal(blocker, "remove the cause and repeat the command; if the source is lost, use --force"));
    }

    /** Fails the promotion, unless its entry is in flight and so decides the result. */
    void abandon(BrokerException why) {
        if (!isSubmitting) {
            run.cancel();
            result.completeExceptionally(why);
        }
    }

    static BrokerException refusal(String why, String hint) {
        return new BrokerException(ErrorReason.ERROR_REASON_PROMOTION_BLOCKED, "nothing was promoted: " + why, hint);
    }

    private CompletableFuture<PromoteMirrorResponse> attempt() {
        if (promotions.isDone()) {
            return CompletableFuture.completedFuture(
                    promotions.response(Map.of()).build());
        }
        return round().thenCompose(first -> run.sleep(task.settings().quietMillis())
                .thenCompose(waited -> promotions.isOfGroup() ? Run.done() : state.finalCopy(run))
                .thenCompose(copied -> round())
                .thenCompose(second -> {
                    requireEqual(first, second); // X20
                    return promotions.isOfGroup()
                            ? submit(second)
                            : requireNothingBeyond(second.taken())
                                    .thenCompose(checked -> requireNoLoss(second))
                                    .thenCompose(checked -> submit(second));
                }));
    }

    private CompletableFuture<Round> round() {
        MirrorLink link = task.link();
        if (link.paused()) {
            throw refusal(
                    "link " + link.name() + " is paused",
                    "resume it with varve mirror resume " + link.name() + ", or use --force");
        }
        return state.sync(run).thenCompose(sync -> {
            if (!promotions.isOfGroup()) {
                promotions.notCopied().forEach(this::requireHarmless);
            }
            SortedMap<String, TopicImage> topics = promotions.isOfGroup() ? new TreeMap<>() : promotions.mirrors();
            topics.values().forEach(topic -> requireFollowed(topic, sync));
            var checkpoint = promotions.isOfGroup()
                    ? state.checkpoints.ofGroup(run, request.getGroup(), state.times.checkpointed())
                    : state.checkpoints.ofTopics(run, topics, state.times.checkpointed(), true);
            return checkpoint.thenCompose(
                    taken -> requireStopped(taken).thenApply(stopped -> new Round(link, topics, sync, taken)));
        });
    }

    /** X20: clients that move would miss the records of a requested topic that has no mirror. */
    private void requireHarmless(MirrorFinding skipped) {
        switch (skipped.getReason()) {
            case "CONFIG_REFUSED", "UNKNOWN_TOPIC" -> {}
            case "TOPIC_EXISTS" ->
                throw refusal(
                        skipped.getMessage(),
                        "leave it out with varve mirror alter " + task.name()
                                + " --exclude, or name the others with --topics");
            default -> throw TaskFailure.blocked(skipped.getMessage());
        }
    }

    private void requireFollowed(TopicImage topic, TopicSync sync) {
        topic.mode().pause().ifPresent(pause -> {
            throw refusal(
                    "topic " + topic.name() + " is paused: " + pause.message(),
                    "resume it, leave it out with --topics, or promote it with --force");
        });
        String behind = sync.behind.get(topic.name());
        if (behind != null) {
            throw TaskFailure.blocked(behind);
        }
    }

    /** X20: the checkpoint has skipped nothing, which rules out local members, and the groups have no members on the source. */
    private CompletableFuture<Void> requireStopped(Taken taken) {
        if (promotions.isOfGroup() && taken.groups().isEmpty()) {
            throw refusal(
                    "the source has no offsets of group " + request.getGroup() + " in the topics of link "
                            + task.name(),
                    "check the name; to exclude the group from the link anyway, use --force");
        }
        List<String> groups = groups(taken);
        for (String group : groups) {
            String skipped = taken.skipped().get(group);
            if (skipped != null) {
                throw TaskFailure.blocked(skipped);
            }
        }
        return run.await(task.source().members(groups))
                .thenAccept(found -> found.forEach((group, members) -> {
                    if (!members.isOk()) {
                        throw TaskFailure.of("describe the source's group " + group, members.failure());
                    }
                    if (members.value() > 0) {
                        throw TaskFailure.blocked("group " + group + " still has " + members.value()
                                + (members.value() == 1 ? " member" : " members") + " on the source");
                    }
                }));
    }

    /** A queue that has only configs belongs to no topic. */
    private List<String> groups(Taken taken) {
        return taken.groups().values().stream()
                .filter(group -> promotions.isOfGroup()
                        || !group.offsets().isEmpty()
                        || !group.problem().isEmpty())
                .map(GroupOffsets::group)
                .toList();
    }

    private void requireEqual(Round first, Round second) {
        if (first.link().version() != second.link().version()
                || !first.topics().keySet().equals(second.topics().keySet())) {
            throw TaskFailure.blocked("the topics of link " + task.name() + " were changed meanwhile");
        }
        if (!promotions.isOfGroup()) {
            second.taken().ends().forEach((partition, end) -> {
                End before = first.taken().ends().get(partition);
                if (!end.equals(before)) {
                    throw TaskFailure.blocked("partition " + partition
                            + " is still being written on the source, where its end moved from offset "
                            + (before == null ? 0 : before.offset()) + " to " + end.offset());
                }
            });
        }
        for (String group : new TreeSet<>(Stream.concat(groups(first.taken()).stream(), groups(second.taken()).stream())
                .toList())) {
            if (!Objects.equals(
                    first.taken().groups().get(group), second.taken().groups().get(group))) {
                throw TaskFailure.blocked("group " + group + " is still committing offsets on the source");
            }
        }
    }

    /** A longer mirror means that the source was written after the checkpoint, or that it has lost records. */
    private CompletableFuture<Void> requireNothingBeyond(Taken taken) {
        return task.offsets(run, taken.ends().keySet(), OffsetKind.HIGH_WATERMARK)
                .thenAccept(all -> all.forEach((partition, copied) -> {
                    long end =
                            Objects.requireNonNull(taken.ends().get(partition)).offset();
                    if (copied == TaskPort.UNKNOWN) {
                        throw noLeader(partition);
                    }
                    if (copied != end) {
                        throw TaskFailure.blocked("partition " + partition + " ends at offset " + copied
                                + " here, but ended at " + end + " on the source");
                    }
                }));
    }

    private static TaskFailure noLeader(NamedPartition partition) {
        return TaskFailure.blocked("partition " + partition + " has no leader that answers in this cluster");
    }

    /** X20: retention begins with the promotion, and Varve expires single batches where Kafka keeps their whole segment. */
    private CompletableFuture<Void> requireNoLoss(Round round) {
        if (request.getAcceptLoss()) {
            return Run.done();
        }
        for (MirrorFinding one : promotions.stateWarnings()) {
            if (one.getReason().equals("STATE_SKIPPED")) {
                throw refusal(one.getMessage(), "remove the cause, or add --accept-loss");
            }
        }
        for (String topic : round.topics().keySet()) {
            String refused = round.sync().refusedRetention.get(topic);
            if (refused != null) {
                throw refusal(
                        "topic " + topic + " could keep other records than on the source, because " + refused,
                        "change the config on the source, set a retention with varve mirror alter --config, or add --accept-loss");
            }
        }
        List<String> moved = List.copyOf(round.link().promotedGroups());
        return run.local(task.port().readGroups(moved))
                .thenCompose(consumers -> run.local(task.port().readQueues(moved))
                        .thenCompose(queues -> {
                            for (int i = 0; i < moved.size(); i++) {
                                requireReadable(consumers.get(i), queues.get(i));
                            }
                            SortedMap<NamedPartition, Map.Entry<String, Long>> slowest = new TreeMap<>();
                            Stream.of(round.taken().groups().values(), consumers, queues)
                                    .flatMap(Collection::stream)
                                    .forEach(group -> group.offsets().forEach((partition, offset) -> {
                                        End end = round.taken().ends().get(partition);
                                        if (end != null && offset.offset() < end.offset()) {
                                            slowest.merge(
                                                    partition,
                                                    Map.entry(group.group(), offset.offset()),
                                                    (one, other) -> one.getValue() <= other.getValue() ? one : other);
                                        }
                                    }));
                            return requireRetained(slowest);
                        }));
    }

    /** The link does not know the type of a promoted group, so it reads both. A read that fails does not show that the group has read everything. */
    private static void requireReadable(GroupOffsets consumers, GroupOffsets queue) {
        String name = queue.group();
        boolean isQueue =
                consumers.problem().equals(GroupConflicts.isQueue(name).getMessage());
        String problem = isQueue || consumers.problem().isEmpty() ? queue.problem() : consumers.problem();
        if (!problem.isEmpty()
                && consumers.offsets().isEmpty()
                && queue.offsets().isEmpty()) {
            throw TaskFailure.blocked(
                    "the offsets of promoted group " + name + " cannot be read in this cluster: " + problem);
        }
    }

    private CompletableFuture<Void> requireRetained(SortedMap<NamedPartition, Map.Entry<String, Long>> slowest) {
        List<NamedPartition> partitions = List.copyOf(slowest.keySet());
        return run.local(task.port().offsets(partitions, OffsetKind.LOG_START))
                .thenCompose(starts -> run.local(task.port().retainedFrom(partitions))
                        .thenAccept(kept -> {
                            for (int i = 0; i < partitions.size(); i++) {
                                if (starts.get(i) == TaskPort.UNKNOWN || kept.get(i) == TaskPort.UNKNOWN) {
                                    throw noLeader(partitions.get(i));
                                }
                                var group = Objects.requireNonNull(slowest.get(partitions.get(i)));
                                long unread = Math.max(starts.get(i), group.getValue());
                                if (kept.get(i) > unread) {
                                    throw refusal(
                                            "retention would delete offsets " + unread + " to " + (kept.get(i) - 1)
                                                    + " of " + partitions.get(i) + ", which group " + group.getKey()
                                                    + " has not read",
                                            "raise the retention with varve mirror alter --config, let the group catch up, or add --accept-loss");
                                }
                            }
                        }));
    }

    private CompletableFuture<PromoteMirrorResponse> submit(Round round) {
        state.checkpoints.requireRunning(round.link(), round.topics());
        SortedMap<NamedPartition, Long> ends = new TreeMap<>();
        round.taken().ends().forEach((partition, end) -> ends.put(partition, end.offset()));
        // X20: these epochs were read before the checkpoint, so the leaders that confirmed its ends are still leading.
        List<TopicToPromote> topics = round.topics().values().stream()
                .map(topic -> new TopicToPromote(
                        topic.id(),
                        topic.partitions().stream()
                                .map(PartitionImage::leaderEpoch)
                                .toList(),
                        Promotions.endsOf(topic, ends)))
                .toList();
        PromoteMirrorResponse.Builder response = promotions.response(ends);
        if (!promotions.isOfGroup()) {
            response.addAllGroups(groups(round.taken()))
                    .addAllWarnings(Findings.bounded(promotions.notCopied()))
                    .addAllWarnings(promotions.stateWarnings());
            response.getTopicsBuilderList()
                    .forEach(topic -> topic.setState(MirrorTopicState.MIRROR_TOPIC_STATE_PROMOTED)
                            .setLag(0));
        }
        isSubmitting = true;
        return promotions.submit(run, round.link().version(), topics).handle((done, failure) -> {
            if (failure == null) {
                return response.build();
            }
            var error = BrokerException.errorOf(failure);
            throw OVERTAKEN.contains(error.getReason())
                    ? TaskFailure.blocked(error.getMessage())
                    : new BrokerException(error);
        });
    }
}
