// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.loop.Ages;
import io.varve.record.BatchCodec;
import io.varve.storage.testkit.SimFs;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.function.IntFunction;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The work of a pass is linear in the size of the log, whatever the number of keys (H20, H21). */
class CompactionCostTest extends LogFixture {
    private static final LogSettings SETTINGS = LogSettings.DEFAULT
            .withSegmentSizeBytes(20_000)
            .withCompaction(new CompactionSettings(true, 0, 0, Long.MAX_VALUE, 1000));
    private static final String SCRATCH = "compaction-keys.tmp";

    private final List<Keyed> all = new ArrayList<>();

    @BeforeEach
    void begin() throws Exception {
        create(SETTINGS);
    }

    /** Appends records in batches of ten, and seals them. */
    private void append(int count, int valueBytes, IntFunction<String> key) {
        String value = "v".repeat(valueBytes);
        for (int i = 0; i < count; i += 10) {
            Keyed[] batch = new Keyed[10];
            for (int j = 0; j < batch.length; j++) {
                batch[j] = new Keyed(log.stagedEndOffset() + j, key.apply(i + j), value, 100);
            }
            Keyed.append(log, 1, BatchCodec.NONE, batch);
            all.addAll(List.of(batch));
        }
        log.roll().join();
    }

    private CompactionRequest request(long keysMax) {
        return new CompactionRequest(Ages.at(500), log.writtenEndOffset(), 1 << 20).withKeysMax(keysMax);
    }

    private CompactionReport compact(long keysMax) throws LogException {
        return Keyed.compact(log, request(keysMax)).orElseThrow();
    }

    private void startOver(long seed) throws Exception {
        directory.close();
        files = new SimFs(seed);
        all.clear();
        create(SETTINGS);
    }

    @Test
    void shouldCompactManyTimesTheKeysOfItsMapInOnePassOfLinearCost() throws Exception {
        for (int keys : new int[] {300, 3000}) {
            startOver(keys);
            append(2 * keys, 100, i -> "key" + (i < keys ? i : (i * 7) % keys));
            long sizeBytes = log.sizeBytes();

            CompactionReport report = compact(200);

            assertThat(report.complete()).isTrue();
            assertThat(report.keys()).isEqualTo(keys);
            assertThat(report.bytesWritten()).isLessThan(sizeBytes);
            assertThat(report.bytesRead()).isLessThan(5 * sizeBytes);
            assertThat(Keyed.readAll(log)).isEqualTo(Keyed.lastOfEachKey(all));
            assertThat(filesNamed(".tmp")).isEmpty();
        }
    }

    @Test
    void shouldAgreeWithANaiveMapWhateverOverflows() throws Exception {
        for (int seed = 0; seed < 40; seed++) {
            Random random = new Random(seed);
            startOver(seed);
            log.configure(SETTINGS.withSegmentSizeBytes(300 + random.nextInt(2000)));
            int keys = 1 + random.nextInt(100);
            for (int round = 0; round < 3; round++) { // The later ones supersede compacted records.
                append(10 + random.nextInt(100), 1, i -> random.nextInt(20) == 0 ? null : "k" + random.nextInt(keys));
                while (log.compactedEndOffset() < log.writtenEndOffset()) {
                    long before = log.compactedEndOffset();
                    assertThat(compact(4 + random.nextInt(20)).compactedTo())
                            .as("seed %d", seed)
                            .isGreaterThan(before);
                }
                assertThat(Keyed.readAll(log)).as("seed %d", seed).isEqualTo(Keyed.lastOfEachKey(all));
            }
        }
    }

    @Test
    void shouldWriteOnlyTheLargeSegmentsThatChange() throws Exception {
        log.configure(SETTINGS.withSegmentSizeBytes(8 << 20));
        for (String prefix : List.of("a", "b", "c", "d")) {
            append(110, 10_000, i -> prefix + i);
        }
        assertThat(compact(1000).bytesWritten()).isZero();
        assertThat(log.segmentCount()).isEqualTo(5);

        append(10, 1, i -> "b" + (100 + i));
        assertThat(compact(1000).bytesWritten()).isBetween(1_000_000L, 1_010_000L);
        assertThat(Keyed.readAll(log)).isEqualTo(Keyed.lastOfEachKey(all));
    }

    @Test
    void shouldMergeLargeSegmentsThatChangeAndSmallOnesThatDoNot() throws Exception {
        log.configure(SETTINGS.withSegmentSizeBytes(8 << 20));
        append(120, 10_000, i -> "a" + i);
        append(120, 10_000, i -> "b" + i);
        append(10, 1, i -> "a" + i);
        append(10, 1, i -> "b" + i);

        compact(1000);

        assertThat(log.segmentCount()).isEqualTo(2);
        assertThat(Keyed.readAll(log)).isEqualTo(Keyed.lastOfEachKey(all));
    }

    @Test
    void shouldUseSeveralPassesIfTheScratchFileHasLittleOrNoRoom() throws Exception {
        List<Integer> passes = new ArrayList<>();
        for (long roomBytes : new long[] {3_000, 70_000, 300_000}) {
            startOver(1);
            log.configure(SETTINGS.withSegmentSizeBytes(2_000));
            append(1000, 1, i -> "key" + i % 900);
            LimitedSpace space = new LimitedSpace(files, roomBytes);
            int count = 0;
            while (Keyed.compact(log, request(50).withSpace(space)).isPresent()) {
                assertThat(++count).isLessThanOrEqualTo(20);
            }
            passes.add(count);
            assertThat(Keyed.readAll(log)).isEqualTo(Keyed.lastOfEachKey(all));
            assertThat(space.reservedBytes()).isZero();
        }
        assertThat(passes).startsWith(20).endsWith(1).doesNotHaveDuplicates();
    }

    @Test
    void shouldRemoveNothingIfTheScratchFileIsDamaged() throws Exception {
        append(200, 1, i -> "key" + i % 100);
        CompactionPass pass = log.compaction(request(50)).orElseThrow();
        while (filesNamed(SCRATCH).isEmpty() || pass.report().keys() == 0) { // until the first bucket is resolved
            pass.step(1, 500);
        }
        Path scratch = filesNamed(SCRATCH).get(0);
        files.flipBit(scratch, 8 * 23);

        assertThatThrownBy(() -> {
                    while (!pass.isDone()) {
                        pass.step(300, 500);
                    }
                })
                .hasMessageContaining(SCRATCH + " is damaged at byte 0");
        assertThat(Keyed.readAll(log)).isEqualTo(all);
        assertThat(filesNamed(".tmp")).isEmpty();
        assertThat(compact(50).records().removed()).isEqualTo(100);
    }

    @Test
    void shouldLeaveNoScratchFileWhereverItDies() throws Exception {
        int leftBehind = 0;
        boolean died = true;
        for (int operations = 1; died; operations++) {
            startOver(operations);
            append(60, 1, i -> "key" + i % 40);
            files.crashAfter(operations, operations % 2 == 0);
            try {
                compact(20);
                died = false;
            } catch (LogException | CompletionException e) {
                assertThat(files.crashPlanned()).isFalse();
            }
            files.crash();
            leftBehind += filesNamed(SCRATCH).size();
            open();
            assertThat(filesNamed(".tmp")).isEmpty();
            while (Keyed.compact(log, request(20)).isPresent()) {}
            assertThat(Keyed.readAll(log)).as("operation %d", operations).isEqualTo(Keyed.lastOfEachKey(all));
        }
        assertThat(leftBehind).isGreaterThan(3);
    }
}
