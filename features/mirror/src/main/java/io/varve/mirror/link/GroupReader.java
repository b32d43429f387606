// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.topic.TopicConfigKey;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.GroupOffset;
import io.varve.mirror.api.Source;
import io.varve.mirror.api.SourceConfigs;
import io.varve.mirror.api.SourceFailure;
import io.varve.mirror.api.SourceGroup;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Reads the offsets of a link's groups for one checkpoint: each group first in this cluster, and then on the source (X16). <i>Confined to the loop.</i> */
final class GroupReader {
    /** The most offsets of one checkpoint, on both sides together. They take about 30 MiB of heap on the task's node. */
    static final int MAX_OFFSETS = 200_000;

    private static final int GROUPS_AT_ONCE = 200;

    /** One group on both sides, with only its offsets in the link's mirror topics. */
    record Sides(GroupOffsets local, GroupOffsets source) {}

    private final Task task;
    private final Run run;
    private final Set<String> topics;
    private final boolean requireStable;
    private final SortedMap<String, Sides> found = new TreeMap<>();
    private int offsets;
    private long sourceBytesLeft = GroupOffsets.PROGRESS_BYTES_MAX;
    private long localBytesLeft = GroupOffsets.PROGRESS_BYTES_MAX * 5 / 4;

    GroupReader(Task task, Run run, Set<String> topics, boolean requireStable) {
        this.task = task;
        this.run = run;
        this.topics = topics;
        this.requireStable = requireStable;
    }

    /**
     * Returns, by name, the groups that have something to copy or cannot be read.
     *
     * @param assumed whether a group is a queue, for groups to read even if the source does not list them
     */
    CompletableFuture<SortedMap<String, Sides>> read(Predicate<String> selected, SortedMap<String, Boolean> assumed) {
        String doing = "list the source's groups";
        return run.source(doing, task.source().groups())
                .thenCompose(listed -> run.await(task.source().configuredGroups())
                        .thenCompose(configured -> {
                            // Listing configs needs a permission on the cluster, which only native queues require.
                            if (!configured.isOk() && !configured.failedAs(SourceFailure.Reason.NOT_AUTHORIZED)) {
                                throw TaskFailure.of(doing, configured.failure());
                            }
                            var isQueue = SourceGroup.areQueues(listed, configured.orElse(List.of()), assumed);
                            isQueue.keySet().removeIf(selected.negate());
                            if (isQueue.size() > MirrorLink.MAX_GROUPS) {
                                throw tooMany(isQueue.size() + " groups", MirrorLink.MAX_GROUPS);
                            }
                            Map<Boolean, List<String>> names =
                                    isQueue.keySet().stream().collect(Collectors.partitioningBy(isQueue::get));
                            return Run.inParts(names.getOrDefault(false, List.of()), GROUPS_AT_ONCE, this::readGroups)
                                    .thenCompose(done -> Run.inParts(
                                            names.getOrDefault(true, List.of()), GROUPS_AT_ONCE, this::readQueues));
                        }))
                .thenApply(done -> found);
    }

    private TaskFailure tooMany(String what, int limit) {
        return TaskFailure.blocked("link " + task.name() + " selects " + what + ", but the limit is " + limit
                + "; select fewer groups with varve mirror alter --groups");
    }

    private CompletableFuture<Void> readGroups(List<String> names) {
        return run.local(task.port().readGroups(names))
                .thenCompose(local -> committedOffsets(names).thenAccept(there -> {
                    for (GroupOffsets here : local) {
                        Answer<List<GroupOffset>> answer = Objects.requireNonNull(there.get(here.group()));
                        add(
                                here,
                                answer.isOk()
                                        ? GroupOffsets.ofConsumers(here.group(), false, byPartition(answer.value()))
                                        : GroupOffsets.unreadable(
                                                here.group(),
                                                false,
                                                answer.failure().message()));
                    }
                }));
    }

