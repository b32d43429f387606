// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.tiering;

import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.simulation.mirror.Batch;
import io.varve.simulation.mirror.Batch.Kind;
import io.varve.storage.LogId;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import io.varve.tiering.store.StoreException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Checks every change of the bucket against the committed logs and metadata: I52, I53, I56, and the part of I55 that holds without a restore. */
final class BucketChecks implements Bucket.Watcher {
    /** The name of the checkpoint that a restore applies. */
    static final String RESTORE = "restore";

    private final TierChecks checks;
    private final Map<String, Backup> backups = new TreeMap<>(); // by partition prefix, also after a purge
    private final Map<String, Backup> versions = new HashMap<>(); // by partition prefix and sequence number
    private final Map<String, List<Batch>> decoded = new HashMap<>(); // by the key of a data object
    private final Set<String> everHidden = new HashSet<>();
    private final Set<String> emptied = new HashSet<>(); // partition prefixes, until they have a manifest again
    private final Set<RemotePrefix> owned = new HashSet<>();
    private final Set<RemotePrefix> foreign = new HashSet<>();
    private final Map<RemotePrefix, Removal> removals = new TreeMap<>();
    private final Set<RemotePrefix> purging = new HashSet<>();

    /** @param earliestMillis the time of the slowest wall clock when the removal was committed or marked */
    private record Removal(long earliestMillis, long trueMillis) {}

    BucketChecks(TierChecks checks) {
        this.checks = checks;
    }

    static String keyOf(RemotePrefix prefix, int partition) {
        return Keys.partition(Keys.topic(prefix), partition);
    }

    @Nullable
    Backup backup(RemotePrefix prefix, int partition) {
        return backups.get(keyOf(prefix, partition));
    }

    void imageCommitted(MetadataImage image) {
        image.topics().all().stream()
                .filter(TopicImage::usesRemotePrefix)
                .forEach(topic -> owned.add(topic.remotePrefix()));
        image.removedPrefixes()
                .forEach((prefix, removed) ->
                        removals.putIfAbsent(prefix, new Removal(checks.bounds.earliestMillis(), checks.trueMillis())));
    }

    boolean isPurging(RemotePrefix prefix) {
        return purging.contains(prefix);
    }

    private boolean isDue(RemotePrefix prefix) {
        Removal removal = removals.get(prefix);
        return removal != null
                && checks.latestMillis() - TierChecks.DELETE_DELAY.toMillis() >= removal.earliestMillis();
    }

    // ---- changes

    /** Returns the topic's prefix of a key that the cluster may change, or null. */
    private @Nullable RemotePrefix ownPrefix(String key) {
        RemotePrefix prefix = Keys.parseTopic(key);
        if (key.endsWith(RESTORE) && prefix != null && !foreign.contains(prefix)) {
            return null; // It is written before the topic is created, and deleted if that is refused.
        } else if (prefix == null ? key.equals(Keys.STORE) : !owned.contains(prefix)) {
            checks.fail("I56", "the cluster changes " + key + ", which is not under one of its prefixes");
            return null;
        }
        return prefix;
    }

    @Override
    public void writing(String key, byte[] bytes) {
        RemotePrefix prefix = ownPrefix(key);
        if (prefix == null || purging.contains(prefix)) {
            return;
        }
        Bucket.Content before = checks.bucket.find(key);
        String directory = directoryOf(key);
        try {
            if (key.equals(Keys.manifest(directory))) {
                int partition = Integer.parseInt(key.substring(key.indexOf('/') + 1, key.lastIndexOf('/')));
                committing(prefix, checks.log(new LogId(prefix.topicId(), partition)), Formats.manifest(key, bytes));
            } else if (directory.equals(Keys.checkpoints(Keys.topic(prefix)))) {
                checks.restores().checkpointing(prefix, key, bytes);
                // O14: the delay begins with the mark in the store, and a clock may have jumped back since the removal.
                removals.computeIfPresent(
                        prefix,
                        (same, removal) -> new Removal(
                                Math.min(removal.earliestMillis(), checks.bounds.earliestMillis()),
                                removal.trueMillis()));
            } else if (before != null && Keys.parseObject(key) != null && !Arrays.equals(before.bytes(), bytes)) {
                checks.fail("I53", "the object " + key + " is replaced by other bytes");
            }
        } catch (StoreException e) {
            checks.fail("I53", "writing " + key + ": " + e.getMessage());
        }
    }

    @Override
    public void deleting(String key) {
        RemotePrefix prefix = ownPrefix(key);
        if (prefix == null) {
            return;
        }
        String directory = directoryOf(key);
        Backup backup = backups.get(directory);
        if (isDue(prefix)) {
            purging.add(prefix);
            checks.count("objects purged");
        } else if (backup != null && (backup.keys().contains(key) || key.equals(Keys.manifest(directory)))) {
            checks.fail(
                    "I53",
                    key + " is deleted, although it is part of manifest "
                            + backup.manifest().getSequence());
        } else if (directory.equals(Keys.checkpoints(Keys.topic(prefix)))) {
            checks.restores().deletingCheckpoint(prefix, key);
        } else {
            checks.count("objects swept");
        }
    }

