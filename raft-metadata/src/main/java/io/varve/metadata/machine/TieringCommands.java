// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.command.CommandBody.BeginRestore;
import io.varve.metadata.command.CommandBody.FinishRestore;
import io.varve.metadata.command.CommandBody.ForgetPrefix;
import io.varve.metadata.command.CommandBody.LoadRestore;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.image.ClusterConfigCatalog;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.CommandResult.Done;
import io.varve.metadata.image.CommandResult.Rejected;
import io.varve.metadata.image.CommandResult.TopicResult;
import io.varve.metadata.image.CommandResult.Topics;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.DataLossRemovedRecord;
import io.varve.metadata.image.MetadataRecord.PrefixPurgedRecord;
import io.varve.metadata.image.MetadataRecord.RemoteStoreRecord;
import io.varve.metadata.image.MetadataRecord.RemovedPrefixRecord;
import io.varve.metadata.image.MetadataRecord.TopicModeRecord;
import io.varve.metadata.image.MetadataRecord.TopicRecord;
import io.varve.metadata.image.MetadataRecord.TopicRemoteRecord;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.PartitionImage.Leadership;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.RemovedPrefix;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.metadata.image.TopicRestore;
import io.varve.metadata.image.TopicRestore.Phase;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.Uuids;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;

/** What tiering adds to creating, altering and deleting topics, and the commands of restores and purges. */
final class TieringCommands {

    /** It leaves room for the elections and recoveries of a restored topic. */
    private static final int MAX_RESTORED_EPOCH = 1 << 30;

    private TieringCommands() {}

    /** O21: returns a topic's configs with tiering enabled, if the cluster is backed up and they leave it open. */
    static SortedMap<String, String> withBackup(
            MetadataImage image, boolean isInternal, SortedMap<String, String> configs) {
        return isInternal ? new TreeMap<>(configs) : ClusterConfigs.of(image).withBackup(configs);
    }

    /** O21: checks a change of the cluster's configs, and tiers the topics if it enables the backup. A refusal changes nothing. */
    static Optional<MetadataError> applyClusterConfigs(Draft draft, AlterEntityConfigs command) {
        if (!EntityConfigCommands.enablesTiering(command)) {
            return Optional.empty();
        }
        if (storeId(draft).isEmpty()) { // O1
            String problem = draft.storeCheck().problem();
            return Optional.of(MetadataError.of(
                    ErrorReason.ERROR_REASON_INVALID_CONFIG,
                    "the cluster's topics cannot be tiered: "
                            + (problem.isEmpty() ? "the store was not checked, so repeat the command" : problem)));
        }
        boolean isBackup = Optional.of("true").equals(command.changes().get(ClusterConfigCatalog.BACKUP));
        List<TopicImage> topics = draft.image().topics().all().stream()
                .filter(topic ->
                        isBackup && !topic.internal() && !topic.configs().containsKey(TieringConfigs.ENABLE))
                .toList();
        var refusal = topics.stream()
                .flatMap(topic -> changeRefusal(
                        draft, topic, with(topic, TieringConfigs.ENABLE).configs())
                        .stream())
                .findFirst();
        if (refusal.isEmpty()) {
            topics.forEach(topic -> {
                draft.emit(with(topic, TieringConfigs.ENABLE));
                changed(draft, topic);
            });
        }
        return refusal;
    }

    /** @param topic has the wanted configs, each of which is valid by itself */
    static Optional<MetadataError> creationRefusal(Draft draft, TopicImage topic) {
        if (!topic.isTiered()) {
            return Optional.empty();
        }
        if (draft.image().removedPrefixes().containsKey(topic.remotePrefix())) { // O14
            return refuse(topic, "its id belongs to a deleted topic that is yet to be purged", "use a new topic id");
        }
        return tieredRefusal(draft, topic);
    }

    /** @param configs the wanted ones, each of which is valid by itself */
    static Optional<MetadataError> changeRefusal(Draft draft, TopicImage topic, SortedMap<String, String> configs) {
        var next = TopicImage.of(topic.id(), topic.name(), configs, topic.durability());
        boolean switchesCompaction = TopicConfigCatalog.isCompacted(topic) != TopicConfigCatalog.isCompacted(next);
        if (topic.isRestoring() && (!next.isTiered() || switchesCompaction)) {
            return refuse(
                    topic,
                    "its tiering and compaction cannot be changed while it is being restored",
                    "wait for the restore, or delete the topic to cancel it");
        }
        if (topic.isTiered() && !next.isTiered()) { // O14
            return TieringConfigs.allowsDisabling(configs)
                    ? removalRefusal(draft.image(), topic)
                    : refuse(
                            topic,
                            "disabling tiering deletes its remote records, so it needs "
                                    + TieringConfigs.DELETE_ON_DISABLE + "=true",
                            "to keep them readable and only stop uploading, set " + TieringConfigs.COPY_DISABLE
                                    + "=true");
        }
        if (topic.isTiered() && switchesCompaction) { // O16
            return refuse(
                    topic,
                    "compaction cannot be switched on or off while the topic is tiered",
                    "disable tiering first, or create another topic");
        }
        return next.isTiered() ? tieredRefusal(draft, next) : Optional.empty();
    }

