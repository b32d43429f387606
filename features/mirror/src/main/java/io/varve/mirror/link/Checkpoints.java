// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.checkpoint.OffsetCheckpoint;
import io.varve.broker.checkpoint.OffsetCheckpoint.End;
import io.varve.broker.checkpoint.OffsetCheckpoint.Plan;
import io.varve.broker.checkpoint.OffsetCopy;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Source.OffsetKind;
import io.varve.mirror.api.SourceMetadata;
import io.varve.mirror.api.SourcePartition;
import io.varve.mirror.link.GroupReader.Sides;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Takes the checkpoints of a link (X16 to X18), and remembers their results. The caller takes one at a time. <i>Confined to the loop.</i> */
final class Checkpoints {
    private static final int COMMITS_AT_ONCE = 200;

    /**
     * A completed checkpoint.
     *
     * @param groups the source's groups that have something to copy or could not be read, by name
     * @param skipped a sentence for each of them that does not have the source's offsets here
     */
    record Taken(
            SortedMap<NamedPartition, End> ends,
            SortedMap<String, GroupOffsets> groups,
            SortedMap<String, String> skipped) {}

    /** When the source's offsets were read for each topic's last checkpoint in which no group failed, by the local topic's id. */
    final SortedMap<UUID, Long> takenMillis = new TreeMap<>();

    /** Whether each group of the last checkpoints is a queue. These are read even if a listing misses them. */
    final SortedMap<String, Boolean> known = new TreeMap<>();

    /** Why a group was skipped in its last checkpoint, by name. */
    final SortedMap<String, String> skipped = new TreeMap<>();

    /** The skipped groups that could not be read or written. The others are in use in this cluster. */
    final SortedSet<String> failed = new TreeSet<>();

    /** The {@link Leftovers#mark} of what this task has left in each group, for as long as either cluster has the group (X27). */
    final SortedMap<String, SortedMap<NamedPartition, Long>> left = new TreeMap<>();

    /** The number of the source's offsets that the last regular checkpoint has read. */
    long offsetsRead;

    private final Task task;
    private final OffsetCheckpoint offsets;

    Checkpoints(Task task) {
        this.task = task;
        this.offsets = new OffsetCheckpoint(task.settings().refreshMillis());
    }

    /** Takes the regular checkpoint of these topics and all groups. */
    CompletableFuture<Void> takeRegular(Run run, SortedMap<String, TopicImage> topics) {
        SortedMap<String, TopicImage> mirrors = task.mirrors();
        takenMillis
                .keySet()
                .retainAll(mirrors.values().stream().map(TopicImage::id).collect(Collectors.toSet()));
        if (mirrors.isEmpty()) {
            offsetsRead = 0;
            known.clear();
            skipped.clear();
            failed.clear();
        }
        if (topics.isEmpty()) {
            return Run.done();
        }
        return ofTopics(run, topics, topics, false).thenAccept(taken -> {
            known.keySet().retainAll(taken.groups().keySet());
            skipped.keySet().retainAll(taken.groups().keySet());
            failed.retainAll(taken.groups().keySet());
            offsets.retain(taken.groups().keySet(), mirrors.keySet());
            if (!failed.isEmpty()) {
                throw TaskFailure.blocked(Objects.requireNonNull(skipped.get(failed.first())));
            }
        });
    }

    /**
     * Takes a checkpoint of the groups' offsets in these topics. The result has only their ends.
     *
     * @param outputs further topics to wait for, because they may hold a group's output (X16)
     */
    CompletableFuture<Taken> ofTopics(
            Run run,
            SortedMap<String, TopicImage> topics,
            SortedMap<String, TopicImage> outputs,
            boolean requireStable) {
        MirrorLink link = task.link();
        long startMillis = run.loop.nowMillis();
        var reading = link.spec().groups().include().isEmpty()
                ? CompletableFuture.<SortedMap<String, Sides>>completedFuture(new TreeMap<>())
                : new GroupReader(task, run, topics.keySet(), requireStable)
                        .read(link::copiesGroup, assumed(link.spec().groups().literals()));
        SortedMap<String, TopicImage> awaited = new TreeMap<>(outputs);
        awaited.putAll(topics);
        return reading.thenCompose(groups -> {
                    if (!requireStable) {
                        offsetsRead = groups.values().stream()
                                .mapToLong(sides -> sides.source().offsets().size())
                                .sum();
                    }
                    return complete(run, link, awaited, groups);
                })
                .thenApply(taken -> {
                    taken.ends().keySet().removeIf(partition -> !topics.containsKey(partition.topic()));
                    // The age must keep growing while any group's offsets do, so that the alert is raised.
                    if (taken.skipped().keySet().stream().noneMatch(failed::contains)) {
                        topics.values().forEach(topic -> takenMillis.put(topic.id(), startMillis));
                    }
                    return taken;
                });
    }

