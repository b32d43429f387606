// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.command.MirrorCommand.TopicProgress;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Learns which topics have caught up, and stores the times of X13 and X16 in the metadata. <i>Confined to the loop.</i> */
final class StoredTimes {
    private static final int TOPICS_AT_ONCE = 2_000;

    private final Task task;
    private final Checkpoints checkpoints;

    /** When this task first saw that a topic had caught up, by the local topic's id. */
    private final SortedMap<UUID, Long> followedSinceMillis = new TreeMap<>();

    private long dueMillis = Long.MIN_VALUE;

    StoredTimes(Task task, Checkpoints checkpoints) {
        this.task = task;
        this.checkpoints = checkpoints;
    }

    /** Returns whether the topic's first copy is complete. */
    boolean isFollowing(TopicImage topic) {
        return !topic.mode().mustMatch()
                && (checkpointMillis(topic) > 0 || followedSinceMillis.containsKey(topic.id()));
    }

    /** X16: returns the topics of the next regular checkpoint, by name. */
    SortedMap<String, TopicImage> checkpointed() {
        SortedMap<String, TopicImage> topics = task.mirrors();
        topics.values().removeIf(topic -> topic.mode().pause().isPresent() || !isFollowing(topic));
        return topics;
    }

    /** Returns the time of the topic's last checkpoint, or 0. */
    long checkpointMillis(TopicImage topic) {
        return Math.max(topic.mode().checkpointMillis(), checkpoints.takenMillis.getOrDefault(topic.id(), 0L));
    }

    /** Returns since when the most overdue topic has waited for a checkpoint, which may be its first. */
    OptionalLong waitingSinceMillis() {
        return checkpointed().values().stream()
                .mapToLong(topic -> checkpointMillis(topic) > 0
                        ? checkpointMillis(topic)
                        : followedSinceMillis.getOrDefault(topic.id(), 0L))
                .min();
    }

    /** Asks the leaders only when the times are due, or while a topic waits for its first. */
    CompletableFuture<Void> update(Run run) {
        // The version is read first: a resume that follows it may demand a match that these times do not prove.
        MirrorLink link = task.link();
        Collection<TopicImage> mirrors = task.mirrors().values();
        followedSinceMillis
                .keySet()
                .retainAll(mirrors.stream().map(TopicImage::id).collect(Collectors.toSet()));
        long nowMillis = run.loop.nowMillis();
        boolean isDue = nowMillis >= dueMillis;
        List<TopicImage> topics = mirrors.stream()
                .filter(topic -> topic.mode().pause().isEmpty())
                .filter(topic ->
                        isDue || awaitsCatchUp(topic.mode()) || topic.mode().checkpointMillis() == 0)
                .toList();
        if (topics.isEmpty()) {
            return Run.done();
        }
        return run.local(task.port().caughtUpMillis())
                .thenCompose(caughtUp -> Run.inParts(
                        changes(topics, caughtUp, isDue, nowMillis),
                        TOPICS_AT_ONCE,
                        part -> run.local(task.port()
                                        .submit(new MirrorCommand.StoreMirrorProgress(
                                                link.name(), link.version(), part)))
                                .thenAccept(result -> {})))
                .thenRun(() -> dueMillis = isDue ? nowMillis + task.settings().storeMillis() : dueMillis);
    }

    private static boolean awaitsCatchUp(TopicMode mode) {
        return mode.mustMatch() || mode.acceptLoss();
    }

    private List<TopicProgress> changes(
            List<TopicImage> topics, Map<UUID, Long> caughtUp, boolean isDue, long nowMillis) {
        List<TopicProgress> changes = new ArrayList<>();
        for (TopicImage topic : topics) {
            TopicMode mode = topic.mode();
            long caughtUpMillis = caughtUp.getOrDefault(topic.id(), 0L);
            long checkpointMillis = checkpointMillis(topic);
            if (caughtUpMillis > 0) {
                followedSinceMillis.putIfAbsent(topic.id(), nowMillis);
            }
            boolean isNewer = caughtUpMillis > mode.caughtUpMillis() || checkpointMillis > mode.checkpointMillis();
            if ((isDue && isNewer)
                    || (caughtUpMillis > 0 && awaitsCatchUp(mode))
                    || (checkpointMillis > 0 && mode.checkpointMillis() == 0)) {
                changes.add(new TopicProgress(topic.id(), caughtUpMillis, checkpointMillis));
            }
        }
        return changes;
    }
}
