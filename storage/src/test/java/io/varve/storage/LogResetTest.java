// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static io.varve.storage.Batches.at;
import static io.varve.storage.Batches.produced;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.storage.testkit.SimFs;
import io.varve.storage.testkit.SimFs.Operation;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LogResetTest extends LogFixture {
    private static final LogSettings SETTINGS =
            LogSettings.DEFAULT.withSegmentSizeBytes(300).withIndexIntervalBytes(100);

    private StepExecutor pool;
    private final List<String> records = new ArrayList<>();

    @BeforeEach
    void begin() throws Exception {
        begin(1, 3);
    }

    /** A log [start, 20) of several segments and epochs, all flushed, with a checkpoint and a snapshot of producers. */
    private void begin(long seed, long start) throws Exception {
        files = new SimFs(seed);
        pool = new StepExecutor(seed % 2 == 0);
        records.clear();
        DataDirectory.format(files, Directories.ROOT, Directories.IDENTITY);
        open();
        for (int i = 0; i < 20; i += 2) {
            append(1 + i / 8, "a" + i, "b" + i);
        }
        log.checkpointHighWatermark(18);
        log.writeProducerSnapshot(12, ByteBuffer.wrap(new byte[] {1}));
        done(log.advanceLogStart(start, 18));
        directory.checkpoint();
    }

    @Override
    void open() throws Exception {
        directory = pool.directly(() -> Directories.open(files.newProcess(), Directories.ROOT, SETTINGS, pool));
        log = directory.create(Directories.LOG, SETTINGS);
    }

    private void append(int epoch, String... values) throws Exception {
        for (String value : values) {
            records.add(log.stagedEndOffset() + ":" + value);
            Batches.append(log, epoch, value);
        }
        pool.drain();
    }

    /** null if it failed. */
    private Long done(java.util.concurrent.CompletableFuture<Long> future) {
        pool.drain();
        return future.handle((value, failure) -> value).join();
    }

    private void assertEmptyAt(long offset) throws Exception {
        assertThat(log.damage()).isEmpty();
        assertThat(log.failure()).isEmpty();
        assertThat(List.of(
                        log.logStartOffset(),
                        log.flushedEndOffset(),
                        log.writtenEndOffset(),
                        log.stagedEndOffset(),
                        log.highWatermarkCheckpoint()))
                .containsOnly(offset);
        assertThat(log.latestProducerSnapshot()).isEmpty();
        assertThat(log.sizeBytes()).isZero();
        assertThat(Batches.readAll(log, 100)).isEmpty();
    }

    @Test
    void shouldBeginAnewAtAnyOffset() throws Exception {
        for (long offset : new long[] {0, 2, 3, 7, 20, 1_000_000}) {
            begin(1, 3);
            assertThat(done(log.resetTo(offset, null))).isEqualTo(offset);
            assertEmptyAt(offset);
            assertThat(log.epochChain()).isEmpty();
            files.losePower();
            open();
            assertEmptyAt(offset);
            assertThat(log.epochChain()).isEmpty();
            records.clear();
            append(7, "x", "y");
            files.losePower();
            open();
            assertThat(Batches.readAll(log, 100)).isEqualTo(records);
            assertThat(log.logStartOffset()).isEqualTo(offset);
            assertThat(log.epochChain()).containsExactly(new EpochEntry(7, offset));
        }
    }

    @Test
    void shouldBeginAnewTwiceAndWhenItIsEmpty() throws Exception {
        assertThat(done(log.resetTo(30, null))).isEqualTo(30);
        assertThat(done(log.resetTo(40, null))).isEqualTo(40);
        append(9, "x");
        assertThat(done(log.resetTo(50, null))).isEqualTo(50);
        assertEmptyAt(50);
        log = directory.create(new LogId(Directories.LOG.topicId(), 5), SETTINGS);
        assertThat(done(log.resetTo(60, null))).isEqualTo(60);
        assertEmptyAt(60);
    }

    @Test
    void shouldRefuseWhileAChunkIsStaged() throws Exception {
        StepExecutor late = new StepExecutor();
        pool.run(directory::close);
        directory = late.directly(() -> Directories.open(files, Directories.ROOT, SETTINGS, late));
        log = directory.find(Directories.LOG).orElseThrow();
        var reset = log.resetTo(30, null);
        assertThat(log.stage(at(20, 5, produced(1, "x")))).isTrue();
        late.drain();
        assertThat(reset).isCompletedExceptionally();
        assertThat(log.writtenEndOffset()).isEqualTo(21);
    }

    @Test
    void shouldBeWhollyOldOrNewAfterACrashInAnyOperation() throws Exception {
        Map<String, Integer> outcomes = new TreeMap<>();
        for (long offset : new long[] {1, 11, 500}) {
            for (int seed = 0; seed < 8; seed++) {
                int operations = 1;
                while (crashes(offset, seed, operations, outcomes)) {
                    operations++;
                }
                assertThat(operations).isGreaterThan(10);
            }
        }
        assertThat(outcomes.keySet()).containsExactlyInAnyOrder("old", "new");
    }

    private boolean crashes(long offset, int seed, int operations, Map<String, Integer> outcomes) throws Exception {
        begin(seed * 1000L + operations, 3 + seed % 3);
        long start = log.logStartOffset();
        boolean powerLoss = seed % 4 < 2;
        files.crashAfter(operations, powerLoss);
        Long result = done(log.resetTo(offset, null));
        boolean died = files.process() != 0;
        assertThat(result).isEqualTo(died ? null : offset);
        directory.abandon();
        pool.forget();
        files.losePower();
        open();
        String where = "seed " + seed + ", operation " + operations + ", reset to " + offset;
        assertThat(log.damage()).as(where).isEmpty();
        if (log.logStartOffset() == offset) {
            assertEmptyAt(offset);
            assertThat(log.epochChain()).as(where).isEmpty();
            outcomes.merge("new", 1, Integer::sum);
        } else {
            assertThat(log.highWatermarkCheckpoint()).as(where).isEqualTo(18);
            assertThat(Batches.readAll(log, 100)).as(where).isEqualTo(records.subList((int) start, 20));
            assertThat(log.logStartOffset()).as(where).isEqualTo(start);
            outcomes.merge("old", 1, Integer::sum);
        }
        assertThat(done(log.resetTo(offset + 1, null))).as(where).isEqualTo(offset + 1);
        assertEmptyAt(offset + 1);
        records.clear();
        append(9, "x", "y", "z", "z");
        files.losePower();
        open();
        assertThat(Batches.readAll(log, 100)).as(where).isEqualTo(records);
        return died;
    }

    @Test
    void shouldNeverStartAtTheNewOffsetWithoutItsProducerSnapshot() throws Exception { // P41
        Set<Long> starts = new TreeSet<>();
        for (Interruption interruption : Interruption.values()) {
            boolean isComplete = false;
            for (int operations = 1; !isComplete; operations++) {
                begin(operations, 3);
                isComplete = resetWithSnapshot(interruption, operations);
                String where = interruption + " at operation " + operations;
                long start = log.logStartOffset();
                starts.add(start);
                if (start == 500) {
                    assertThat(log.latestProducerSnapshot()).as(where).contains(new ProducerSnapshot(500, snapshot()));
                } else if (start == 0) {
                    assertEmptyAt(0);
                } else {
                    assertThat(Batches.readAll(log, 100)).as(where).isEqualTo(records.subList(3, 20));
                }
                assertThat(start == 500 || !isComplete).as(where).isTrue();
            }
        }
        assertThat(starts).containsExactly(0L, 3L, 500L);
    }

    private enum Interruption {
        KILL,
        POWER_LOSS,
        FULL_DISK
    }

    private static ByteBuffer snapshot() {
        return ByteBuffer.wrap(new byte[] {7});
    }

    /** Interrupts a reset to offset 500, and opens the log again after a power loss. Returns whether the reset had completed. */
    private boolean resetWithSnapshot(Interruption interruption, int operations) throws Exception {
        if (interruption == Interruption.FULL_DISK) {
            Directories.deleteBallast(files);
            files.failAfter(Operation.WRITE, operations);
            files.failWith("No space left on device");
        } else {
            files.crashAfter(operations, interruption == Interruption.POWER_LOSS);
        }
        boolean isComplete = done(log.resetTo(500, snapshot())) != null;
        if (interruption == Interruption.FULL_DISK && !isComplete) {
            done(log.reopen());
        }
        directory.abandon();
        pool.forget();
        files.losePower();
        open();
        return isComplete;
    }

    @Test
    void shouldStayAsItIsWhenTheDiskIsFullBeforeAnythingIsGone() throws Exception {
        Directories.deleteBallast(files);
        files.failAfter(Operation.WRITE, 1);
        files.failWith("No space left on device");
        assertThat(done(log.resetTo(100, null))).isNull();
        assertThat(Batches.readAll(log, 100)).isEqualTo(records.subList(3, 20));
        assertThat(log.highWatermarkCheckpoint()).isEqualTo(18);
        directory.checkpoint();
        files.losePower();
        open();
        assertThat(Batches.readAll(log, 100)).isEqualTo(records.subList(3, 20));
        assertThat(log.highWatermarkCheckpoint()).isEqualTo(18);
    }

    @Test
    void shouldGoOfflineWhenNobodyKnowsWhetherItHasBegun() throws Exception {
        files.failAfter(Operation.FORCE, 1);
        assertThat(done(log.resetTo(100, null))).isNull();
        assertThat(directory.failure()).isPresent();
        assertThat(log.failure()).isPresent();
    }

    @Test
    void shouldBeReopenedEmptyAtItsNewStartWhenTheDiskIsFullAtTheEnd() throws Exception {
        Directories.Listener listener = new Directories.Listener();
        log.attach(listener);
        Directories.deleteBallast(files);
        files.failAfter(Operation.WRITE, 3); // checkpoint, epochs, checkpoint
        files.failWith("No space left on device");
        assertThat(done(log.resetTo(100, null))).isNull();
        assertThat(listener.heard)
                .filteredOn(event -> event.startsWith("failure"))
                .singleElement()
                .asString()
                .contains("DISK_FULL");
        assertThat(directory.failure()).isEmpty();
        assertThat(done(log.reopen())).isEqualTo(100);
        assertEmptyAt(100);
        records.clear();
        append(9, "x", "y");
        files.losePower();
        open();
        assertThat(Batches.readAll(log, 100)).isEqualTo(records);
    }
}