    /** Takes a checkpoint of one group. It covers the topics that the group reads, and these, which may hold its output. */
    CompletableFuture<Taken> ofGroup(Run run, String group, SortedMap<String, TopicImage> outputs) {
        MirrorLink link = task.link();
        SortedMap<String, TopicImage> mirrors = task.mirrors();
        return new GroupReader(task, run, mirrors.keySet(), true)
                .read(group::equals, assumed(List.of(group)))
                .thenCompose(groups -> {
                    SortedMap<String, TopicImage> topics = new TreeMap<>(outputs);
                    groups.values().stream()
                            .flatMap(sides -> sides.source().offsets().keySet().stream())
                            .forEach(read ->
                                    topics.put(read.topic(), Objects.requireNonNull(mirrors.get(read.topic()))));
                    return complete(run, link, topics, groups);
                });
    }

    /** X26: waits until the mirrors that are not paused have all the records that the source has now. */
    CompletableFuture<Void> awaitRecords(Run run, MirrorLink link) {
        SortedMap<String, TopicImage> topics = task.mirrors();
        topics.values().removeIf(topic -> topic.mode().pause().isPresent());
        return sourceEnds(run, topics).thenCompose(ends -> awaitEnds(run, link, topics, ends));
    }

    /** X18: no listing has a native queue without configs, so a name that is not listed may be one. */
    private SortedMap<String, Boolean> assumed(List<String> named) {
        SortedMap<String, Boolean> isQueue = new TreeMap<>(known);
        named.forEach(name -> isQueue.putIfAbsent(name, true));
        return isQueue;
    }

    /** X16: the ends are read after the offsets, and so they cover all that a group had read or written when it committed. */
    private CompletableFuture<Taken> complete(
            Run run, MirrorLink link, SortedMap<String, TopicImage> topics, SortedMap<String, Sides> groups) {
        requireRunning(link, topics);
        return sourceEnds(run, topics)
                .thenCompose(ends -> awaitEnds(run, link, topics, ends).thenCompose(reached -> {
                    requireRunning(link, topics);
                    List<Plan> plans = groups.values().stream()
                            .map(sides -> offsets.plan(sides.local(), sides.source(), ends, run.loop.nowMillis()))
                            .toList();
                    return commit(run, plans, new Taken(ends, new TreeMap<>(), new TreeMap<>()));
                }));
    }

    /** It includes the partitions that the mirror does not have yet, because they may hold a group's output. */
    private CompletableFuture<SortedMap<NamedPartition, End>> sourceEnds(
            Run run, SortedMap<String, TopicImage> topics) {
        return run.source("list the source's topics", task.source().metadata(topics.keySet()))
                .thenCompose(metadata -> {
                    List<SourcePartition> partitions = new ArrayList<>();
                    topics.forEach((name, mirror) -> partitions.addAll(partitions(mirror, metadata)));
                    return run.await(task.source().listOffsets(partitions, OffsetKind.HIGH_WATERMARK));
                })
                .thenApply(found -> {
                    SortedMap<NamedPartition, End> ends = new TreeMap<>();
                    found.forEach((partition, end) -> {
                        if (!end.isOk()) {
                            throw TaskFailure.of("read the source's end of " + partition.name(), end.failure());
                        }
                        UUID topicId = Objects.requireNonNull(topics.get(partition.topic()))
                                .id();
                        ends.put(
                                new NamedPartition(partition.topic(), partition.partition()),
                                new End(topicId, end.value()));
                    });
                    return ends;
                });
    }

