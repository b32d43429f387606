// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.coordinator.v1.QueuePage;
import io.varve.queue.state.StateRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The stored state has 40 records, of which one becomes due every 100 ms. After 300 ms, offsets 0 and 2 were accepted, and offset 1 was released. */
class ReleasedQueueStateTest extends CoreFixture {

    @Test
    void shouldResumeTheDelayedRecordsOfTheLastReleaseAndExtendTheirPageWithABitmap() throws IOException {
        mode = new QueueSettings.Mode(false, true, false, false);
        start();
        queue.appendDelayed(LongStream.rangeClosed(1, 40).map(n -> 100 * n).toArray());
        loadState();

        var worker = failOver();
        assertThat(worker.takeFor(550)).containsExactly(1L, 3L, 4L);
        LongStream.of(1, 3, 4).forEach(offset -> worker.ack(offset, offset, Ack.Action.ACCEPT));

        assertThat(queue.pages).containsOnlyKeys(-1L, 0L);
        assertThat(failOver().takeFor(4_000))
                .isEqualTo(LongStream.range(5, 40).boxed().toList());
    }

    private void loadState() throws IOException {
        for (String line : Files.readAllLines(Path.of("src/test/resources/state-a360af65.txt"))) {
            if (!line.startsWith("#")) {
                StateRecord record = StateRecord.decode(0, field(line, 0), field(line, 1));
                if (record instanceof StateRecord.Page page) {
                    queue.pages.put(page.number(), QueuePage.parseFrom(page.bytes()));
                } else {
                    queue.head = ((StateRecord.Head) record).stored().head();
                }
            }
        }
    }

    private static ByteBuffer field(String line, int index) {
        return ByteBuffer.wrap(Base64.getDecoder().decode(line.split(" ")[index]));
    }
}
