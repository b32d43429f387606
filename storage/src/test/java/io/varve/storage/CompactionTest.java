// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.varve.loop.Ages;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.storage.testkit.SimFs;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class CompactionTest extends LogFixture {
    private static final CompactionSettings COMPACT = new CompactionSettings(true, 0, 0, Long.MAX_VALUE, 1000);
    private static final LogSettings SETTINGS = LogSettings.DEFAULT
            .withSegmentSizeBytes(400)
            .withIndexIntervalBytes(100)
            .withCompaction(COMPACT);

    private final List<Keyed> all = new ArrayList<>();

    @BeforeEach
    void begin() throws Exception {
        create(SETTINGS);
    }

    private void append(int epoch, BatchCodec codec, Keyed... records) {
        Keyed.append(log, epoch, codec, records);
        all.addAll(List.of(records));
    }

    private void append(@Nullable String key, @Nullable String value) {
        append(1, BatchCodec.NONE, new Keyed(log.stagedEndOffset(), key, value, 100));
    }

    private Optional<CompactionReport> compact(long now) throws Exception {
        return Keyed.compact(log, now, log.writtenEndOffset(), CompactionRequest.KEY_MAP_BYTES_MIN);
    }

    private CompactionReport compacted(long now) throws Exception {
        log.roll().join();
        return compact(now).orElseThrow();
    }

    private List<String> text() throws Exception {
        return Keyed.text(Keyed.readAll(log));
    }

    @Test
    void shouldKeepTheLastRecordOfEachKeyAtItsOffset() throws Exception {
        append("a", "1");
        append("b", "1");
        append("a", "2");
        append("c", "1");
        append("b", "2");
        CompactionReport report = compacted(500);
        assertThat(text()).containsExactly("2 a=2", "3 c=1", "4 b=2");
        assertThat(report.records().removed()).isEqualTo(2);
        assertThat(report.keys()).isEqualTo(3);
        assertThat(report.compactedTo()).isEqualTo(5);
        assertThat(report.complete()).isTrue();
        assertThat(log.logStartOffset()).isZero();
        assertThat(log.writtenEndOffset()).isEqualTo(5);
    }

    @Test
    void shouldShowNoDamageToAScrubBetweenAnyTwoSteps() throws Exception {
        append("a", "1");
        append("a", "2");
        log.roll().join();
        directory.close();
        Queue<Runnable> tasks = new ArrayDeque<>();
        var executor = new AtomicReference<Executor>(Runnable::run);
        IoPool pool = IoPool.of(task -> executor.get().execute(task));
        directory = Directories.open(files.newProcess(), Directories.ROOT, SETTINGS, pool);
        log = directory.find(Directories.LOG).orElseThrow();
        executor.set(tasks::add); // The swap and the new index now fall into different steps.

        var request = new CompactionRequest(Ages.at(500), 2, CompactionRequest.KEY_MAP_BYTES_MIN);
        try (CompactionPass pass = log.compaction(request).orElseThrow()) {
            while (!pass.isDone()) {
                pass.step(300, 500);
                while (!tasks.isEmpty()) {
                    tasks.remove().run();
                }
                assertThat(log.scrub(0, 1 << 20).repaired()).isZero();
            }
        }
        assertThat(text()).containsExactly("1 a=2");

        files.flipBit(filesNamed(".timeindex").get(0), 0);
        assertThat(log.scrub(0, 1 << 20).repaired()).isOne();
    }

    @Test
    void shouldAbandonAPassWhoseFirstSegmentIsShrunk() throws Exception { // H15
        log.configure(log.settings().withSegmentSizeBytes(1 << 20));
        for (int i = 0; i < 10; i++) {
            append("a", "" + i);
        }
        log.roll().join();
        log.advanceLogStart(8, 10).join();
        try (CompactionPass pass =
                log.compaction(new CompactionRequest(Ages.at(500), 10, 1 << 20)).orElseThrow()) {
            pass.step(1, 500);
            try (ErasurePass shrink = log.shrinkFirstSegment(1 << 20).orElseThrow()) {
                shrink.step(1 << 20);
                assertThat(shrink.isDone()).isTrue();
            }
            assertThatThrownBy(() -> pass.step(1, 500)).hasMessageContaining("was replaced");
        }
        assertThat(compact(500)).isPresent();
        assertThat(text()).containsExactly("9 a=9");
    }

    @Test
    void shouldLookAtNothingThatIsNotSealedOrNotBelowTheHighWatermark() throws Exception {
        append("a", "1");
        append("a", "2");
        assertThat(compact(500)).isEmpty();
        log.roll().join();
        assertThat(Keyed.compact(log, 500, 1, 1 << 20)).isEmpty();
        assertThat(Keyed.compact(log, 500, 2, 1 << 20)).isPresent();
        append("a", "3");
        assertThat(compact(500)).isEmpty();
        assertThat(text()).containsExactly("1 a=2", "2 a=3");
    }

    @Test
    void shouldLeaveRecordsWithoutAKeyAndCountThem() throws Exception {
        append(null, "1");
        append("a", "1");
        append(null, "2");
        append("a", "2");
        CompactionReport first = compacted(500);
        assertThat(text()).containsExactly("0 null=1", "2 null=2", "3 a=2");
        assertThat(first.records().withoutKey()).isEqualTo(2);
        append(null, "3");
        assertThat(compacted(600).records().withoutKey()).isEqualTo(3);
    }

    @Test
    void shouldTakeRecordsOutOfBatchesOfEveryCodec() throws Exception {
        for (BatchCodec codec : BatchCodec.values()) {
            long base = log.stagedEndOffset();
            append(
                    1,
                    codec,
                    new Keyed(base, "a", codec + "1", 100),
                    new Keyed(base + 1, codec + "k", "x".repeat(100), 101),
                    new Keyed(base + 2, "a", codec + "2", 102));
        }
        compacted(500);
        assertThat(Keyed.readAll(log)).isEqualTo(Keyed.lastOfEachKey(all));
        assertThat(headers()).allSatisfy((base, header) -> {
            assertThat(header.lastOffsetDelta()).isEqualTo(2);
            assertThat(header.codec()).isEqualTo(BatchCodec.values()[(int) (base / 3)]);
        });
    }

    @Test
    void shouldJoinSegmentsAndEmptyBatchesOfAnEpoch() throws Exception {
        for (int i = 0; i < 40; i++) {
            append(1 + i / 20, BatchCodec.NONE, new Keyed(i, "a", "v" + i, 100));
        }
        log.roll().join();
        int before = filesNamed(".log").size();
        assertThat(compact(500)).isPresent();
        append(3, BatchCodec.NONE, new Keyed(40, "a", "last", 100));
        log.roll().join();
        for (int passes = 0; passes < 5; passes++) { // each joins what fits together by now
            append(3, BatchCodec.NONE, new Keyed(41 + passes, "b", "last", 100));
            compacted(500);
        }
        assertThat(before).isGreaterThan(5);
        assertThat(filesNamed(".log")).hasSizeLessThan(4);
        assertThat(text()).containsExactly("40 a=last", "45 b=last");
        assertThat(header(0).lastOffsetDelta()).isEqualTo(19);
        assertThat(header(20).lastOffsetDelta()).isEqualTo(19);
        assertThat(log.epochChain())
                .containsExactly(new EpochEntry(1, 0), new EpochEntry(2, 20), new EpochEntry(3, 40));
    }

    @Test
    void shouldLetTombstonesGoWhenTheyHadTheirTime() throws Exception {
        append("a", "1");
        append("b", "1");
        append("a", null);
        compacted(5000);
        assertThat(text()).containsExactly("1 b=1", "2 a=null");
        assertThat(log.tombstoneHorizon()).isZero();
        assertThat(compact(5999)).isEmpty();
        assertThat(compact(6000).orElseThrow().records().removed()).isEqualTo(1); // due though nothing is dirty
        assertThat(text()).containsExactly("1 b=1");
        assertThat(log.tombstoneHorizon()).isEqualTo(3);
        assertThat(compact(9000)).isEmpty();
        reopen();
        assertThat(log.tombstoneHorizon()).isEqualTo(3);
        assertThat(compact(9000)).isEmpty();
    }

    @Test
    void shouldKeepATombstoneAsLongAsPassesComeFasterThanItsTime() throws Exception {
        append("a", null);
        long now = 5000;
        for (; now < 5990; now += 10) {
            append("b", "v" + now);
            compacted(now);
            assertThat(text()).contains("0 a=null");
        }
        for (; now < 6200; now += 10) {
            append("b", "v" + now);
            compacted(now);
        }
        assertThat(text()).containsExactly((log.writtenEndOffset() - 1) + " b=v6190");
    }

    @Test
    void shouldExpireATombstoneUnderFrequentPassesAfterTheClockWasSetBack() throws Exception {
        append("b", "ahead");
        compacted(1_000_000);
        append("a", null);
        for (long now = 5000; now < 6500; now += 100) {
            append("b", "v" + now);
            compacted(now);
        }
        assertThat(text()).noneMatch(record -> record.endsWith("a=null"));
    }

    @Test
    void shouldKeepTheLastBatchOfEachProducerAtLeastEmpty() throws Exception {
        Keyed.append(log, 1, BatchCodec.NONE, 7, 0, new Keyed(0, "a", "1", 100), new Keyed(1, "b", "1", 100));
        Keyed.append(log, 1, BatchCodec.NONE, 8, 0, new Keyed(2, "a", "2", 100));
        Keyed.append(log, 1, BatchCodec.NONE, 7, 2, new Keyed(3, "a", "3", 100), new Keyed(4, "b", "3", 100));
        Keyed.append(log, 1, BatchCodec.NONE, -1, -1, new Keyed(5, "a", "4", 100), new Keyed(6, "b", "4", 100));
        compacted(500);
        assertThat(text()).containsExactly("5 a=4", "6 b=4");
        assertThat(headers().keySet()).containsExactly(0L, 2L, 3L, 5L);
        assertThat(header(0).producerId()).isEqualTo(-1);
        assertThat(header(2)).isEqualTo(new Header(0, 0, BatchCodec.NONE, 8, 0, 1));
        assertThat(header(3)).isEqualTo(new Header(1, 0, BatchCodec.NONE, 7, 2, 1));
    }

    @Test
    void shouldWaitUntilEnoughIsDirtyOrTooOld() throws Exception {
        log.configure(SETTINGS.withCompaction(new CompactionSettings(true, 0.5, 0, 10_000, 1000)));
        for (int i = 0; i < 20; i++) {
            append("key" + i, "v");
        }
        compacted(500);
        append("key0", "w");
        log.roll().join();
        assertThat(compact(500)).isEmpty();
        assertThat(compact(10_100)).isEmpty();
        assertThat(compact(10_101)).isPresent();
    }

    @Test
    void shouldLeaveWhatIsYoung() throws Exception {
        log.configure(SETTINGS.withCompaction(new CompactionSettings(true, 0, 1000, Long.MAX_VALUE, 1000)));
        append("a", "1");
        append("a", "2");
        log.roll().join();
        assertThat(compact(1099)).isEmpty();
        assertThat(compact(1100)).isPresent();
    }

    @Test
    void shouldNotDisturbReadersAtWork() throws Exception {
        for (int i = 0; i < 100; i++) {
            append("a", "v" + i);
        }
        log.roll().join();
        long end = log.writtenEndOffset();
        Set<Long> seen = new HashSet<>();
        CompactionPass pass = log.compaction(new CompactionRequest(Ages.at(500), end, 1 << 20))
                .orElseThrow();
        long next = 0;
        while (next < end) { // as replay and reads see it, turn by turn
            pass.step(200, 500);
            ByteBuf bytes = log.read(next, 1, end, Batches.MEMORY);
            next = BatchHeader.nextOffset(bytes.nioBuffer(), 0);
            seen.add(next);
            bytes.release();
            long[] expected = {0};
            log.replayBatches(0, (header, at) -> {
                assertThat(BatchHeader.baseOffset(header, at)).isEqualTo(expected[0]);
                expected[0] = BatchHeader.nextOffset(header, at);
            });
            assertThat(expected[0]).isEqualTo(end);
            assertThat(log.offsetForTimestamp(100, Long.MAX_VALUE)).isPresent();
        }
        pass.close();
        assertThat(seen).contains(end);
    }

    @Test
    void shouldSayAfterItWasCutThatWhatComesThenIsNotCompact() throws Exception {
        append("a", "1");
        append("a", "2");
        append("b", "1");
        compacted(500);
        log.truncateTo(2).join();
        append("a", "3");
        reopen();
        compacted(500);
        assertThat(text()).containsExactly("2 a=3");
    }

    @Test
    void shouldStartAfreshAfterAReset() throws Exception {
        append("a", null);
        compacted(500);
        compacted(5000);
        assertThat(log.tombstoneHorizon()).isEqualTo(1);
        log.resetTo(10, null).join();
        assertThat(log.tombstoneHorizon()).isZero();
        append("a", "1");
        append("a", "2");
        compacted(6000);
        assertThat(text()).containsExactly("11 a=2");
    }

    @Test
    void shouldRememberThatWhatItWasGivenMayLackTombstones() throws Exception {
        append("a", "1");
        append("a", "2");
        append("b", "2");
        compacted(500);
        ByteBuf bytes = log.read(0, 10_000, 3, Batches.MEMORY);
        LogId other = new LogId(Directories.LOG.topicId(), 1);
        PartitionLog copy = directory.create(other, SETTINGS);
        for (Chunk chunk : Chunk.split(bytes)) {
            copy.stage(chunk);
        }
        assertThat(copy.tombstoneHorizon()).isEqualTo(1);
        reopen();
        assertThat(directory.find(other).orElseThrow().tombstoneHorizon()).isEqualTo(1);
    }

    @Test
    void shouldStopAtDamageAndChangeNothing() throws Exception {
        append("a", "1");
        append("a", "2");
        log.roll().join();
        Path segment = filesNamed(".log").get(0);
        files.flipBit(segment, 8 * 65);
        CompactionPass pass =
                log.compaction(new CompactionRequest(Ages.at(500), 2, 1 << 20)).orElseThrow();
        assertThatThrownBy(() -> {
                    while (!pass.isDone()) {
                        pass.step(1000, 500);
                    }
                })
                .hasMessageContaining("damaged at offset 0");
        assertThat(pass.isDone()).isTrue();
        files.flipBit(segment, 8 * 65);
        assertThat(compact(500)).as("H12").isEmpty();
        log.repair().recheck().join();
        assertThat(text()).containsExactly("0 a=1", "1 a=2");
        assertThat(compact(500)).isPresent();
        assertThat(text()).containsExactly("1 a=2");
    }

    @Test
    void shouldBeTheOldLogOrTheNewOneWhereverItDies() throws Exception {
        int crashes = 0;
        for (boolean powerLoss : new boolean[] {false, true}) {
            boolean died = true;
            for (int operations = 1; died; operations++) {
                List<Keyed> expected = logOfManySegments(operations);
                files.crashAfter(operations, powerLoss);
                died = diesCompacting();
                files.crash();
                open();
                assertThat(log.damage()).isEmpty();
                assertThat(log.writtenEndOffset()).isEqualTo(60);
                assertThat(Keyed.lastOfEachKey(Keyed.readAll(log)))
                        .as("died %s in operation %d", powerLoss, operations)
                        .isEqualTo(Keyed.lastOfEachKey(expected));
                assertThat(files.files().keySet())
                        .noneMatch(path -> path.toString().endsWith(".swap")
                                || path.toString().endsWith(".tmp"));
                while (compact(3000).isPresent()) {}
                assertThat(Keyed.readAll(log)).isEqualTo(Keyed.lastOfEachKey(expected));
                directory.close();
                crashes += died ? 1 : 0;
            }
        }
        assertThat(crashes).isGreaterThan(60);
    }

    private List<Keyed> logOfManySegments(long seed) throws Exception {
        directory.close();
        files = new SimFs(seed);
        Random random = new Random(5);
        create(SETTINGS);
        all.clear();
        for (int i = 0; i < 60; i += 2) {
            append(
                    1 + i / 25,
                    BatchCodec.NONE,
                    new Keyed(i, "k" + random.nextInt(6), "v" + i, 100),
                    new Keyed(i + 1, "k" + random.nextInt(6), "w" + i, 100));
        }
        log.roll().join();
        log.checkpointHighWatermark(60);
        directory.checkpoint();
        return List.copyOf(all);
    }

    private boolean diesCompacting() throws Exception {
        try {
            for (int pass = 0; pass < 3; pass++) { // the later ones join what the first has made small
                log.configure(SETTINGS.withSegmentSizeBytes(400 + pass * 800));
                Keyed.compact(log, 1000, 20 + 20 * pass, CompactionRequest.KEY_MAP_BYTES_MIN);
            }
            return false;
        } catch (LogException | CompletionException e) {
            if (files.crashPlanned()) {
                throw e;
            }
            return true;
        }
    }

    private void reopen() throws Exception {
        directory.close();
        open();
    }

    private record Header(
            int lastOffsetDelta,
            int recordCount,
            @Nullable BatchCodec codec,
            long producerId,
            int baseSequence,
            int leaderEpoch) {}

    private Header header(long baseOffset) throws LogException {
        return Objects.requireNonNull(headers().get(baseOffset));
    }

    private Map<Long, Header> headers() throws LogException {
        Map<Long, Header> found = new TreeMap<>();
        log.replayBatches(
                0,
                (b, at) -> found.put(
                        BatchHeader.baseOffset(b, at),
                        new Header(
                                BatchHeader.lastOffsetDelta(b, at),
                                BatchHeader.recordCount(b, at),
                                BatchHeader.codec(b, at),
                                BatchHeader.producerId(b, at),
                                BatchHeader.baseSequence(b, at),
                                BatchHeader.partitionLeaderEpoch(b, at))));
        return found;
    }
}
