// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.image.MetadataRecord.PartitionRecord;
import io.varve.metadata.image.PartitionImage.Assignment;
import io.varve.metadata.image.PartitionImage.InSync;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Interns equal values while a whole image is read. Thousands of partitions name the same nodes and directories, and the ISR usually equals the
 * replica list, so this makes an image a third smaller. <i>Confined to one thread.</i>
 */
public final class SharedValues {

    private final Map<Object, Object> known = new HashMap<>();

    /** Returns an equal record that uses the interned values. */
    public MetadataRecord in(MetadataRecord r) {
        return r instanceof PartitionRecord p ? new PartitionRecord(intern(p.topicId()), in(p.partition())) : r;
    }

    private PartitionImage in(PartitionImage p) {
        var assignment =
                new Assignment(internAll(p.replicas()), internAll(p.assignment().directories()), p.move(), p.pinned());
        var replicas = assignment.replicas();
        return new PartitionImage(
                p.partition(),
                assignment,
                new InSync(
                        p.isr().equals(replicas) ? replicas : internAll(p.isr()),
                        internAll(p.elr()),
                        internAll(p.lastKnownElr())),
                p.leadership(),
                p.partitionEpoch(),
                p.minIsr(),
                p.durability(),
                p.lastUncleanEpoch());
    }

    private <T> List<T> internAll(List<T> values) {
        return values.stream().map(this::intern).toList();
    }

    @SuppressWarnings("unchecked") // An equal value has the same type.
    private <T> T intern(T value) {
        return (T) known.computeIfAbsent(value, same -> same);
    }
}
