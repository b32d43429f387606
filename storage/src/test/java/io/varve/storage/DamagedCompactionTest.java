// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static io.varve.storage.Directories.FOLDER;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.record.BatchCodec;
import io.varve.storage.LogException.Kind;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A compacted log with damage that is not a hole. */
class DamagedCompactionTest extends LogFixture {
    @BeforeEach
    void write() throws Exception {
        create(LogSettings.DEFAULT.withCompaction(new CompactionSettings(true, 0, 0, Long.MAX_VALUE, 0)));
        for (int offset = 0; offset < 6; offset++) {
            Keyed.append(log, 1, BatchCodec.NONE, new Keyed(offset, "k" + offset % 2, offset == 4 ? null : "v", 100));
        }
        log.roll().join();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRestoreADeletedCompactionFileAtAScrubOrAStop(boolean scrubs) throws Exception { // H11
        Keyed.compact(log, 1000, 6, 1 << 20);
        Keyed.compact(log, 2000, 6, 1 << 20);
        files.remove(FOLDER.resolve("compaction"));

        if (scrubs) {
            assertThat(log.scrub(6, 1 << 20).finished()).isTrue();
        } else {
            directory.close();
        }
        files.losePower();
        open();

        assertThat(log.tombstoneHorizon()).isEqualTo(5);
        assertThat(log.compactedEndOffset()).isEqualTo(6);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldAssumeMissingTombstonesIfTheCompactionFileIsGoneAtAStart(boolean isFromEarlierRelease)
            throws Exception { // H11
        Keyed.compact(log, 1000, 6, 1 << 20);
        Keyed.compact(log, 2000, 6, 1 << 20);
        if (isFromEarlierRelease) {
            files.remove(FOLDER.resolve("compacted"));
            files.crash();
            open();
        }
        files.losePower();
        files.remove(FOLDER.resolve("compaction"));

        assertThat(StorageCheck.of(files, FOLDER).findings())
                .filteredOn(finding -> finding.file().endsWith("compaction"))
                .extracting(StorageCheck.Finding::severity)
                .containsExactly(StorageCheck.Severity.REBUILT);
        open();
        assertThat(log.tombstoneHorizon()).isEqualTo(6);
    }

    @ParameterizedTest
    @ValueSource(ints = {16, 65}) // the format version, and a record
    void shouldCompactDespiteDamageBelowTheLogStart(int position) throws Exception {
        log.advanceLogStart(2, 6).join();
        files.flipBit(FOLDER.resolve("00000000000000000000.log"), 8L * position);
        assertFails(Kind.DAMAGED, () -> Keyed.compact(log, 1000, 6, 1 << 20));

        Keyed.compact(log, 1000, 6, 1 << 20);

        files.losePower();
        open();
        assertThat(Keyed.text(Keyed.readAll(log))).containsExactly("4 k0=null", "5 k1=v");
    }
}
