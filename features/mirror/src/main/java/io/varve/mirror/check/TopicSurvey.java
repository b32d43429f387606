// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.check;

import io.varve.broker.admin.MinIsrWarning;
import io.varve.metadata.NewTopicSpec;
import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.metadata.topic.MirrorConfigs;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.metadata.topic.TopicLimits;
import io.varve.metadata.topic.TopicNames;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Findings;
import io.varve.mirror.api.OpenTransaction;
import io.varve.mirror.api.Source.ConfigKind;
import io.varve.mirror.api.Source.OffsetKind;
import io.varve.mirror.api.SourceConfigs;
import io.varve.mirror.api.SourceFailure;
import io.varve.mirror.api.SourceFailure.Reason;
import io.varve.mirror.api.SourceMetadata;
import io.varve.mirror.api.SourceMetadata.Topic;
import io.varve.mirror.api.SourcePartition;
import io.varve.mirror.link.CopiedConfigs;
import io.varve.mirror.source.BlockingSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The part of a check that selects the source's topics and examines each of them. <i>Confined to the check's thread.</i> */
final class TopicSurvey {
    /** This is Kafka's default {@code transaction.max.timeout.ms}, after which the coordinator should have ended any transaction. */
    private static final Duration HANGING = Duration.ofMinutes(15);

    /** This is Kafka's default. */
    private static final Duration DELETE_RETENTION = Duration.ofDays(1);

    private final BlockingSource source;
    private final MetadataImage local;
    private final String link;
    private final LinkSpec spec;
    private final Findings problems;
    private final Findings warnings;

    TopicSurvey(
            BlockingSource source,
            MetadataImage local,
            String link,
            LinkSpec spec,
            Findings problems,
            Findings warnings) {
        this.source = source;
        this.local = local;
        this.link = link;
        this.spec = spec;
        this.problems = problems;
        this.warnings = warnings;
    }

    /** Returns the visible topics that the link selects, and reports those that it cannot copy. */
    List<Topic> select(SourceMetadata metadata) {
        Map<String, Answer<Topic>> all = new TreeMap<>(metadata.topics());
        // Only a request by name tells a missing topic from a missing permission.
        List<String> unlisted = spec.topics().literals().stream()
                .filter(name -> !all.containsKey(name))
                .toList();
        if (!unlisted.isEmpty()) {
            Answer<SourceMetadata> named = source.await(source.calls.metadata(unlisted));
            unlisted.forEach(
                    name -> all.put(name, named.flatMap(found -> found.topics().get(name))));
        }
        Optional<MirrorLink> existing = local.link(link);
        var selected = new ArrayList<Topic>();
        all.forEach((name, topic) -> {
            if (!spec.selectsTopic(name)
                    || existing.filter(it -> it.promotedTopics().containsKey(name))
                            .isPresent()) {
                return;
            }
            Optional<String> invalid = TopicNames.problem(name, false);
            if (invalid.isPresent()) {
                problems.add(
                        "INVALID_TOPIC",
                        "",
                        "a selected topic cannot be created here: " + invalid.get(),
                        "leave it out with --exclude");
            } else if (topic.failedAs(Reason.UNKNOWN_TOPIC)) {
                warnings.add(
                        Reason.UNKNOWN_TOPIC.name(),
                        subject(name),
                        "the source has no topic " + name,
                        "check the name; the link copies the topic once it exists");
            } else if (!topic.isOk()) {
                report(subject(name), topic.failure());
            } else {
                selected.add(topic.value());
                local.topic(name).ifPresent(here -> checkConflict(here, topic.value()));
            }
        });
        if (selected.isEmpty()) {
            warnings.add(
                    "NO_TOPICS",
                    "",
                    "the link's principal can see no topic that matches "
                            + String.join(", ", spec.topics().include()),
                    "check --topics, and that the principal may describe the topics on the source");
        }
        return selected;
    }

    private void checkConflict(TopicImage here, Topic there) {
        String name = here.name();
        String remedy = "leave it out with --exclude " + name;
        String conflict;
        if (here.mode().isMirrorOf(link)) {
            return;
        } else if (here.mode().isMirror()) {
            conflict = "is already a mirror of link " + here.mode().link();
        } else if (here.mode().kind() == TopicMode.Kind.WRITABLE) {
            conflict = "already exists in this cluster";
            remedy += spec.adopt()
                    ? ", or make it read-only with varve mirror demote"
                    : ", or delete it with varve topic delete " + name;
        } else if (!spec.adopt()) {
            conflict = "already exists in this cluster, and is read-only";
            remedy = "continue it with --adopt, or " + remedy;
        } else if (here.partitions().size() > there.partitions().size()) {
            conflict = "has " + here.partitions().size() + " partitions here, but only "
                    + there.partitions().size() + " on the source";
        } else {
            return;
        }
        problems.add("TOPIC_EXISTS", subject(name), "topic " + name + " " + conflict, remedy);
    }

