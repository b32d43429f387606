// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.tiering;

import io.netty.buffer.ByteBufUtil;
import io.varve.record.BatchHeader;
import io.varve.replication.Append;
import io.varve.replication.Delivery;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.Partition;
import io.varve.replication.PartitionReader;
import io.varve.replication.ReadIsolation;
import io.varve.replication.ReadListener;
import io.varve.replication.ReadRequest;
import io.varve.replication.RejectReason;
import io.varve.simulation.check.Violation;
import io.varve.simulation.engine.Scheduler;
import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.mirror.Batch;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads the partitions that are not compacted from any offset, and looks up offsets. It calls replicas directly, also deposed ones and followers. */
public final class TierReader {
    private static final long MILLI = 1_000_000L;
    private static final long READ_NANOS = 3_000 * MILLI;
    private static final List<Integer> CREDITS = List.of(1, 300, 1_500, 6_000);

    private final TierChecks checks;
    private final ReadChecks reads;
    private final Replicas replicas;
    private final Scheduler scheduler;
    private final SimRandom random;
    private final Map<LogId, Long> readToEnd = new HashMap<>(); // the end that a final reader has reached
    private final Map<LogId, Reading> finalReaders = new HashMap<>();
    private boolean isStopped;

    public TierReader(TierChecks checks, Replicas replicas, Scheduler scheduler, SimRandom random) {
        this.checks = checks;
        this.reads = new ReadChecks(checks);
        this.replicas = replicas;
        this.scheduler = scheduler;
        this.random = random;
    }

    public void start() {
        if (isStopped) {
            return;
        }
        scheduler.after(random.nextLong(250 * MILLI), "a reader asks", this::start);
        List<TierLog> logs =
                checks.liveLogs().stream().filter(log -> !log.isCompacted()).toList();
        if (!logs.isEmpty()) {
            TierLog log = random.pick(logs);
            Partition partition = random.nextInt(6) == 0 ? replicas.any(log.id) : replicas.leader(log.id);
            if (partition != null) {
                ask(log, partition);
            }
        }
    }

    public void stop() {
        isStopped = true;
    }

    private void ask(TierLog log, Partition partition) {
        int epoch = partition.status().leaderEpoch();
        long trimmed = epoch >= log.trimEpoch && partition == replicas.leader(log.id) ? log.acknowledgedTrim : 0;
        ReadIsolation isolation = random.nextBoolean() ? ReadIsolation.COMMITTED : ReadIsolation.UNCOMMITTED;
        long start = checks.startOffset(log);
        long offset = random.between(Math.max(0, start - 3), Math.max(start, log.history.endOffset()));
        switch (random.nextInt(6)) {
            case 0 ->
                whenFound(partition, partition.beginning(), found -> reads.beginning(log, found.offset(), trimmed));
            case 1, 2 -> {
                Batch near = log.history.at(offset);
                long millis = near == null
                        ? 0
                        : Math.max(0, BatchHeader.maxTimestamp(near.bytes(), 0) + random.between(-300, 1));
                whenFound(partition, partition.at(millis, isolation), found -> reads.found(log, epoch, millis, found));
            }
            default -> {
                long from = random.nextInt(4) == 0 ? start : Math.min(offset, log.history.endOffset());
                Batch previous = log.history.at(from - 1);
                int previousEpoch = previous == null ? 0 : History.epochOf(previous);
                int lastEpoch = random.nextBoolean() ? previousEpoch : 0;
                int credit = random.pick(CREDITS);
                int known = Math.max(epoch, previousEpoch); // P32
                var request = new ReadRequest(from, lastEpoch, known, credit, credit, isolation, random.nextBoolean());
                new Reading(log, partition, request, trimmed);
            }
        }
    }

    /** The checks learn what a turn of a loop has committed only at its end. */
    private void afterTurn(Runnable check) {
        scheduler.after(0, "a reader checks", check);
    }

