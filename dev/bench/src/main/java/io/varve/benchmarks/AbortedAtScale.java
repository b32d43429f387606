// SPDX-License-Identifier: Apache-2.0
package io.varve.benchmarks;

import io.netty.buffer.PooledByteBufAllocator;
import io.varve.loop.Ages;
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
import io.varve.replication.Partition;
import io.varve.replication.ReadIsolation;
import io.varve.storage.Chunk;
import io.varve.storage.JournalSettings;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import io.varve.storage.PartitionLog;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * Measures one partition with many aborted transactions (T18): its heap, the time until it leads again, and the time of a fetch. The partition runs on
 * real files, without a network or a coordinator. Each transaction has one record of 100 bytes and its own producer epoch, as Kafka 4 clients write
 * them. See {@code dev/bench/scale}.
 */
public final class AbortedAtScale {
    private static final LogId LOG = new LogId(new UUID(3, 3), 0);
    private static final int PRODUCERS = 1000;
    private static final int FETCHES = 200;
    private static final int FETCH_BYTES = 1 << 20;

    private final Workplace workplace;
    private int leaderEpoch;

    private AbortedAtScale(Workplace workplace) {
        this.workplace = workplace;
    }

    public static void main(String[] args) throws Exception {
        for (String arg : args) {
            String digits = arg.strip().replaceAll("[,_]", "");
            if (!digits.matches("[1-9]\\d{0,3}000")) {
                System.err.println(
                        "error: the number of transactions must be a multiple of 1,000 below 10,000,000, not " + arg);
                System.exit(2);
            }
            try (Workplace workplace = new Workplace(JournalSettings.DEFAULT)) {
                new AbortedAtScale(workplace).run(Integer.parseInt(digits));
            }
        }
    }

    private void run(int transactions) throws IOException {
        System.out.printf(Locale.ROOT, "%,d aborted transactions of %,d producers%n", transactions, PRODUCERS);
        PartitionLog log = workplace.data().create(LOG, LogSettings.DEFAULT);
        try (SoleLeader leader = new SoleLeader(log, ++leaderEpoch)) {
            for (int round = 0; round < transactions / PRODUCERS; round++) {
                abortOnePerProducer(leader.partition(), round);
            }
        }
        print("log size", log.sizeBytes() / 1e6, "MB");
        reopen("with a producer snapshot", false);
        reopen("without snapshots or .aborted files", true);
    }

    private void abortOnePerProducer(Partition partition, int round) {
        long deadlineNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        CoordinatorPosition position = new CoordinatorPosition(1, round);
        CoordinatorCheck admit = callback -> callback.accept(new CoordinatorCheck.Admitted(position));
        forEachProducer((id, done) -> partition.append(new Append(
                record(id, (short) round),
                AckLevel.ALL,
                leaderEpoch,
                deadlineNanos,
                done,
                false,
                admit,
                Append.ANY_OFFSET)));
        forEachProducer((id, done) -> partition.appendMarker(
                new TransactionMarker(id, (short) (round + 1), false, 1), position, leaderEpoch, deadlineNanos, done));
    }

    private static void forEachProducer(BiConsumer<Long, AppendCompletion> append) {
        List<CompletableFuture<AppendResult>> results = new ArrayList<>();
        for (long id = 0; id < PRODUCERS; id++) {
            CompletableFuture<AppendResult> result = new CompletableFuture<>();
            results.add(result);
            append.accept(id, result::complete);
        }
        for (CompletableFuture<AppendResult> result : results) {
            if (!(result.join() instanceof AppendResult.Appended)) {
                throw new IllegalStateException("an append failed: " + result.join());
            }
        }
    }

    private static Chunk record(long producerId, short epoch) {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 256, 256);
        builder.tryAppend(System.currentTimeMillis(), null, new byte[100], List.of());
        ByteBuffer batch = builder.build();
        BatchHeader.setProducer(batch, 0, producerId, epoch, 0, true);
        return Chunk.of(
                PooledByteBufAllocator.DEFAULT.directBuffer(batch.remaining()).writeBytes(batch));
    }

    private void reopen(String how, boolean losesDerivedFiles) throws IOException {
        workplace.data().close();
        if (losesDerivedFiles) {
            Path folder = workplace.path().resolve("data/logs/" + LOG);
            try (DirectoryStream<Path> derived = Files.newDirectoryStream(folder, "*.{producers,aborted}")) {
                for (Path file : derived) {
                    Files.delete(file);
                }
            }
        }
        long began = System.nanoTime();
        workplace.reopen();
        long heapBytes;
        try (SoleLeader leader = new SoleLeader(workplace.data().find(LOG).orElseThrow(), ++leaderEpoch)) {
            print("open and lead " + how, (System.nanoTime() - began) / 1e6, "ms");
            fetch(leader, ReadIsolation.UNCOMMITTED);
            fetch(leader, ReadIsolation.COMMITTED);
            leader.partition()
                    .maintain(Ages.at(System.currentTimeMillis()))
                    .join(); // It waits for the files that are being written.
            heapBytes = usedHeapBytes();
        }
        print("  heap of the whole process", heapBytes / 1e6, "MB");
    }

    private static void fetch(SoleLeader leader, ReadIsolation isolation) {
        Random random = new Random(1);
        long[] nanos = new long[FETCHES];
        long aborted = 0;
        for (int i = -FETCHES; i < FETCHES; i++) { // The first half warms up.
            long offset = random.nextLong(leader.partition().lastStableOffset());
            long began = System.nanoTime();
            int listed = leader.fetch(offset, FETCH_BYTES, isolation);
            if (i >= 0) {
                nanos[i] = System.nanoTime() - began;
                aborted += listed;
            }
        }
        if (isolation == ReadIsolation.COMMITTED && aborted == 0) {
            throw new IllegalStateException("no fetch with read_committed listed an aborted transaction");
        }
        Arrays.sort(nanos);
        String what = "  fetch of up to 1 MiB, read_" + isolation.name().toLowerCase(Locale.ROOT);
        print(
                what + ", median",
                nanos[FETCHES / 2] / 1e6,
                "ms, listing " + aborted / FETCHES + " transactions on average");
        print(what + ", p99", nanos[FETCHES * 99 / 100] / 1e6, "ms");
    }

    private static long usedHeapBytes() {
        ManagementFactory.getMemoryMXBean().gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    private static void print(String what, double value, String unit) {
        System.out.printf(Locale.ROOT, "  %-54s %,10.2f %s%n", what, value, unit);
    }
}