    // ---- manifests

    private void committing(RemotePrefix prefix, TierLog log, Manifest manifest) {
        String directory = keyOf(prefix, log.id.partition());
        Backup before = backups.get(directory);
        Set<String> keys = new TreeSet<>();
        List<Batch> batches = new ArrayList<>();
        manifest.getEntriesList().forEach(entry -> load(directory, entry, keys, batches));
        batches.removeIf(batch -> batch.endOffset() <= manifest.getLogStartOffset());
        boolean isFirst = before == null || isCopiedAgain(directory, log, before.manifest(), manifest);
        Backup source = isFirst && prefix.number() == 0
                ? log.topic
                        .restore()
                        .map(restore -> versions.get(
                                keyOf(restore.source(), log.id.partition()) + (manifest.getSequence() - 1)))
                        .orElse(null)
                : null;
        Backup earlier = source == null ? before : source;
        History history = log.historyOf(manifest.getLeaderEpoch());
        if (earlier != null && manifest.getEndOffset() <= earlier.endOffset()) {
            history = earlier.history();
        } else if (earlier != null && (source != null || isTakeover(log, earlier, history, batches))) {
            history = withMarkers(log, earlier, batches);
        }
        Backup now = new Backup(log, manifest, history, batches, keys);
        if (source != null) {
            checks.restores().copied(log, source);
        } else if (emptied.remove(directory) && manifest.getSequence() == 1) {
            checks.count("manifests recreated in an emptied prefix"); // O4; I52 checks that its start skips no record.
        } else if (before != null && !isRecreatedByTrim(prefix, log, manifest)) {
            checkOrder(log, before.manifest(), manifest);
        }
        checks.startMoves(log, history, now.startOffset(), "the manifest");
        checkContent(log, now);
        keep(directory, now);
        checks.count("manifests");
    }

    private void keep(String directory, Backup backup) {
        backups.put(directory, backup);
        versions.put(directory + backup.manifest().getSequence(), backup);
    }

    private void load(String directory, ObjectEntry entry, Set<String> keys, List<Batch> batches) {
        String key = Keys.object(directory, entry);
        Bucket.Content object = checks.bucket.find(key);
        if (object == null) {
            throw StoreException.notFound(key);
        }
        keys.add(key);
        if (entry.getPageEntries() > 0) {
            Formats.page(key, entry, ByteBuffer.wrap(object.bytes()))
                    .forEach(each -> load(directory, each, keys, batches));
        } else {
            batches.addAll(decoded.computeIfAbsent(
                    key, absent -> History.decode(ByteBuffer.wrap(object.bytes(), 0, (int) entry.getSizeBytes()))));
        }
    }

    private static boolean isTakeover(TierLog log, Backup before, History history, List<Batch> batches) {
        return !log.isCompacted()
                && before.manifest().getSpanningCount() > 0
                && batches.stream().anyMatch(batch -> batch.endOffset() > before.endOffset() && !history.has(batch));
    }

    /** O5, O18: only markers with the listed outcomes may follow a manifest without having been in a log. */
    private History withMarkers(TierLog log, Backup before, List<Batch> batches) {
        History history = before.history().prefix(before.endOffset());
        for (Batch batch : batches) {
            if (batch.endOffset() > before.endOffset()) {
                if (batch.kind() != before.listedOutcome(batch.producerId())) {
                    checks.fail(
                            "I52",
                            log,
                            "uploads " + batch
                                    + ", which is neither committed nor the marker of a spanning transaction");
                }
                history.add(batch);
                checks.count("markers uploaded");
            }
        }
        return history;
    }

    /** O4: an operator or a link ends the conflict about a missing manifest with a trim to the local start or beyond. */
    private boolean isRecreatedByTrim(RemotePrefix prefix, TierLog log, Manifest manifest) {
        return wasManifestHidden(prefix, log.id.partition())
                && manifest.getSequence() == 1
                && manifest.getLogStartOffset() > 0
                && manifest.getLogStartOffset() <= log.trimOffset();
    }

    /** O18: a restore that repeats its copy writes the manifest again, with new markers, if the store has lost the first one. */
    private boolean isCopiedAgain(String directory, TierLog log, Manifest before, Manifest now) {
        return log.topic.isRestoring()
                && checks.bucket.isHidden(Keys.manifest(directory))
                && describe(now).equals(describe(before));
    }

    private void checkOrder(TierLog log, Manifest before, Manifest now) {
        if (now.getSequence() <= before.getSequence()
                || now.getLeaderEpoch() < before.getLeaderEpoch()
                || now.getLogStartOffset() < before.getLogStartOffset()
                || now.getEndOffset() < before.getEndOffset()) {
            checks.fail("I53", log, "replaces the manifest " + describe(before) + " by " + describe(now));
        }
    }