    private static List<SourcePartition> partitions(TopicImage mirror, SourceMetadata metadata) {
        Answer<SourceMetadata.Topic> there = metadata.topics().get(mirror.name());
        if (there != null && !there.isOk()) {
            throw TaskFailure.of("describe the source's topic " + mirror.name(), there.failure());
        }
        if (there == null || Task.isRecreated(mirror.mode().sourceTopicId(), there.value())) {
            throw TaskFailure.blocked("the source no longer has the topic that " + mirror.name() + " was copied from");
        }
        if (there.value().partitions().size() < mirror.partitions().size()) {
            throw TaskFailure.blocked("topic " + mirror.name() + " has "
                    + mirror.partitions().size() + " partitions here, but the source reports only "
                    + there.value().partitions().size());
        }
        return there.value().partitions();
    }

    /** X16: there is no timeout, because it would commit unsafe offsets just when the source fails. */
    private CompletableFuture<Void> awaitEnds(
            Run run, MirrorLink link, SortedMap<String, TopicImage> topics, SortedMap<NamedPartition, End> ends) {
        SortedMap<NamedPartition, End> waiting = new TreeMap<>(ends);
        CompletableFuture<Void> lost = watchEnds(run, topics, waiting);
        var reached = run.until(task.settings().pollMillis(), () -> {
            lost.getNow(null); // This throws if the ends cannot be reached any more.
            requireRunning(link, topics);
            return task.offsets(run, waiting.keySet(), OffsetKind.LAST_STABLE).thenCompose(stable -> {
                stable.forEach((partition, offset) -> {
                    if (offset >= Objects.requireNonNull(ends.get(partition)).offset()) { // X16
                        waiting.remove(partition);
                    }
                });
                if (waiting.isEmpty()) {
                    run.blocker = "";
                    return CompletableFuture.completedFuture(true);
                }
                NamedPartition first = waiting.firstKey();
                long lastStable = Objects.requireNonNull(stable.get(first));
                long end = Objects.requireNonNull(waiting.get(first)).offset();
                String others = waiting.size() > 1 ? " (" + waiting.size() + " partitions are awaited)" : "";
                return run.local(task.port().offsets(List.of(first), OffsetKind.HIGH_WATERMARK))
                        .thenApply(copied -> {
                            run.blocker = blocker(first, lastStable, copied.get(0), end) + others;
                            return false;
                        });
            });
        });
        return reached.whenComplete((done, failure) -> waiting.clear());
    }

    /** Fails if the source no longer reaches an end that is still awaited, as after an unclean election. It stops when nothing is awaited. */
    private CompletableFuture<Void> watchEnds(
            Run run, SortedMap<String, TopicImage> topics, SortedMap<NamedPartition, End> waiting) {
        long pauseMillis = task.settings().syncMillis();
        Supplier<CompletableFuture<Boolean>> look = () -> waiting.isEmpty()
                ? CompletableFuture.completedFuture(true)
                : sourceEnds(run, topics).handle((now, unreadable) -> {
                    waiting.forEach((partition, end) -> {
                        long offset = unreadable == null
                                ? now.getOrDefault(partition, end).offset()
                                : end.offset();
                        if (offset < end.offset()) {
                            throw TaskFailure.blocked("the source's end of " + partition + " has fallen from offset "
                                    + end.offset() + " to " + offset);
                        }
                    });
                    return false;
                });
        return run.sleep(pauseMillis).thenCompose(waited -> run.until(pauseMillis, look));
    }

    private String blocker(NamedPartition partition, long lastStable, long copied, long end) {
        if (task.port()
                .image()
                .topic(partition.topic())
                .flatMap(topic -> topic.partition(partition.partition()))
                .isEmpty()) {
            return "the source's partition " + partition + " has not been added to the mirror";
        }
        if (lastStable == TaskPort.UNKNOWN || copied == TaskPort.UNKNOWN) {
            return "partition " + partition + " has no leader that answers in this cluster";
        }
        return copied >= end
                ? "partition " + partition + " has an open transaction from offset " + lastStable
                        + ", which must end on the source"
                : "partition " + partition + " has been copied up to offset " + copied + " of " + end;
    }

