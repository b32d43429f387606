// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.error.BrokerException;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.command.MirrorCommand.SourceTopic;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.metadata.image.TopicMode.Pause;
import io.varve.metadata.image.TopicMode.PauseReason;
import io.varve.metadata.topic.MirrorConfigs;
import io.varve.metadata.topic.TopicNames;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Findings;
import io.varve.mirror.api.Source;
import io.varve.mirror.api.Source.OffsetKind;
import io.varve.mirror.api.SourceConfigs;
import io.varve.mirror.api.SourceFailure;
import io.varve.mirror.api.SourceMetadata.Topic;
import io.varve.mirror.api.SourcePartition;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.MirrorFinding;
import io.varve.proto.v1.Outcome;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** One comparison of the local topics with the source's (X14, X15, X21, X23). <i>Confined to the loop.</i> */
final class TopicSync {
    private static final int TOPICS_AT_ONCE = 100;

    /** The link's topics, configs and partitions that are not copied. */
    final List<MirrorFinding> skipped = new ArrayList<>();

    /** The source's topics that the link does not select. */
    final Findings unselected = Findings.perReason();

    /** Why a mirror topic does not have the source's partitions or configs now, by name. */
    final SortedMap<String, String> behind = new TreeMap<>();

    /** A refused retention or cleanup config, by the topic's name. */
    final SortedMap<String, String> refusedRetention = new TreeMap<>();

    /** The offsets that the source has gained since the promotion, by the topic's name. */
    final SortedMap<String, Long> lateWrites = new TreeMap<>();

    /** The ids of the mirrors whose source topic was missing or had another id. */
    final Set<UUID> suspects = new TreeSet<>();

    private final Task task;
    private final Run run;
    private final MirrorLink link;

    private TopicSync(Task task, Run run) {
        this.task = task;
        this.run = run;
        this.link = task.link();
    }

    /** @param previous the last completed comparison, if there is one */
    static CompletableFuture<TopicSync> run(Task task, Run run, @Nullable TopicSync previous) {
        TopicSync sync = new TopicSync(task, run);
        Set<UUID> suspected = previous == null ? Set.of() : previous.suspects;
        if (previous != null) {
            sync.lateWrites.putAll(previous.lateWrites);
            sync.lateWrites.keySet().retainAll(sync.link.promotedTopics().keySet());
        }
        return sync.list()
                .thenCompose(topics -> sync.pauseLost(topics, suspected)
                        .thenCompose(done -> Run.inParts(sync.wanted(topics), TOPICS_AT_ONCE, sync::follow))
                        .thenCompose(done -> sync.findLateWrites(topics)))
                .thenApply(done -> sync);
    }

    long version() {
        return link.version();
    }

    /** Asks by name for what the listing lacks, because only that tells a deleted topic from a missing permission. */
    private CompletableFuture<SortedMap<String, Answer<Topic>>> list() {
        String doing = "list the source's topics";
        return run.source(doing, task.source().metadata(null)).thenCompose(all -> {
            SortedMap<String, Answer<Topic>> topics = new TreeMap<>(all.topics());
            Set<String> missing = new TreeSet<>(task.mirrors().keySet());
            link.spec().topics().literals().stream().filter(link::copiesTopic).forEach(missing::add);
            missing.removeAll(topics.keySet());
            if (missing.isEmpty()) {
                return CompletableFuture.completedFuture(topics);
            }
            return run.source(doing, task.source().metadata(missing)).thenApply(named -> {
                topics.putAll(named.topics());
                return topics;
            });
        });
    }

    /** X14: one broker's metadata can be old, so a topic is paused only when two comparisons in a row agree. */
    private CompletableFuture<Void> pauseLost(Map<String, Answer<Topic>> topics, Set<UUID> suspected) {
        List<MirrorCommand> pauses = new ArrayList<>();
        for (TopicImage mirror : task.mirrors().values()) {
            Pause pause = loss(mirror, topics.get(mirror.name()));
            if (pause == null || mirror.mode().pause().isPresent()) {
                continue;
            }
            suspects.add(mirror.id());
            behind.put(mirror.name(), pause.message());
            if (suspected.contains(mirror.id())) {
                pauses.add(new MirrorCommand.PauseMirrorTopics(link.name(), List.of(mirror.id()), pause));
            }
        }
        return Run.inParts(
                pauses, 1, one -> run.local(task.port().submit(one.get(0))).thenAccept(result -> {}));
    }

