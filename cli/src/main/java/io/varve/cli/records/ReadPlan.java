// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.cli.CommandFailure;
import io.varve.client.Isolation;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongBiFunction;

/**
 * The offset ranges to read. Positions are resolved once, before the first record. Immutable.
 *
 * @param ranges the ranges that are not empty, in the requested order of partitions
 * @param notices warnings for the user
 * @param times selects among the records of the ranges
 */
record ReadPlan(
        Map<TopicPartition, Range> ranges, List<String> notices, boolean follow, Isolation isolation, TimeRange times) {

    /** Reading this many offsets takes long enough to need an explanation if nothing is printed. */
    private static final long LONG_SCAN_OFFSETS = 1_000_000;
    /**
     * Invariant: begin &lt;= end, begin &lt; end unless following.
     *
     * @param begin the first offset to print
     * @param end the first offset not to print; {@link Long#MAX_VALUE} when following
     * @param endSoFar the end when the plan was created, also when following
     * @param log the partition's offsets when the plan was created
     */
    record Range(long begin, long end, long endSoFar, ReadRecord.Log log) {}

    /** The options from the command line. An empty list of partitions selects all. */
    record Request(
            List<String> topics,
            List<Integer> partitions,
            Position from,
            Position to,
            boolean follow,
            LogBounds.View view) {}

    /** @param resumed if not empty, the only partitions to read, as TOPIC:PARTITION, with their first offsets */
    static ReadPlan create(VarveClient client, Request request, Map<String, Long> resumed) {
        Map<String, Integer> counts = new LinkedHashMap<>();
        request.topics()
                .forEach(topic -> counts.computeIfAbsent(
                        topic,
                        name -> TopicLookup.describe(client, name).partitions().size()));
        List<TopicPartition> partitions = partitions(counts, request).stream()
                .filter(partition -> resumed.isEmpty() || resumed.containsKey(ResumeHint.name(partition)))
                .toList();
        if (partitions.size() < resumed.size() || resumed.values().stream().anyMatch(offset -> offset < 0)) {
            throw CommandFailure.usage(
                    "--resume has a negative offset, or names a partition that is not in "
                            + String.join(", ", request.topics()),
                    "write each position as TOPIC:PARTITION=OFFSET");
        }
        Set<String> notices = new LinkedHashSet<>();
        LogBounds bounds = LogBounds.forReading(client.admin(), partitions, request.view(), notices);
        Map<TopicPartition, Long> begins = bounds.offsets(request.from());
        Map<TopicPartition, Long> ends = bounds.offsets(request.to());
        Map<TopicPartition, Range> ranges = new LinkedHashMap<>();
        for (TopicPartition partition : partitions) {
            long start = bounds.start(partition);
            long watermark = bounds.log(partition).highWatermark();
            long readableEnd = bounds.end(partition);
            long begin = resumed.getOrDefault(ResumeHint.name(partition), begins.getOrDefault(partition, 0L));
            if (begin < start) {
                notices.add(partition + " begins at offset " + start + ": the earlier records, from offset " + begin
                        + ", have been deleted");
                begin = start;
            }
            if (begin > watermark) {
                notices.add(partition + " ends at offset " + watermark + ", before the requested offset " + begin);
            }
            long wantedEnd = ends.getOrDefault(partition, 0L);
            if (request.to() instanceof Position.Time) {
                if (readableEnd - wantedEnd > LONG_SCAN_OFFSETS) {
                    notices.add(
                            "later records can have earlier timestamps, so each partition is read to its end; to stop sooner, give --to an offset");
                }
                wantedEnd = Long.MAX_VALUE;
            }
            if (!request.follow() && (request.to() instanceof Position.End || wantedEnd > readableEnd)) {
                bounds.openTransaction(partition).ifPresent(notices::add);
            }
            long end = request.follow() ? Long.MAX_VALUE : Math.min(wantedEnd, readableEnd);
            if (Math.max(begin, bounds.log(partition).lastStableOffset()) < Math.min(end, readableEnd)) {
                notices.add("the output can include the records of a transaction that is open in " + partition
                        + "; add --isolation read_committed to leave them out");
            }
            if (begin < end) {
                ReadRecord.Log log = bounds.log(partition).inTopicOf(counts.getOrDefault(partition.topic(), 0));
                ranges.put(partition, new Range(begin, end, Math.min(end, readableEnd), log));
            }
        }
        return new ReadPlan(
                ranges,
                List.copyOf(notices),
                request.follow(),
                request.view().isolation(),
                TimeRange.of(request.from(), request.to()));
    }

    /** Returns the plan with another first offset for each range, and without the ranges that are then empty. */
    ReadPlan beginningAt(ToLongBiFunction<TopicPartition, Range> begins) {
        Map<TopicPartition, Range> rest = new LinkedHashMap<>();
        ranges.forEach((partition, range) -> {
            long begin = begins.applyAsLong(partition, range);
            if (begin < range.end()) {
                rest.put(partition, new Range(begin, range.end(), range.endSoFar(), range.log()));
            }
        });
        return new ReadPlan(rest, notices, follow, isolation, times);
    }

    private static List<TopicPartition> partitions(Map<String, Integer> counts, Request request) {
        List<TopicPartition> all = new ArrayList<>();
        counts.forEach((topic, count) -> {
            for (int partition : request.partitions()) {
                if (partition < 0 || partition >= count) {
                    throw TopicLookup.noSuchPartition(topic, partition, count);
                }
                all.add(new TopicPartition(topic, partition));
            }
            for (int partition = 0; request.partitions().isEmpty() && partition < count; partition++) {
                all.add(new TopicPartition(topic, partition));
            }
        });
        return all.stream().distinct().toList();
    }
}
