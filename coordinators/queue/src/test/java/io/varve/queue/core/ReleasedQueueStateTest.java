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

/** Each stored state has 40 records, of which one becomes due every 100 ms. */
class ReleasedQueueStateTest extends CoreFixture {

    /** After 300 ms, offsets 0 and 2 were accepted, and offset 1 was released. */
    @Test
    void shouldResumeTheDelayedRecordsOfVersionOneAndExtendTheirPageWithABitmap() throws IOException {
        loadState("state-a360af65.txt");

        var worker = failOver();
        assertThat(worker.takeFor(550)).containsExactly(1L, 3L, 4L);
        LongStream.of(1, 3, 4).forEach(offset -> worker.ack(offset, offset, Ack.Action.ACCEPT));

        assertThat(queue.pages).containsOnlyKeys(-1L, 0L);
        assertThat(failOver().takeFor(4_000))
                .isEqualTo(LongStream.range(5, 40).boxed().toList());
    }

    /** After 550 ms, offsets 0 and 2 to 4 were accepted, which the bitmap records, and offset 1 was released. */
    @Test
    void shouldDeliverNoRecordThatABitmapOfVersionTwoMarksAsDone() throws IOException {
        loadState("state-72f723fc.txt");
        assertThat(queue.pages).containsOnlyKeys(-1L, 0L);

        var worker = failOver();
        assertThat(worker.takeFor(650)).containsExactly(1L, 5L);
        assertThat(worker.takeFor(4_000))
                .isEqualTo(LongStream.range(6, 40).boxed().toList());
    }

    private void loadState(String file) throws IOException {
        mode = new QueueSettings.Mode(false, true, false, false);
        start();
        queue.appendDelayed(LongStream.rangeClosed(1, 40).map(n -> 100 * n).toArray());
        for (String line : Files.readAllLines(Path.of("src/test/resources", file))) {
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
