// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static io.varve.storage.Directories.FOLDER;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.record.BatchHeader;
import io.varve.storage.directory.LogCopy;
import io.varve.storage.directory.MergedLog;
import io.varve.storage.file.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MergedLogTest extends LogFixture {
    private static final Path SEGMENT = FOLDER.resolve("0".repeat(20) + ".log");

    private final List<Long> baseOffsets = new ArrayList<>();

    MergedLogTest() throws IOException {
        DataDirectory.format(files, Directories.ROOT, Directories.IDENTITY);
        directory = Directories.open(
                files.newProcess(),
                Directories.ROOT,
                LogSettings.DEFAULT,
                IoPool.of(Runnable::run),
                new JournalSettings(64 << 10, 16 << 10, 2, 0, 0));
        log = directory.create(Directories.LOG, LogSettings.DEFAULT);
        for (int i = 0; i < 3; i++) {
            assertThat(log.stage(Batches.at(i, 1, Batches.produced(1, "value"))))
                    .isTrue();
        }
    }

    @Test
    void shouldReadBatchesThatOnlyTheJournalHas() throws IOException {
        files.losePower();
        cutSegment();
        assertThat(read()).isEmpty();
        assertThat(baseOffsets).containsExactly(0L, 1L, 2L);
    }

    @Test
    void shouldLeaveOutBatchesBelowTheLogStart() throws IOException {
        assertThat(log.advanceLogStart(2, 3).join()).isEqualTo(2);
        directory.close();
        assertThat(read()).isEmpty();
        assertThat(baseOffsets).containsExactly(2L);
    }

    @Test
    void shouldReportFlushedBatchesThatAreGone() throws IOException {
        directory.close();
        Path journal = Directories.ROOT.resolve("journal");
        for (String name : files.list(journal)) {
            files.delete(journal.resolve(name));
        }
        cutSegment();
        assertThat(read()).containsExactly("offsets 0 to 2");
    }

    private void cutSegment() throws IOException {
        files.createDirectories(FOLDER);
        files.open(SEGMENT, FileStore.Mode.REPLACE).close();
    }

    private List<String> read() throws IOException {
        LogCopy copy = new LogCopy.Directory(files, Directories.ROOT).read(Directories.LOG, FOLDER);
        MergedLog merged = new MergedLog(List.of(copy), List.of());
        merged.read(batch -> baseOffsets.add(BatchHeader.baseOffset(batch, 0)));
        return merged.missing();
    }
}
