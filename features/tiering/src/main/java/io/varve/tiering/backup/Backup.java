// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import io.varve.metadata.image.RemotePrefix;
import io.varve.proto.tiering.v1.Checkpoint;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.tiering.format.Keys;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** What one prefix holds at one moment, and the search for restore points in it (O17). <i>Confined to the loop.</i> */
final class Backup {
    /** The checkpoints that the controller has written for all topics at once. */
    record Round(long index, long timeMillis) implements Comparable<Round> {
        private static final Pattern KEY = Pattern.compile(".*/0{2}(\\d{18})-0{2}(\\d{18})");

        static @Nullable Round parse(String key) {
            Matcher parts = KEY.matcher(key);
            return parts.matches() ? new Round(Long.parseLong(parts.group(1)), Long.parseLong(parts.group(2))) : null;
        }

        /** Returns 0 for no round. */
        static long timeOf(@Nullable Round round) {
            return round == null ? 0 : round.timeMillis;
        }

        String key(RemotePrefix prefix) {
            return Keys.checkpoint(Keys.topic(prefix), index, timeMillis);
        }

        @Override
        public int compareTo(Round other) {
            return index != other.index ? Long.compare(index, other.index) : Long.compare(timeMillis, other.timeMillis);
        }
    }

    final RemotePrefix prefix;
    final NavigableSet<Round> rounds;

    /** Set by {@link #describe}: the newest checkpoint without its groups. It has no partitions if the prefix cannot be restored. */
    Checkpoint newest = Checkpoint.getDefaultInstance();

    /** Set by {@link #describe} if the last thing that the prefix's cluster recorded is its removal. */
    @Nullable
    Round removal;

    // These are set by measure.
    long[] startOffsets = {};
    long[] endOffsets = {};
    long sizeBytes;

    /** The restore point of this topic alone. */
    @Nullable
    Round restorePoint;

    /** The restore point, or without one, the oldest complete round, which the uploads will reach first. */
    @Nullable
    Round neededRound;

    /** The rounds that a search has passed over, any of which may be a restore point. */
    final Set<Round> unreadable = new TreeSet<>();

    private final Bucket bucket;
    private List<Round> laterListing = List.of();

    private Backup(Bucket bucket, RemotePrefix prefix, List<Round> rounds) {
        this.bucket = bucket;
        this.prefix = prefix;
        this.rounds = new TreeSet<>(rounds);
    }

    /** Lists the checkpoints of a prefix. */
    static CompletableFuture<Backup> open(Bucket bucket, RemotePrefix prefix) {
        return bucket.parseAll(Keys.checkpoints(Keys.topic(prefix)), Round::parse)
                .thenApply(rounds -> new Backup(bucket, prefix, rounds));
    }

    /** Prepares {@link #mayBePruned}. It must follow {@link #measure}, so that a prune that lists still later finds no older manifests. */
    CompletableFuture<Void> listAgain() {
        return open(bucket, prefix).thenAccept(again -> laterListing = List.copyOf(again.rounds));
    }

    /** Whether the round is no longer among the newest ones, which no prune deletes. */
    boolean mayBePruned(Round round) {
        return laterListing.stream().filter(other -> other.compareTo(round) > 0).count()
                >= bucket.settings.checkpointsKept();
    }

    /** Returns the id of the cluster that wrote a described prefix, or an empty string if it has no checkpoint. */
    String writer() {
        return newest.getPartitions() == 0 ? "" : Writers.of(newest);
    }

    static boolean isComplete(Checkpoint checkpoint) {
        return checkpoint.getPartitions() > 0 && checkpoint.getHighWatermarksCount() == checkpoint.getPartitions();
    }

    /** Reads the topic's name and configs. */
    CompletableFuture<Backup> describe() {
        return find(rounds, (round, checkpoint) -> {
                    if (checkpoint.getRemoved() && round.equals(rounds.last())) {
                        removal = round;
                    }
                    newest = checkpoint.toBuilder()
                            .clearGroups()
                            .clearHighWatermarks()
                            .build();
                    return !checkpoint.getRemoved();
                })
                .thenApply(found -> this);
    }

    /** Reads the manifests of a described prefix, and finds its restore point. A partition without a manifest has no records. */
    CompletableFuture<Void> measure(int parallel) {
        startOffsets = new long[newest.getPartitions()];
        endOffsets = new long[newest.getPartitions()];
        return bucket.each(
                        Bucket.numbers(endOffsets.length),
                        parallel,
                        partition -> sourceManifest(bucket, Bucket.directory(prefix, partition))
                                .thenAccept(manifest -> {
                                    startOffsets[partition] = manifest.getLogStartOffset();
                                    endOffsets[partition] = manifest.getEndOffset();
                                    sizeBytes += manifest.getEntriesList().stream()
                                            .mapToLong(ObjectEntry::getSizeBytes)
                                            .sum();
                                }))
                .thenCompose(measured -> find(rounds, (round, checkpoint) -> {
                    neededRound = isComplete(checkpoint) ? round : neededRound;
                    return isReached(round, checkpoint);
                }))
                .thenAccept(found -> restorePoint = found.orElse(null));
    }

