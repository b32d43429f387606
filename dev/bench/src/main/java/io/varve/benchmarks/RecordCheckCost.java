// SPDX-License-Identifier: Apache-2.0
package io.varve.benchmarks;

import com.sun.management.ThreadMXBean;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchTimes;
import io.varve.record.Recompression;
import io.varve.record.RecordCheck;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Measures the CPU time of the leader's record check for each codec, per GB of uncompressed batches. Each line of the file is one record.
 *
 * <pre>dev/tools/run RecordCheckCost LOG_FILE [BATCH_KIB]</pre>
 */
public final class RecordCheckCost {
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private static final long RUN_NANOS = 500_000_000;

    /** Different batches keep the processor from learning the branches of one. */
    private static final int BATCHES = 32;

    private RecordCheckCost() {}

    public static void main(String[] arguments) throws IOException {
        if (arguments.length == 0) {
            throw new IllegalArgumentException("usage: dev/tools/run RecordCheckCost LOG_FILE [BATCH_KIB]");
        }
        List<String> lines = Files.readAllLines(Path.of(arguments[0]));
        int batchBytes = (arguments.length > 1 ? Integer.parseInt(arguments[1]) : 64) << 10;
        List<ByteBuffer> plain = new ArrayList<>();
        int line = 0;
        while (plain.size() < BATCHES) {
            BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, batchBytes);
            while (builder.tryAppend(line, (byte[]) null, value(lines, line), List.of())) {
                line++;
            }
            plain.add(builder.build());
        }
        for (boolean isWarm : new boolean[] {false, false, true}) {
            for (BatchCodec codec : BatchCodec.values()) {
                String result = measure(codec, plain);
                if (isWarm) {
                    System.out.println(result);
                }
            }
        }
    }

    private static byte[] value(List<String> lines, int line) {
        return lines.get(line % lines.size()).getBytes(StandardCharsets.UTF_8);
    }

    private static String measure(BatchCodec codec, List<ByteBuffer> plain) {
        List<ByteBuffer> batches = plain.stream()
                .map(batch -> Recompression.to(codec, batch, Integer.MAX_VALUE))
                .map(batch -> ByteBuffer.allocateDirect(batch.limit()).put(batch))
                .toList();
        double plainBytes = plain.stream().mapToLong(ByteBuffer::limit).sum();
        double ratio =
                plainBytes / batches.stream().mapToLong(ByteBuffer::limit).sum();
        long allocatedBefore = THREADS.getCurrentThreadAllocatedBytes();
        long startNanos = THREADS.getCurrentThreadCpuTime();
        long nanos = 0;
        long rounds = 0;
        while (nanos < RUN_NANOS) {
            for (ByteBuffer batch : batches) {
                RecordCheck.check(batch, false, BatchTimes.DECOMPRESSED_BYTES_MAX, Long.MAX_VALUE);
            }
            rounds++;
            nanos = THREADS.getCurrentThreadCpuTime() - startNanos;
        }
        long allocated = THREADS.getCurrentThreadAllocatedBytes() - allocatedBefore;
        return String.format(
                Locale.ROOT,
                "%-6s %5.2f CPU s/GB, compression ratio %4.1f, %d bytes allocated per batch",
                codec.lowerCaseName(),
                nanos / (plainBytes * rounds),
                ratio,
                allocated / (rounds * BATCHES));
    }
}
