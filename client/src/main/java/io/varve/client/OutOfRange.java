// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/**
 * What a consumer does when its position is outside the partition's log, for example because retention deleted the
 * records or a seek used an invalid offset.
 */
public enum OutOfRange {
    /**
     * {@link Consumer#poll} throws an exception until the application seeks. It throws
     * {@link io.varve.client.errors.OffsetOutOfRangeException} if the position is out of range,
     * {@link io.varve.client.errors.LogTruncationException} if records that the consumer has read were truncated, and
     * {@link io.varve.client.errors.UnknownTopicIdException} if a manually assigned topic was deleted and recreated. A
     * member of a group gets the new topic's partitions in a rebalance.
     */
    FAIL,
    /**
     * The consumer continues at the nearest existing offset and logs a warning with both offsets. If the topic was
     * deleted and recreated, it continues at the beginning.
     */
    NEAREST_AND_REPORT,
    /**
     * As {@link #FAIL} if records were deleted before the consumer read them, and otherwise as
     * {@link #NEAREST_AND_REPORT}. The exception has their number and the command that resets the group. This is the
     * default.
     */
    FAIL_IF_DELETED
}
