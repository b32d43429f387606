// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.loop.Ages;
import io.varve.record.BatchCodec;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A log with the default settings, in which too little has changed to reach the dirty ratio. */
class TombstoneDeadlineTest extends LogFixture {
    private static final long DAY = 86_400_000;
    private static final long FIRST_PASS = 1000 * DAY;

    @BeforeEach
    void compactOnce() throws Exception {
        create(LogSettings.DEFAULT.withCompaction(new CompactionSettings(true, 0.5, 0, Long.MAX_VALUE, DAY)));
        for (int key = 0; key < 20; key++) {
            append("k" + key, "secret", FIRST_PASS);
        }
        log.roll().join();
        assertThat(compacts(FIRST_PASS)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, FIRST_PASS, 9 * FIRST_PASS})
    void shouldEraseAValueADayAfterThePreviousPassWhateverTheTombstonesTimestamp(long timestamp) throws Exception {
        append("k7", null, timestamp);
        log.roll().join();

        assertThat(compacts(FIRST_PASS + DAY - 1)).isFalse();
        assertThat(compacts(FIRST_PASS + DAY)).isTrue();

        assertThat(Keyed.text(Keyed.readAll(log))).hasSize(20).doesNotContain("7 k7=secret");
    }

    @Test
    void shouldEraseAValueAfterTheClockWasSetBack() throws Exception {
        append("k7", null, 1);
        log.roll().join();

        assertThat(compacts(FIRST_PASS - 100 * DAY)).isTrue();
    }

    @Test
    void shouldLeaveALogAloneUntilItHasATombstone() throws Exception {
        assertThat(compacts(FIRST_PASS + 100 * DAY)).isFalse();
        append("k7", "newer", FIRST_PASS);
        append(null, null, FIRST_PASS);
        log.roll().join();
        assertThat(compacts(FIRST_PASS + 100 * DAY)).isFalse();

        append("k8", null, FIRST_PASS);
        log.roll().join();
        assertThat(compacts(FIRST_PASS + 100 * DAY)).isTrue();
    }

    private void append(@Nullable String key, @Nullable String value, long timestamp) {
        Keyed.append(log, 1, BatchCodec.GZIP, new Keyed(log.stagedEndOffset(), key, value, timestamp));
    }

    /** Two compaction checks, of which the first begins the search. */
    private boolean compacts(long now) throws Exception {
        log.isCompactionDue(Ages.at(now), log.writtenEndOffset());
        return Keyed.compact(log, now, log.writtenEndOffset(), CompactionRequest.KEY_MAP_BYTES_MIN)
                .isPresent();
    }
}
