// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import java.util.Map;

/**
 * The lag of the groups that one node coordinates.
 *
 * @param byGroup the lag in records, by group and topic; a group is absent if the lag of one of its partitions is unknown
 * @param items the number of groups and committed offsets that were examined, as a measure of the cost
 * @param isTruncated whether groups were left out at a limit
 */
public record TopicLags(Map<String, Map<String, Long>> byGroup, int items, boolean isTruncated) {
    public static final TopicLags NONE = new TopicLags(Map.of(), 0, false);
}
