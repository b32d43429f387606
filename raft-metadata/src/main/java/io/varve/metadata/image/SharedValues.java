// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.image.MetadataRecord.PartitionRecord;
import io.varve.metadata.image.PartitionImage.Assignment;
import io.varve.metadata.image.PartitionImage.InSync;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Keeps one object of equal ones while a whole image is read: thousands of partitions name the same nodes and directories, and
 * mostly all replicas are in sync. Images are a third smaller for it. *Confined to one thread.*
 */
public final class SharedValues {

    private final Map<Object, Object> known = new HashMap<>();

    /** An equal record. */
    public MetadataRecord in(MetadataRecord r) {
        return r instanceof PartitionRecord p ? new PartitionRecord(one(p.topicId()), in(p.partition())) : r;
    }

    private PartitionImage in(PartitionImage p) {
        var assignment = new Assignment(each(p.replicas()), each(p.assignment().directories()), p.move(), p.pinned());
        var replicas = assignment.replicas();
        return new PartitionImage(
                p.partition(),
                assignment,
                new InSync(p.isr().equals(replicas) ? replicas : each(p.isr()), each(p.elr()), each(p.lastKnownElr())),
                p.leadership(),
                p.partitionEpoch(),
                p.minIsr(),
                p.durability(),
                p.lastUncleanEpoch());
    }

    private <T> List<T> each(List<T> values) {
        return values.stream().map(this::one).toList();
    }

    @SuppressWarnings("unchecked") // equal to it, so of its type
    private <T> T one(T value) {
        return (T) known.computeIfAbsent(value, same -> same);
    }
}
