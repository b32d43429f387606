// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.group.machine.GroupRecord;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.v1.CommittedOffset;
import io.varve.replication.AckLevel;
import io.varve.storage.LogId;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Something that always holds. Overrides what it wants to hear of; the mirrors are as told with each. */
abstract class Invariant {
    final Evidence evidence;
    private final String id;

    /** @param id {@code I3} for example */
    Invariant(String id, Evidence evidence) {
        this.id = id;
        this.evidence = evidence;
    }

    final void fail(@Nullable LogId partition, String text) {
        evidence.report(id, partition, text);
    }

    /** Before the mirror has the batch. */
    void appending(ReplicaMirror replica, BatchSeen batch) {}

    /** Before the mirror is cut. */
    void truncating(ReplicaMirror replica, long newEndOffset) {}

    /** After the mirror was replaced. */
    void recovered(ReplicaMirror replica, List<BatchSeen> found) {}

    /** A log was opened, and holds no more than the first {@code same} batches of what was there before; the mirror was replaced. */
    void shortened(ReplicaMirror replica, MirrorLog before, int same) {}

    void removed(ReplicaMirror replica) {}

    void started(int node, UUID incarnation, Stop before) {}

    /** A partition is new, or changed; the truth has its new image. */
    void changed(PartitionTruth partition, MetadataImage now) {}

    /** After all {@link #changed} of the same entry. */
    void committed(MetadataImage now) {}

    /** A forced recovery forgets the entries after this image. */
    void rolledBack(MetadataImage survivor) {}

    /** Only these records of the group remain committed. */
    void groupCut(String group, List<GroupRecord> remaining) {}

    void applied(int node, MetadataImage image) {}

    /** A replica begins to lead an epoch. */
    void elected(ReplicaMirror leader, ReplicaView view) {}

    /** A leader's high watermark is above everything committed so far; nothing is taken over yet. */
    void advancing(ReplicaMirror leader, ReplicaView view) {}

    /** The committed batches from {@code fromIndex} on are new; {@code view} is of the leader that says so. */
    void advanced(ReplicaMirror leader, ReplicaView view, int fromIndex) {}

    /** After an event of a replica; the mirror still has what was seen last time. */
    void touched(ReplicaMirror replica, ReplicaView view) {}

    /** Every invariant extends this class directly. */
    final boolean overridesTouched() {
        return Arrays.stream(getClass().getDeclaredMethods())
                .anyMatch(method -> method.getName().equals("touched"));
    }

    void answered(ReplicaMirror replica, Answer answer) {}

    /** The leader of this epoch acknowledges a trim. */
    void trimmed(PartitionTruth partition, int leaderEpoch, long logStartOffset) {}

    void latestServed(PartitionTruth partition, int node, int leaderEpoch, long offset) {}

    void acked(PartitionTruth partition, long batchId, Sending sending, long baseOffset) {}

    void refused(Ledger.Values values, String topic, int partition) {}

    void read(int consumer, PartitionTruth partition, List<BatchSeen> batches) {}

    void diverged(int consumer, PartitionTruth partition, long position, long endOffset) {}

    void latestSeen(int consumer, PartitionTruth partition, int leaderEpoch, long offset) {}

    /** A committed batch of a partition that keeps groups says this of them; the truth has it already. */
    void grouped(PartitionTruth partition, List<GroupRecord> records) {}

    /** The coordinator that leads in this epoch answers what became of positions. */
    void positionsStored(int epoch, String group, List<CommittedOffset> results) {}

    void positionsTold(int epoch, String group, List<CommittedOffset> positions) {}

    /** A member was told to read a partition. */
    void taken(String group, String member, LogId partition) {}

    /** A member goes on at this position. */
    void begun(String group, LogId partition, CommittedOffset position) {}

    /** The truth was cut to where it ends now. */
    void forgiven(PartitionTruth partition) {}

    /** Everything that is too dear to look at after each event. */
    void full(long round) {}

    /** Looks at one in {@code rounds} of the replicas that can be looked at, at others in each round; at all of them in the last one. */
    final void someReplicas(long round, int rounds, BiConsumer<ReplicaMirror, ReplicaView> look) {
        int at = 0;
        for (PartitionTruth partition : evidence.partitions()) {
            for (ReplicaMirror replica : partition.replicas.values()) {
                ReplicaView view = evidence.sound(replica);
                if (view != null && (round < 0 || at++ % rounds == round % rounds)) {
                    look.accept(replica, view);
                }
            }
        }
    }

    /** A successful answer to an append. */
    record Answer(int appendEpoch, AckLevel acks, long batchId, long baseOffset) {}
}
