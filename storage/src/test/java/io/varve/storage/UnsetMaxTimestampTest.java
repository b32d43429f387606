// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static io.varve.storage.Directories.retain;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.loop.Ages;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.storage.testkit.SimFs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Batches with a max timestamp of -1 in their header, in a data directory that the last release with index format 1 wrote and closed. Every batch has an
 * index entry, and all records have the same key.
 *
 * <p>A <i>fresh run</i> is five such batches, one for each codec. Each has a two-hour-old record and a fresh one, which is 1 ms newer than that of the batch
 * before. An <i>old run</i> is two batches with a correct header and one two-hour-old record each.
 */
class UnsetMaxTimestampTest {
    private static final long NOW = 1_700_000_000_000L;
    private static final long HOUR = 3_600_000;
    private static final LogSettings SETTINGS =
            LogSettings.DEFAULT.withIndexIntervalBytes(1).withRetention(LogSettings.UNLIMITED, HOUR);

    /** A sealed segment with a fresh and an old run, and an active one with an old run. */
    private static final int SEALED = 0;
    /** An active segment with a fresh and an old run. */
    private static final int ACTIVE = 1;
    /** Three segments with a fresh run each, from NOW, NOW + 10 and NOW + 20. */
    private static final int ONLY_UNSET = 2;

    private final SimFs files = new SimFs(1);
    private DataDirectory directory;

    @BeforeEach
    void unpack() throws IOException {
        Directories.unpack("/index-format-1.zip", files);
        directory = Directories.open(files.newProcess(), Directories.ROOT, SETTINGS);
    }

    @ParameterizedTest
    @ValueSource(ints = {SEALED, ACTIVE})
    void shouldKeepFreshRecordsThatOldOnesFollow(int partition) throws Exception {
        PartitionLog log = log(partition);
        long end = log.writtenEndOffset();

        assertThat(retain(log, NOW, end)).isZero();
        assertThat(retain(log, NOW + HOUR + 2, end)).isEqualTo(4);
        assertThat(retain(log, NOW + HOUR + 5, end)).isEqualTo(end);
    }

    @Test
    void shouldExpireThemAcrossSegmentsInOneCheck() throws Exception {
        PartitionLog log = log(ONLY_UNSET);

        assertThat(retain(log, NOW + HOUR + 21, 30)).isEqualTo(22);
        assertThat(retain(log, NOW + 2 * HOUR, 26)).isEqualTo(26);
        assertThat(retain(log, NOW + 2 * HOUR, 30)).isEqualTo(30);
    }

    @ParameterizedTest
    @ValueSource(ints = {SEALED, ACTIVE, ONLY_UNSET})
    void shouldFindThemByTime(int partition) throws Exception {
        for (int i = 0; i < 5; i++) {
            assertThat(find(log(partition), NOW + i)).contains(2L * i + 1);
        }
        assertThat(find(log(partition), NOW + 22))
                .isEqualTo(partition == ONLY_UNSET ? Optional.of(25L) : Optional.empty());
    }

    @Test
    void shouldHonourTheMinimumCompactionLag() throws Exception {
        PartitionLog log = log(SEALED);
        log.configure(SETTINGS.withCompaction(new CompactionSettings(true, 0, HOUR, Long.MAX_VALUE, HOUR)));

        assertThat(compact(log, NOW + HOUR)).isEmpty();
        assertThat(compact(log, NOW + HOUR + 4)).isPresent();
        assertThat(Keyed.readAll(log)).extracting(Keyed::offset).containsExactly(11L, 12L, 13L);
        assertThat(retain(log, NOW, 14))
                .as("the emptied batches keep their time")
                .isZero();
    }

    @Test
    void shouldHonourTheMaximumCompactionLag() throws Exception {
        PartitionLog log = log(ONLY_UNSET);
        log.configure(SETTINGS.withCompaction(new CompactionSettings(true, 1, 0, HOUR, HOUR)));
        assertThat(compact(log, NOW)).isPresent();
        log.roll().join();

        assertThat(compact(log, NOW + HOUR)).isEmpty();
        assertThat(compact(log, NOW + 2 * HOUR)).isPresent();
    }

    @Test
    void shouldKeepThemAfterAppendsATruncationARollAndARestart() throws Exception {
        PartitionLog log = log(ACTIVE);
        log.stage(Batches.at(12, 1, Batches.produced(NOW - 2 * HOUR, "old")));
        log.stage(Batches.at(13, 1, Batches.produced(NOW - 2 * HOUR, "cut off")));
        log.truncateTo(13).join();
        log.roll().join();
        restart();

        assertThat(retain(log(ACTIVE), NOW, 13)).isZero();
        assertThat(find(log(ACTIVE), NOW + 4)).contains(9L);
    }

    @Test
    void shouldRollAnActiveSegmentWithAnOldIndexOnlyWhenItIsLarge() {
        PartitionLog log = log(ACTIVE);
        Directories.Listener listener = new Directories.Listener();
        log.attach(listener);
        log.tidy(0).join();
        for (int i = 0; i < 20; i++) {
            log.stage(Batches.at(12 + i, 1, Batches.produced(NOW, "v".repeat(900_000))));
        }

        log.tidy(0).join();

        assertThat(listener.heard).filteredOn(event -> event.startsWith("roll")).containsExactly("roll 32");
    }

