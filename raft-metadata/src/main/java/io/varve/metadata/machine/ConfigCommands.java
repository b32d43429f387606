// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.CommandBody.AlterConfigs;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.CommandResult.Rejected;
import io.varve.metadata.image.CommandResult.TopicResult;
import io.varve.metadata.image.CommandResult.Topics;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataRecord.TopicRecord;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.KafkaConfigs;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.v1.ErrorReason;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Changes the configs of a topic atomically. */
final class ConfigCommands {

    private ConfigCommands() {}

    static CommandResult alter(Draft draft, AlterConfigs c) {
        var found = draft.image().topic(c.topicId());
        if (found.isEmpty()) {
            return new Rejected(CommandErrors.unknownTopic(c.topicId()));
        }
        var topic = found.get();
        var configs = new TreeMap<>(topic.configs());
        c.changes()
                .forEach((name, change) ->
                        change.ifPresentOrElse(value -> configs.put(name, value), () -> configs.remove(name)));
        configs.putAll(TieringCommands.withBackup(draft.image(), topic.internal(), configs));
        var problems = problems(draft.image().featureLevel(), topic, c.changes(), configs);
        if (!problems.isEmpty()) {
            return refused(topic, String.join("; ", problems));
        }
        var refusal = TieringCommands.changeRefusal(draft, topic, configs)
                .or(() -> SchemaGuard.changeRefusal(draft.image(), topic, configs));
        if (refusal.isPresent()) {
            return new Rejected(refusal.get());
        }
        int minIsr = minIsr(topic, configs);
        if (!configs.equals(topic.configs())) {
            draft.emit(new TopicRecord(topic.id(), topic.name(), configs, topic.durability()));
        }
        for (var p : topic.partitions()) {
            if (p.minIsr() != minIsr) {
                // P24, P25: the entry that changes min ISR clears the ELR, even if it raises the minimum and the
                // members still have every committed record. They move to the last known ELR, so that an unclean
                // election waits for their reports (P31).
                draft.emit(topic.id(), p.nextMinIsr(minIsr, IsrTransitions.withoutElr(p)));
            }
        }
        TieringCommands.changed(draft, topic);
        return new Topics(
                List.of(TopicResult.of(draft.image().topic(c.topicId()).orElseThrow())));
    }

    /** Returns all problems, so that the user can correct them in one attempt. */
    private static List<String> problems(
            int level,
            TopicImage topic,
            SortedMap<String, Optional<String>> changes,
            SortedMap<String, String> configs) {
        var problems = new ArrayList<String>();
        changes.forEach((name, value) -> problem(level, topic, name, value).ifPresent(problems::add));
        if (problems.isEmpty()) {
            KafkaConfigs.flushProblem(configs, topic.durability()).ifPresent(problems::add);
        }
        if (problem(level, topic, TopicConfigCatalog.MIN_INSYNC_REPLICAS, minInsyncReplicas(configs))
                .isPresent()) {
            return problems; // The value is invalid, so it cannot be compared.
        }
        int minIsr = minIsr(topic, configs);
        // A reassignment can leave fewer replicas than the minimum, which must not block changes of other configs.
        boolean isChecked = level < FeatureRange.TIERING || minIsr != minIsr(topic, topic.configs());
        if (isChecked && minIsr > topic.replicationFactor()) {
            problems.add(minAboveReplicas(minIsr, topic.replicationFactor()));
            return problems;
        }
        topic.partitions().stream()
                .filter(p ->
                        p.minIsr() != minIsr && p.isr().isEmpty() && !p.elr().isEmpty())
                .findFirst()
                // The change would clear the ELR (P24), the only evidence that these replicas are complete.
                .ifPresent(waiting -> problems.add(TopicConfigCatalog.MIN_INSYNC_REPLICAS
                        + " cannot be changed while partition " + waiting.partition()
                        + " waits for its eligible leader replicas on nodes " + waiting.elr() + " to come back"));
        return problems;
    }

    static String minAboveReplicas(int minIsr, int replicationFactor) {
        return TopicConfigCatalog.MIN_INSYNC_REPLICAS + " = " + minIsr + " is above the replication factor, "
                + replicationFactor;
    }

    private static Optional<String> problem(int level, TopicImage topic, String name, Optional<String> value) {
        var key = TopicConfigCatalog.acceptedAt(level).get(name);
        if (key == null) {
            return Optional.of(TopicConfigCatalog.unknown(level, name));
        }
        var current = TopicConfigCatalog.value(topic, name);
        if (key.fixedAtCreation() && !value.orElse(key.defaultValue()).equals(current)) {
            return Optional.of(name + " cannot be changed after a topic is created; it remains " + current);
        }
        return value.flatMap(key::problem);
    }

    private static Optional<String> minInsyncReplicas(SortedMap<String, String> configs) {
        return Optional.ofNullable(configs.get(TopicConfigCatalog.MIN_INSYNC_REPLICAS));
    }

    private static int minIsr(TopicImage topic, SortedMap<String, String> configs) {
        return minInsyncReplicas(configs)
                .map(Integer::parseInt)
                .orElseGet(() -> TopicConfigCatalog.defaultMinIsr(topic.replicationFactor()));
    }

    private static Rejected refused(TopicImage topic, String problem) {
        return new Rejected(
                MetadataError.of(ErrorReason.ERROR_REASON_INVALID_CONFIG, "topic " + topic.name() + ": " + problem));
    }
}
