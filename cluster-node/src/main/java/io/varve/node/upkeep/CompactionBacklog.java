// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import io.varve.loop.Ages;
import io.varve.storage.LogId;
import io.varve.storage.PartitionLog;
import java.util.HashMap;
import java.util.Map;

/**
 * Measures how much is waiting for compaction on a node, and how fast that grows. <i>Confined to one thread at a time</i>, except for its results.
 */
final class CompactionBacklog {
    /**
     * When half of a log is dirty, a pass moves four bytes for each dirty one: it reads that byte twice, and reads and writes a clean one. With half as
     * much again, the backlog shrinks.
     */
    private static final double WORK_PER_APPENDED_BYTE = 6;

    private static final double AVERAGING_SECONDS = 10;

    private Map<LogId, Long> sizes = Map.of();
    private long surveyNanos;
    private volatile double appendedPerSecond; // volatile: read by both jobs of compaction
    private volatile long bytes; // volatile: read by metrics

    CompactionBacklog(long nowNanos) {
        surveyNanos = nowNanos;
    }

    /** Samples the compacted logs, each with the offset below which it may be compacted. It reads no file. */
    void survey(Map<PartitionLog, Long> stableOffsets, Ages ages, long nowNanos) {
        Map<LogId, Long> current = new HashMap<>();
        long due = 0;
        long appended = 0;
        for (Map.Entry<PartitionLog, Long> entry : stableOffsets.entrySet()) {
            PartitionLog log = entry.getKey();
            long size = log.sizeBytes();
            current.put(log.id(), size);
            appended += Math.max(0, size - sizes.getOrDefault(log.id(), size));
            due += log.compactionBacklogBytes(ages, entry.getValue());
        }
        double seconds = (nowNanos - surveyNanos) / 1e9;
        appendedPerSecond = (appendedPerSecond * AVERAGING_SECONDS + appended) / (AVERAGING_SECONDS + seconds);
        sizes = current;
        surveyNanos = nowNanos;
        bytes = due;
    }

    long surveyNanos() {
        return surveyNanos;
    }

    /** Returns the uncompacted bytes of the logs that were due at the latest survey. */
    long bytes() {
        return bytes;
    }

    /** Returns the rate of reads and writes with which compaction stays ahead of the producers. */
    double neededBytesPerSecond() {
        return WORK_PER_APPENDED_BYTE * appendedPerSecond;
    }
}