    private static Optional<MetadataError> tieredRefusal(Draft draft, TopicImage topic) {
        if (topic.internal()) {
            return refuse(topic, "an internal topic cannot be tiered", "");
        }
        List<String> problems = TieringConfigs.problems(topic);
        if (!problems.isEmpty()) {
            return refuse(topic, String.join("; ", problems), "");
        }
        if (storeId(draft).isPresent()) { // O1
            return Optional.empty();
        }
        String problem = draft.storeCheck().problem();
        return problem.isEmpty()
                ? refuse(topic, "tiering cannot be enabled, because the store was not checked", "repeat the command")
                : refuse(topic, "tiering cannot be enabled: " + problem, "");
    }

    private static Optional<UUID> storeId(Draft draft) {
        return draft.image().remoteStoreId().or(draft.storeCheck()::storeId);
    }

    /** O1: the entry that gives the cluster its first prefix also stores the store's id. */
    static void keepStoreId(Draft draft) {
        if (draft.image().remoteStoreId().isEmpty()) {
            draft.emit(new RemoteStoreRecord(draft.storeCheck().storeId()));
        }
    }

    /** Follows a change of configs that {@link #changeRefusal} has allowed. */
    static void changed(Draft draft, TopicImage before) {
        TopicImage topic = draft.image().topic(before.id()).orElseThrow();
        if (topic.isTiered() == before.isTiered()) {
            return;
        }
        if (topic.isTiered()) {
            keepStoreId(draft);
            if (topic.remote().isEmpty()) { // The record shows that it was once untiered (O4).
                draft.emit(new TopicRemoteRecord(topic.remotePrefix(), Optional.empty()));
            }
        } else {
            replacePrefix(draft, before);
        }
        TopicModeCommands.raiseLeaderEpochs(draft, topic); // O1
    }

    static Optional<MetadataError> removalRefusal(MetadataImage image, TopicImage topic) {
        return topic.usesRemotePrefix() && image.removedPrefixes().size() >= RemovedPrefix.MAX
                ? Optional.of(MetadataError.of(
                        ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                        "topic " + topic.name() + ": its remote records cannot be removed now, because "
                                + RemovedPrefix.MAX + " removed prefixes wait for their purge, which is the limit",
                        "check the remote store, purge some with varve remote purge, or lower remote.delete.delay.ms"))
                : Optional.empty();
    }

    /** O14: records the topic's prefix for its purge, if it uses one. */
    static void removePrefix(Draft draft, TopicImage topic) {
        if (topic.usesRemotePrefix()) {
            draft.emit(new RemovedPrefixRecord(new RemovedPrefix(topic.remotePrefix(), topic.name())));
        }
    }

    private static void replacePrefix(Draft draft, TopicImage topic) {
        removePrefix(draft, topic);
        draft.emit(new TopicRemoteRecord(
                new RemotePrefix(topic.id(), topic.remotePrefix().number() + 1), topic.restore()));
    }

    /** Returns the record that suspends the topic's total retention. */
    static TopicRecord held(TopicImage topic) {
        return with(topic, TieringConfigs.RETENTION_HOLD);
    }

    private static TopicRecord with(TopicImage topic, String flag) {
        var configs = new TreeMap<>(topic.configs());
        configs.put(flag, "true");
        return new TopicRecord(topic.id(), topic.name(), configs, topic.durability());
    }