    /** An answer from a replica whose epoch has changed meanwhile cannot be attributed to one history. */
    private void whenFound(
            Partition partition, CompletableFuture<OffsetAnswer> lookup, Consumer<OffsetAnswer.Found> check) {
        int epoch = partition.status().leaderEpoch();
        checks.whenDone(lookup, answer -> {
            if (answer instanceof OffsetAnswer.Found found
                    && replicas.isOpen(partition)
                    && partition.status().leaderEpoch() == epoch) {
                checks.count("lookups");
                afterTurn(() -> check.accept(found));
            }
        });
    }

    /** Returns a partition that committed readers have not read from its start to its end yet, and starts the next; null if there is none. */
    public @Nullable Violation unread() {
        Violation missing = null;
        for (TierLog log : checks.liveLogs()) {
            Partition leader = replicas.leader(log.id);
            long start = checks.startOffset(log);
            long end = log.stableOffset();
            if (log.isCompacted()
                    || checks.hasOnlyDamagedCopy(log)
                    || start >= end
                    || readToEnd.getOrDefault(log.id, 0L) >= end) {
                continue;
            }
            Reading last = finalReaders.get(log.id);
            missing = new Violation(
                    "L14", log.id, log + " cannot be read from offset " + start + " to " + end + ": " + last);
            if (leader != null && (last == null || last.isClosed)) {
                var request = new ReadRequest(
                        Math.max(start, readToEnd.getOrDefault(log.id, 0L)),
                        0,
                        Append.ANY_EPOCH,
                        1 << 20,
                        1 << 20,
                        ReadIsolation.COMMITTED);
                finalReaders.put(log.id, new Reading(log, leader, request, 0));
            }
        }
        return missing;
    }

    /** Reads until its credit is used up, it has reached the end, or its time is over. */
    private final class Reading implements ReadListener {
        private final TierLog log;
        private final History history;
        private final Partition partition;
        private final ReadRequest request;
        private final long trimmed;
        private final PartitionReader reader;
        private long position;
        private long bytes;
        private boolean isClosed;
        private String ending = "";

        Reading(TierLog log, Partition partition, ReadRequest request, long trimmed) {
            this.log = log;
            this.history = log.historyOf(partition.status().leaderEpoch());
            this.partition = partition;
            this.request = request;
            this.trimmed = trimmed;
            this.position = request.offset();
            this.reader = partition.read(request, this);
            // The final readers need the time for a whole log, through a cache that may hold only one block.
            scheduler.after(isStopped ? 4 * READ_NANOS : READ_NANOS, "a reader gives up", this::close);
        }

        private void close() {
            if (!isClosed && replicas.isOpen(partition)) {
                reader.close();
            }
            isClosed = true;
        }

        @Override
        public void onDelivery(Delivery delivery) {
            if (replicas.isOpen(partition)) {
                long from = position;
                ByteBuffer copy = ByteBuffer.wrap(ByteBufUtil.getBytes(delivery.batches()));
                afterTurn(() -> reads.delivered(log, request, from, delivery, copy, trimmed));
                if (delivery.sizeBytes() > 0
                        && position < partition.status().positions().localStartOffset()) {
                    checks.count("remote deliveries");
                }
            }
            position = delivery.nextOffset();
            bytes += delivery.sizeBytes();
            delivery.batches().release();
            if (finalReaders.get(log.id) == this) {
                readToEnd.put(log.id, position);
            }
            if (bytes >= request.creditBytes() || position >= delivery.highWatermark()) {
                close();
            }
        }

        @Override
        public void onEnd(RejectReason reason, String message) {
            isClosed = true;
            ending = reason + ": " + message;
            if (replicas.isOpen(partition)) {
                reads.ended(log, history, position, reason, message);
            }
        }

        @Override
        public String toString() {
            return "the last reader got to offset " + position + " " + ending;
        }
    }
}
