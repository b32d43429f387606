// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import com.google.common.collect.Maps;
import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.TopicImage;
import io.varve.mirror.acl.AclDifference;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Findings;
import io.varve.mirror.api.Provenance;
import io.varve.mirror.api.Source;
import io.varve.mirror.api.SourceFailure.Reason;
import io.varve.proto.v1.MirrorFinding;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One search for the topics, groups, queues and ACLs that the source lacks, which removes groups and queues if the link prunes (X27). <i>Confined to the loop.</i> */
final class Leftovers {
    private static final String GROUPS = "groups";
    private static final String OFFSETS = "group-offsets";
    private static final int AT_ONCE = 200;

    private final Findings found = Findings.perReason();
    private final TaskState state;
    private final Task task;
    private final Run run;
    private final MirrorLink link;
    private final boolean mayWrite;
    private final Set<String> mirrors;

    /** The hashes of the copied groups that the source lacks, with the offsets that the link left in them. */
    private final Set<Long> untouched = new TreeSet<>();

    Leftovers(TaskState state, Run run, boolean mayWrite) {
        this.state = state;
        this.task = state.task;
        this.run = run;
        this.link = task.link();
        this.mayWrite = mayWrite;
        this.mirrors = task.mirrors().keySet();
    }

    CompletableFuture<List<MirrorFinding>> find() {
        if (mirrors.isEmpty() && !link.promotedTopics().isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        return acls().thenCompose(done -> localTopics())
                .thenCompose(done -> run.local(task.port().listGroups()))
                .thenCompose(this::groups)
                .thenApply(done -> found.toList());
    }

    /** A mirror pauses when its source topic is deleted (X14), so this looks at the other topics that should have one. */
    private CompletableFuture<Void> localTopics() {
        List<String> names = task.port().image().topics().all().stream()
                .filter(topic -> !topic.internal() && !topic.mode().isMirror() && link.copiesTopic(topic.name()))
                .filter(topic -> link.spec().cluster() || !topic.mode().isWritable())
                .map(TopicImage::name)
                .toList();
        return Run.inParts(
                names,
                AT_ONCE,
                part -> run.source("list the source's topics", task.source().metadata(part))
                        .thenAccept(metadata -> metadata.topics().forEach((name, topic) -> {
                            if (topic.failedAs(Reason.UNKNOWN_TOPIC)) {
                                found.add(Provenance.onlyHere("topic=" + name, "topic " + name));
                            }
                        })));
    }

    private CompletableFuture<Void> acls() {
        MetadataImage image = task.port().image();
        if (link.followsCluster() || image.security().rules().isEmpty()) {
            return Run.done();
        }
        return run.await(task.source().acls()).thenAccept(acls -> {
            if (acls.isOk()) {
                AclDifference.report(image, link, acls.value(), found);
            } else if (acls.failedAs(Reason.UNREACHABLE) || acls.failedAs(Reason.DISCONNECTED)) {
                // The last findings remain, for the report of a forced promotion.
                throw TaskFailure.of("read the source's ACLs", acls.failure());
            } else if (!link.copied().of(AclDifference.KIND).isEmpty()) {
                found.add(
                        "NOT_COMPARED",
                        "",
                        "revoked ACLs cannot be found: " + acls.failure().message(),
                        "");
            }
        });
    }

    private CompletableFuture<Void> groups(SortedMap<String, Boolean> isQueue) {
        isQueue.keySet().removeIf(name -> !link.copiesGroup(name));
        state.checkpoints
                .left
                .keySet()
                .removeIf(name -> !isQueue.containsKey(name) && !state.checkpoints.known.containsKey(name));
        if (isQueue.isEmpty()) {
            return remember(Set.of());
        }
        return run.source("list the source's groups", task.source().groups())
                .thenCompose(listed -> {
                    Set<String> unlisted = new TreeSet<>(isQueue.keySet());
                    listed.forEach(group -> unlisted.remove(group.name()));
                    var names = unlisted.stream()
                            .limit(MirrorLink.MAX_GROUPS)
                            .collect(Collectors.partitioningBy(isQueue::get));
                    return Run.inParts(names.getOrDefault(false, List.of()), AT_ONCE, part -> examine(part, false))
                            .thenCompose(done -> Run.inParts(
                                    names.getOrDefault(true, List.of()), AT_ONCE, part -> examine(part, true)));
                })
                .thenCompose(done -> remember(isQueue.keySet()));
    }

    private CompletableFuture<List<GroupOffsets>> readHere(List<String> names, boolean areQueues) {
        return run.local(areQueues ? task.port().readQueues(names) : task.port().readGroups(names));
    }

    /** X27: a listing omits what is loading or forbidden, and a group's offsets omit forbidden topics, so both are asked for by name. */
    private CompletableFuture<Void> examine(List<String> names, boolean areQueues) {
        Source source = task.source();
        return readHere(names, areQueues).thenCompose(all -> {
            SortedMap<String, GroupOffsets> gone = new TreeMap<>();
            all.stream()
                    .filter(group -> group.problem().isEmpty())
                    .filter(group -> link.spec().cluster()
                            || isCopied(group.group())
                            || topics(group).findAny().isPresent())
                    .forEach(group -> gone.put(group.group(), group));
            List<String> asked = List.copyOf(gone.keySet());
            return keep(
                            gone,
                            areQueues ? source.shareStartOffsets(asked) : source.committedOffsets(asked, true),
                            List::isEmpty)
                    .thenCompose(done -> keep(
                            gone,
                            source.configs(Source.ConfigKind.GROUP, areQueues ? List.copyOf(gone.keySet()) : List.of()),
                            configs -> configs.overridden().isEmpty()))
                    .thenCompose(done -> run.source(
                            "list the source's topics",
                            source.metadata(
                                    gone.values().stream().flatMap(this::topics).toList())))
                    .thenCompose(metadata -> {
                        gone.values()
                                .removeIf(group -> topics(group)
                                        .map(metadata.topics()::get)
                                        .anyMatch(topic -> !topic.isOk() && !topic.failedAs(Reason.UNKNOWN_TOPIC)));
                        return Run.inParts(List.copyOf(gone.values()), 1, one -> settle(one.get(0)));
                    });
        });
    }

    private Stream<String> topics(GroupOffsets group) {
        return group.offsets().keySet().stream()
                .map(NamedPartition::topic)
                .distinct()
                .filter(mirrors::contains);
    }

    private <T> CompletableFuture<Void> keep(
            Map<String, GroupOffsets> gone, CompletableFuture<Map<String, Answer<T>>> call, Predicate<T> isAbsent) {
        return run.await(call)
                .thenAccept(answers -> answers.forEach((name, answer) -> {
                    if (!answer.isOk() || !isAbsent.test(answer.value())) {
                        gone.remove(name);
                    }
                }));
    }

    private CompletableFuture<Void> settle(GroupOffsets group) {
        String name = group.group();
        String type = group.isQueue() ? "queue" : "group";
        if (!isCopied(name)) {
            found.add(Provenance.onlyHere("group=" + name, type + " " + name));
            return Run.done();
        }
        CompletableFuture<String> nextStep;
        if (!isUntouched(group)) {
            nextStep = CompletableFuture.completedFuture(
                    "it may have been used in this cluster; if not, delete it with varve " + type + " delete");
        } else if (mayWrite && link.prunes()) {
            nextStep = state.writes
                    .confirm(run, link)
                    .thenCompose(confirmed -> readHere(List.of(name), group.isQueue()))
                    .thenCompose(now -> now.get(0).equals(group)
                            ? state.writes.write(run, link, () -> task.port().deleteGroup(name, group.isQueue()))
                            : CompletableFuture.completedFuture("it is in use in this cluster"));
        } else {
            nextStep = CompletableFuture.completedFuture("delete it with varve " + type + " delete"
                    + (link.prunes() ? "" : ", or run varve mirror alter " + link.name() + " --prune"));
        }
        return nextStep.thenAccept(kept -> {
            if (!kept.isEmpty()) {
                found.add(Provenance.removed("group=" + name, type + " " + name, kept));
            }
        });
    }

    private boolean isCopied(String group) {
        return state.checkpoints.left.containsKey(group)
                || link.copied().of(GROUPS).contains(Provenance.hash(group));
    }

    /** Returns whether the group has no members, and only the offsets that this task or an earlier one left in it. */
    private boolean isUntouched(GroupOffsets group) {
        var left = state.checkpoints.left.get(group.group());
        long hash = hash(group.group(), Maps.transformValues(group.offsets(), Leftovers::mark));
        boolean isSame = link.copied().of(OFFSETS).contains(hash)
                || (left != null
                        && group.offsets().entrySet().stream()
                                .allMatch(one -> (one.getValue().isLogStart()
                                                && one.getValue().progress().isEmpty()
                                                && mirrors.contains(one.getKey().topic()))
                                        || Objects.equals(left.get(one.getKey()), mark(one.getValue()))));
        if (isSame) {
            untouched.add(hash);
        }
        return isSame && !group.hasMembers();
    }

    /** Combines an offset with what a queue has done above it. */
    static long mark(long offset, int progressHash) {
        return offset ^ ((long) progressHash << 32);
    }

    private static long mark(GroupOffsets.Offset one) {
        return mark(one.offset(), one.progress().isEmpty() ? 0 : one.progress().hashCode());
    }

    private static long hash(String group, SortedMap<NamedPartition, Long> offsets) {
        return Provenance.hash(group + " " + offsets);
    }

    /** Offsets move all the time, so those of the source's present groups are stored only as often as the times of X16. */
    private CompletableFuture<Void> remember(Set<String> groups) {
        if (!mayWrite) {
            return Run.done();
        }
        Set<Long> names = groups.stream()
                .filter(this::isCopied)
                .map(Provenance::hash)
                .collect(Collectors.toCollection(TreeSet::new));
        if (run.loop.nowMillis() >= state.offsetsDueMillis && !state.checkpoints.left.isEmpty()) {
            state.offsetsDueMillis = run.loop.nowMillis() + task.settings().storeMillis();
            Maps.filterKeys(state.checkpoints.left, groups::contains)
                    .forEach((group, offsets) -> untouched.add(hash(group, offsets)));
        } else {
            untouched.addAll(link.copied().of(OFFSETS));
        }
        return state.writes
                .remember(run, link, GROUPS, names)
                .thenCompose(done -> state.writes.remember(run, link, OFFSETS, untouched));
    }
}
