// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.tiering;

import io.varve.group.machine.GroupRecord;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.machine.Generations;
import io.varve.proto.Uuids;
import io.varve.proto.tiering.v1.StoreIdentity;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.Partition;
import io.varve.replication.TierStatus;
import io.varve.simulation.check.BatchId;
import io.varve.simulation.check.BatchSeen;
import io.varve.simulation.check.Checker;
import io.varve.simulation.check.ScopedObserver;
import io.varve.simulation.check.UserLogs;
import io.varve.simulation.check.Violation;
import io.varve.simulation.engine.FaultPlan;
import io.varve.simulation.engine.NodeClock;
import io.varve.simulation.engine.Scheduler;
import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.mirror.Batch;
import io.varve.simulation.mirror.Batch.Kind;
import io.varve.simulation.mirror.SourceClients;
import io.varve.storage.LogId;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Owns the bucket, follows the committed logs and metadata, and checks I52 and L14. Its parts check I53 to I56. */
public final class TierChecks implements UserLogs.Observer, UserLogs.Tiers {
    public static final UUID STORE_ID = new UUID(1, 1);
    public static final Duration DELETE_DELAY = Duration.ofSeconds(6);

    /**
     * The time.
     *
     * @param trueMillis that of a wall clock without faults
     * @param nodes the clocks by node id
     */
    public record Clocks(Scheduler scheduler, LongSupplier trueMillis, Map<Integer, NodeClock> nodes) {}

    final BucketChecks bucketChecks = new BucketChecks(this);
    final Bucket bucket;
    final Bucket wrongBucket;
    final ClockBounds bounds;
    private final Checker checker;
    private final Clocks clocks;
    private final StoreFaults faults;
    private final RestoreChecks restores;
    private final Map<LogId, TierLog> logs = new LinkedHashMap<>();
    private final Map<String, Long> counts = new TreeMap<>();
    private final Set<UUID> recovered = new HashSet<>();
    private MetadataImage image = MetadataImage.EMPTY;
    private List<TierLog> liveLogs = List.of();
    private List<String> writtenTopics = List.of();

    public TierChecks(Checker checker, Clocks clocks, SimRandom random, FaultPlan plan) {
        this.checker = checker;
        this.clocks = clocks;
        this.bounds = new ClockBounds(clocks, plan);
        this.bucket = new Bucket(clocks.trueMillis(), bucketChecks);
        this.wrongBucket = new Bucket(clocks.trueMillis(), new Bucket.Watcher() {
            @Override
            public void writing(String key, byte[] bytes) {
                deleting(key);
            }

            @Override
            public void deleting(String key) {
                if (Keys.parseTopic(key) != null) {
                    fail("I56", "the cluster changes " + key + " in the wrong bucket");
                }
            }
        });
        bucket.plant(Keys.STORE, identity(STORE_ID));
        if (random.nextBoolean()) {
            wrongBucket.plant(Keys.STORE, identity(new UUID(2, 2)));
        }
        this.faults = new StoreFaults(this, clocks.scheduler(), random, plan.shape());
        this.restores = new RestoreChecks(this, plan);
        checker.userLogs()
                .observe(new ScopedObserver(this, id -> true, group -> !SourceClients.GROUPS.contains(group)));
        checker.userLogs().setTiers(this);
        checker.userLogs().expectCompaction();
    }

    private static byte[] identity(UUID id) {
        return Formats.encode(
                Formats.Type.STORE,
                StoreIdentity.newBuilder().setStoreId(Uuids.toBytes(id)).build());
    }

    public StoreFaults faults() {
        return faults;
    }

    public RestoreChecks restores() {
        return restores;
    }

    public void count(String what) {
        counts.merge(what, 1L, Long::sum);
    }

    public Map<String, Long> counts() {
        Map<String, Long> all = new TreeMap<>(counts);
        if (bucketChecks.removedPrefixCount() > 0) {
            all.put("purges " + (bounds.haveJumped() ? "exempted" : "checked"), bucketChecks.removedPrefixCount());
        }
        return all;
    }

    /** Returns whether the outcome of this transactional batch is certain, and counts it. */
    boolean isOutcomeChecked(TierLog log, Batch batch) {
        boolean isChecked = !log.uncertain.contains(batch.baseOffset());
        count("outcomes " + (isChecked ? "checked" : "exempted"));
        return isChecked;
    }