    private static @Nullable Pause loss(TopicImage mirror, @Nullable Answer<Topic> there) {
        if (there != null && there.failedAs(SourceFailure.Reason.UNKNOWN_TOPIC)) {
            return new Pause(PauseReason.SOURCE_DELETED, "the source no longer has topic " + mirror.name());
        }
        return there != null && there.isOk() && Task.isRecreated(mirror.mode().sourceTopicId(), there.value())
                ? new Pause(
                        PauseReason.SOURCE_RECREATED,
                        "the source's topic " + mirror.name()
                                + " was deleted and created again, so it has other records")
                : null;
    }

    /** Returns the source's topics that have a running mirror or can get one, and reports the other selected topics. */
    private List<Topic> wanted(SortedMap<String, Answer<Topic>> topics) {
        MetadataImage image = task.port().image();
        List<Topic> wanted = new ArrayList<>();
        topics.forEach((name, there) -> {
            TopicImage here = image.topic(name).orElse(null);
            if (here != null && here.mode().isMirrorOf(link.name())) {
                if (here.mode().pause().isPresent() || suspects.contains(here.id())) {
                    return;
                }
            } else if (!link.copiesTopic(name)) {
                if (!link.promotedTopics().containsKey(name) && !TopicNames.isReserved(name)) {
                    unselected.add(
                            "TOPIC_NOT_SELECTED",
                            "topic=" + name,
                            "the link does not select the source's topic " + name,
                            "");
                }
                return;
            } else if (here != null && !(link.spec().adopt() && here.mode().kind() == TopicMode.Kind.READ_ONLY)) {
                conflict(here);
                return;
            }
            if (there.isOk()) {
                wanted.add(there.value());
            } else {
                skip(there.failure().reason().name(), name, there.failure().message(), "");
            }
        });
        return wanted;
    }

    private void conflict(TopicImage here) {
        String name = here.name();
        String other = "leave it out with --exclude, or delete it with varve topic delete " + name;
        switch (here.mode().kind()) {
            case WRITABLE -> skip("TOPIC_EXISTS", name, "this cluster has a writable topic of that name", other);
            case READ_ONLY ->
                skip(
                        "TOPIC_EXISTS",
                        name,
                        "this cluster has a read-only topic of that name",
                        "adopt it with --adopt, " + other);
            case MIRROR ->
                skip(
                        "TOPIC_EXISTS",
                        name,
                        "it is a mirror of link " + here.mode().link(),
                        "leave it out with --exclude");
        }
    }

    private void skip(String reason, String topic, String why, String nextStep) {
        boolean isMirror = task.port()
                .image()
                .topic(topic)
                .filter(here -> here.mode().isMirrorOf(link.name()))
                .isPresent();
        String message = "topic " + topic
                + (isMirror ? " does not follow the source's partitions and configs: " : " is not copied: ") + why;
        skipped.add(Findings.of(reason, "topic=" + topic, message, nextStep));
        if (isMirror) {
            behind.put(topic, message);
        }
    }

    private CompletableFuture<Void> follow(List<Topic> topics) {
        List<String> names = topics.stream().map(Topic::name).toList();
        return withOpenTransactions(names)
                .thenCompose(open -> run.await(task.source().configs(Source.ConfigKind.TOPIC, names))
                        .thenCompose(configs -> follow(topics, open, configs)));
    }

    private CompletableFuture<Void> follow(
            List<Topic> topics, Set<String> open, Map<String, Answer<SourceConfigs>> configs) {
        // The controller refuses a whole command for lack of memory, which must not hold up existing mirrors.
        List<SourceTopic> existing = new ArrayList<>();
        List<SourceTopic> created = new ArrayList<>();
        for (Topic topic : topics) {
            String name = topic.name();
            Answer<SourceConfigs> found = Objects.requireNonNull(configs.get(name));
            if (open.contains(name)) {
                String why = "it cannot be adopted while a partition has an open transaction or no leader";
                skip("OPEN_TRANSACTION", name, why, "wait for varve mirror demote to complete");
            } else if (found.isOk()) {
                change(topic, found.value())
                        .ifPresent((task.port().image().topic(name).isPresent() ? existing : created)::add);
            } else {
                skip(found.failure().reason().name(), name, found.failure().message(), "");
            }
        }
        return submit(existing).thenCompose(done -> submit(created));
    }

    /** X23: on a mirror, no marker could end a transaction that this cluster's producers have left open. */
    private CompletableFuture<Set<String>> withOpenTransactions(List<String> names) {
        MetadataImage image = task.port().image();
        List<NamedPartition> partitions = LinkDescriptions.partitions(names.stream()
                .flatMap(name -> image.topic(name).stream())
                .filter(topic -> !topic.mode().isMirror())
                .toList());
        if (partitions.isEmpty()) {
            return CompletableFuture.completedFuture(Set.of());
        }
        return task.offsets(run, partitions, OffsetKind.LAST_STABLE)
                .thenCompose(stable -> task.offsets(run, partitions, OffsetKind.HIGH_WATERMARK)
                        .thenApply(ends -> {
                            stable.entrySet()
                                    .removeIf(one -> one.getValue() != TaskPort.UNKNOWN
                                            && one.getValue().equals(ends.get(one.getKey())));
                            return stable.keySet().stream()
                                    .map(NamedPartition::topic)
                                    .collect(Collectors.toSet());
                        }));
    }

