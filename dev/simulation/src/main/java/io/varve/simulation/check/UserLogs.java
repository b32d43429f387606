// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.group.machine.GroupRecord;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Shows the contents of the users' topics to observers, which then answer for the batches that no simulated producer sent. Without an observer
 * it keeps nothing.
 */
public final class UserLogs extends Invariant {
    /** Judges the logs, and reports through {@link Checker#broken}. The bytes of a batch may have another offset and epoch, and must not be changed. */
    public interface Observer {
        void imageCommitted(MetadataImage image);

        /** All replicas of this node have applied the image. */
        default void imageApplied(int node, MetadataImage image) {}

        /** A leader appends a batch, which no replica has had before. */
        void appended(LogId id, BatchSeen batch, ByteBuffer bytes, boolean isFromProducer);

        void committed(LogId id, BatchSeen batch, ByteBuffer bytes);

        /** An unclean election has given up the committed batches from this offset on. */
        void cut(LogId id, long endOffset);

        /** A leader deletes the records below this offset. */
        void startDecided(LogId id, long offset);

        /** The coordinator's log has committed this offset of a group. */
        void offsetCommitted(GroupRecord.Position position);

        /** Only these records of the group remain committed. */
        void offsetsCut(String group, List<GroupRecord> remaining);
    }

    /** Knows the log starts of a run with tiering, in which a replica's own start is only the local one. */
    public interface Tiers {
        /** Returns the highest log start that a manifest or a local log has stored. */
        long startOffset(LogId id);

        /** Returns the highest log start that trims and retention allow. */
        long deletableOffset(LogId id);

        /** Returns the highest log start that a trim, the source of a mirror or the end of tiering has asked for. */
        long requestedStart(LogId id);
    }

    private record Place(LogId id, BatchSeen batch) {}

    private final Map<Long, ByteBuffer> bytes = new HashMap<>(); // by batch id
    private final Set<LogId> observed = new HashSet<>();
    private final Set<Place> appended = new HashSet<>();
    private final List<Observer> observers = new ArrayList<>();
    private boolean compacts;
    private @Nullable Tiers tiers;
    private ToLongFunction<LogId> sourceStarts = id -> 0;

    /** Tells all checks that a reset has given up committed batches. */
    Consumer<PartitionTruth> onLoss = partition -> {};

    UserLogs(Evidence evidence) {
        super("I57", evidence);
    }

    public void observe(Observer by) {
        observers.add(by);
    }

    public void setTiers(Tiers known) {
        tiers = known;
    }

    /** Returns null in a run without tiering. */
    public @Nullable Tiers tiers() {
        return tiers;
    }

    public void setSourceStarts(ToLongFunction<LogId> starts) {
        sourceStarts = starts;
    }

    /** Returns the offset to which a link may have trimmed this partition (X12), or 0 if it was never a mirror. */
    public long sourceStart(LogId id) {
        return sourceStarts.applyAsLong(id);
    }

    /** Tells that the nodes compact the users' topics that are configured so. */
    public void expectCompaction() {
        compacts = true;
    }

    /** The leader on this node is about to reset its log to the end of these batches, whose bytes must be {@link #staged} (O5). */
    public void resetting(int node, LogId id, List<BatchSeen> remote) {
        PartitionTruth partition = evidence.partition(id);
        MirrorLog past = new MirrorLog();
        for (BatchSeen batch : remote) {
            partition.staged.putIfAbsent(
                    PartitionTruth.key(batch.leaderEpoch(), batch.baseOffset()), past.digestWith(batch));
            past.append(batch);
        }
        partition.replica(node).remotePast = new ReplicaMirror.RemotePast(past, () -> reset(node, partition, past));
    }

    /** A restore has copied the records below {@code endOffset} (O18), and loads the rest of its backup (O29). */
    public void restored(LogId id, long endOffset, long backupEndOffset, Map<Long, Boolean> commits) {
        PartitionTruth partition = evidence.partition(id);
        if (endOffset != partition.restoredEnd) {
            // By its own clock, this leader loads batches that the previous one left in the store, or the reverse.
            // The copies have other producer ids, which changes the digests of all later batches too.
            long from = Math.min(endOffset, partition.restoredEnd);
            partition.staged.keySet().removeIf(key -> PartitionTruth.offsetOf(key) >= from);
        }
        partition.backupEnd = backupEndOffset;
        partition.restoredEnd = endOffset;
        partition.restoredCommits = commits;
    }

