// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import io.varve.loop.Loop;
import io.varve.metadata.image.MirrorLink;
import io.varve.mirror.api.Findings;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.MirrorFinding;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What a node remembers while it runs a link's task. Another node starts without it. <i>Confined to the loop.</i> */
final class TaskState {
    final Task task;
    final Checkpoints checkpoints;
    final StoredTimes times;
    final GuardedWrites writes;
    final StateCopy cluster;

    /** When {@link Leftovers} next stores the offsets of all groups. */
    long offsetsDueMillis;

    /** The last completed comparison of topics; null if there has been none. */
    @Nullable
    TopicSync synced;

    private final Loop loop;
    private final Job syncJob;
    private final Job checkpointJob;
    private final Job timesJob;
    private final Job leftoversJob;
    private List<MirrorFinding> leftovers = List.of();

    TaskState(Task task, Loop loop) {
        this.task = task;
        this.loop = loop;
        this.checkpoints = new Checkpoints(task);
        this.times = new StoredTimes(task, checkpoints);
        TaskSettings settings = task.settings();
        long second = settings.checkpointMillis();
        this.syncJob = new Job(loop, settings.syncMillis(), Math.min(settings.syncMillis(), 2 * second), this::sync);
        this.checkpointJob = new Job(loop, second, second, run -> checkpoints.takeRegular(run, times.checkpointed()));
        this.timesJob = new Job(loop, second, second, times::update);
        this.leftoversJob = new Job(loop, settings.syncMillis(), settings.syncMillis(), run -> findLeftovers(run));
        this.writes = new GuardedWrites(task);
        this.cluster = new StateCopy(this, loop);
    }

    private CompletableFuture<Void> findLeftovers(Run run) {
        return new Leftovers(this, run, true).find().thenAccept(found -> leftovers = found);
    }

    /** X26: makes the last copy of the cluster state before a planned promotion, with its removals. */
    CompletableFuture<Void> finalCopy(Run run) {
        return cluster.copySchemaFloor(run)
                .thenCompose(done -> task.link().prunes() ? findLeftovers(run) : Run.done())
                .thenCompose(done -> cluster.all(run, KindCopy.Mode.FINAL));
    }

    /** Compares the groups, the ACLs and the cluster state with the source's, and changes nothing. */
    CompletableFuture<MirrorDescription> compare(Run run) {
        var fresh = new StateCopy(this, loop);
        return fresh.all(run, KindCopy.Mode.COMPARE)
                .thenCompose(done -> new Leftovers(this, run, false).find())
                .thenApply(found -> {
                    var description = MirrorDescription.newBuilder().addAllLeftovers(found);
                    fresh.describe(task.link(), description, loop.nowMillis());
                    return description.build();
                });
    }

    CompletableFuture<TopicSync> sync(Run run) {
        return TopicSync.run(task, run, synced).thenApply(done -> synced = done);
    }

    /** @param isPromoting whether a planned promotion compares the topics and takes the checkpoints itself */
    void startJobs(MirrorLink link, boolean isPromoting) {
        timesJob.startIfDue();
        if (!isPromoting) {
            cluster.startIfDue(link);
            syncJob.startIfDue();
            checkpointJob.startIfDue();
            leftoversJob.startIfDue();
        }
    }

    /** Abandons the work in progress. */
    void restartJobs() {
        syncJob.restart();
        checkpointJob.restart();
        timesJob.restart();
        leftoversJob.restart();
        cluster.restart();
    }

    /** Describes the link without the figures that only the partitions' leaders have. */
    MirrorDescription describe(MirrorLink link) {
        long nowMillis = loop.nowMillis();
        TopicSync sync = synced;
        MirrorDescription.Builder description = LinkDescriptions.of(
                        task.port().image(), link, times::isFollowing, times::checkpointMillis, nowMillis)
                .setSynced(sync != null && sync.version() == link.version())
                .setCheckpointBlocker(checkpointJob.blocker())
                .setGroups((int) checkpoints.known.keySet().stream()
                        .filter(group -> !checkpoints.skipped.containsKey(group))
                        .count());
        List<MirrorFinding> skipped = new ArrayList<>(skippedGroups(link));
        cluster.describe(link, description.addAllLeftovers(leftovers), nowMillis);
        if (leftoversJob.failure() != null) {
            description.addLeftovers(Findings.of(
                    "NOT_COMPARED", "state=groups", "this list may be out of date: " + leftoversJob.blocker(), ""));
        }
        if (sync != null) {
            description.addAllNotCopied(sync.unselected.toList());
            skipped.addAll(0, sync.skipped);
            description
                    .getTopicsBuilderList()
                    .forEach(topic ->
                            topic.setSourceWritesAfterPromotion(sync.lateWrites.getOrDefault(topic.getName(), 0L)));
        }
        Stream.of(syncJob, checkpointJob, timesJob)
                .map(Job::failure)
                .filter(failure -> failure != null && !failure.reason.isEmpty())
                .findFirst()
                .ifPresent(failure -> description.addErrors(Findings.of(failure.reason, "", failure.sentence, "")));
        return description.addAllSkipped(Findings.bounded(skipped)).build();
    }

    List<MirrorFinding> skippedGroups(MirrorLink link) {
        return checkpoints.skipped.entrySet().stream()
                .filter(group -> link.copiesGroup(group.getKey()))
                .map(group -> checkpoints.failed.contains(group.getKey())
                        ? Findings.of(
                                "GROUP_FAILED",
                                "group=" + group.getKey(),
                                group.getValue(),
                                "if this lasts, remove the cause, or select other groups with varve mirror alter "
                                        + link.name() + " --groups")
                        : Findings.of(
                                "GROUP_SKIPPED",
                                "group=" + group.getKey(),
                                group.getValue(),
                                "if it has moved to this cluster, run varve mirror promote " + link.name() + " --group "
                                        + group.getKey() + " --force"))
                .toList();
    }
}
