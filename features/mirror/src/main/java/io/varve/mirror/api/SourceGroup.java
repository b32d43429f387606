// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.api;

import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** A group as the source lists it. */
public record SourceGroup(String name, Type type) {
    public enum Type {
        /** A group with committed offsets: a classic, consumer or streams group, or one whose consumers assign partitions themselves. */
        CONSUMER,
        /** A share group, which is a queue in Varve. */
        SHARE,
        /** A group that does not consume, such as the workers of Kafka Connect. */
        OTHER
    }

    /**
     * Returns whether each group with offsets is a queue, by name.
     *
     * @param configured the groups with configs. One that is not listed is a queue that only Varve's own workers use (X18).
     * @param assumed the answer for further groups, unless they are listed
     */
    public static SortedMap<String, Boolean> areQueues(
            List<SourceGroup> listed, List<String> configured, Map<String, Boolean> assumed) {
        SortedMap<String, Boolean> isQueue = new TreeMap<>(assumed);
        configured.forEach(name -> isQueue.putIfAbsent(name, true));
        for (SourceGroup group : listed) {
            if (group.type == Type.OTHER) {
                isQueue.remove(group.name);
            } else {
                isQueue.put(group.name, group.type == Type.SHARE);
            }
        }
        return isQueue;
    }
}