    static CommandResult begin(Draft draft, BeginRestore c) {
        TopicToCreate t = c.topic();
        UUID store = storeId(draft).orElse(c.storeId());
        if (!store.equals(c.storeId())) { // O1
            return LinkCommands.refused(
                    ErrorReason.ERROR_REASON_INVALID_CONFIG,
                    "topic " + t.name() + " cannot be restored from the remote store " + Uuids.toText(c.storeId())
                            + ", because the cluster uses " + Uuids.toText(store),
                    "give all nodes the same remote.url");
        }
        boolean isNew = draft.image().topic(t.topicId()).isEmpty();
        var configs = new TreeMap<>(t.configs());
        configs.remove(TopicConfigCatalog.SCHEMA_REGISTRY); // R1: a backup may lack the latest ids.
        configs.put(TieringConfigs.ENABLE, "true");
        configs.put(TieringConfigs.RETENTION_HOLD, "true"); // O18
        TopicResult result = TopicCommands.create(
                draft,
                new TopicToCreate(
                        t.name(), t.topicId(), t.partitions(), t.replicationFactor(), configs, t.placement(), false));
        if (result.error().isPresent()) {
            return new Rejected(result.error().get());
        }
        if (isNew) {
            var restore = new TopicRestore(c.source(), Phase.COPYING);
            draft.emit(new TopicRemoteRecord(new RemotePrefix(t.topicId(), 0), Optional.of(restore)));
            draft.emit(new TopicModeRecord(t.topicId(), TopicMode.mirror("", TopicMode.NO_ID, 0)));
        }
        return new Topics(List.of(result));
    }

    static CommandResult loadRestore(Draft draft, LoadRestore c) {
        return step(draft, c.topicId(), Phase.COPYING, topic -> load(draft, topic, c.highestEpoch()));
    }

    static CommandResult finishRestore(Draft draft, FinishRestore c) {
        return step(draft, c.topicId(), Phase.LOADING, topic -> finish(draft, topic));
    }

    /** Takes the step that ends a phase of a restore. In a later phase, the command is a repetition. */
    private static CommandResult step(Draft draft, UUID topicId, Phase from, Function<TopicImage, CommandResult> step) {
        TopicImage topic = draft.image().topic(topicId).orElse(null);
        if (topic == null) {
            return new Rejected(CommandErrors.unknownTopic(topicId));
        }
        int order =
                topic.restore().map(restore -> restore.phase().compareTo(from)).orElse(-1);
        if (order < 0) {
            return new Rejected(MetadataError.of(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "topic " + topic.name() + " has no restore that has reached the phase " + from));
        }
        return order == 0 ? step.apply(topic) : new Done();
    }

    private static void enter(Draft draft, UUID topicId, Phase phase) {
        TopicImage topic = draft.image().topic(topicId).orElseThrow();
        draft.emit(new TopicRemoteRecord(
                topic.remotePrefix(), topic.restore().map(r -> new TopicRestore(r.source(), phase))));
    }

    private static CommandResult load(Draft draft, TopicImage topic, int highestEpoch) {
        if (highestEpoch > MAX_RESTORED_EPOCH) {
            return new Rejected(MetadataError.of(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "topic " + topic.name() + " cannot be restored: its leader epoch " + highestEpoch + " is above "
                            + MAX_RESTORED_EPOCH));
        }
        enter(draft, topic.id(), Phase.LOADING);
        // The logs have been empty so far, so no election has lost a record.
        topic.dataLoss().keySet().forEach(p -> draft.emit(new DataLossRemovedRecord(new ReplicaId(topic.id(), p))));
        if (!TopicConfigCatalog.isCompacted(topic)) { // O18: O5 makes each leader start at the remote end.
            for (PartitionImage p : topic.partitions()) {
                int epoch = Math.max(p.leaderEpoch(), highestEpoch) + 1;
                draft.emit(topic.id(), p.nextUnclean(p.inSync(), new Leadership(p.leader(), epoch)));
            }
        }
        return new Done();
    }

    private static CommandResult finish(Draft draft, TopicImage topic) {
        if (TopicConfigCatalog.isCompacted(topic)) { // O19
            var refusal = removalRefusal(draft.image(), topic);
            if (refusal.isPresent()) {
                return new Rejected(refusal.get());
            }
            replacePrefix(draft, topic);
        }
        enter(draft, topic.id(), Phase.DONE);
        TopicModeCommands.changeKind(draft, topic, TopicMode.WRITABLE);
        return new Done();
    }

    static CommandResult forget(Draft draft, ForgetPrefix c) {
        if (draft.image().removedPrefixes().containsKey(c.prefix())) {
            draft.emit(new PrefixPurgedRecord(c.prefix()));
            if (!TieringInvariants.hasPrefixes(draft.image())) { // O1: the cluster may now use another store.
                draft.emit(new RemoteStoreRecord(Optional.empty()));
            }
        }
        return new Done();
    }

    private static Optional<MetadataError> refuse(TopicImage topic, String problem, String hint) {
        return Optional.of(MetadataError.of(
                ErrorReason.ERROR_REASON_INVALID_CONFIG, "topic " + topic.name() + ": " + problem, hint));
    }
}
