// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import com.google.common.collect.Maps;
import io.varve.client.Admin;
import io.varve.client.Isolation;
import io.varve.client.ListedOffset;
import io.varve.client.Start;
import io.varve.client.TopicDescription;
import io.varve.client.TopicPartition;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the start and end offsets of partitions, which also resolves positions to offsets. An unknown partition starts and ends at 0.
 * Immutable, but {@link #offsets} may send requests.
 */
public final class LogBounds {
    private static final long START_WAIT_SECONDS = 3;

    private final Admin admin;
    private final List<TopicPartition> partitions;
    private final Map<TopicPartition, Long> starts;
    private final Map<TopicPartition, Long> stable;
    private final Map<TopicPartition, Long> watermarks;
    private final Map<TopicPartition, Long> ends;

    /**
     * How a command reads.
     *
     * @param needsStableOffset whether it needs the last stable offsets whatever its isolation
     */
    record View(Isolation isolation, boolean needsStableOffset) {}

    private LogBounds(Admin admin, List<TopicPartition> partitions, @Nullable View view, Set<String> notices) {
        this.admin = admin;
        this.partitions = List.copyOf(partitions);
        boolean isCommitted = view != null && view.isolation() == Isolation.READ_COMMITTED;
        watermarks = new LinkedHashMap<>(
                view == null
                        ? resolve(Start.LATEST)
                        : ReadableEnds.of(admin, partitions, Isolation.READ_UNCOMMITTED, notices::add));
        // In this order, only an open transaction puts a last stable offset below its high watermark.
        stable = isCommitted || (view != null && view.needsStableOffset())
                ? ReadableEnds.of(admin, partitions, Isolation.READ_COMMITTED, notices::add)
                : Map.copyOf(watermarks);
        stable.forEach((partition, offset) -> watermarks.merge(partition, offset, Math::max));
        ends = isCommitted ? stable : watermarks;
        starts = view == null ? resolve(Start.EARLIEST) : startsForReading(notices);
    }

    /**
     * Returns the start offsets. A new leader cannot report the earliest offset while the object store is down (O9). The fallback is the log
     * start offset in a partition's description, which is never above the true one, so a read from there skips nothing.
     */
    private Map<TopicPartition, Long> startsForReading(Set<String> notices) {
        CompletableFuture<Map<TopicPartition, Long>> earliest = lookUp(Start.EARLIEST);
        if (earliest.handle((found, failure) -> failure == null)
                .completeOnTimeout(false, START_WAIT_SECONDS, TimeUnit.SECONDS)
                .join()) {
            return earliest.join();
        }
        List<TopicDescription> topics = admin.describeTopics(partitions.stream()
                        .map(TopicPartition::topic)
                        .distinct()
                        .toList())
                .exceptionally(failure -> List.of())
                .join();
        if (topics.stream().noneMatch(LogBounds::isTiered)) {
            return earliest.join();
        }
        notices.add(
                "the earliest offsets are unknown, so records that are only in the object store may be unavailable; run varve cluster health");
        Map<TopicPartition, Long> described = new LinkedHashMap<>();
        for (TopicDescription topic : topics) {
            topic.partitions()
                    .forEach(seen -> described.put(
                            TopicPartition.of(topic.name(), seen.partition()),
                            Math.max(0, seen.offsets().logStartOffset())));
        }
        return described;
    }

    private static boolean isTiered(TopicDescription topic) {
        return topic.configs().stream()
                .anyMatch(config ->
                        config.name().equals("remote.storage.enable") && Boolean.parseBoolean(config.value()));
    }

    public static LogBounds fetch(Admin admin, List<TopicPartition> partitions) {
        return new LogBounds(admin, partitions, null, Set.of());
    }

    /** Fetches the bounds for a consumer. This also works without a metadata quorum; see {@link ReadableEnds}. */
    static LogBounds forReading(Admin admin, List<TopicPartition> partitions, View view, Set<String> notices) {
        return new LogBounds(admin, partitions, view, notices);
    }

    public long start(TopicPartition partition) {
        return starts.getOrDefault(partition, 0L);
    }

    /** Returns the high watermark, or the last stable offset for a command that reads committed. */
    public long end(TopicPartition partition) {
        return ends.getOrDefault(partition, 0L);
    }

    ReadRecord.Log log(TopicPartition partition) {
        return new ReadRecord.Log(
                start(partition), stable.getOrDefault(partition, 0L), watermarks.getOrDefault(partition, 0L));
    }

    /** Returns a notice if the end is below the high watermark. */
    Optional<String> openTransaction(TopicPartition partition) {
        return end(partition) >= log(partition).highWatermark()
                ? Optional.empty()
                : Optional.of("reading " + partition + " stops at offset " + end(partition)
                        + ", where a transaction was open; see varve transaction list --partition " + partition.topic()
                        + ":" + partition.partition());
    }

    /** Returns the position's offset in each partition, which may be out of range. Only a time needs a request. */
    public Map<TopicPartition, Long> offsets(Position position) {
        return switch (position) {
            case Position.Beginning _ -> starts;
            case Position.End _ -> ends;
            case Position.Time time -> resolve(time.start());
            case Position.Offset(long offset) -> Maps.toMap(partitions, partition -> offset);
        };
    }

    private Map<TopicPartition, Long> resolve(Start position) {
        return lookUp(position).join();
    }

    private CompletableFuture<Map<TopicPartition, Long>> lookUp(Start position) {
        return admin.listOffsets(Maps.toMap(partitions, partition -> position))
                .thenApply(listed -> Maps.transformValues(listed, ListedOffset::offset));
    }
}