    private static String describe(Manifest manifest) {
        return manifest.getSequence() + " of epoch " + manifest.getLeaderEpoch() + " with the offsets ["
                + manifest.getLogStartOffset() + ", " + manifest.getEndOffset() + ")";
    }

    private void checkContent(TierLog log, Backup backup) {
        History history = backup.history();
        String name = "has the manifest " + describe(backup.manifest());
        long next = backup.startOffset();
        for (Batch batch : backup.batches()) {
            boolean isSame = log.isCompacted() ? batch.items().stream().allMatch(history::has) : history.has(batch);
            if (batch.baseOffset() > next) {
                checks.fail("I53", log, name + ", which lacks offset " + next);
            } else if (!isSame || batch.endOffset() > history.endOffset()) {
                checks.fail(
                        "I52", log, name + " with " + batch + ", but committed is " + history.at(batch.baseOffset()));
            }
            next = batch.endOffset();
        }
        if (next != backup.endOffset()) {
            checks.fail("I53", log, name + ", whose batches end at offset " + next);
        }
        backup.spanning().forEach((producer, batch) -> {
            Kind outcome = history.outcome(batch.baseOffset());
            if (checks.isOutcomeChecked(log, batch) && (outcome == null || outcome != backup.listedOutcome(producer))) {
                checks.fail(
                        "I55",
                        log,
                        name + ", which lists the outcome " + backup.listedOutcome(producer) + " for " + batch
                                + ", but its marker is " + outcome);
            }
        });
        if (log.isCompacted()) {
            Map<String, String> stored = history.state(backup.batches(), backup.startOffset(), backup.endOffset());
            Map<String, String> committed = history.state(backup.startOffset(), backup.endOffset());
            if (!checks.haveSameKeys(log, backup, stored, committed)) {
                checks.fail("I55", log, name + " and the keys " + stored + ", but committed are " + committed);
            }
        }
    }

    long removedPrefixCount() {
        return removals.size();
    }

    // ---- faults and the other cluster

    /** Returns the keys of the manifests (0), the pages (1) or all objects (2) that the live topics depend on. */
    List<String> referencedKeys(int kind) {
        List<String> keys = new ArrayList<>();
        backups.forEach((directory, backup) -> {
            RemotePrefix prefix = Keys.parseTopic(directory);
            if (owned.contains(prefix)
                    && !removals.containsKey(prefix)
                    && !backup.keys().isEmpty()) {
                switch (kind) {
                    case 0 -> keys.add(Keys.manifest(directory));
                    case 1 ->
                        backup.manifest().getEntriesList().stream()
                                .filter(entry -> entry.getPageEntries() > 0)
                                .forEach(entry -> keys.add(Keys.object(directory, entry)));
                    default -> keys.addAll(backup.keys());
                }
            }
        });
        return keys;
    }

    private boolean mayBeEmptyWithout(String key) {
        return checks.bucket.under(directoryOf(key)).keySet().stream()
                .allMatch(other -> other.equals(key) || everHidden.contains(other));
    }

    private static String directoryOf(String key) {
        return key.substring(0, key.lastIndexOf('/') + 1);
    }

    void hiding(String key) {
        everHidden.add(key);
        if (mayBeEmptyWithout(key) && emptied.add(directoryOf(key))) {
            checks.count("emptied prefixes");
        }
    }

    private boolean wasManifestHidden(RemotePrefix prefix, int partition) {
        return everHidden.contains(Keys.manifest(keyOf(prefix, partition)));
    }

    /** Copies a prefix as it is now to one that the cluster does not own. */
    void duplicate(RemotePrefix from, RemotePrefix to, int partitions) {
        foreign.add(to);
        String source = Keys.topic(from);
        new TreeMap<>(checks.bucket.under(source))
                .forEach((key, content) ->
                        checks.bucket.plant(Keys.topic(to) + key.substring(source.length()), content.bytes()));
        for (int partition = 0; partition < partitions; partition++) {
            Backup backup = backup(from, partition);
            if (backup != null) {
                keep(keyOf(to, partition), backup);
            }
        }
    }

    // ---- liveness

    /** Returns an object of the partition that its manifest does not refer to, or null. */
    @Nullable
    String orphan(RemotePrefix prefix, int partition, Backup backup) {
        String directory = keyOf(prefix, partition);
        return checks.bucket.under(directory).keySet().stream()
                .filter(key -> !backup.keys().contains(key) && !key.equals(Keys.manifest(directory)))
                .findFirst()
                .orElse(null);
    }

    /** Returns an object that a purge should have deleted, or null. A deposed leader or a late write can add one after the purge. */
    @Nullable
    String unpurged() {
        for (Map.Entry<RemotePrefix, Removal> removal : removals.entrySet()) {
            for (var object : checks.bucket.under(Keys.topic(removal.getKey())).entrySet()) {
                if (object.getValue().modifiedMillis() < removal.getValue().trueMillis()
                        && !everHidden.contains(object.getKey())) {
                    return object.getKey();
                }
            }
        }
        return null;
    }
}