    /** Ends a checkpoint whose topics have been paused, deleted or promoted, or whose groups may have been promoted. */
    void requireRunning(MirrorLink link, SortedMap<String, TopicImage> topics) {
        if (task.link().version() != link.version()) {
            throw TaskFailure.blocked("link " + link.name() + " was changed meanwhile");
        }
        MetadataImage image = task.port().image();
        for (TopicImage topic : topics.values()) {
            TopicMode mode = image.topic(topic.id()).map(TopicImage::mode).orElse(TopicMode.WRITABLE);
            if (!mode.isMirrorOf(link.name())) {
                throw TaskFailure.blocked("topic " + topic.name() + " is no longer a mirror");
            }
            if (mode.pause().isPresent()) {
                throw TaskFailure.blocked("topic " + topic.name() + " is paused: "
                        + mode.pause().get().message());
            }
            // X23: such a log can be as long as the source's and still have other records.
            if (mode.mustMatch()) {
                throw TaskFailure.blocked("topic " + topic.name() + " has not yet been found to match the source's");
            }
        }
    }

    private CompletableFuture<Taken> commit(Run run, List<Plan> plans, Taken taken) {
        List<Plan> queues =
                plans.stream().filter(plan -> plan.source().isQueue()).toList();
        return write(run, queues, task.port()::commitQueues, taken)
                .thenApply(done -> plans.stream()
                        .filter(plan -> !plan.source().isQueue())
                        .map(plan -> afterQueues(plan, taken))
                        .toList())
                .thenCompose(groups -> write(run, groups, task.port()::commitGroups, taken))
                .thenApply(done -> taken);
    }

    /** Q13: the progress of a redrive is a group's offset, which must not arrive without the redriven state. */
    private static Plan afterQueues(Plan plan, Taken queues) {
        String group = plan.source().group();
        String queue = group.endsWith(".redrive") ? group.substring(0, group.lastIndexOf('.')) : group;
        return plan.copy() != null && queues.skipped().containsKey(queue)
                ? new Plan(plan.source(), null, "it waits for queue " + queue, false, false, new TreeMap<>(), Map.of())
                : plan;
    }

    private CompletableFuture<Void> write(
            Run run,
            List<Plan> plans,
            Function<List<OffsetCopy>, CompletableFuture<List<String>>> commit,
            Taken taken) {
        plans.stream().filter(plan -> plan.copy() == null).forEach(plan -> settle(run, plan, "", taken));
        return Run.inParts(
                plans.stream().filter(plan -> plan.copy() != null).toList(),
                COMMITS_AT_ONCE,
                part -> run.local(commit.apply(part.stream()
                                .map(plan -> Objects.requireNonNull(plan.copy()))
                                .toList()))
                        .thenAccept(failures -> IntStream.range(0, part.size())
                                .forEach(i -> settle(run, part.get(i), failures.get(i), taken))));
    }

    private void settle(Run run, Plan plan, String failure, Taken taken) {
        GroupOffsets source = plan.source();
        String name = source.group();
        if (failure.isEmpty()) {
            offsets.done(plan, run.loop.nowMillis());
            if (plan.skipped().isEmpty() && (left.size() < 2 * MirrorLink.MAX_GROUPS || left.containsKey(name))) {
                var marks = left.computeIfAbsent(name, unused -> new TreeMap<>());
                plan.copied()
                        .forEach((partition, offset) -> marks.put(
                                partition,
                                Leftovers.mark(offset, plan.progressHashes().getOrDefault(partition, 0))));
            }
        }
        taken.groups().put(name, source);
        if (source.problem().isEmpty()) {
            known.put(name, source.isQueue());
        }
        String why = failure.isEmpty() ? plan.skipped() : failure;
        skipped.remove(name);
        failed.remove(name);
        if (plan.isUnreadable() || !failure.isEmpty()) {
            failed.add(name);
        }
        if (!why.isEmpty()) {
            String sentence =
                    "the offsets of " + (source.isQueue() ? "queue " : "group ") + name + " are not copied: " + why;
            skipped.put(name, sentence);
            taken.skipped().put(name, sentence);
        }
    }
}
