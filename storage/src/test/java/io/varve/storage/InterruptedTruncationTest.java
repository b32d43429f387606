// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.storage.testkit.SimFs;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A process dies in the middle of a truncation, the next one goes on with what it finds, then the power goes: names and sizes of before must not return. */
class InterruptedTruncationTest extends LogFixture {
    private static final LogSettings SETTINGS = LogSettings.DEFAULT.withSegmentSizeBytes(300);

    private static void append(PartitionLog log, int epoch, int count) {
        for (int i = 0; i < count; i++) {
            Batches.append(log, epoch, "v" + i);
        }
    }

    @Test
    void shouldKeepWhatWasFoundAndWrittenAfterACrashInAnyOperation() throws Exception {
        for (int seed = 0; seed < 24; seed++) {
            int operations = 1;
            while (crashes(seed, operations)) {
                operations++;
            }
            assertThat(operations).isGreaterThan(6);
        }
    }

    private boolean crashes(int seed, int operations) throws Exception {
        files = new SimFs(1000L * seed + operations);
        create(SETTINGS);
        append(log, 1, 12);
        files.crashAfter(operations, false);
        log.truncateTo(3 + seed % 6).handle((end, failure) -> failure).join();
        boolean died = files.process() > 0;
        files.crash();
        open();
        if (seed % 2 == 0) {
            append(log, 2, 2);
        } else {
            log.roll().join();
        }
        List<String> all = Batches.readAll(log, 1000);
        files.losePower();
        open();
        String where = "seed " + seed + ", operation " + operations;
        assertThat(log.damage()).as(where).isEmpty();
        assertThat(Batches.readAll(log, 1000)).as(where).isEqualTo(all);
        return died;
    }
}