    /** Compares the values of the certain keys in two states of a backup, and counts the keys. */
    boolean haveSameKeys(TierLog log, Backup backup, Map<String, String> actual, Map<String, String> expected) {
        return haveSameKeys(log, backup.history(), backup.endOffset(), actual, expected);
    }

    /** The same for two states of this history below an offset. */
    boolean haveSameKeys(
            TierLog log, History of, long endOffset, Map<String, String> actual, Map<String, String> expected) {
        Map<String, String> both = new TreeMap<>(actual);
        both.putAll(expected);
        Set<String> certain = log.certain(both, of, endOffset).keySet();
        both.keySet().forEach(key -> count(certain.contains(key) ? "keys checked" : "keys exempted"));
        return certain.stream().allMatch(key -> Objects.equals(actual.get(key), expected.get(key)));
    }

    public void fail(String invariant, String text) {
        checker.broken(invariant, new LogId(STORE_ID, 0), text);
    }

    void fail(String invariant, TierLog log, String text) {
        checker.broken(invariant, log.id, log + " " + text);
    }

    /** Runs a check on a result. A future would swallow what the check throws. */
    public <T> void whenDone(CompletableFuture<T> result, Consumer<T> check) {
        var unused = result.thenAccept(value -> {
            try {
                check.accept(value);
            } catch (RuntimeException e) {
                checker.groups().threw(0, "checking a result", e);
            }
        });
    }

    long trueMillis() {
        return clocks.trueMillis().getAsLong();
    }

    long latestMillis() {
        return bounds.latestMillis();
    }

    boolean isTransactionLost(int transaction) {
        return checker.transactions().isLost(transaction);
    }

    boolean hasOnlyDamagedCopy(TierLog log) {
        return checker.hasOnlyDamagedCopy(log.id);
    }

    TierLog log(LogId id) {
        return Objects.requireNonNull(logs.get(id));
    }

    /** Returns the partitions that clients may use. */
    List<TierLog> liveLogs() {
        return liveLogs;
    }

    /** Names the topics of {@link TierWriter}. The others belong to other scenarios. */
    public void setWrittenTopics(List<String> names) {
        writtenTopics = names;
    }

    List<TierLog> writtenLogs() {
        return liveLogs.stream()
                .filter(log -> writtenTopics.contains(log.topic.name()))
                .toList();
    }

    @Override
    public long startOffset(LogId id) {
        return startOffset(log(id));
    }

    @Override
    public long deletableOffset(LogId id) {
        return deletableOffset(log(id));
    }

    @Override
    public long requestedStart(LogId id) {
        return Math.max(log(id).trimOffset(), givenUpOffset(log(id)));
    }

    /** Returns the committed end offset. */
    public long endOffset(LogId id) {
        return log(id).history.endOffset();
    }

    // ---- metadata

    @Override
    public void imageCommitted(MetadataImage now) {
        if (Generations.of(now.index()) > Generations.of(image.index())) { // O15
            now.topics().all().stream().filter(TopicImage::isTiered).forEach(topic -> recovered.add(topic.id()));
        }
        image = now;
        bucketChecks.imageCommitted(now);
        List<TierLog> live = new ArrayList<>();
        for (TopicImage topic : now.topics().all()) {
            for (PartitionImage p : topic.internal() ? List.<PartitionImage>of() : topic.partitions()) {
                TierLog log = logs.computeIfAbsent(
                        new LogId(topic.id(), p.partition()),
                        id -> new TierLog(id, topic, () -> checker.userLogs().sourceStart(id)));
                boolean wasRestoring = log.topic.isRestoring();
                log.topic = topic;
                log.hadRetention |= !topic.mode().isMirror() || topic.isRestoring();
                log.noteElection();
                restores.topicSeen(topic);
                if (!isHeld(topic)) {
                    log.expiredBeforeHold = -1;
                } else if (log.expiredBeforeHold < 0) {
                    log.expiredBeforeHold = log.expiredOffset(log.history, latestMillis());
                }
                if (wasRestoring && !topic.isRestoring()) {
                    restores.finished(log);
                }
                if (!topic.isRestoring()) {
                    live.add(log);
                }
            }
        }
        liveLogs = live;
    }

    /** The scenario's operator ends only the hold of a restore. */
    private boolean isHeld(TopicImage topic) {
        return topic.restore().isPresent()
                ? !restores.isReleased(topic)
                : topic.isTiered() && recovered.contains(topic.id());
    }

    // ---- logs

    @Override
    public void appended(LogId id, BatchSeen batch, ByteBuffer bytes, boolean isFromProducer) {
        log(id).uncommittedBytes += bytes.remaining();
    }