    /** The remote records are committed again, unless another replica was elected meanwhile, which has yet to find them. */
    private void reset(int node, PartitionTruth partition, MirrorLog past) {
        partition.resets.add(past.endOffset());
        partition.decidedStart = Math.max(partition.decidedStart, past.endOffset());
        if (partition.isMember(node)) {
            if (!partition.isHeldBy(past)) { // The observer has checked that a marker was lost.
                partition.giveUpFrom(partition.committed.baseAt(past.commonWith(partition.committed)));
                onLoss.accept(partition);
                evidence.queues.reset(partition);
            }
            for (int i = partition.committed.size(); i < past.size(); i++) {
                BatchSeen batch = past.at(i);
                partition.committed.append(batch);
                observers.forEach(observer ->
                        observer.committed(partition.id, batch, Objects.requireNonNull(bytes(batch.batchId()))));
            }
        }
    }

    /** Whether there is an observer, and this is a partition of a user's topic. */
    public boolean isObserved(LogId id) {
        return observed.contains(id);
    }

    /** A batch is about to be appended to an observed log. */
    public void staged(long batchId, ByteBuffer batch) {
        bytes.computeIfAbsent(
                batchId,
                absent -> ByteBuffer.allocate(batch.remaining())
                        .put(batch.duplicate())
                        .flip());
    }

    /** Returns a batch of an observed log, or null. */
    @Nullable
    ByteBuffer bytes(long batchId) {
        return bytes.get(batchId);
    }

    @Override
    void committed(MetadataImage now) {
        if (!observers.isEmpty()) {
            for (TopicImage topic : now.topics().all()) {
                if (!topic.internal()) {
                    for (PartitionImage p : topic.partitions()) {
                        LogId id = new LogId(topic.id(), p.partition());
                        if (observed.add(id) && compacts) {
                            evidence.partition(id).isCompacted = TopicConfigCatalog.isCompacted(topic);
                        }
                    }
                }
            }
            observers.forEach(observer -> observer.imageCommitted(now));
        }
    }

    @Override
    void applied(int node, MetadataImage image) {
        observers.forEach(observer -> observer.imageApplied(node, image));
    }

    @Override
    void appending(ReplicaMirror replica, BatchSeen batch) {
        if (isObserved(replica.id()) && appended.add(new Place(replica.id(), batch))) {
            boolean isFromProducer = evidence.ledger.batch(batch.batchId()) != null;
            observers.forEach(observer -> observer.appended(
                    replica.id(), batch, Objects.requireNonNull(bytes(batch.batchId())), isFromProducer));
        }
    }

    @Override
    void advanced(ReplicaMirror leader, ReplicaView view, int fromIndex) {
        for (int i = fromIndex; isObserved(leader.id()) && i < leader.partition.committed.size(); i++) {
            BatchSeen batch = leader.partition.committed.at(i);
            observers.forEach(
                    observer -> observer.committed(leader.id(), batch, Objects.requireNonNull(bytes(batch.batchId()))));
        }
    }

    @Override
    void forgiven(PartitionTruth partition) {
        if (isObserved(partition.id)) {
            observers.forEach(observer -> observer.cut(partition.id, partition.committed.endOffset()));
        }
    }

    @Override
    void groupCut(String group, List<GroupRecord> remaining) {
        observers.forEach(observer -> observer.offsetsCut(group, remaining));
    }

    void startDecided(LogId id, long offset) {
        if (isObserved(id)) {
            observers.forEach(observer -> observer.startDecided(id, offset));
        }
    }

    @Override
    void grouped(PartitionTruth partition, List<GroupRecord> records) {
        for (GroupRecord record : records) {
            if (record instanceof GroupRecord.Position position) {
                observers.forEach(observer -> observer.offsetCommitted(position));
            }
        }
    }
}
