// SPDX-License-Identifier: Apache-2.0
package io.varve.json;

import io.varve.record.Murmur2;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A record that was read from JSON. The arrays belong to the caller.
 *
 * @param partition null if the input names none
 * @param timestampMillis null if the input names none
 * @param partitionCount that of the topic from which the record was exported, or 0 if it is not known
 * @param isExported whether the record has an offset
 */
@SuppressWarnings("ArrayRecordComponent")
public record JsonRecord(
        byte @Nullable [] key,
        byte @Nullable [] value,
        List<Header> headers,
        @Nullable Long timestampMillis,
        @Nullable Integer partition,
        int partitionCount,
        boolean isExported) {
    public record Header(String key, byte @Nullable [] value) {}

    /**
     * Returns the partition in a topic of this size, or null if the input names none. An exported record comes from a topic whose partitions may differ
     * from the target's. In any other, the user has chosen the partition.
     */
    public @Nullable Integer partitionIn(int partitions) {
        if (partition == null || !isExported || partitionCount == partitions) {
            return partition;
        }
        return key == null ? partition % partitions : Murmur2.partitionOf(key, partitions);
    }
}