    @Test
    void shouldReplaceAnOldIndexOnceWhenTheSegmentIsScrubbed() throws Exception {
        Path timeIndex = segmentFile(SEALED, "timeindex");
        int before = files.contents(timeIndex).length;

        assertThat(log(SEALED).scrub(0, 1 << 20).repaired()).isZero();
        byte[] replaced = files.contents(timeIndex);
        restart();

        assertThat(replaced.length).isGreaterThan(before);
        assertThat(StorageCheck.of(files, Directories.ROOT).findings()).isEmpty();
        files.put(segmentFile(SEALED, "log"), new byte[files.contents(segmentFile(SEALED, "log")).length]);
        assertThat(retain(log(SEALED), NOW + 2 * HOUR, 14))
                .as("its headers are not read again")
                .isEqualTo(14);
    }

    @Test
    void shouldStillExpireADamagedSegmentWithAnOldIndex() throws Exception {
        PartitionLog log = log(SEALED);
        int lastBatch = files.contents(segmentFile(SEALED, "log")).length - 70;
        files.flipBit(segmentFile(SEALED, "log"), 8L * (lastBatch + BatchHeader.MAGIC_AT));

        assertThatThrownBy(() -> log.retentionStart(Ages.at(NOW + 2 * HOUR), 14))
                .isInstanceOf(LogException.class);
        assertThat(log.retentionStart(Ages.at(NOW), 14)).isZero();
        assertThat(log.retentionStart(Ages.at(NOW + 2 * HOUR), 14)).isEqualTo(14);
    }

    @Test
    void shouldKeepTheFreshRecordsOfADamagedSegmentAfterASearch() throws Exception {
        PartitionLog log = log(SEALED);
        int lastBatch = files.contents(segmentFile(SEALED, "log")).length - 70;
        files.flipBit(segmentFile(SEALED, "log"), 8L * (lastBatch + BatchHeader.MAGIC_AT));

        assertThat(find(log, NOW)).contains(1L);
        assertThat(log.retentionStart(Ages.at(NOW), 14)).isZero();
    }

    @Test
    void shouldStillExpireASegmentWithAnOldIndexWhoseFirstHeaderIsDamaged() throws Exception {
        PartitionLog log = log(SEALED);
        files.flipBit(segmentFile(SEALED, "log"), 8L * BatchHeader.MAGIC_AT);

        assertThatThrownBy(() -> log.retentionStart(Ages.at(NOW + 2 * HOUR), 14))
                .isInstanceOf(LogException.class);
        assertThat(log.retentionStart(Ages.at(NOW + 2 * HOUR), 14)).isEqualTo(14);
    }

    /** A follower receives such batches from its leader's log. They are larger here than what a header walk reads at a time. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldIndexSuchBatchesWhenTheyAreReplicated(boolean crashes) throws Exception {
        int partition = 9;
        PartitionLog log = directory.create(new LogId(Directories.LOG.topicId(), partition), SETTINGS);
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1 << 20);
        builder.tryAppend(NOW - 2 * HOUR, null, new byte[20_000], List.of());
        builder.tryAppend(NOW, null, new byte[1], List.of());
        ByteBuffer unset = builder.build().putLong(BatchHeader.MAX_TIMESTAMP_AT, -1);
        BatchHeader.setProducer(unset, 0, 7, (short) 0, 0);
        log.stage(Batches.at(0, 1, Batches.chunk(unset)));
        log.stage(Batches.at(2, 1, Batches.produced(NOW - 2 * HOUR, "old")));
        log.flush().join();
        if (crashes) {
            files.crash();
            directory = Directories.open(files.newProcess(), Directories.ROOT, SETTINGS);
        }

        assertThat(retain(log(partition), NOW, 3)).isZero();
        assertThat(find(log(partition), NOW)).contains(1L);
    }

    private PartitionLog log(int partition) {
        return directory.find(new LogId(Directories.LOG.topicId(), partition)).orElseThrow();
    }

    private static Path segmentFile(int partition, String suffix) {
        return Directories.ROOT.resolve(
                "logs/%s/%020d.%s".formatted(new LogId(Directories.LOG.topicId(), partition), 0, suffix));
    }

    private void restart() throws IOException {
        directory.close();
        directory = Directories.open(files.newProcess(), Directories.ROOT, SETTINGS);
    }

    private static Optional<Long> find(PartitionLog log, long timestamp) throws LogException {
        return log.offsetForTimestamp(timestamp, Long.MAX_VALUE).map(TimestampOffset::offset);
    }

    private static Optional<CompactionReport> compact(PartitionLog log, long now) throws LogException {
        return Keyed.compact(log, now, log.writtenEndOffset(), CompactionRequest.KEY_MAP_BYTES_MIN);
    }
}
