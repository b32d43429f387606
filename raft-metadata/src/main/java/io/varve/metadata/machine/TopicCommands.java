// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.CommandBody.CreatePartitions;
import io.varve.metadata.command.CommandBody.CreateTopics;
import io.varve.metadata.command.CommandBody.DeleteTopics;
import io.varve.metadata.command.CommandBody.MarkQueueTopics;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.CommandResult.Rejected;
import io.varve.metadata.image.CommandResult.TopicResult;
import io.varve.metadata.image.CommandResult.Topics;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.QueueTopicRecord;
import io.varve.metadata.image.MetadataRecord.TopicRecord;
import io.varve.metadata.image.MetadataRecord.TopicRemovedRecord;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.KafkaConfigs;
import io.varve.metadata.topic.PartitionCaps;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.metadata.topic.TopicLimits;
import io.varve.metadata.topic.TopicNames;
import io.varve.proto.v1.ErrorReason;
import io.varve.storage.Durability;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Commands that create and delete topics and partitions. */
final class TopicCommands {

    private TopicCommands() {}

    /** Creates each topic separately, so some may be refused while others are created. */
    static CommandResult create(Draft draft, CreateTopics c) {
        var results = new ArrayList<TopicResult>();
        var caps = new PartitionCaps();
        for (var topic : c.topics()) {
            results.add(SchemaGuard.validationRefusal(draft.image(), topic.name(), topic.configs())
                    .filter(refusal ->
                            draft.image().topic(topic.name()).isEmpty()) // Clients rely on TOPIC_ALREADY_EXISTS.
                    .map(refusal -> TopicResult.failed(topic.name(), topic.topicId(), refusal))
                    .orElseGet(() -> create(draft, topic, caps)));
        }
        return new Topics(results);
    }

    static TopicResult create(Draft draft, TopicToCreate t) {
        return create(draft, t, new PartitionCaps());
    }

    static TopicResult create(Draft draft, TopicToCreate t, PartitionCaps caps) {
        var sameId = draft.image().topic(t.topicId());
        if (sameId.isPresent() && sameId.get().name().equals(t.name())) {
            // The command is a retry.
            return TopicResult.of(sameId.get());
        }
        int replicationFactor = replicationFactor(draft.image(), t);
        var configs = TieringCommands.withBackup(draft.image(), t.internal(), t.configs());
        var wanted = TopicImage.of(t.topicId(), t.name(), configs, durability(t));
        var refusal = refusal(draft.image(), t, replicationFactor)
                .or(() -> TieringCommands.creationRefusal(draft, wanted))
                .or(() -> SchemaGuard.registryRefusal(draft.image(), wanted, t.partitions()))
                .or(() -> caps.refusal(draft.image(), t.name(), t.partitions()));
        if (refusal.isPresent()) {
            return TopicResult.failed(t.name(), t.topicId(), refusal.get());
        }
        var assignments = NewPartitions.assignments(draft.image(), t.placement(), 0, t.partitions(), replicationFactor);
        if (assignments.refusal().isPresent()) {
            return TopicResult.failed(
                    t.name(), t.topicId(), assignments.refusal().get().about(t.name()));
        }
        draft.emit(new TopicRecord(t.topicId(), t.name(), configs, durability(t)));
        var topic = draft.image().topic(t.topicId()).orElseThrow();
        NewPartitions.emit(draft, topic, minIsr(t, replicationFactor), 0, assignments.replicas());
        if (topic.isTiered()) {
            TieringCommands.keepStoreId(draft);
        }
        caps.created(t.name(), t.partitions());
        return TopicResult.of(draft.image().topic(t.topicId()).orElseThrow());
    }

    private static Durability durability(TopicToCreate t) {
        return Optional.ofNullable(t.configs().get(TopicConfigCatalog.DURABILITY))
                .flatMap(Durability::ofWord)
                .orElse(Durability.FLUSHED);
    }

    private static int replicationFactor(MetadataImage image, TopicToCreate t) {
        if (t.replicationFactor() != 0) {
            return t.replicationFactor();
        }
        var given = t.placement().assignments();
        return given.isEmpty()
                ? TopicLimits.defaultReplicationFactor(image.brokers().size())
                : given.get(0).size();
    }

    private static int minIsr(TopicToCreate t, int replicationFactor) {
        var set = t.configs().get(TopicConfigCatalog.MIN_INSYNC_REPLICAS);
        return set == null ? TopicConfigCatalog.defaultMinIsr(replicationFactor) : Integer.parseInt(set);
    }

    private static Optional<MetadataError> refusal(MetadataImage image, TopicToCreate t, int replicationFactor) {
        var badName = t.internal()
                ? TopicNames.problem(t.name(), true)
                : TopicNames.problemAt(image.featureLevel(), t.name());
        if (badName.isPresent()) {
            return refuse(
                    ErrorReason.ERROR_REASON_INVALID_TOPIC_EXCEPTION,
                    badName.get(),
                    "1 to " + TopicNames.MAX_LENGTH + " of the characters A-Z a-z 0-9 . _ -");
        }
        if (image.topic(t.name()).isPresent() || image.topic(t.topicId()).isPresent()) {
            return refuse(
                    ErrorReason.ERROR_REASON_TOPIC_ALREADY_EXISTS,
                    "topic " + t.name() + " already exists",
                    "choose another name, or delete it first");
        }
        if (t.partitions() < 1 || t.partitions() > TopicLimits.MAX_PARTITIONS) {
            return refuse(
                    ErrorReason.ERROR_REASON_INVALID_PARTITIONS,
                    "topic " + t.name() + ": " + t.partitions() + " partitions, a topic has 1 to "
                            + TopicLimits.MAX_PARTITIONS,
                    t.partitions() < 1
                            ? "ask for at least 1"
                            : "ask for fewer, or spread the records over several topics");
        }
        return replicationRefusal(image, t, replicationFactor).or(() -> configRefusal(image, t, replicationFactor));
    }

