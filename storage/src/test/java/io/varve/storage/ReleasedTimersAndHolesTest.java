// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.varve.storage.segment.LogTimers;
import io.varve.storage.segment.SegmentedLog;
import io.varve.storage.testkit.SimFs;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Release 3e3d53929 wrote and closed this directory. Its log has the offsets 0 to 35, and a flipped bit in a sealed segment, which only a read would find. */
class ReleasedTimersAndHolesTest {
    private static final long NOW = 1_800_000_000_000L;

    private DataDirectory directory;
    private SegmentedLog log;

    @BeforeEach
    void open() throws Exception {
        SimFs files = new SimFs(1);
        Directories.unpack("/timers-and-holes-1.zip", files);
        directory = Directories.open(files.newProcess(), Directories.ROOT, LogSettings.DEFAULT);
        log = (SegmentedLog) directory.find(Directories.LOG).orElseThrow();
    }

    @Test
    void shouldResumeTheTimersAndTheScrub() {
        assertThat(log.timers()).isEqualTo(new LogTimers(30, NOW - 1000, NOW + 86_400_000));
        assertThat(directory.scrubPosition()).isEqualTo(new ScrubPosition(NOW, Directories.LOG, 20));
    }

    @Test
    void shouldKnowTheHoleBeforeAnyRead() {
        assertThat(log.holes()).extracting(Hole::baseOffset, Hole::endOffset).containsExactly(tuple(12L, 14L));
        assertThat(log.writtenEndOffset()).isEqualTo(36);
    }
}
