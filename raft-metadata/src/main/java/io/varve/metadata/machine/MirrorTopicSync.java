// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.CommandBody.AlterConfigs;
import io.varve.metadata.command.CommandBody.CreatePartitions;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.command.MirrorCommand.SourceTopic;
import io.varve.metadata.command.MirrorCommand.SyncMirrorTopics;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.CommandResult.TopicResult;
import io.varve.metadata.image.CommandResult.Topics;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataRecord.TopicModeRecord;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.metadata.topic.MirrorConfigs;
import io.varve.metadata.topic.PartitionCaps;
import io.varve.proto.v1.ErrorReason;
import java.util.ArrayList;
import java.util.Optional;
import java.util.TreeMap;

/** Applies one {@link SyncMirrorTopics} command (X15). */
final class MirrorTopicSync {
    private final Draft draft;
    private final MirrorLink link;
    private final long nowMillis;
    private PartitionCaps caps = new PartitionCaps();
    private long linkPartitions;

    private MirrorTopicSync(Draft draft, MirrorLink link, long nowMillis) {
        this.draft = draft;
        this.link = link;
        this.nowMillis = nowMillis;
        this.linkPartitions = link.partitions(draft.image());
    }

    static CommandResult execute(Draft draft, MirrorLink link, SyncMirrorTopics c) {
        if (link.paused()) {
            return LinkCommands.refused(
                    ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                    "mirror link " + link.name() + " is paused",
                    "run varve mirror resume " + link.name());
        }
        var sync = new MirrorTopicSync(draft, link, c.nowMillis());
        var results = new ArrayList<TopicResult>();
        for (SourceTopic source : c.topics()) {
            String name = source.topic().name();
            Optional<MetadataError> error = sync.apply(source);
            Optional<TopicImage> topic = draft.image().topic(name);
            results.add(
                    error.isPresent()
                            ? TopicResult.failed(name, topic.map(TopicImage::id).orElse(TopicMode.NO_ID), error.get())
                            : TopicResult.of(topic.orElseThrow()));
        }
        return new Topics(results);
    }

    private Optional<MetadataError> apply(SourceTopic source) {
        String name = source.topic().name();
        if (link.promotedTopics().containsKey(name)) {
            return refuse(
                    ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                    "mirror link " + link.name() + " has promoted topic " + name + " and no longer copies it",
                    "to copy it again, use a new link");
        }
        TopicImage topic = draft.image().topic(name).orElse(null);
        if (topic == null) {
            return overLimit(name, source.topic().partitions()).or(() -> create(source));
        }
        if (topic.mode().isMirrorOf(link.name())) {
            return topic.mode().sourceTopicId().equals(source.sourceTopicId())
                    ? follow(topic, source.topic())
                    : refuse( // X14
                            ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_ID,
                            "topic " + name + " was deleted and created again on the source",
                            "promote the mirror with --force, or delete it to start a new copy");
        }
        if (source.adopt() && topic.mode().kind() == TopicMode.Kind.READ_ONLY) {
            return adopt(topic, source)
                    .or(() -> follow(draft.image().topic(name).orElseThrow(), source.topic()));
        }
        return Optional.of(conflict(topic));
    }

    private Optional<MetadataError> create(SourceTopic source) {
        TopicToCreate wanted = source.topic();
        var mirror = new TopicToCreate(
                wanted.name(),
                wanted.topicId(),
                wanted.partitions(),
                wanted.replicationFactor(),
                MirrorConfigs.merge(wanted.configs(), link.spec()),
                wanted.placement(),
                false);
        Optional<MetadataError> error =
                TopicCommands.create(draft, mirror, caps).error();
        if (error.isEmpty()) {
            linkPartitions += mirror.partitions();
            draft.emit(new TopicModeRecord(
                    mirror.topicId(), TopicMode.mirror(link.name(), source.sourceTopicId(), nowMillis)));
        }
        return error;
    }

    /** X23: the partitions' leaders compare the logs. */
    private Optional<MetadataError> adopt(TopicImage topic, SourceTopic source) {
        int partitions = topic.partitions().size();
        if (partitions > source.topic().partitions()) {
            return refuse(
                    ErrorReason.ERROR_REASON_INVALID_PARTITIONS,
                    "topic " + topic.name() + " cannot be adopted: it has " + partitions
                            + " partitions, and the source's has "
                            + source.topic().partitions(),
                    "add partitions on the source, or delete the topic to start a new copy");
        }
        Optional<MetadataError> refusal = overLimit(topic.name(), partitions);
        if (refusal.isEmpty()) {
            linkPartitions += partitions;
            TopicModeCommands.changeKind(draft, topic, topic.mode().adoptedBy(link.name(), source.sourceTopicId()));
            SchemaGuard.returnToFollow(draft, topic.id());
        }
        return refusal;
    }

    private Optional<MetadataError> follow(TopicImage topic, TopicToCreate source) {
        Optional<MetadataError> partitions = addPartitions(topic, source);
        var wanted = MirrorConfigs.merge(topic, source.configs(), link.spec());
        if (wanted.equals(topic.configs())) {
            return partitions;
        }
        var changes = new TreeMap<String, Optional<String>>();
        topic.configs().keySet().forEach(name -> changes.put(name, Optional.empty()));
        wanted.forEach((name, value) -> changes.put(name, Optional.of(value)));
        var configs = ConfigCommands.alter(draft, new AlterConfigs(topic.id(), changes));
        return partitions.or(configs::rejection);
    }

    private Optional<MetadataError> addPartitions(TopicImage topic, TopicToCreate source) {
        if (source.partitions() <= topic.partitions().size()) {
            return Optional.empty(); // The source's answer may be older than an earlier one.
        }
        int added = source.partitions() - topic.partitions().size();
        var command = new CreatePartitions(topic.id(), source.partitions(), source.placement());
        Optional<MetadataError> error = overLimit(topic.name(), added)
                .or(() -> TopicCommands.createPartitions(draft, command).rejection());
        if (error.isEmpty()) {
            linkPartitions += added;
            caps = new PartitionCaps(); // Its counts are out of date.
        }
        return error;
    }

    private Optional<MetadataError> overLimit(String topic, int added) {
        return linkPartitions + added <= MirrorLink.MAX_PARTITIONS
                ? Optional.empty()
                : refuse(
                        ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                        "topic " + topic + " would give mirror link " + link.name() + " " + (linkPartitions + added)
                                + " partitions, and the limit is " + MirrorLink.MAX_PARTITIONS,
                        "copy it with another link");
    }

    private MetadataError conflict(TopicImage topic) {
        String exclude = "exclude it from the link";
        return switch (topic.mode().kind()) {
            case WRITABLE -> exists(topic, "a writable topic", "delete it, or " + exclude);
            case READ_ONLY -> exists(topic, "a read-only topic", "use --adopt, delete it, or " + exclude);
            case MIRROR -> exists(topic, topic.mode().describeMirror(), exclude);
        };
    }

    private static MetadataError exists(TopicImage topic, String kind, String hint) {
        return MetadataError.of(
                ErrorReason.ERROR_REASON_TOPIC_ALREADY_EXISTS,
                "topic " + topic.name() + " already exists in this cluster as " + kind,
                hint);
    }

    private static Optional<MetadataError> refuse(ErrorReason reason, String message, String hint) {
        return Optional.of(MetadataError.of(reason, message, hint));
    }
}
