// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class AbortedFilesTest {
    private static final Path FILE = Directories.FOLDER.resolve("00000000000000000004.aborted");
    private static final List<AbortedRange> RANGES = List.of(new AbortedRange(7, 0, 3));

    private TransactionalLog replica;
    private AbortedFiles aborted;

    /** The log has one segment for each of its ten offsets. */
    @BeforeEach
    void create() throws Exception {
        replica = new TransactionalLog();
        aborted = replica.log.abortedFiles();
        for (int i = 0; i < 10; i++) {
            replica.send(-1, "a=" + i);
            replica.log.roll().join();
        }
    }

    @Test
    void shouldReturnExactlyTheRangesThatOverlapTheOffsets() throws Exception {
        Random random = new Random(1);
        for (int count : new int[] {0, 1, 128, 129, 1000}) {
            List<AbortedRange> all = new ArrayList<>();
            for (int i = 1; i <= count; i++) {
                all.add(new AbortedRange(
                        random.nextInt(9), 3L * i - 1 - random.nextInt(i % 100 == 0 ? 3 * i : 3), 3L * i));
            }
            aborted.write(0, 4000, all);
            for (int i = 0; i < 50; i++) {
                long from = random.nextInt(3 * count + 2);
                long until = from + 1 + random.nextInt(500);
                assertThat(aborted.read(0, 4000, from, until))
                        .isEqualTo(all.stream()
                                .filter(range -> range.markerOffset() >= from && range.firstOffset() < until)
                                .toList());
            }
        }
    }

    @Test
    void shouldNotReadBlocksThatCannotMatch() throws Exception {
        aborted.write(
                0,
                4000,
                LongStream.range(0, 1000)
                        .mapToObj(i -> new AbortedRange(1, 2 * i, 2 * i + 1))
                        .toList());
        Path file = Directories.FOLDER.resolve("00000000000000004000.aborted");
        replica.files.flipBit(file, 8L * replica.files.contents(file).length - 1);

        assertThat(aborted.read(0, 4000, 10, 12)).containsExactly(new AbortedRange(1, 10, 11));
        assertThatThrownBy(() -> aborted.read(0, 4000, 1990, 1992)).hasMessageContaining("CRC");
    }

    @Test
    void shouldTakeAnUnreadableFileForADamagedOne() throws Exception {
        aborted.write(0, 4, RANGES);
        replica.files.failReads(FILE, 10, 11);

        assertThat(aborted.isIntact(4)).isFalse();
    }

    @Test
    void shouldDetectEveryFlippedBitWithoutTakingTheLogOutOfService() throws Exception {
        aborted.write(0, 4, RANGES);
        for (int bit = 0; bit < 8 * replica.files.contents(FILE).length; bit++) {
            replica.files.flipBit(FILE, bit);
            assertThat(aborted.isIntact(4)).as("bit %d", bit).isFalse();
            replica.files.flipBit(FILE, bit);
        }
        assertThat(aborted.isIntact(4)).isTrue();
        replica.files.cut(FILE, 10);
        assertDamaged(0, "its header");
        assertThat(replica.log.damage()).isEmpty();
    }

    @Test
    void shouldReportAMissingFileAndOneThatBeginsTooLate() throws Exception {
        aborted.write(2, 4, RANGES);
        assertDamaged(1, "begins at offset 2");
        aborted.delete(4);
        assertDamaged(2, "missing");
    }

    @Test
    void shouldBeVerifiedByTheCheckAndDeletedByTheScrubWhenDamaged() throws Exception {
        aborted.write(0, 4, RANGES);
        aborted.write(4, 8, List.of());
        assertThat(StorageCheck.of(replica.files, Directories.FOLDER).findings())
                .isEmpty();

        replica.files.flipBit(FILE, 500);
        assertThat(StorageCheck.of(replica.files, Directories.FOLDER).findings())
                .extracting(StorageCheck.Finding::severity)
                .containsExactly(StorageCheck.Severity.REBUILT);
        assertThat(replica.log.scrub(10, 1 << 20).finished()).isTrue();
        assertThat(aborted.endOffsets()).containsExactly(8L);
    }

    @Test
    void shouldGoWithTheOffsetsThatTheyDescribe() throws Exception {
        for (long end = 2; end <= 12; end += 2) {
            aborted.write(end - 2, end, List.of());
        }

        replica.reopen();
        aborted = replica.log.abortedFiles();
        assertThat(aborted.endOffsets()).containsExactly(2L, 4L, 6L, 8L, 10L);
        replica.log.truncateTo(8).join();
        assertThat(aborted.endOffsets()).containsExactly(2L, 4L, 6L, 8L);
        replica.log.advanceLogStart(4, 8).join();
        assertThat(aborted.endOffsets()).containsExactly(6L, 8L);
        replica.log.resetTo(20, null).join();
        assertThat(aborted.endOffsets()).isEmpty();
    }

    private void assertDamaged(long startOffset, String cause) {
        assertThatThrownBy(() -> aborted.read(startOffset, 4, 0, 4))
                .hasMessageContaining(cause)
                .isInstanceOfSatisfying(
                        LogException.class, e -> assertThat(e.kind()).isEqualTo(LogException.Kind.DAMAGED));
    }
}
