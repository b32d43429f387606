// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.checkpoint.OffsetCheckpoint;
import io.varve.broker.checkpoint.OffsetCopy;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Refusals;
import io.varve.broker.security.ClientText;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicRestore.Phase;
import io.varve.proto.tiering.v1.Checkpoint;
import io.varve.proto.tiering.v1.CheckpointedGroup;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.RestoreProgress;
import io.varve.proto.v1.RestoreState;
import io.varve.queue.state.QueueProgress;
import io.varve.tiering.format.Keys;
import io.varve.tiering.store.StoreException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes every restoring topic through its phases (O18, O19), for as long as this node is the active controller. It copies one topic at a time, and
 * finishes one at a time. Every step can be repeated. <i>Confined to the loop.</i>
 */
final class Restorer {
    private static final Logger LOG = LoggerFactory.getLogger(Restorer.class);
    private static final int SKIPPED_MAX = 100;

    private final Bucket bucket;
    private final BackupPort port;
    private final RandomGenerator random;

    /** By topic id. A job stays after its end, for the operator to read its skipped groups, until its topic is deleted. */
    private final Map<UUID, Job> jobs = new LinkedHashMap<>();

    private final Set<Phase> busy = EnumSet.noneOf(Phase.class);
    private long seenIndex = -1;

    /** Cuts hold objects in memory, so each waits for the one before it. */
    private CompletableFuture<Void> lastCut = Bucket.done();

    Restorer(Bucket bucket, BackupPort port, RandomGenerator random) {
        this.bucket = bucket;
        this.port = port;
        this.random = random;
    }

    static RestoreState state(TopicImage topic) {
        return switch (topic.restore().orElseThrow().phase()) {
            case COPYING -> RestoreState.RESTORE_STATE_COPYING;
            case LOADING -> RestoreState.RESTORE_STATE_LOADING;
            case DONE -> RestoreState.RESTORE_STATE_DONE;
        };
    }

    RestoreProgress progress(String name) {
        RestoreProgress.Builder progress = RestoreProgress.newBuilder().setTopic(name);
        TopicImage topic = port.image()
                .topic(name)
                .filter(found -> found.restore().isPresent())
                .orElse(null);
        if (topic == null) {
            return progress.setError(Refusals.of(
                            ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND,
                            "there is no restore of a topic " + ClientText.escaped(name, 250),
                            "deleting a topic cancels its restore"))
                    .build();
        }
        Job job = jobs.get(topic.id());
        if (job != null) {
            progress.mergeFrom(job.progress.build());
            job.skipped.forEach((group, reason) ->
                    progress.addSkippedGroupsBuilder().setGroup(group).setReason(reason));
        }
        return progress.setState(state(topic)).build();
    }

    /** Returns a sentence about a restore that needs an operator, or an empty string. */
    String warning() {
        return jobs.values().stream()
                .filter(job -> job.progress.hasError())
                .map(job -> job.progress.getError().getMessage())
                .findFirst()
                .orElse("");
    }

    void tick() {
        MetadataImage image = port.image();
        if (image.index() != seenIndex) {
            seenIndex = image.index();
            jobs.keySet().removeIf(id -> image.topic(id).isEmpty());
            for (TopicImage topic : image.topics().all()) {
                if (topic.isRestoring()) {
                    jobs.computeIfAbsent(topic.id(), id -> new Job(topic));
                }
            }
        }
        // The job that has waited longest goes first.
        for (Phase phase : List.of(Phase.COPYING, Phase.LOADING)) {
            jobs.values().stream()
                    .filter(job -> !busy.contains(phase)
                            && !job.isBusy
                            && job.isIn(image, phase)
                            && job.dueMillis <= bucket.nowMillis())
                    .min(Comparator.comparingLong(job -> job.dueMillis))
                    .ifPresent(job -> job.step(phase));
        }
    }

    private final class Job {
        final RestoreProgress.Builder progress = RestoreProgress.newBuilder();
        final SortedMap<String, String> skipped = new TreeMap<>();
        long dueMillis = bucket.nowMillis();
        boolean isBusy;

