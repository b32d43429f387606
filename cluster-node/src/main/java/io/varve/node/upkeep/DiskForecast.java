// SPDX-License-Identifier: Apache-2.0
package io.varve.node.upkeep;

import io.varve.node.health.NodeHealth;
import io.varve.proto.HealthReason;
import io.varve.record.Sizes;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Forecasts the time until the disk reaches its hard watermark, and gives notice of less than a day (H18). <i>Thread-safe.</i> */
public final class DiskForecast {
    /** The forecast for a disk without a trend, and the most for any other. */
    static final Duration HORIZON = Duration.ofDays(30);

    private static final Logger LOG = LoggerFactory.getLogger(DiskForecast.class);
    private static final String COMPONENT = "disk forecast";
    private static final Duration NOTICE_BELOW = Duration.ofHours(24);
    /** Retention frees space in steps, which must not end the notice and begin it again each time. */
    private static final Duration NOTICE_ENDS_AT = Duration.ofHours(27);

    private final long hardFreeBytes;
    private final NodeHealth health;
    private final DiskTrend trend = new DiskTrend();
    private boolean hasNotice;
    private volatile long secondsLeft = HORIZON.toSeconds(); // volatile: written by the timer, read by metrics

    public DiskForecast(long hardFreeBytes, NodeHealth health) {
        this.hardFreeBytes = hardFreeBytes;
        this.health = health;
    }

    /** Returns the time until appends are refused: 0 below the hard watermark, and at most 30 days. */
    public long secondsLeft() {
        return secondsLeft;
    }

    /** @param nowNanos the time of a monotonic clock with any origin */
    public synchronized void update(long freeBytes, long nowNanos) {
        trend.measured(freeBytes, nowNanos);
        long room = freeBytes - hardFreeBytes;
        long seconds = room <= 0 ? 0 : (long) Math.ceil(Math.min(HORIZON.toSeconds(), room / trend.bytesPerSecond()));
        secondsLeft = seconds;
        boolean hadNotice = hasNotice;
        // A full disk is a problem, which DiskWatch reports.
        hasNotice = room > 0 && seconds < (hadNotice ? NOTICE_ENDS_AT : NOTICE_BELOW).toSeconds();
        if (!hasNotice) {
            health.clear(COMPONENT);
            return;
        }
        String message =
                "its disk has %s free and loses %s per hour, so appends will be refused in about %s, at disk.watermark.hard.bytes (%s)"
                        .formatted(
                                Sizes.of(freeBytes, hardFreeBytes),
                                Sizes.of(Math.round(trend.bytesPerSecond() * 3600)),
                                rounded(seconds),
                                Sizes.of(hardFreeBytes, freeBytes));
        health.warn(COMPONENT, HealthReason.DISK_FILLING, message);
        if (!hadNotice) {
            LOG.warn("this node is running out of space: {}", message);
        }
    }

    private static String rounded(long seconds) {
        long minutes = Math.max(1, Math.round(seconds / 60.0));
        return minutes >= 120
                ? Math.round(minutes / 60.0) + " hours"
                : minutes + (minutes == 1 ? " minute" : " minutes");
    }
}
