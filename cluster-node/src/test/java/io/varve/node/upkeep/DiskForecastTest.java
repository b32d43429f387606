// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.varve.node.health.NodeHealth;
import io.varve.proto.HealthReason;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.IntToLongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each test gives the free space as a function of the minutes since the node's start. */
class DiskForecastTest {
    private static final long GIB = 1L << 30;
    private static final int HOUR = 60;
    /** A monotonic clock may overflow. */
    private static final long ORIGIN_NANOS = Long.MAX_VALUE - TimeUnit.HOURS.toNanos(1);

    private final NodeHealth health = new NodeHealth();
    private final DiskForecast forecast = new DiskForecast(GIB, health);
    private int minute;

    @Test
    void shouldGiveNoticeOfASteadyTrendAfterNinetyMinutes() {
        int first = runUntil(2 * HOUR, at -> 21 * GIB - at * GIB / HOUR);

        assertThat(first).isEqualTo(90);
        assertThat(forecast.secondsLeft()).isCloseTo(18 * 3600, withinPercentage(1));
        assertThat(health.warnings()).singleElement().satisfies(notice -> {
            assertThat(notice.reason()).isEqualTo(HealthReason.DISK_FILLING);
            assertThat(notice.message())
                    .isEqualTo("its disk has 19 GiB free and loses 1.0 GiB per hour, so appends will be refused in"
                            + " about 18 hours, at disk.watermark.hard.bytes (1 GiB)");
        });
        assertThat(health.isReady()).isTrue();
    }

    @Test
    void shouldForecastASlowTrendAndGiveNoticeOnlyOfItsLastDay() {
        IntToLongFunction free = at -> 41 * GIB - at * GIB / HOUR;

        assertThat(runUntil(10 * HOUR, free)).isNegative();
        assertThat(forecast.secondsLeft()).isCloseTo(30 * 3600, withinPercentage(1));
        assertThat(runUntil(20 * HOUR, free)).isBetween(16 * HOUR, 16 * HOUR + 2);
    }

    @Test
    void shouldFindATrendThatBeginsAfterQuietHours() {
        int first = runUntil(12 * HOUR, at -> 100 * GIB - Math.max(0, at - 10 * HOUR) * GIB / 2);

        assertThat(first - 10 * HOUR).isBetween(60, 80);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 5, 20, 40})
    void shouldIgnoreAStepOrABurstThatTakesMostOfTheDisk(int minutes) {
        Random random = new Random(minutes);
        for (int round = 0; round < 20; round++) {
            DiskForecastTest node = new DiskForecastTest();
            int start = random.nextInt(8 * HOUR);
            // Other logs grow by 1 MiB per minute.
            IntToLongFunction free = at ->
                    100 * GIB - ((long) at << 20) - 90 * GIB * Math.min(minutes, Math.max(0, at - start)) / minutes;

            assertThat(node.runUntil(16 * HOUR, free))
                    .as("from minute %d", start)
                    .isNegative();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 7, 25, 45, 60})
    void shouldIgnoreTheSawtoothOfRetentionFromTheStart(int period) {
        assertThat(runUntil(48 * HOUR, at -> 12 * GIB - tooth(at, period))).isNegative();
        assertThat(forecast.secondsLeft()).isEqualTo(DiskForecast.HORIZON.toSeconds());
    }

    @ParameterizedTest
    @ValueSource(ints = {90, 130, 180, 240})
    void shouldIgnoreASlowSawtoothOnceItHasSeenOneTooth(int period) {
        Random random = new Random(period);
        IntToLongFunction free = at -> 12 * GIB - tooth(at, period) - random.nextInt(20 << 20);
        runUntil(period + 2 * HOUR, free);

        assertThat(runUntil(48 * HOUR, free)).isNegative();
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 25, 60, 90})
    void shouldFindATrendBeneathASawtooth(int period) {
        IntToLongFunction free = at -> 31 * GIB - tooth(at, period) - at * GIB / HOUR;
        runUntil(9 * HOUR - 1, free);

        assertThat(health.warnings()).hasSize(1);
        assertThat(forecast.secondsLeft()).isBetween(10 * 3600L, 18 * 3600L);
    }

    @Test
    void shouldEndTheNoticeAtOnceWhenSpaceIsAdded() {
        runUntil(3 * HOUR, at -> 21 * GIB - at * GIB / HOUR);
        assertThat(health.warnings()).hasSize(1);

        assertThat(runUntil(3 * HOUR + 1, at -> 100 * GIB)).isNegative();
    }

    @Test
    void shouldEndTheNoticeWhenTheTrendEnds() {
        IntToLongFunction free = at -> 21 * GIB - Math.min(at, 7 * HOUR) * GIB / HOUR;

        assertThat(runUntil(8 * HOUR + 30, free)).isPositive();
        assertThat(health.warnings()).isEmpty();
    }

    @Test
    void shouldLeaveAFullDiskToItsOwnProblem() {
        assertThat(runUntil(3 * HOUR + 10, at -> 4 * GIB - at * GIB / HOUR)).isPositive();

        assertThat(health.warnings()).isEmpty();
        assertThat(forecast.secondsLeft()).isZero();
    }

    @Test
    void shouldTakeWhatWasWrittenDuringAPauseForAStep() {
        runUntil(HOUR, at -> 100 * GIB);
        minute = 5 * HOUR;

        assertThat(runUntil(12 * HOUR, at -> 5 * GIB)).isNegative();
    }

    /** Producers write 10 GiB in each period, and retention then frees them. */
    private static long tooth(int minute, int period) {
        return 10 * GIB * (minute % period) / period;
    }

    /** Returns the first of these minutes with a notice, or -1. */
    private int runUntil(int lastMinute, IntToLongFunction freeBytes) {
        int first = -1;
        for (; minute <= lastMinute; minute++) {
            forecast.update(freeBytes.applyAsLong(minute), ORIGIN_NANOS + TimeUnit.MINUTES.toNanos(minute));
            if (first < 0 && !health.warnings().isEmpty()) {
                first = minute;
            }
        }
        return first;
    }
}