        private final String name;
        private final RemotePrefix source;
        private final RemotePrefix target;
        private final int partitions;

        /** The target's manifests without their entries, by partition. */
        private final SortedMap<Integer, Manifest> copies = new TreeMap<>();

        private long groupsDeadlineMillis = Long.MAX_VALUE;

        Job(TopicImage topic) {
            this.name = topic.name();
            this.source = topic.restore().orElseThrow().source();
            this.target = topic.remotePrefix();
            this.partitions = topic.partitions().size();
        }

        boolean isIn(MetadataImage image, Phase phase) {
            return image.topic(target.topicId())
                    .flatMap(TopicImage::restore)
                    .filter(restore -> restore.phase() == phase)
                    .isPresent();
        }

        void step(Phase phase) {
            isBusy = true;
            busy.add(phase);
            var unused = (phase == Phase.COPYING ? copy() : finish()).whenComplete((waiting, failure) -> {
                isBusy = false;
                busy.remove(phase);
                if (failure == null) {
                    progress.clearError().setWaiting(waiting);
                    dueMillis = bucket.nowMillis() + (waiting.isEmpty() ? 0 : bucket.settings.tickMillis());
                } else {
                    failed(failure);
                }
                if (port.isActiveController() && !bucket.isClosed()) {
                    bucket.loop.post(Restorer.this::tick);
                }
            });
        }

        private void failed(Throwable failure) {
            Error error = Bucket.errorOf(failure);
            String sentence = "the restore of topic " + name + " cannot continue: " + error.getMessage();
            if (!sentence.equals(progress.getError().getMessage()) && !sentence.equals(progress.getWaiting())) {
                LOG.warn("{}", sentence);
            }
            dueMillis = bucket.nowMillis() + bucket.settings.retryMillis();
            if (StoreException.isDamage(failure) || Bucket.is(failure, StoreException.Kind.MISCONFIGURED)) {
                progress.clearWaiting()
                        .setError(error.toBuilder()
                                .setMessage(sentence)
                                .setHint("the restore continues once that is corrected; varve topic delete " + name
                                        + " cancels it"));
            } else {
                progress.clearError().setWaiting(sentence);
            }
        }

        private CompletableFuture<String> copy() {
            int atOnce = Math.min(partitions, Bucket.PARALLEL);
            progress.clearCopiedBytes();
            return bucket.checkpoint(Bucket.restoreKey(target))
                    .thenCompose(applied -> bucket.each(
                            Bucket.numbers(partitions),
                            atOnce,
                            number -> new PartitionCopy(
                                            bucket,
                                            source(applied, number),
                                            Bucket.directory(target, number),
                                            Bucket.PARALLEL / atOnce,
                                            random,
                                            this::copied)
                                    .run(applied.getHighWatermarks(number))
                                    .thenAccept(manifest -> remember(number, manifest))))
                    .thenCompose(copied -> bucket.onLoop(port.controller()
                            .loadRestore(
                                    target.topicId(),
                                    copies.values().stream()
                                            .mapToInt(Manifest::getLeaderEpoch)
                                            .max()
                                            .orElseThrow())))
                    .thenApply(loading -> "");
        }

        private PartitionCopy.Source source(Checkpoint applied, int number) {
            boolean isCut = !applied.getCutPoint().isEmpty();
            boolean isKept = isCut && applied.getKept();
            String from = isKept ? Keys.kept(source, number) : Bucket.directory(source, number);
            Supplier<CompletableFuture<Manifest>> read = () -> isKept
                    ? ClusterBackup.keptManifest(bucket, applied.getCutPoint(), source, number)
                    : Backup.sourceManifest(bucket, from);
            if (!isCut) {
                return new PartitionCopy.Source(from, read, entry -> false, CompletableFuture::completedFuture);
            }
            String to = Bucket.directory(target, number);
            long stable = applied.getStableOffsets(number);
            var cut = new PartitionCut(bucket, port, random, from, to, stable, applied.getHighWatermarks(number));
            return new PartitionCopy.Source(from, read, cut::hasWritten, manifest -> {
                var result = lastCut.thenCompose(before -> cut.run(manifest));
                lastCut = result.handle((done, failure) -> null);
                return result;
            });
        }

