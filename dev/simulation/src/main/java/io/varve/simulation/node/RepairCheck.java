// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.netty.buffer.ByteBuf;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.record.BatchHeader;
import io.varve.simulation.check.Violation;
import io.varve.simulation.mirror.Batch;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.PartitionLog;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * What must hold after a run with damage. Every replica is whole again, which also shows that no last copy was deleted (H5, H10). The replicas of a
 * compacted log have the same committed values (H11), and the patches are in proportion to the damage.
 */
final class RepairCheck {
    /** A crash can undo a patch, and a replica that is replaced can have been patched too. */
    private static final int PATCHED_PER_DAMAGED_BYTE = 2;

    private final World world;
    private long compared;
    private boolean isExempt;

    RepairCheck(World world) {
        this.world = world;
    }

    Optional<Violation> missing() {
        if (!world.plan().shape().damage()) {
            return Optional.empty();
        }
        compared = 0;
        for (TopicImage topic : world.log().committed().topics().all()) {
            for (PartitionImage p : topic.partitions()) {
                LogId id = new LogId(topic.id(), p.partition());
                Optional<Violation> found = world.checker().hasOnlyDamagedCopy(id) ? Optional.empty() : check(id, p);
                if (found.isPresent()) {
                    return found;
                }
            }
        }
        long patched = counts().getOrDefault("patched bytes", 0L);
        long damaged = counts().getOrDefault("damaged bytes", 0L);
        return patched <= PATCHED_PER_DAMAGED_BYTE * damaged
                ? Optional.empty()
                : Optional.of(
                        new Violation("H5", null, patched + " bytes were patched for " + damaged + " damaged ones"));
    }

    /** Returns whether the rule is one of liveness, and a partition waits for an operator because of a limit of the repair. */
    boolean exempts(String rule) {
        isExempt = rule.matches("L\\d+|I56|H5") && world.damage().needsOperator();
        return isExempt;
    }

    private Optional<Violation> check(LogId id, PartitionImage p) {
        Map<Integer, PartitionLog> logs = new TreeMap<>();
        for (int node : p.replicas()) {
            RunningNode running = world.running(node);
            HostedReplica replica = running == null ? null : running.replicas().find(id);
            if (replica != null) { // L2 reports the others.
                logs.put(node, replica.log());
            }
        }
        long start = logs.values().stream()
                .mapToLong(PartitionLog::logStartOffset)
                .max()
                .orElse(0);
        Map<Integer, Map<String, String>> values = new TreeMap<>();
        for (var each : logs.entrySet()) {
            PartitionLog log = each.getValue();
            if (!log.holes().isEmpty()) {
                return Optional.of(new Violation("H5", id, "node " + each.getKey() + " still has " + log.holes()));
            }
            try {
                List<Batch> batches = read(log, log.settings().compaction().enabled());
                values.put(each.getKey(), committedValues(batches, start));
            } catch (LogException e) {
                return Optional.of(new Violation("H5", id, "node " + each.getKey() + ": " + e.getMessage()));
            }
        }
        compared += values.values().stream().mapToLong(Map::size).sum();
        return values.values().stream().distinct().count() <= 1
                ? Optional.empty()
                : Optional.of(new Violation("H11", id, "the final values differ by node: " + values));
    }

    /** Only compacted logs are decoded, because I22 compares all others byte for byte. */
    private static List<Batch> read(PartitionLog log, boolean decodes) throws LogException {
        List<Batch> batches = new ArrayList<>();
        long end = log.writtenEndOffset();
        for (long offset = log.logStartOffset(); offset < end; ) {
            ByteBuf bytes = log.read(offset, 1 << 20, end, ReplicaWatch.HEAP);
            try {
                ByteBuffer run = bytes.nioBuffer();
                offset = end;
                for (int at = run.position(); at < run.limit(); at += BatchHeader.sizeInBytes(run, at)) {
                    offset = BatchHeader.nextOffset(run, at);
                    if (decodes) {
                        batches.add(Batch.of(
                                run.slice(at, BatchHeader.sizeInBytes(run, at)),
                                BatchHeader.baseOffset(run, at),
                                BatchHeader.partitionLeaderEpoch(run, at)));
                    }
                }
            } finally {
                bytes.release();
            }
        }
        return batches;
    }

    /** Returns the last value of each key that {@code read_committed} yields from this offset on. */
    private static Map<String, String> committedValues(List<Batch> batches, long startOffset) {
        Map<Long, List<Batch>> open = new HashMap<>();
        Map<Long, Batch> visible = new TreeMap<>();
        for (Batch batch : batches) {
            switch (batch.kind()) {
                case PLAIN -> visible.put(batch.baseOffset(), batch);
                case TRANSACTIONAL ->
                    open.computeIfAbsent(batch.producerId(), id -> new ArrayList<>())
                            .add(batch);
                case COMMIT -> {
                    open.getOrDefault(batch.producerId(), List.of())
                            .forEach(data -> visible.put(data.baseOffset(), data));
                    open.remove(batch.producerId());
                }
                case ABORT -> open.remove(batch.producerId());
                case OTHER_CONTROL -> {}
            }
        }
        Map<String, String> values = new TreeMap<>();
        visible.values().stream()
                .flatMap(batch -> batch.items().stream())
                .filter(item -> item.offset() >= startOffset)
                .forEach(item -> values.compute(item.key(), (key, before) -> item.value()));
        return values;
    }

    Map<String, Long> counts() {
        Map<String, Long> counts = new TreeMap<>(world.damage().counts());
        for (int node = 1; node <= world.plan().shape().nodes(); node++) {
            world.host(node).repairCounts().forEach((what, count) -> counts.merge(what, count, Long::sum));
        }
        counts.put("final values compared", compared);
        counts.put(
                isExempt ? "recoveries exempted" : "recoveries checked",
                world.plan().shape().damage() ? 1L : 0L);
        counts.values().removeIf(count -> count == 0);
        return counts;
    }
}
