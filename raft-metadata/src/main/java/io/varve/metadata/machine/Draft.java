// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.command.StoreCheck;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.MetadataRecord.PartitionRecord;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/** The image and the records that one command has produced so far. The draft is discarded if applying the command throws. */
final class Draft {

    private final MetadataImage before;
    private final ApplyContext context;
    private final MetadataCommand command;
    private final List<MetadataRecord> records = new ArrayList<>();
    // For the invariants: the partitions whose ISR may gain a node from outside the ISR and the ELR, and the replicas
    // that may have lost records.
    private final Set<ReplicaId> admitting = new TreeSet<>();
    private final List<Distrusted> distrusted = new ArrayList<>();
    private MetadataImage image;

    /** A replica that may have lost records, and must stay out of the ISR and the ELR until it has caught up (P28). */
    record Distrusted(ReplicaId replica, int node) {}

    /** Returns the next state of a partition, or the same object if it does not change. */
    interface Change {
        PartitionImage next(ReplicaId id, PartitionImage p);
    }

    Draft(MetadataImage before, ApplyContext context, MetadataCommand command) {
        this.before = before;
        this.context = context;
        this.command = command;
        this.image = before;
    }

    StoreCheck storeCheck() {
        return command.storeCheck();
    }

    String principal() {
        return command.principal();
    }

    /** Returns the wall-clock time that the command carries. */
    long nowMillis() {
        return command.nowMillis();
    }

    ApplyContext context() {
        return context;
    }

    MetadataImage before() {
        return before;
    }

    /** Allows this command to add nodes to the partition's ISR that were in neither the ISR nor the ELR. */
    void admit(UUID topicId, int partition) {
        admitting.add(new ReplicaId(topicId, partition));
    }

    boolean admits(UUID topicId, int partition) {
        return !admitting.isEmpty() && admitting.contains(new ReplicaId(topicId, partition));
    }

    void distrust(ReplicaId replica, int node) {
        distrusted.add(new Distrusted(replica, node));
    }

    List<Distrusted> distrusted() {
        return distrusted;
    }

    void eachReplica(int node, Change change) {
        eachReplica(Set.of(node), change);
    }

    /** Applies a change to each partition that has a replica on one of these nodes. It visits every partition. */
    void eachReplica(Set<Integer> nodes, Change change) {
        for (var topic : image.topics().all()) {
            for (var p : topic.partitions()) {
                if (!Collections.disjoint(p.replicas(), nodes)) {
                    var next = change.next(new ReplicaId(topic.id(), p.partition()), p);
                    if (next != p) {
                        emit(topic.id(), next);
                    }
                }
            }
        }
    }

    /** Returns the image with all records that were emitted so far. */
    MetadataImage image() {
        return image;
    }

    boolean isEmpty() {
        return records.isEmpty();
    }

    List<MetadataRecord> records() {
        return records;
    }

    void emit(MetadataRecord r) {
        image = image.plus(r);
        records.add(r);
    }

    /** Emits a partition unless the image already has this state. */
    void emit(UUID topicId, PartitionImage p) {
        var now = image.partition(topicId, p.partition());
        if (now.isEmpty() || !now.get().equals(p)) {
            emit(new PartitionRecord(topicId, p));
        }
    }

    MetadataImage finish() {
        return image.at(context.index(), context.term());
    }

    MetadataDelta delta() {
        return new MetadataDelta(context.index(), context.term(), before.index(), records);
    }
}