        private void copied(long bytes) {
            Backups.requireActiveController(port);
            if (!isIn(port.image(), Phase.COPYING)) {
                throw new BrokerException(
                        ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_ID,
                        "the topic was deleted, or another controller has copied it");
            }
            progress.setCopiedBytes(progress.getCopiedBytes() + bytes).clearWaiting();
        }

        private void remember(int partition, Manifest manifest) {
            copies.put(
                    partition, manifest.toBuilder().clearEntries().clearEpochs().build());
        }

        /** Returns what the restore is waiting for, or an empty string once the topic is writable. */
        private CompletableFuture<String> finish() {
            List<Integer> unknown = Bucket.numbers(partitions).stream()
                    .filter(number -> !copies.containsKey(number))
                    .toList();
            return bucket.each(
                            unknown,
                            Bucket.PARALLEL,
                            number -> bucket.manifest(Bucket.directory(target, number))
                                    .thenAccept(manifest -> remember(number, manifest)))
                    .thenCompose(known -> awaitLeaders())
                    .thenCompose(unless(this::commitGroups))
                    .thenCompose(unless(this::awaitLeaders)) // An election may have lost records meanwhile.
                    .thenCompose(unless(() -> bucket.onLoop(port.controller().finishRestore(target.topicId()))
                            .thenApply(finished -> {
                                LOG.info("restored topic {} from prefix {}", name, source);
                                skipped.forEach((group, why) ->
                                        LOG.warn("group {} was not fully restored in topic {}: {}", group, name, why));
                                copies.clear();
                                return "";
                            })));
        }

        private static Function<String, CompletableFuture<String>> unless(Supplier<CompletableFuture<String>> next) {
            return waiting -> waiting.isEmpty() ? next.get() : CompletableFuture.completedFuture(waiting);
        }

        /** X16: a group gets its offsets only when the partitions have all their records. */
        private CompletableFuture<String> awaitLeaders() {
            List<OffsetQuery> queries = new ArrayList<>();
            for (int number = 0; number < partitions; number++) {
                OffsetQuery.Builder query =
                        OffsetQuery.newBuilder().setTopic(name).setPartition(number);
                queries.add(query.setBeginning(true).build());
                queries.add(query.setEnd(true)
                        .setIsolation(Isolation.ISOLATION_READ_COMMITTED)
                        .build());
            }
            return bucket.onLoop(port.offsets(queries)).thenApply(offsets -> {
                for (var copy : copies.entrySet()) {
                    long end = offsets.get(2 * copy.getKey() + 1);
                    if (offsets.get(2 * copy.getKey()) < copy.getValue().getLogStartOffset()
                            || end < copy.getValue().getEndOffset()) {
                        return "partition " + name + ":" + copy.getKey()
                                + (end < 0
                                        ? " waits for its leader"
                                        : " has loaded " + end + " of "
                                                + copy.getValue().getEndOffset() + " offsets");
                    }
                }
                return "";
            });
        }

        private CompletableFuture<String> commitGroups() {
            Map<NamedPartition, OffsetCheckpoint.End> ends = new TreeMap<>();
            copies.forEach((number, copy) -> ends.put(
                    new NamedPartition(name, number), new OffsetCheckpoint.End(target.topicId(), copy.getEndOffset())));
            SortedMap<String, String> failed = new TreeMap<>();
            boolean isLastAttempt = bucket.nowMillis() >= groupsDeadlineMillis;
            skipped.clear();
            return bucket.checkpoint(Bucket.restoreKey(target))
                    .thenCompose(applied -> bucket.each(
                            applied.getGroupsList(),
                            Bucket.PARALLEL,
                            group -> bucket.onLoop(port.readGroup(group.getName(), group.getQueue()))
                                    .thenCompose(local -> commit(group, local, ends, isLastAttempt))
                                    .exceptionally(
                                            failure -> Bucket.errorOf(failure).getMessage())
                                    .thenAccept(failure -> note(failed, group.getName(), failure))))
                    .thenCompose(committed -> failed.isEmpty()
                            ? CompletableFuture.completedFuture("")
                            : awaitOrSkip(failed, isLastAttempt));
        }

