// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import com.google.common.collect.Maps;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.client.Admin;
import io.varve.client.Isolation;
import io.varve.client.PartitionDescription;
import io.varve.client.Start;
import io.varve.client.TopicDescription;
import io.varve.client.TopicPartition;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Finds the offsets up to which partitions can be read. A leader without contact with the controller serves its committed records, but
 * refuses to name the latest offset, because a newer leader may have more. Its own high watermark is used then, with a notice.
 */
final class ReadableEnds {

    /** The status of a partition whose leader has no contact with the controller. */
    private static final String STALE = "METADATA_STALE";

    /** How long to wait for the authoritative offsets before the fallback. A controller election normally ends within this time. */
    private static final long WAIT_SECONDS = 3;

    private ReadableEnds() {}

    static Map<TopicPartition, Long> of(
            Admin admin, List<TopicPartition> partitions, Isolation isolation, Consumer<String> notices) {
        var latest = admin.listOffsets(Maps.toMap(partitions, partition -> Start.LATEST), isolation);
        Map<TopicPartition, PartitionDescription> readable = Map.of();
        if (!latest.handle((found, failure) -> true)
                .completeOnTimeout(false, WAIT_SECONDS, TimeUnit.SECONDS)
                .join()) {
            readable = readable(admin, partitions);
        }
        boolean stale = readable.values().stream()
                .anyMatch(partition -> partition.status().equals(STALE));
        Map<TopicPartition, Long> ends = new LinkedHashMap<>();
        if (stale && readable.size() == partitions.size() && (!latest.isDone() || latest.isCompletedExceptionally())) {
            notices.accept(
                    "a leader has no contact with the controller, so this command reads up to that leader's high watermark; a newer leader may have more records");
            readable.forEach((partition, seen) -> ends.put(
                    partition,
                    isolation == Isolation.READ_COMMITTED
                            ? admin.transactions().listOpen(partition).join().lastStableOffset()
                            : seen.offsets().highWatermark()));
            return ends;
        }
        if (stale && latest.handle((found, failure) -> failure != null).join()) {
            throw new CommandFailure(
                    ExitStatus.UNAVAILABLE,
                    "LEADER_NOT_AVAILABLE",
                    "only %d of the %d partitions have a leader that answers, and there is no contact with the controller"
                            .formatted(readable.size(), partitions.size()),
                    commandsFor(readable.keySet()) + "; run varve cluster health to see which nodes to start");
        }
        latest.join().forEach((partition, found) -> ends.put(partition, found.offset()));
        return ends;
    }

    private static String commandsFor(Set<TopicPartition> partitions) {
        Map<String, String> numbers = partitions.stream()
                .collect(Collectors.groupingBy(
                        TopicPartition::topic,
                        TreeMap::new,
                        Collectors.mapping(one -> String.valueOf(one.partition()), Collectors.joining(","))));
        return numbers.entrySet().stream()
                .map(topic -> "`varve consume " + topic.getKey() + " --partitions " + topic.getValue() + "`")
                .collect(Collectors.joining(" and ", "read those with ", ""));
    }

    /** Returns the descriptions of the partitions whose leaders respond and can serve reads. */
    private static Map<TopicPartition, PartitionDescription> readable(Admin admin, List<TopicPartition> partitions) {
        Set<TopicPartition> wanted = Set.copyOf(partitions);
        List<String> topics =
                partitions.stream().map(TopicPartition::topic).distinct().toList();
        Map<TopicPartition, PartitionDescription> readable = new LinkedHashMap<>();
        for (TopicDescription topic :
                admin.describeTopics(topics).exceptionally(failure -> List.of()).join()) {
            for (PartitionDescription seen : topic.partitions()) {
                TopicPartition partition = TopicPartition.of(topic.name(), seen.partition());
                if (wanted.contains(partition)
                        && Set.of(STALE, "ok", "DISK_FULL").contains(seen.status())) {
                    readable.put(partition, seen);
                }
            }
        }
        return readable;
    }
}
