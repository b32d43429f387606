// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleUnaryOperator;
import org.junit.jupiter.api.Test;

class BackgroundPaceTest {

    private static final double MIB = 1 << 20;
    private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long STEPS_PER_WINDOW = BackgroundPace.INTERVAL.toNanos() / STEP_NANOS;

    private long nowNanos;
    private long resumeNanos;
    private final BackgroundPace pace = new BackgroundPace(() -> nowNanos);

    /**
     * Runs a reader that could read 1,000 MiB/s, and returns the MiB/s that it got.
     *
     * @param commitMillis the commit latency at a rate of reads in MiB/s; NaN for no producer
     */
    private double run(int seconds, boolean reads, DoubleUnaryOperator commitMillis) {
        long total = 0;
        for (int window = 0; window < 10 * seconds; window++) {
            long mebibytes = 0;
            for (int step = 0; step < STEPS_PER_WINDOW; step++, nowNanos += STEP_NANOS) {
                if (reads && nowNanos >= resumeNanos) {
                    resumeNanos = nowNanos + pace.charge((long) MIB, BackgroundPace.MAX_PAUSE_NANOS);
                    mebibytes++;
                }
            }
            double millis = commitMillis.applyAsDouble(10.0 * mebibytes);
            for (int commit = 0; commit < 20 && !Double.isNaN(millis); commit++) {
                pace.committed((long) (1e6 * millis));
            }
            pace.adjust();
            total += mebibytes;
        }
        return (double) total / seconds;
    }

    @Test
    void shouldNotLimitANodeWithoutProducers() {
        run(5, true, rate -> rate > 100 ? 50 : 1);

        run(2, true, rate -> Double.NaN);

        assertThat(run(1, true, rate -> Double.NaN)).isEqualTo(1_000);
    }

    @Test
    void shouldSettleBelowTheRateAtWhichCommitsBecomeSlow() {
        run(5, false, rate -> 1);

        assertThat(run(60, true, rate -> rate > 400 ? 50 : 1)).isBetween(280.0, 400.0);
    }

    @Test
    void shouldYieldToProducersThatStartAfterTheReader() {
        run(5, true, rate -> Double.NaN);

        assertThat(run(10, true, rate -> rate > 100 ? 50 : 1)).isLessThan(200);
    }

    @Test
    void shouldForgetTheLatencyOfAnEarlierLoadAlthoughTheReaderNeverStops() {
        run(5, true, rate -> 200);

        run(30, true, rate -> rate > 100 ? 50 : 1);

        assertThat(run(10, true, rate -> rate > 100 ? 50 : 1)).isLessThan(100);
    }

    @Test
    void shouldReachFullSpeedIfCommitsAreUnaffected() {
        run(4, true, rate -> 30);

        assertThat(run(1, true, rate -> 30)).isEqualTo(1_000);
    }

    @Test
    void shouldRecoverWhenCommitsAreSlowForAnotherReason() {
        run(5, false, rate -> 1);

        assertThat(run(3, true, rate -> 100)).isBetween(16.0, 25.0);

        run(15, true, rate -> 100);
        assertThat(run(1, true, rate -> 100)).isEqualTo(1_000);
    }

    @Test
    void shouldNotTakeASingleStallForTheNormalLatency() {
        run(5, false, rate -> 1);
        for (int commit = 0; commit < 20; commit++) {
            pace.committed(TimeUnit.SECONDS.toNanos(5));
        }
        pace.adjust();

        assertThat(run(3, true, rate -> rate > 200 ? 10 : 1)).isLessThan(200);
    }

    @Test
    void shouldStartANewReaderSlowlyBesideProducers() {
        run(60, false, rate -> 1);

        assertThat(pace.bytesPerSecond()).isEqualTo(64 * MIB);
    }

    @Test
    void shouldNotDelayOthersForWorkThatCannotWait() {
        run(1, false, rate -> 1);

        assertThat(pace.charge(1L << 40, 1_000)).isEqualTo(1_000);

        assertThat(pace.charge(1, BackgroundPace.MAX_PAUSE_NANOS)).isZero();
    }

    @Test
    void shouldKeepTheLimitWhileCommitsAreFewBecauseTheyAreSlow() {
        run(1, false, rate -> 1);
        nowNanos += TimeUnit.SECONDS.toNanos(1);

        pace.committed(TimeUnit.SECONDS.toNanos(1));
        pace.adjust();

        assertThat(pace.bytesPerSecond()).isLessThan(64 * MIB);
    }

    @Test
    void shouldKeepTheLimitIfTheBaselineIsMeasuredWhileCommitsStall() {
        run(29, false, rate -> 1);

        for (int second = 0; second < 4; second++) {
            nowNanos += TimeUnit.SECONDS.toNanos(1);
            pace.committed(TimeUnit.SECONDS.toNanos(1));
            pace.adjust();
        }

        assertThat(pace.bytesPerSecond()).isEqualTo(16 * MIB);
    }

    @Test
    void shouldLetAReaderGainTwiceWhatAPauseHasCost() {
        assertThat(pausesAfter(1_000, 990, 1_090, 990, 890, 880)).containsExactly(990L, 880L);
    }

    @Test
    void shouldPaceAReaderThatHasFallenBehindByItself() {
        assertThat(pausesAfter(10, 5_000, 1_000_000, 999_000, 0)).containsExactly(999_000L);
    }

    /** Returns the lags at which a reader pauses. */
    private List<Long> pausesAfter(long... lags) {
        run(1, false, rate -> 1);
        ReaderPace reader = new ReaderPace(pace);
        List<Long> pauses = new ArrayList<>();
        for (long lag : lags) {
            reader.read(8 << 20, lag, nowNanos);
            if (reader.takePauseNanos(nowNanos) > 0) {
                pauses.add(lag);
            }
        }
        return pauses;
    }
}
