// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.group.GroupSettings;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.MarkerHold;
import io.varve.proto.internal.v1.UploadResult;
import io.varve.proto.internal.v1.UploadTarget;
import io.varve.proto.tiering.v1.Checkpoint;
import io.varve.proto.tiering.v1.CheckpointedGroup;
import io.varve.proto.tiering.v1.CheckpointedOffset;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.OffsetQuery;
import io.varve.queue.state.QueueProgress;
import io.varve.tiering.core.Manifests;
import io.varve.transaction.machine.TransactionSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Reads offsets at which every transaction is wholly in or out (O23), waits for their upload, and keeps the objects that a restore of them needs (O24).
 *
 * <ol>
 *   <li>{@link #read} pins the kept partitions, reads their start offsets, reads all other offsets while commit markers are held, and confirms that no
 *       leader has changed.
 *   <li>{@link #upload} asks for the uploads until all have arrived, keeps the objects of each uploaded partition, and confirms that no record was lost.
 * </ol>
 *
 * <p>If reading or keeping fails, the round is {@link Ordinary}, and the upload still waits for its high watermarks. <i>Confined to the loop.</i>
 */
final class Cut {
    /** It matters only if the controller fails, or a partition's uploads are stuck. */
    private static final int PIN_MILLIS = 600_000;

    /** Kafka Streams trims these topics as soon as it has committed their offsets. */
    private static final String REPARTITION_SUFFIX = "-repartition";

    /** What a round is once its uploads have arrived. */
    sealed interface Outcome {}

    /** The round has each transaction wholly or not at all. */
    record Consistent() implements Outcome {}

    /** The round can be restored, but is not consistent. */
    record Ordinary(String why) implements Outcome {}

    /** The leaders' answers to one request for uploads. */
    private record Progress(Set<Part> uploaded, List<Part> left) {}

    private static final class Part {
        final TopicImage topic;
        final int number;
        long startOffset;

        Part(TopicImage topic, int number) {
            this.topic = topic;
            this.number = number;
        }

        Checkpoint.Builder in(Map<String, Checkpoint.Builder> checkpoints) {
            return Objects.requireNonNull(checkpoints.get(topic.name()));
        }

        OffsetQuery.Builder query() {
            return OffsetQuery.newBuilder().setTopic(topic.name()).setPartition(number);
        }

        UploadTarget.Builder target() {
            return UploadTarget.newBuilder()
                    .setTopicId(Uuids.toBytes(topic.id()))
                    .setPartition(number);
        }

        @Override
        public String toString() {
            return "partition " + topic.name() + ":" + number;
        }
    }

    private final Bucket bucket;
    private final BackupPort port;
    private final MetadataImage image;
    private final SortedMap<String, Checkpoint.Builder> checkpoints;
    private final KeptObjects objects;
    private final List<Part> parts = new ArrayList<>();
    private List<Part> pinned = List.of();
    private Outcome outcome = new Consistent();

    /** The upload that the round waits for. */
    String waitingFor = "";

    /** @param checkpoints the complete checkpoints of this image's topics, by name; a successful {@link #read} replaces them */
    Cut(
            Bucket bucket,
            BackupPort port,
            MetadataImage image,
            SortedMap<String, Checkpoint.Builder> checkpoints,
            KeptObjects objects) {
        this.bucket = bucket;
        this.port = port;
        this.image = image;
        this.checkpoints = checkpoints;
        this.objects = objects;
        checkpoints.forEach((name, checkpoint) -> Bucket.numbers(checkpoint.getPartitions())
                .forEach(number -> parts.add(new Part(image.topic(name).orElseThrow(), number))));
        parts.sort(Comparator.comparing(part -> !isTrimmed(part.topic))); // Trims wait only briefly.
    }

    Set<RemotePrefix> prefixes() {
        return parts.stream()
                .filter(part -> !TieringConfigs.isCopyDisabled(part.topic))
                .map(part -> part.topic.remotePrefix())
                .collect(Collectors.toSet());
    }

    Set<String> partialQueues() {
        return checkpoints.values().stream()
                .flatMap(topic -> topic.getGroupsList().stream())
                .filter(group -> group.getOffsetsList().stream()
                        .anyMatch(offset -> new QueueProgress(offset.getProgress()).isPartial()))
                .map(CheckpointedGroup::getName)
                .collect(Collectors.toSet());
    }

    private static boolean isTrimmed(TopicImage topic) {
        return topic.name().endsWith(REPARTITION_SUFFIX);
    }

    private static boolean isKept(TopicImage topic) {
        return (isTrimmed(topic) || TopicConfigCatalog.isCompacted(topic)) && !TieringConfigs.isCopyDisabled(topic);
    }

    /** Never fails, but can make the round {@link Ordinary}. */
    CompletableFuture<Void> read(long holdId) {
        Set<String> redrives = redriveGroups();
        SortedMap<String, Checkpoint.Builder> cut = withoutOffsets(redrives);
        pinned = parts.stream().filter(part -> isKept(part.topic)).toList();
        return pin(pinned, PIN_MILLIS)
                .thenCompose(done -> readStartOffsets())
                .thenCompose(done -> whileHeld(holdId, () -> readOffsets(cut, redrives)))
                .thenCompose(released -> bucket.onLoop(port.controller().probe()))
                .thenAccept(isCurrent -> {
                    // O23: a leader that was not replaced until now has not answered with a stale offset.
                    require(
                            isCurrent && leaderEpochs(image).equals(leaderEpochs(port.image())),
                            "a topic or a leader changed while the offsets were read");
                    checkpoints.putAll(cut);
                })
                .exceptionally(this::spoil);
    }

    /** Q13: a redrive's offset must not be newer than its queue's state, or redriven records are lost. */
    private Set<String> redriveGroups() {
        return checkpoints.values().stream()
                .flatMap(round -> round.getGroupsList().stream())
                .filter(CheckpointedGroup::getQueue)
                .map(queue -> queue.getName() + ".redrive")
                .collect(Collectors.toSet());
    }

    /** Returns copies of the checkpoints without what {@link #readOffsets} reads again. */
    private SortedMap<String, Checkpoint.Builder> withoutOffsets(Set<String> redrives) {
        SortedMap<String, Checkpoint.Builder> cut = new TreeMap<>();
        checkpoints.forEach((name, round) -> cut.put(
                name,
                round.clone()
                        .clearHighWatermarks()
                        .clearGroups()
                        .addAllGroups(round.getGroupsList().stream()
                                .filter(group -> group.getQueue() || redrives.contains(group.getName()))
                                .toList())
                        .setKept(isKept(image.topic(name).orElseThrow()))));
        return cut;
    }

    private CompletableFuture<Void> readStartOffsets() {
        return offsets(
                pinned.stream().filter(part -> isTrimmed(part.topic)).toList(),
                query -> query.setBeginning(true),
                (part, offset) -> part.startOffset = offset);
    }

    /** Reads the committed offsets, then the last stable offsets, and then the high watermarks. */
    private CompletableFuture<Void> readOffsets(SortedMap<String, Checkpoint.Builder> cut, Set<String> redrives) {
        return bucket.onLoop(port.readConsumerGroups(Set.copyOf(cut.keySet())))
                .thenAccept(groups -> groups.stream()
                        .filter(group -> !redrives.contains(group.group()))
                        .forEach(group -> Checkpointer.add(group, cut)))
                .thenCompose(read -> offsets(
                        parts,
                        query -> query.setEnd(true).setIsolation(Isolation.ISOLATION_READ_COMMITTED),
                        (part, offset) -> part.in(cut).addStableOffsets(offset)))
                .thenCompose(read -> offsets(
                        parts,
                        query -> query.setEnd(true),
                        (part, offset) -> part.in(cut).addHighWatermarks(offset)));
    }

    private static Map<RemotePrefix, List<Integer>> leaderEpochs(MetadataImage image) {
        List<String> coordinators = List.of(GroupSettings.TOPIC.name(), TransactionSettings.TOPIC.name());
        return image.topics().all().stream()
                .filter(topic -> topic.isTiered() || coordinators.contains(topic.name()))
                .collect(Collectors.toMap(
                        TopicImage::remotePrefix,
                        topic -> topic.partitions().stream()
                                .map(PartitionImage::leaderEpoch)
                                .toList()));
    }

    private CompletableFuture<Void> whileHeld(long id, Supplier<CompletableFuture<Void>> reads) {
        CompletableFuture<List<Long>> held = hold(id, false);
        CompletableFuture<Void> read = held.thenCompose(receipts -> reads.get());
        return read.handle((done, failure) -> hold(id, true))
                .thenCompose(released -> read.thenCompose(done -> released))
                .thenAcceptBoth(
                        held,
                        (after, before) -> require(after.equals(before), "a hold on commit markers was interrupted"));
    }

    /** Fails with the first refusal, so that the other shards are released at once. */
    private CompletableFuture<List<Long>> hold(long id, boolean release) {
        int shards = image.topic(TransactionSettings.TOPIC.name())
                .map(topic -> topic.partitions().size())
                .orElse(0);
        List<CompletableFuture<Long>> calls = Bucket.numbers(shards).stream()
                .map(shard -> port.holdMarkers(MarkerHold.newBuilder()
                        .setShard(shard)
                        .setId(id)
                        .setRelease(release)
                        .build()))
                .toList();
        CompletableFuture<List<Long>> all = Futures.all(calls);
        for (CompletableFuture<Long> call : calls) {
            var unused = call.handle((receipt, failure) -> failure != null && all.completeExceptionally(failure));
        }
        return bucket.onLoop(all);
    }

    private CompletableFuture<Void> offsets(
            List<Part> some, UnaryOperator<OffsetQuery.Builder> kind, ObjLongConsumer<Part> receiver) {
        return bucket.onLoop(port.offsets(some.stream()
                        .map(part -> kind.apply(part.query()).build())
                        .toList()))
                .thenAccept(offsets -> {
                    for (int i = 0; i < some.size(); i++) {
                        require(offsets.get(i) != BackupPort.UNKNOWN, some.get(i) + " has no leader that answers");
                        receiver.accept(some.get(i), offsets.get(i));
                    }
                });
    }

    private CompletableFuture<List<UploadResult>> pin(List<Part> some, int millis) {
        return bucket.onLoop(port.upload(
                some.stream()
                        .map(part -> part.target().setPinMs(millis).build())
                        .toList(),
                Duration.ZERO));
    }

    private void unpin(Predicate<Part> test) {
        var unused = pin(pinned.stream().filter(test).toList(), 0);
        pinned = pinned.stream().filter(test.negate()).toList();
    }

    private Void spoil(Throwable failure) {
        if (outcome instanceof Consistent) {
            outcome = new Ordinary(Bucket.errorOf(failure).getMessage());
        }
        unpin(any -> true);
        return null;
    }

    /** Completes when the uploads have reached the high watermarks, and fails if they never will. */
    CompletableFuture<Outcome> upload(BooleanSupplier isWanted) {
        CompletableFuture<Void> reached = new CompletableFuture<>();
        awaitUploads(
                parts.stream()
                        .filter(part -> !TieringConfigs.isCopyDisabled(part.topic))
                        .toList(),
                isWanted,
                reached);
        return reached.thenCompose(done -> requireNoLoss())
                .whenComplete((done, failure) -> unpin(any -> true))
                .thenApply(done -> outcome);
    }

    /** Repeats itself for the partitions that are left, and holds no memory for past repetitions. */
    private void awaitUploads(List<Part> some, BooleanSupplier isWanted, CompletableFuture<Void> reached) {
        long waitMillis = bucket.settings.retryMillis() / 2;
        CompletableFuture<Void> paced = bucket.after(waitMillis);
        var unused = requestUploads(some, Duration.ofMillis(waitMillis))
                .thenApply(results -> progress(some, results, isWanted))
                .thenCompose(this::keepUploaded)
                .thenCompose(left -> left.isEmpty()
                        ? Bucket.done().thenRun(() -> reached.complete(null))
                        : paced.thenRun(() -> awaitUploads(left, isWanted, reached)))
                .handle((done, failure) -> failure != null && reached.completeExceptionally(failure));
    }

    private CompletableFuture<List<UploadResult>> requestUploads(List<Part> some, Duration wait) {
        List<UploadTarget> targets = some.stream()
                .map(part -> part.target()
                        .setEndOffset(part.in(checkpoints).getHighWatermarks(part.number))
                        .build())
                .toList();
        return bucket.onLoop(port.upload(targets, wait));
    }

    private Progress progress(List<Part> some, List<UploadResult> results, BooleanSupplier isWanted) {
        require(isWanted.getAsBoolean(), "the round was given up");
        var progress = new Progress(new HashSet<>(), new ArrayList<>());
        waitingFor = "";
        for (int i = 0; i < some.size(); i++) {
            Part part = some.get(i);
            UploadResult result = results.get(i);
            requireSameLog(part, result);
            if (result.getProblem().isEmpty()) {
                progress.uploaded.add(part);
            } else {
                progress.left.add(part);
                waitingFor = part + " is not uploaded: " + result.getProblem();
            }
        }
        return progress;
    }

    /** Returns the partitions that are left. It never fails, but can make the round {@link Ordinary}. */
    private CompletableFuture<List<Part>> keepUploaded(Progress progress) {
        List<Part> due = pinned.stream().filter(progress.uploaded::contains).toList();
        return bucket.each(due, Bucket.PARALLEL / 2, this::keep)
                .thenRun(() -> unpin(progress.uploaded::contains))
                .exceptionally(this::spoil)
                .thenApply(kept -> progress.left);
    }

    private void requireSameLog(Part part, UploadResult result) {
        require(
                result.getProblem().isEmpty()
                        || (!hasLoss(part)
                                && Purger.owner(port.image(), part.topic.remotePrefix())
                                        .filter(now -> !TieringConfigs.isCopyDisabled(now))
                                        .isPresent()),
                part + " lost records or stopped its uploads during the round");
    }

    /** After an unclean election, other records can have been uploaded at the offsets that were read. */
    private CompletableFuture<Void> requireNoLoss() {
        return bucket.onLoop(port.controller().probe())
                .thenAccept(isCurrent -> require(
                        isCurrent && parts.stream().noneMatch(this::hasLoss),
                        "a partition may have lost records during the round"));
    }

    private boolean hasLoss(Part part) {
        int before = part.topic.partitions().get(part.number).lastUncleanEpoch();
        return port.image()
                .partition(part.topic.id(), part.number)
                .filter(now -> now.lastUncleanEpoch() != before)
                .isPresent();
    }

    /** O24: a pin is lost with its leader, so only the manifest shows whether the records of the cut still exist. */
    private CompletableFuture<Void> keep(Part part) {
        Checkpoint.Builder cut = part.in(checkpoints);
        long endOffset = cut.getHighWatermarks(part.number);
        long unreadOffset = cut.getGroupsList().stream()
                .flatMap(group -> group.getOffsetsList().stream())
                .filter(offset -> offset.getPartition() == part.number)
                .mapToLong(CheckpointedOffset::getOffset)
                .min()
                .orElse(0);
        long neededOffset = isTrimmed(part.topic) ? Math.max(part.startOffset, unreadOffset) : endOffset;
        return objects.keep(part.topic.remotePrefix(), part.number, manifest -> {
            require(
                    manifest.getLogStartOffset() <= neededOffset && manifest.getEndOffset() >= endOffset,
                    part + " was trimmed before its records were kept");
            require(
                    !TopicConfigCatalog.isCompacted(part.topic)
                            || Manifests.compactionBound(manifest) <= cut.getStableOffsets(part.number),
                    part + " was compacted before its records were kept");
        });
    }

    static void require(boolean condition, String problem) {
        if (!condition) {
            throw new BrokerException(ErrorReason.ERROR_REASON_NO_RESTORE_POINT, problem);
        }
    }
}
