// SPDX-License-Identifier: Apache-2.0
package io.varve.node.clock;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.loop.Ages.Gap;
import io.varve.node.clock.ClusterTime.Stored;
import io.varve.storage.file.RealFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClockFilesTest {
    private static final long TIME = 1_800_000_000_000L;

    /** The file that release 0.5.0 wrote at {@link #TIME}. */
    private static final byte[] RELEASED = HexFormat.of().parseHex("56525652434c4b31000000088f19ec87000001a3185c5000");

    /** The file in which release 0.6.0 stored {@link #GAPS}. */
    private static final byte[] RELEASED_GAPS = HexFormat.of()
            .parseHex("565256474150533100000028dd98be8f000001a3185c51f4"
                    + "000001a3185c4c7c000001a3185c4ce0000001a3185c5000000001a3185c5190");

    private static final List<Gap> GAPS = List.of(new Gap(TIME - 900, TIME - 800), new Gap(TIME, TIME + 400));

    @TempDir
    private Path directory;

    private ClockFiles files() {
        return new ClockFiles(new RealFiles(), directory);
    }

    private void store() throws IOException {
        files().store(new ClockReading(TIME + 500, 0, GAPS, 2, true, null));
    }

    @Test
    void shouldResumeWithTheStoredTimeAndGaps() throws IOException {
        assertThat(files().load()).isEqualTo(Stored.NOTHING);
        store();
        assertThat(files().load()).isEqualTo(new Stored(TIME + 500, GAPS, 2, false));
    }

    @Test
    void shouldResumeFromTheRetentionClockOfAnEarlierRelease() throws IOException {
        Files.write(directory.resolve("retention-clock"), RELEASED);
        assertThat(files().load()).isEqualTo(new Stored(TIME, List.of(), 0, false));
    }

    @Test
    void shouldResumeWithTheGapsOfAnEarlierRelease() throws IOException {
        Files.write(directory.resolve("retention-clock"), RELEASED);
        Files.write(directory.resolve("clock-gaps"), RELEASED_GAPS);
        assertThat(files().load()).isEqualTo(new Stored(TIME + 500, GAPS, 0, false));
    }

    @Test
    void shouldLeaveAnEarlierReleaseTheTimeWithoutTheGaps() throws IOException {
        store();
        assertThat(directory.resolve("retention-clock")).hasBinaryContent(RELEASED);
    }

    @Test
    void shouldClearTheGapsWhenTheRetentionClockIsDeleted() throws IOException {
        store();
        Files.delete(directory.resolve("retention-clock"));
        assertThat(files().load()).isEqualTo(Stored.CLEARED);
    }

    @Test
    void shouldMakeNothingOlderWhenEitherFileIsDamaged() throws IOException {
        store();
        damage("retention-clock");
        assertThat(files().load()).isEqualTo(new Stored(TIME + 500, GAPS, 2, false));

        store();
        damage("clock-gaps");
        assertThat(files().load()).isEqualTo(new Stored(TIME, List.of(), 0, false));
    }

    private void damage(String name) throws IOException {
        byte[] bytes = Files.readAllBytes(directory.resolve(name));
        bytes[bytes.length - 1] ^= 1;
        Files.write(directory.resolve(name), bytes);
    }
}