    void examine(List<Topic> topics, int maxBatchBytes) {
        List<String> names = topics.stream().map(Topic::name).toList();
        var operations = source.calls.authorizedOperations(names);
        var configs = source.calls.configs(ConfigKind.TOPIC, names);
        source.await(operations).forEach((name, allowed) -> {
            if (allowed.isOk()
                    && !allowed.value().contains("READ")
                    && !allowed.value().contains("ALL")) {
                problems.add(
                        Reason.NOT_AUTHORIZED.name(),
                        subject(name),
                        "the link's principal lacks the permission READ for topic " + name,
                        "grant it on the source, or leave the topic out with --exclude " + name);
            }
        });
        source.await(configs).forEach((name, found) -> {
            if (found.isOk()) {
                checkConfigs(name, found.value(), maxBatchBytes);
            } else if (found.failedAs(Reason.UNKNOWN_TOPIC) || found.failedAs(Reason.NOT_AUTHORIZED)) {
                report(subject(name), found.failure());
            } else { // X13, X20: without its cleanup policy and retention, a copy cannot be kept correct.
                problems.add(
                        found.failure().reason().name(),
                        subject(name),
                        "topic " + name + " cannot be copied without its configs: "
                                + found.failure().message(),
                        "try again; if the source has no DescribeConfigs, copy the topic with MirrorMaker 2");
            }
        });
        List<String> withoutId = topics.stream()
                .filter(topic -> topic.id() == null)
                .map(Topic::name)
                .toList();
        if (!withoutId.isEmpty()) {
            warnings.add(
                    "NO_TOPIC_IDS",
                    "",
                    "the source reports no id for " + withoutId.size() + " of the topics, such as " + withoutId.get(0)
                            + ", so the link notices a recreated topic only if its records differ",
                    "do not recreate topics on the source, or raise its inter.broker.protocol.version to 2.8 or later");
        }
        checkTransactions(
                topics.stream().flatMap(topic -> topic.partitions().stream()).toList());
    }

    /** A mirror topic gets this cluster's default replication factor, whatever the source's is. */
    void checkReplicas(List<Topic> topics, NewTopicSpec defaults) {
        int replicas = defaults.replicationFactor() > 0
                ? defaults.replicationFactor()
                : TopicLimits.defaultReplicationFactor(local.brokers().size());
        if (topics.stream().anyMatch(topic -> local.topic(topic.name()).isEmpty())) {
            MinIsrWarning.ofNewTopic("each new mirror topic", replicas, MirrorConfigs.merge(defaults.configs(), spec))
                    .ifPresent(message -> warnings.add("TWO_REPLICAS", "", message, ""));
        }
    }

    private void checkConfigs(String name, SourceConfigs configs, int maxBatchBytes) {
        CopiedConfigs.of(configs, spec.configs(), local.featureLevel(), maxBatchBytes)
                .findings(name)
                .forEach(warnings::add);
        String retention = configs.values().getOrDefault(TopicConfigCatalog.DELETE_RETENTION_MS, "");
        if (configs.values().getOrDefault(TopicConfigCatalog.CLEANUP_POLICY, "").contains("compact")
                && retention.matches("\\d{1,18}")
                && Long.parseLong(retention) < DELETE_RETENTION.toMillis()) { // X13
            warnings.add(
                    "SHORT_DELETE_RETENTION",
                    subject(name),
                    "compacted topic " + name + " has delete.retention.ms=" + retention
                            + ", so its mirror pauses as STALE if the first copy or an outage takes longer",
                    "raise it on the source to " + DELETE_RETENTION.toMillis() + " or more");
        }
    }

    /** X16: an open transaction holds back every checkpoint. Only the partitions whose LSO is behind are asked for their producers. */
    private void checkTransactions(List<SourcePartition> partitions) {
        var ends = source.await(source.calls.listOffsets(partitions, OffsetKind.HIGH_WATERMARK));
        var stable = source.await(source.calls.listOffsets(partitions, OffsetKind.LAST_STABLE));
        var behind = new ArrayList<SourcePartition>();
        ends.forEach((partition, end) -> {
            Answer<Long> lastStable = stable.getOrDefault(partition, end);
            if (end.failedAs(Reason.NOT_LEADER)) {
                warnings.add("partition=" + partition.name(), end.failure());
            } else if (end.isOk() && lastStable.isOk() && lastStable.value() < end.value()) {
                behind.add(partition);
            }
        });
        long nowMillis = System.currentTimeMillis();
        source.await(source.calls.openTransactions(behind)).forEach((partition, open) -> {
            for (OpenTransaction transaction : open.orElse(List.of())) {
                long idleMillis = nowMillis - transaction.lastTimestampMillis();
                if (transaction.lastTimestampMillis() >= 0 && idleMillis > HANGING.toMillis()) {
                    warnings.add(
                            "HANGING_TRANSACTION",
                            "partition=" + partition.name(),
                            "producer " + transaction.producerId() + " has a transaction open in " + partition.name()
                                    + " from offset " + transaction.firstOffset() + ", whose last record is "
                                    + Duration.ofMillis(idleMillis).toMinutes()
                                    + " minutes old; it holds back the copy of group offsets",
                            "confirm it with kafka-transactions.sh find-hanging, and abort it on the source");
                }
            }
        });
    }

    /** A missing permission will not go away by itself. The nodes' probes report unreachable brokers as problems. */
    private void report(String subject, SourceFailure failure) {
        (failure.reason() == Reason.NOT_AUTHORIZED ? problems : warnings).add(subject, failure);
    }

    private static String subject(String topic) {
        return "topic=" + topic;
    }
}