    /** A stable read fails for a whole group, which must not block the promotion of topics that the group does not read. */
    private CompletableFuture<Map<String, Answer<List<GroupOffset>>>> committedOffsets(List<String> names) {
        return run.await(task.source().committedOffsets(names, requireStable)).thenCompose(first -> {
            List<String> unstable = names.stream()
                    .filter(name ->
                            Objects.requireNonNull(first.get(name)).failedAs(SourceFailure.Reason.UNSTABLE_OFFSETS))
                    .toList();
            if (unstable.isEmpty()) {
                return CompletableFuture.completedFuture(first);
            }
            return run.await(task.source().committedOffsets(unstable, false)).thenApply(second -> {
                Map<String, Answer<List<GroupOffset>>> all = new TreeMap<>(first);
                second.forEach((name, answer) -> {
                    if (answer.isOk()
                            && !answer.value().isEmpty()
                            && answer.value().stream().noneMatch(one -> topics.contains(one.topic()))) {
                        all.put(name, answer);
                    }
                });
                return all;
            });
        });
    }

    private CompletableFuture<Void> readQueues(List<String> names) {
        return run.local(task.port().readQueues(names))
                .thenCompose(local -> run.await(task.source().shareStartOffsets(names))
                        .thenCompose(starts -> run.await(task.source().configs(Source.ConfigKind.GROUP, names))
                                .thenAccept(configs -> local.forEach(here -> add(
                                        here,
                                        queue(
                                                here.group(),
                                                Objects.requireNonNull(starts.get(here.group())),
                                                Objects.requireNonNull(configs.get(here.group()))))))));
    }

    /** X18 */
    private GroupOffsets queue(String name, Answer<List<GroupOffset>> starts, Answer<SourceConfigs> configs) {
        var nothing = new GroupOffsets(name, true, false, new TreeMap<>(), new TreeMap<>(), "");
        if (!starts.isOk()) {
            // A source without share groups has no queue of this name.
            return starts.failedAs(SourceFailure.Reason.UNSUPPORTED)
                    ? nothing
                    : GroupOffsets.unreadable(name, true, starts.failure().message());
        }
        if (!configs.isOk()) {
            return starts.value().isEmpty()
                    ? nothing
                    : GroupOffsets.unreadable(name, true, configs.failure().message());
        }
        SortedMap<String, String> values = new TreeMap<>();
        boolean isConfigured = false;
        for (TopicConfigKey key : GroupConfigCatalog.all().values()) {
            String text = configs.value().values().get(key.name());
            boolean isChosen = configs.value().overridden().contains(key.name());
            isConfigured |= isChosen;
            // A chosen value that Varve refuses is kept, so that the write fails and names it.
            // The defaults that lose or repeat records are not copied.
            if (!isChosen && text != null && GroupConfig.KAFKA_DEFAULTS.containsKey(key.name())) {
                values.put(
                        key.name(),
                        GroupConfig.DEFAULT.withDefaultsOf(task.port().image()).value(key.name()));
            } else if (text != null && (isChosen || key.problem(key.plain(text)).isEmpty())) {
                values.put(key.name(), GroupConfigCatalog.plain(key.name(), text));
            }
        }
        return isConfigured || !starts.value().isEmpty()
                ? new GroupOffsets(name, true, false, byPartition(starts.value()), values, "")
                : nothing;
    }

    private SortedMap<NamedPartition, GroupOffsets.Offset> byPartition(List<GroupOffset> offsets) {
        SortedMap<NamedPartition, GroupOffsets.Offset> sorted = new TreeMap<>();
        offsets.forEach(one -> sorted.put(
                new NamedPartition(one.topic(), one.partition()),
                new GroupOffsets.Offset(one.offset(), one.metadata(), false, one.progress())));
        return sorted;
    }

    private void add(GroupOffsets here, GroupOffsets there) {
        GroupOffsets source =
                there.only(partition -> topics.contains(partition.topic())).within(sourceBytesLeft);
        if (source.isEmpty() && source.problem().isEmpty()) {
            return;
        }
        SortedMap<NamedPartition, GroupOffsets.Offset> needed = new TreeMap<>(here.offsets());
        needed.keySet().retainAll(source.offsets().keySet());
        offsets += needed.size() + source.offsets().size();
        if (offsets > MAX_OFFSETS) {
            throw tooMany("more committed offsets than fit into a checkpoint", MAX_OFFSETS / 2);
        }
        var local = new GroupOffsets(
                        here.group(), here.isQueue(), here.hasMembers(), needed, here.configs(), here.problem())
                .within(localBytesLeft);
        sourceBytesLeft -= source.progressBytes();
        localBytesLeft -= local.progressBytes();
        found.put(here.group(), new Sides(local, source));
    }
}