        /** An outage of the coordinators is waited out. A group that keeps failing while they all answer has a lasting cause, such as a name conflict. */
        private CompletableFuture<String> awaitOrSkip(SortedMap<String, String> failed, boolean isLastAttempt) {
            return bucket.after(bucket.settings.retryMillis())
                    .thenCompose(later -> bucket.onLoop(port.readAllGroups(Set.of(name))))
                    .handle((groups, outage) -> {
                        groupsDeadlineMillis = outage != null
                                ? Long.MAX_VALUE
                                : Math.min(
                                        groupsDeadlineMillis,
                                        bucket.nowMillis() + bucket.settings.groupTimeoutMillis());
                        if (outage != null || !isLastAttempt) {
                            return "group " + failed.firstKey() + " has no offsets yet: "
                                    + failed.get(failed.firstKey());
                        }
                        failed.forEach((group, why) -> note(skipped, group, why));
                        return "";
                    });
        }

        private static void note(Map<String, String> reasons, String group, String reason) {
            if (!reason.isEmpty() && reasons.size() < SKIPPED_MAX) {
                reasons.put(group, reason);
            }
        }

        /** Returns why the group should be tried again, or an empty string. */
        private CompletableFuture<String> commit(
                CheckpointedGroup group,
                GroupOffsets local,
                Map<NamedPartition, OffsetCheckpoint.End> ends,
                boolean isLastAttempt) {
            SortedMap<NamedPartition, GroupOffsets.Offset> offsets = new TreeMap<>();
            group.getOffsetsList()
                    .forEach(one -> offsets.put(
                            new NamedPartition(name, one.getPartition()),
                            new GroupOffsets.Offset(
                                    Math.max(
                                            one.getOffset(),
                                            Objects.requireNonNull(copies.get(one.getPartition()))
                                                    .getLogStartOffset()),
                                    one.getMetadata(),
                                    false,
                                    new QueueProgress(one.getProgress()))));
            // O18: an existing queue keeps its configs, unless it has only the defaults of a waiting worker.
            boolean isWaiting = local.offsets().isEmpty()
                    && port.image().groupConfig(group.getName()).equals(GroupConfig.NATIVE_DEFAULTS);
            boolean exists = local.hasMembers() || (port.image().hasGroupConfig(group.getName()) && !isWaiting);
            SortedMap<String, String> configs = GroupConfig.restored(exists ? Map.of() : group.getConfigsMap());
            String deadLetters = configs.getOrDefault(GroupConfigCatalog.DEAD_LETTER_TOPIC, "");
            if (isLastAttempt
                    && !deadLetters.isEmpty()
                    && port.image().topic(deadLetters).isEmpty()) {
                // The cluster keeps refusing to create that topic. Without a limit, the queue discards no record that
                // keeps failing.
                configs.remove(GroupConfigCatalog.DEAD_LETTER_TOPIC);
                configs.put(GroupConfigCatalog.DELIVERY_COUNT_LIMIT, "0");
                note(
                        skipped,
                        group.getName(),
                        "its dead-letter topic " + deadLetters
                                + " could not be created, so it has its offsets, but neither that topic nor a delivery limit");
            }
            GroupOffsets saved = new GroupOffsets(group.getName(), group.getQueue(), false, offsets, configs, "");
            // Q24: a queue can have workers only in other topics, such as one that was restored earlier.
            var here = group.getQueue()
                    ? new GroupOffsets(local.group(), true, false, local.offsets(), local.configs(), local.problem())
                    : local;
            OffsetCheckpoint.Plan plan = new OffsetCheckpoint(0).plan(here, saved, ends, 0);
            if (plan.isUnreadable()) {
                return CompletableFuture.completedFuture(local.problem());
            }
            note(skipped, group.getName(), plan.skipped());
            OffsetCopy copy = plan.copy();
            return copy == null ? CompletableFuture.completedFuture("") : bucket.onLoop(port.commit(copy));
        }
    }
}
