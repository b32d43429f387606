// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.loop.Ages;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A pass stays within the space that it can reserve (H16). */
class FullDiskCompactionTest {
    private static final String LARGE = "x".repeat(10_000);

    private final TransactionalLog replica = new TransactionalLog();

    FullDiskCompactionTest() throws LogException {}

    private CompactionReport compact(long nowMillis, long roomBytes) throws LogException {
        replica.log.roll().join();
        long end = replica.log.writtenEndOffset();
        LimitedSpace space = new LimitedSpace(replica.files, roomBytes);
        var request = new CompactionRequest(Ages.at(nowMillis), end, end, id -> false, 1 << 20).withSpace(space);
        CompactionReport report = Keyed.compact(replica.log, request).orElseThrow();
        assertThat(space.reservedBytes()).isZero();
        replica.files.setCapacityBytes(Long.MAX_VALUE);
        return report;
    }

    @Test
    void shouldRewriteASegmentThatIsLargerThanTheRoomIfItsOutputFits() throws Exception {
        replica.send(-1, "a=" + LARGE, "a=1");

        assertThat(compact(5000, 500).complete()).isTrue();

        assertThat(replica.records()).containsExactly("1 a=1");
    }

    @Test
    void shouldSkipASegmentWhoseOutputDoesNotFitAndCompactTheOthers() throws Exception {
        replica.send(-1, "a=1", "b=" + LARGE);
        replica.send(-1, "c=" + LARGE, "c=1");
        replica.send(-1, "a=2");

        CompactionReport report = compact(5000, 500);

        assertThat(report.sizes().skippedSegments()).isOne();
        assertThat(report.sizes().neededBytes()).isBetween(10_000L, 10_100L);
        assertThat(report.bytesWritten()).isLessThan(500);
        assertThat(report.complete()).isFalse();
        assertThat(replica.records()).containsExactly("0 a=1", "1 b=" + LARGE, "3 c=1", "4 a=2");

        assertThat(compact(5000, report.sizes().neededBytes()).complete()).isTrue();
        assertThat(replica.records()).containsExactly("1 b=" + LARGE, "3 c=1", "4 a=2");
    }

    @Test
    void shouldNotBringBackADeletedValueOfASkippedSegment() throws Exception {
        replica.send(-1, "a=1", "b=" + LARGE);
        replica.send(-1, "a");

        for (long now = 5000; now < 10_000; now += TransactionalLog.RETENTION_MILLIS) {
            compact(now, 500);
            assertThat(replica.log.compactedEndOffset()).isZero();
            assertThat(replica.committedValues()).isEqualTo(Map.of("b", LARGE));
        }

        compact(10_000, 20_000);
        compact(11_000, 20_000);
        assertThat(replica.records()).containsExactly("1 b=" + LARGE);
    }

    @Test
    void shouldKeepTheMarkersAndTombstonesBehindASkippedSegment() throws Exception {
        replica.send(-1, "a=1", "b=" + LARGE);
        replica.send(7, "c=aborted");
        replica.end(7, false);
        replica.send(-1, "d");
        compact(5000, 20_000);
        replica.send(-1, "a=2");

        assertThat(compact(7000, 500).sizes().skippedSegments()).isOne();
        assertThat(replica.markerOffsets()).containsExactly(3L);
        assertThat(replica.records()).contains("4 d=null");
        assertThat(replica.log.tombstoneHorizon()).isZero();

        compact(7000, 20_000);
        assertThat(replica.markerOffsets()).isEmpty();
        assertThat(replica.records()).containsExactly("1 b=" + LARGE, "5 a=2");
    }

    @Test
    void shouldKeepTheMarkerOfATransactionWhoseRecordsAreInASegmentThatDoesNotChange() throws Exception {
        replica.send(7, "a=" + LARGE);
        replica.end(7, true);
        for (long now = 5000; now < 10_000; now += TransactionalLog.RETENTION_MILLIS) {
            replica.send(-1, "b=" + now);
            compact(now, 500);
        }

        assertThat(replica.committedValues()).isEqualTo(Map.of("a", LARGE, "b", "9000"));
    }
}
