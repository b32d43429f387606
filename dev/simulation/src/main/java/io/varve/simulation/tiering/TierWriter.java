// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.tiering;

import io.netty.buffer.Unpooled;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.AppendCompletion;
import io.varve.replication.AppendResult;
import io.varve.replication.CoordinatorCheck;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.Partition;
import io.varve.simulation.engine.Scheduler;
import io.varve.simulation.engine.SimRandom;
import io.varve.storage.Chunk;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Appends plain batches and overlapping transactions to every partition, with keys, tombstones and timestamps that are out of order, and trims.
 * It is its own transaction coordinator: each transaction has a new producer epoch, and its marker is repeated until it is stored.
 */
public final class TierWriter {
    private static final long MILLI = 1_000_000L;
    private static final long TIMEOUT_NANOS = 1_500 * MILLI;
    private static final long FIRST_PRODUCER_ID = 1L << 50;
    private static final int PRODUCERS = 2;
    private static final int KEYS = 6;

    private static final class Producer {
        final long id;
        short epoch;
        int sequence;

        @Nullable
        Boolean commit; // the decision, while its marker is not stored

        long busyUntilNanos;

        Producer(long id) {
            this.id = id;
        }
    }

    private final TierChecks checks;
    private final Replicas replicas;
    private final Scheduler scheduler;
    private final SimRandom random;
    private final Map<LogId, List<Producer>> producers = new HashMap<>();
    private final long pauseNanos;
    private long values;
    private boolean isStopped;

    public TierWriter(TierChecks checks, Replicas replicas, Scheduler scheduler, SimRandom random) {
        this.checks = checks;
        this.replicas = replicas;
        this.scheduler = scheduler;
        this.random = random;
        this.pauseNanos = random.between(80, 200) * MILLI;
    }

    public void start() {
        scheduler.after(random.nextLong(isStopped ? 400 * MILLI : pauseNanos), "a writer acts", this::start);
        List<TierLog> logs = checks.writtenLogs();
        if (isStopped) {
            logs.forEach(this::endTransactions);
        } else if (!logs.isEmpty()) {
            write(random.pick(logs));
        }
    }

    /** It then only ends its transactions. */
    public void stop() {
        isStopped = true;
    }

    private List<Producer> producersOf(TierLog log) {
        return producers.computeIfAbsent(
                log.id,
                id -> LongStream.range(0, PRODUCERS)
                        .mapToObj(i -> new Producer(FIRST_PRODUCER_ID + i))
                        .toList());
    }

    private void endTransactions(TierLog log) {
        Partition leader = replicas.leader(log.id);
        for (Producer producer : producersOf(log)) {
            if (leader != null
                    && log.history.undecided().stream().anyMatch(batch -> batch.producerId() == producer.id)) {
                end(leader, producer);
            }
        }
    }

    private void write(TierLog log) {
        Partition leader = replicas.leader(log.id);
        Producer producer = random.pick(producersOf(log));
        if (leader == null) {
            return;
        } else if (random.nextInt(3) == 0 || producer.busyUntilNanos > scheduler.now()) {
            append(leader, batch(), null, result -> {});
        } else if (producer.commit != null || (producer.sequence > 0 && random.nextInt(3) > 0)) {
            end(leader, producer);
        } else {
            ByteBuffer batch = batch();
            BatchHeader.setProducer(batch, 0, producer.id, producer.epoch, producer.sequence, true);
            producer.sequence += BatchHeader.recordCount(batch, 0);
            producer.busyUntilNanos = scheduler.now() + TIMEOUT_NANOS;
            var admitted = new CoordinatorCheck.Admitted(new CoordinatorPosition(1, 2L * producer.epoch));
            append(leader, batch, callback -> callback.accept(admitted), result -> producer.busyUntilNanos = 0);
        }
    }

    private ByteBuffer batch() {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1 << 10, 1 << 8);
        for (long count = random.between(1, 3); count > 0; count--) {
            String value = ++values + ".".repeat(random.nextInt(30));
            builder.tryAppend(
                    checks.trueMillis() - (random.nextInt(8) == 0 ? random.nextLong(2_000) : 0),
                    ("k" + random.nextInt(KEYS)).getBytes(StandardCharsets.US_ASCII),
                    random.nextInt(3) == 0 ? null : value.getBytes(StandardCharsets.US_ASCII),
                    List.of());
        }
        return builder.build();
    }

    private void append(
            Partition leader, ByteBuffer batch, @Nullable CoordinatorCheck check, AppendCompletion completion) {
        Chunk chunk = Chunk.of(Unpooled.wrappedBuffer(batch));
        long deadline = replicas.leaderNanos(leader.id()) + TIMEOUT_NANOS;
        leader.append(new Append(
                chunk, AckLevel.ALL, Append.ANY_EPOCH, deadline, completion, false, check, Append.ANY_OFFSET));
    }

    private void end(Partition leader, Producer producer) {
        boolean commit = producer.commit == null ? random.nextInt(3) > 0 : producer.commit;
        short epoch = producer.epoch;
        producer.commit = commit;
        producer.busyUntilNanos = scheduler.now() + TIMEOUT_NANOS;
        leader.appendMarker(
                new TransactionMarker(producer.id, epoch, commit, 1),
                new CoordinatorPosition(1, 2L * epoch + 1),
                Append.ANY_EPOCH,
                replicas.leaderNanos(leader.id()) + TIMEOUT_NANOS,
                result -> {
                    producer.busyUntilNanos = 0;
                    if (result instanceof AppendResult.Appended && producer.epoch == epoch) {
                        producer.epoch++;
                        producer.sequence = 0;
                        producer.commit = null;
                    }
                });
    }

    /** Trims a random partition, mostly by a little. */
    public void trim() {
        List<TierLog> logs = checks.writtenLogs();
        TierLog log = logs.isEmpty() ? null : random.pick(logs);
        Partition leader = log == null ? null : replicas.leader(log.id);
        if (log == null || leader == null) {
            return;
        }
        long start = checks.startOffset(log);
        long length = Math.max(0, log.history.endOffset() - start);
        long offset = start
                + (random.nextInt(4) == 0 ? length - random.nextLong(length / 4 + 1) : random.nextLong(length / 3 + 1));
        trim(log, leader, offset);
    }

    void trim(TierLog log, Partition leader, long offset) {
        log.requestedTrim = Math.max(log.requestedTrim, offset);
        checks.whenDone(leader.trim(offset), answer -> {
            if (answer instanceof OffsetAnswer.Found found && replicas.isOpen(leader)) {
                checks.trimmed(log, found);
            }
        });
    }
}