    static CompletableFuture<Void> measureAll(Bucket bucket, List<Backup> backups) {
        return bucket.each(
                backups, Bucket.PARALLEL, backup -> backup.measure(Math.max(1, Bucket.PARALLEL / backups.size())));
    }

    /** Returns an empty manifest for a partition that no leader has claimed. A claim precedes every upload, so objects prove that it was lost. */
    static CompletableFuture<Manifest> sourceManifest(Bucket bucket, String directory) {
        return Bucket.ifExists(bucket.manifest(directory))
                .thenCompose(found -> found.map(CompletableFuture::completedFuture)
                        .orElseGet(() -> bucket.call(store -> store.list(directory, null))
                                .thenCompose(page ->
                                        page.entries().stream().anyMatch(one -> Keys.parseObject(one.key()) != null)
                                                ? bucket.manifest(directory)
                                                : CompletableFuture.completedFuture(Manifest.getDefaultInstance()))));
    }

    /** O17 */
    boolean isReached(Round round, Checkpoint checkpoint) {
        return isComplete(checkpoint)
                && checkpoint.getPartitions() <= endOffsets.length
                && IntStream.range(0, checkpoint.getPartitions())
                        .allMatch(i -> checkpoint.getHighWatermarks(i) <= endOffsets[i]);
    }

    /** Returns the newest of these rounds whose checkpoint passes the test. A checkpoint that is corrupt or was just deleted is passed over. */
    CompletableFuture<Optional<Round>> find(NavigableSet<Round> among, BiPredicate<Round, Checkpoint> test) {
        Round[] found = {null};
        return bucket.each(
                        List.copyOf(among.descendingSet()),
                        1,
                        round -> found[0] != null
                                ? Bucket.done()
                                : bucket.checkpoint(round.key(prefix))
                                        .thenAccept(
                                                checkpoint -> found[0] = test.test(round, checkpoint) ? round : null)
                                        .exceptionally(Bucket.onDamage(failure -> {
                                            unreadable.add(round);
                                            return null;
                                        })))
                .thenApply(searched -> Optional.ofNullable(found[0]));
    }

    /**
     * Returns the newest round that is complete and reached in all of these measured prefixes that have a restore point (O17). A prefix whose
     * checkpoints began later does not prevent it: that has all records of the time, and its groups can resume at the log start.
     */
    static CompletableFuture<Optional<Round>> commonRestorePoint(Bucket bucket, List<Backup> backups) {
        Map<Backup, Round> candidates = new LinkedHashMap<>();
        backups.stream()
                .filter(backup -> backup.restorePoint != null)
                .forEach(backup -> candidates.put(backup, backup.restorePoint));
        return candidates.isEmpty() ? CompletableFuture.completedFuture(Optional.empty()) : lower(bucket, candidates);
    }

    /** Lowers each candidate to the oldest one or below, until they agree or a prefix has pruned the rounds in question. */
    private static CompletableFuture<Optional<Round>> lower(Bucket bucket, Map<Backup, Round> candidates) {
        Round oldest = Collections.min(candidates.values());
        List<Backup> newer = candidates.keySet().stream()
                .filter(backup -> !oldest.equals(candidates.get(backup)))
                .toList();
        if (newer.isEmpty()) {
            return CompletableFuture.completedFuture(Optional.of(oldest));
        }
        return bucket.each(
                        newer,
                        Bucket.PARALLEL,
                        backup -> backup.find(backup.rounds.headSet(oldest, true), backup::isReached)
                                .thenAccept(found -> candidates.compute(backup, (same, before) -> found.orElse(null))))
                .thenCompose(lowered -> newer.stream()
                                .allMatch(backup -> candidates.containsKey(backup)
                                        || backup.rounds.size() < bucket.settings.checkpointsKept())
                        ? lower(bucket, candidates)
                        : CompletableFuture.completedFuture(Optional.empty()));
    }

    /** Returns the newest of these rounds' checkpoints that passes the test, or else an empty one. */
    CompletableFuture<Checkpoint> read(NavigableSet<Round> among, BiPredicate<Round, Checkpoint> test) {
        Checkpoint[] last = {Checkpoint.getDefaultInstance()};
        return find(among, (round, checkpoint) -> test.test(round, last[0] = checkpoint))
                .thenApply(found -> found.isPresent() ? last[0] : Checkpoint.getDefaultInstance());
    }
}