    private static Optional<MetadataError> replicationRefusal(
            MetadataImage image, TopicToCreate t, int replicationFactor) {
        int nodes = image.brokers().size();
        if (nodes == 0 || image.brokers().values().stream().noneMatch(b -> b.eligible())) {
            return refuse(
                    ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE,
                    "topic " + t.name() + ": of " + nodes + " registered nodes none is ready to lead",
                    "try again when a node has started");
        }
        if (replicationFactor < 1) {
            return refuse(
                    ErrorReason.ERROR_REASON_INVALID_REPLICATION_FACTOR,
                    "topic " + t.name() + ": replication factor " + replicationFactor + " is below 1",
                    "give 1 to " + nodes + ", or 0 for the default");
        }
        if (replicationFactor > nodes) {
            return refuse(
                    ErrorReason.ERROR_REASON_INVALID_REPLICATION_FACTOR,
                    "topic " + t.name() + ": replication factor " + replicationFactor
                            + " is above the number of nodes, " + nodes,
                    "use " + nodes + " or less, or add nodes");
        }
        return Optional.empty();
    }

    private static Optional<MetadataError> configRefusal(MetadataImage image, TopicToCreate t, int replicationFactor) {
        List<String> problems = new ArrayList<>(TopicConfigCatalog.problems(image.featureLevel(), t.configs()));
        if (problems.isEmpty()) {
            KafkaConfigs.flushProblem(t.configs(), durability(t)).ifPresent(problems::add);
        }
        if (problems.isEmpty() && minIsr(t, replicationFactor) > replicationFactor) {
            problems.add(ConfigCommands.minAboveReplicas(minIsr(t, replicationFactor), replicationFactor));
        }
        return problems.isEmpty()
                ? Optional.empty()
                : refuse(
                        ErrorReason.ERROR_REASON_INVALID_CONFIG,
                        "topic " + t.name() + ": " + String.join("; ", problems),
                        "");
    }

    /** Deletes topics by id, so that a retry cannot delete a new topic of the same name. */
    static CommandResult delete(Draft draft, DeleteTopics c) {
        var results = new ArrayList<TopicResult>();
        for (var t : c.topics()) {
            var topic = draft.image().topic(t.topicId());
            var refusal = topic.filter(TopicConfigCatalog::isProtected)
                    .map(found -> protectedTopic(found.name()))
                    .or(() -> topic.flatMap(found -> TieringCommands.removalRefusal(draft.image(), found)));
            if (refusal.isPresent()) {
                results.add(TopicResult.failed(t.name(), t.topicId(), refusal.get()));
            } else if (topic.isPresent()) {
                TieringCommands.removePrefix(draft, topic.get());
                draft.emit(new TopicRemovedRecord(t.topicId()));
                results.add(TopicResult.of(topic.get()));
            } else {
                results.add(TopicResult.failed(t.name(), t.topicId(), CommandErrors.unknownTopic(t.topicId())));
            }
        }
        return new Topics(results);
    }

    private static MetadataError protectedTopic(String name) {
        return MetadataError.of(
                ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                "topic " + name + " is protected from deletion",
                "to delete it, first run varve topic alter " + name + " --unset "
                        + TopicConfigCatalog.DELETION_PROTECTION);
    }

    static CommandResult createPartitions(Draft draft, CreatePartitions c) {
        var found = draft.image().topic(c.topicId());
        if (found.isEmpty()) {
            return new Rejected(CommandErrors.unknownTopic(c.topicId()));
        }
        var topic = found.get();
        int now = topic.partitions().size();
        if (c.totalPartitions() <= now || c.totalPartitions() > TopicLimits.MAX_PARTITIONS) {
            return new Rejected(MetadataError.of(
                    ErrorReason.ERROR_REASON_INVALID_PARTITIONS,
                    "topic " + topic.name() + " has " + now + " partitions and cannot have " + c.totalPartitions(),
                    "ask for " + (now + 1) + " to " + TopicLimits.MAX_PARTITIONS
                            + "; the number of partitions can only be increased"));
        }
        var refusal = SchemaGuard.registryRefusal(draft.image(), topic, c.totalPartitions())
                .or(() -> new PartitionCaps().refusal(draft.image(), topic.name(), c.totalPartitions() - now));
        if (refusal.isPresent()) {
            return new Rejected(refusal.get());
        }
        var assignments = NewPartitions.assignments(
                draft.image(), c.placement(), now, c.totalPartitions() - now, topic.replicationFactor());
        if (assignments.refusal().isPresent()) {
            return new Rejected(assignments.refusal().get().about(topic.name()));
        }
        int minIsr = topic.partitions().get(0).minIsr();
        NewPartitions.emit(draft, topic, minIsr, now, assignments.replicas());
        return new Topics(
                List.of(TopicResult.of(draft.image().topic(c.topicId()).orElseThrow())));
    }

    private static Optional<MetadataError> refuse(ErrorReason reason, String message, String hint) {
        return Optional.of(MetadataError.of(reason, message, hint));
    }

    static CommandResult markForQueues(Draft draft, MarkQueueTopics c) {
        for (UUID id : c.topicIds()) {
            if (draft.image().topic(id).filter(topic -> !topic.hasQueues()).isPresent()) {
                draft.emit(new QueueTopicRecord(id));
            }
        }
        return new CommandResult.Done();
    }
}