    private Optional<SourceTopic> change(Topic there, SourceConfigs configs) {
        String name = there.name();
        MetadataImage image = task.port().image();
        TopicImage here = image.topic(name).orElse(null);
        var copied = CopiedConfigs.of(
                configs,
                link.spec().configs(),
                image.featureLevel(),
                CopiedConfigs.batchCap(here, task.settings().maxBatchBytes()));
        skipped.addAll(copied.findings(name));
        copied.refusedRetention().ifPresent(why -> refusedRetention.put(name, why));
        UUID sourceId = there.id() == null ? TopicMode.NO_ID : there.id();
        int partitions = there.partitions().size();
        if (here != null && here.mode().isMirrorOf(link.name())) {
            if (here.partitions().size() >= partitions
                    && here.configs().equals(MirrorConfigs.merge(here, copied.values(), link.spec()))) {
                return Optional.empty();
            }
            sourceId = here.mode().sourceTopicId();
            partitions = Math.max(partitions, here.partitions().size());
        } else if (here != null && here.partitions().size() > partitions) {
            skip(
                    "TOPIC_EXISTS",
                    name,
                    "it has " + here.partitions().size() + " partitions here, but only " + partitions
                            + " on the source",
                    "");
            return Optional.empty();
        }
        boolean adopt = link.spec().adopt() && here != null;
        return Optional.of(new SourceTopic(task.port().newTopic(name, partitions, copied.values()), sourceId, adopt));
    }

    private CompletableFuture<Void> submit(List<SourceTopic> changes) {
        if (changes.isEmpty()) {
            return Run.done();
        }
        // X15: the version keeps a deposed task from undoing an operator's command.
        var command = new MirrorCommand.SyncMirrorTopics(link.name(), link.version(), changes, run.loop.nowMillis());
        return run.await(task.port().submit(command)).handle((result, failure) -> {
            if (result instanceof CommandResult.Topics results) {
                results.topics().forEach(one -> one.error().ifPresent(error -> skip(one.name(), error)));
                return null;
            }
            var error = failure == null
                    ? BrokerException.errorOf(result.rejection().orElseThrow(), Outcome.OUTCOME_NOT_APPLIED)
                    : BrokerException.errorOf(failure);
            if (error.getReason() != ErrorReason.ERROR_REASON_POLICY_VIOLATION) {
                throw new TaskFailure(TaskFailure.LOCAL, error.getMessage());
            }
            changes.forEach(one -> skip("POLICY_VIOLATION", one.topic().name(), error.getMessage(), error.getHint()));
            return null;
        });
    }

    private void skip(String topic, MetadataError error) {
        skip(error.reason().name().substring("ERROR_REASON_".length()), topic, error.message(), error.hint());
    }

    /** X21: Varve cannot fence the source's producers, but it can tell that they have continued. */
    private CompletableFuture<Void> findLateWrites(Map<String, Answer<Topic>> topics) {
        Map<SourcePartition, Long> finalEnds = new LinkedHashMap<>();
        link.promotedTopics().forEach((name, promotion) -> {
            Answer<Topic> there = topics.get(name);
            List<Long> ends = promotion.endOffsets();
            if (there != null
                    && there.isOk()
                    && !ends.isEmpty()
                    && !Task.isRecreated(promotion.sourceTopicId(), there.value())) {
                there.value()
                        .partitions()
                        .forEach(one ->
                                finalEnds.put(one, one.partition() < ends.size() ? ends.get(one.partition()) : 0));
            }
        });
        return run.await(task.source().listOffsets(finalEnds.keySet(), OffsetKind.HIGH_WATERMARK))
                .thenAccept(ends -> {
                    SortedMap<String, Long> gained = new TreeMap<>();
                    finalEnds.forEach((partition, end) -> {
                        Answer<Long> now = ends.get(partition);
                        if (now != null && now.isOk() && now.value() > end) {
                            gained.merge(partition.topic(), now.value() - end, Long::sum);
                        }
                    });
                    // A partition that did not answer this time must not end the alert.
                    gained.forEach((topic, offsets) -> lateWrites.merge(topic, offsets, Math::max));
                });
    }
}