    @Override
    public void committed(LogId id, BatchSeen seen, ByteBuffer bytes) {
        TierLog log = log(id);
        Batch batch = History.below(Batch.of(bytes, seen.baseOffset(), seen.leaderEpoch()), seen.endOffset());
        log.noteElection();
        Backup backup = log.isCompacted() ? null : backup(log);
        if (backup == null || batch.baseOffset() >= backup.endOffset()) {
            log.uncommittedBytes = Math.max(0, log.uncommittedBytes - bytes.remaining());
        } else if (!backup.history().has(batch) && batch.endOffset() > backup.startOffset()) {
            fail(
                    "I52",
                    log,
                    "commits " + batch + " in place of uploaded records, which end at offset " + backup.endOffset());
        }
        log.history.add(batch);
        log.endsByMillis.put(trueMillis(), batch.endOffset());
    }

    @Override
    public void cut(LogId id, long endOffset) {
        log(id).cutTo(endOffset);
    }

    @Nullable
    Backup backup(TierLog log) {
        return log.topic.usesRemotePrefix() ? bucketChecks.backup(log.topic.remotePrefix(), log.id.partition()) : null;
    }

    long remoteEnd(TierLog log) {
        Backup backup = backup(log);
        return backup == null ? 0 : backup.endOffset();
    }

    /** Returns the highest log start that a client may see. */
    long startOffset(TierLog log) {
        log.startOffset = Math.max(log.startOffset, givenUpOffset(log));
        return log.startOffset;
    }

    /** Disabling tiering gives up the records that were uploaded. */
    private long givenUpOffset(TierLog log) {
        for (int number = 0; number < log.topic.remotePrefix().number() && !log.isCompacted(); number++) {
            Backup removed = bucketChecks.backup(new RemotePrefix(log.id.topicId(), number), log.id.partition());
            log.givenUpOffset = Math.max(log.givenUpOffset, removed == null ? 0 : removed.endOffset());
        }
        return log.givenUpOffset;
    }

    /** Returns the highest log start that a leader may show. During an outage, it expires records without telling anyone (O8). */
    long deletableOffset(TierLog log) {
        return Math.max(startOffset(log), log.expiredOffset(log.history, latestMillis()));
    }

    @Override
    public void startDecided(LogId id, long offset) {
        TierLog log = log(id);
        if (log.isCompacted() || offset > remoteEnd(log)) { // O6, O16
            startMoves(
                    log, log.history, offset, "the local log, which is uploaded below offset " + remoteEnd(log) + ",");
        }
    }

    /** I52: only trims and the total retention delete the last copy of a record. */
    void startMoves(TierLog log, History history, long offset, String what) {
        if (offset > startOffset(log)) {
            long allowed = Math.max(deletableOffset(log), log.expiredOffset(history, latestMillis()));
            if (offset > allowed) {
                fail(
                        "I52",
                        log,
                        "lets " + what + " start at offset " + offset + ", but only the records below " + allowed
                                + " are trimmed or expired under " + log.topic.configs());
            }
            log.startOffset = offset;
        }
    }

    void trimmed(TierLog log, OffsetAnswer.Found answer) {
        count("trims");
        checker.trimmed(log.id, answer.leaderEpoch(), answer.offset());
        if (answer.leaderEpoch()
                >= log.topic.partitions().get(log.id.partition()).lastUncleanEpoch()) {
            log.acknowledgedTrim = Math.max(log.acknowledgedTrim, answer.offset());
            log.trimEpoch = Math.max(log.trimEpoch, answer.leaderEpoch());
        }
    }

