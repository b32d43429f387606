// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.storage.testkit.SimFs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Uses entries of the size of the epoch file's, where a false report of damage makes a start read every log. */
class EntryFileTest {
    private static final Path PATH = Path.of("/entries");
    private static final long MAGIC = 7;
    private static final int PAYLOAD_BYTES = 36;

    private static List<ByteBuffer> entries(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> {
                    byte[] payload = new byte[PAYLOAD_BYTES];
                    Arrays.fill(payload, (byte) (1 + i % 100));
                    return ByteBuffer.wrap(payload);
                })
                .toList();
    }

    private static EntryFile withEntries(SimFs disk, int count) throws IOException {
        EntryFile.create(disk, PATH, MAGIC, PAYLOAD_BYTES);
        EntryFile file = EntryFile.open(disk.newProcess(), PATH, MAGIC, PAYLOAD_BYTES);
        file.appendAll(entries(count));
        return file;
    }

    @Test
    void shouldTakeWhatAPowerLossLeftOfAnAppendForHolesAndKeepAllBeforeIt() throws IOException {
        for (int seed = 1; seed <= 300; seed++) {
            SimFs disk = new SimFs(seed);
            int durable = seed % 64; // The append begins at every position in a sector.
            EntryFile file = withEntries(disk, durable);
            List<ByteBuffer> all = entries(durable + 30);
            disk.crashAfter(2, true);
            assertThatThrownBy(() -> file.appendAll(all.subList(durable, all.size())))
                    .isInstanceOf(IOException.class);

            try (EntryFile again = EntryFile.open(disk.newProcess(), PATH, MAGIC, PAYLOAD_BYTES)) {
                assertThat(again.damaged()).as("seed " + seed).isEqualTo(again.hasOnlyHoles());
                assertThat(again.loadedEntries())
                        .as("seed " + seed)
                        .hasSizeGreaterThanOrEqualTo(durable)
                        .isSubsetOf(all);
                assertThat(again.loadedEntries().subList(0, durable)).isEqualTo(all.subList(0, durable));
            }
        }
    }

    @Test
    void shouldKeepTheDurableEntriesBehindALostSector() throws IOException {
        SimFs disk = new SimFs(1);
        withEntries(disk, 40).close();
        byte[] bytes = disk.contents(PATH);
        Arrays.fill(bytes, 512, 1024, (byte) 0);
        disk.put(PATH, bytes);

        EntryFile file = EntryFile.inspect(disk, PATH, MAGIC, PAYLOAD_BYTES);

        assertThat(file.damaged()).isTrue();
        assertThat(file.loadedEntries()).contains(entries(40).get(39));
    }

    @Test
    void shouldNotTakeALostPageOfDurableEntriesForATornEnd() throws IOException {
        SimFs disk = new SimFs(1);
        withEntries(disk, 210).close();
        byte[] bytes = disk.contents(PATH);
        Arrays.fill(bytes, 4096, 8192, (byte) 0);
        disk.put(PATH, bytes);

        assertThat(EntryFile.inspect(disk, PATH, MAGIC, PAYLOAD_BYTES).damaged())
                .isTrue();
    }
}
