// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import java.util.function.Predicate;

/**
 * Counts topics and partitions as every command and page states them: the internal ones apart from the others.
 *
 * @param topics the topics that are not internal
 * @param partitions the partitions of those topics
 */
public record TopicCounts(int topics, int partitions, int internalTopics, int internalPartitions) {

    public static TopicCounts of(MetadataImage image) {
        return of(image, partition -> true);
    }

    /** Counts the selected partitions, and the topics that have one. */
    public static TopicCounts of(MetadataImage image, Predicate<PartitionImage> selected) {
        int topics = 0;
        int partitions = 0;
        int internalTopics = 0;
        int internalPartitions = 0;
        for (TopicImage topic : image.topics().all()) {
            int count = (int) topic.partitions().stream().filter(selected).count();
            if (topic.internal()) {
                internalTopics += Math.min(1, count);
                internalPartitions += count;
            } else {
                topics += Math.min(1, count);
                partitions += count;
            }
        }
        return new TopicCounts(topics, partitions, internalTopics, internalPartitions);
    }

    /** Returns the text that follows a total of partitions, such as {@code " (+ 16 internal)"}; empty if there are none. */
    public String internalSuffix() {
        return internalPartitions == 0 ? "" : " (+ " + internalPartitions + " internal)";
    }
}