    /** The leader on this node is about to reset its log to this remote end (O5). */
    public void resetting(int node, LogId id, int leaderEpoch, int prefixNumber, long offset) {
        TierLog log = log(id);
        Backup backup = bucketChecks.backup(new RemotePrefix(id.topicId(), prefixNumber), id.partition());
        if (backup == null || offset > backup.endOffset()) {
            fail("I52", log, "resets its log to offset " + offset + ", which is not uploaded");
            return;
        }
        History past = backup.history().prefix(offset);
        Batch last = log.history.at(log.history.endOffset() - 1);
        boolean isCurrent = log.topic.partitions().get(id.partition()).leaderEpoch() == leaderEpoch;
        if (isCurrent
                && last != null
                && !past.has(last)
                && log.history.undecided().isEmpty()) {
            fail(
                    "I52",
                    log,
                    "resets its log to offset " + offset + " and gives up " + last + ", although it lacks no marker");
        }
        if (log.topic.mode().isMirror()) {
            past.undecided()
                    .forEach(batch ->
                            log.uploadedOutcomes.computeIfAbsent(batch.baseOffset(), backup.history()::outcome));
        }
        past.undecided().stream()
                .filter(batch -> !log.topic.mode().isMirror() || log.topic.isRestoring()) // O20
                .filter(batch -> offset == backup.endOffset()) // O29: otherwise its marker is yet to be loaded.
                .filter(batch -> batch.endOffset() > backup.startOffset() && isOutcomeChecked(log, batch))
                .findFirst()
                .ifPresent(batch ->
                        fail("I55", log, "resets its log to offset " + offset + ", and leaves " + batch + " open"));
        List<BatchSeen> seen = new ArrayList<>();
        for (Batch batch : past.between(0, offset)) {
            long batchId = BatchId.of(batch.bytes(), 0);
            checker.userLogs().staged(batchId, batch.bytes());
            seen.add(new BatchSeen(batch.baseOffset(), batch.endOffset(), History.epochOf(batch), batchId));
        }
        if (log.topic.isRestoring()) {
            Map<Long, Boolean> commits = past.undecided().stream()
                    .map(Batch::baseOffset)
                    .filter(base -> backup.history().outcome(base) != null)
                    .collect(Collectors.toMap(
                            base -> base, base -> backup.history().outcome(base) == Kind.COMMIT));
            checker.userLogs().restored(id, offset, backup.endOffset(), commits);
        }
        checker.userLogs().resetting(node, id, seen);
        count(log.topic.isRestoring() ? "resets by restores" : "resets after a loss");
        if (!log.hadRetention) {
            count("resets of mirrors");
        }
    }

    @Override
    public void offsetCommitted(GroupRecord.Position position) {
        restores.offsetCommitted(position);
    }

    @Override
    public void offsetsCut(String group, List<GroupRecord> remaining) {
        restores.offsetsLost();
    }

    // ---- liveness

    /** Returns the partitions whose appends may not wait for the store, with their committed ends (I56). */
    public Map<LogId, Long> independentEnds() {
        Map<LogId, Long> ends = new TreeMap<>();
        for (TierLog log : writtenLogs()) {
            int uncleanEpoch = log.topic.partitions().get(log.id.partition()).lastUncleanEpoch();
            Batch last = log.history.at(log.history.endOffset() - 1);
            boolean hasClaimed = uncleanEpoch == 0 || (last != null && History.epochOf(last) > uncleanEpoch); // O5
            if ((log.isCompacted() || hasClaimed) && !hasOnlyDamagedCopy(log)) {
                ends.put(log.id, log.history.endOffset());
            }
        }
        return ends;
    }

    /** Returns what the uploads, sweeps and purges have not achieved yet (L14), or null. */
    public @Nullable Violation missing(Replicas replicas) {
        if (!faults.haveEnded()) {
            return new Violation("L14", null, "the store still has faults");
        }
        for (TierLog log : liveLogs) {
            Partition leader = replicas.leader(log.id);
            TierStatus status = leader == null ? null : leader.tierStatus().orElse(null);
            String lack = log.topic.isTiered() || log.hadRemedy ? lack(log, status) : null;
            if (lack != null && !hasOnlyDamagedCopy(log)) {
                return new Violation("L14", log.id, log + " " + lack + "; its leader reports " + status);
            }
        }
        if (bounds.haveJumped()) {
            return null; // A wall clock that has jumped can delay a purge beyond the end of the run.
        }
        String left = image.removedPrefixes().isEmpty()
                ? bucketChecks.unpurged()
                : image.removedPrefixes().firstKey().toString();
        return left == null ? null : new Violation("L14", null, left + " is not purged");
    }

    private @Nullable String lack(TierLog log, @Nullable TierStatus status) {
        Backup backup = backup(log);
        if (status != null && !status.remote().conflict().isEmpty()) {
            return log.hadRemedy ? "has a conflict despite the remedy" : "has a conflict that nothing explains";
        } else if (status == null || backup == null) {
            return "has no manifest, or no leader";
        } else if (backup.endOffset() < log.stableOffset() || backup.endOffset() > log.history.endOffset()) {
            return "has committed up to offset " + log.history.endOffset() + ", but its remote end is "
                    + backup.endOffset();
        }
        String orphan = bucketChecks.orphan(log.topic.remotePrefix(), log.id.partition(), backup);
        return orphan == null ? null : "has the orphan " + orphan;
    }
}
