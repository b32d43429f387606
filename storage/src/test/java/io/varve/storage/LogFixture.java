// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.storage.LogException.Kind;
import io.varve.storage.testkit.SimFs;
import java.nio.file.Path;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;

/** One log on a simulated disk. Every chunk must have been released when a test ends. */
abstract class LogFixture {
    SimFs files = new SimFs(1);
    DataDirectory directory;
    PartitionLog log;
    private LogSettings settings;

    @AfterEach
    void allChunksAreReleased() {
        assertThat(Chunk.openCount()).isZero();
    }

    /** Formats the disk, and creates the log. */
    void create(LogSettings logSettings) throws LogException {
        settings = logSettings;
        directory = Directories.format(files.newProcess(), Directories.ROOT, settings);
        log = directory.create(Directories.LOG, settings);
    }

    /** Opens the log in a new process, with the settings of {@link #create}. */
    void open() throws Exception {
        directory = Directories.open(files.newProcess(), Directories.ROOT, settings);
        log = directory.find(Directories.LOG).orElseThrow();
    }

    /** Returns the log's files whose names end with this suffix. */
    List<Path> filesNamed(String suffix) {
        return files.files().keySet().stream()
                .filter(path ->
                        path.startsWith(Directories.FOLDER) && path.toString().endsWith(suffix))
                .toList();
    }

    /** Stages batches of two records, "a" and "b" followed by the base offset. Each has about 85 bytes. */
    void appendPairs(int epoch, int batches) {
        for (int i = 0; i < batches; i++) {
            long base = log.stagedEndOffset();
            assertThat(log.stage(Batches.at(base, epoch, Batches.produced(1000 + base, "a" + base, "b" + base))))
                    .isTrue();
        }
    }

    static void assertFails(Kind kind, ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        LogException.class,
                        e -> assertThat(e.kind()).as(e.getMessage()).isEqualTo(kind));
    }
}
