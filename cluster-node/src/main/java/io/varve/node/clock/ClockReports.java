// SPDX-License-Identifier: Apache-2.0
package io.varve.node.clock;

import io.varve.node.health.NodeHealth;
import io.varve.proto.HealthReason;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells the operator of a wrong local clock, and of a jump of the cluster time (K9). <i>Confined to the clock's loop.</i> */
public final class ClockReports {
    private static final Logger LOG = LoggerFactory.getLogger(ClockReports.class);
    private static final String COMPONENT = "clock";
    private static final long SKEW_MILLIS = 5_000;
    private static final long LOGGED_STEP_MILLIS = 60_000;

    private final NodeHealth health;
    private boolean isSkewed;

    public ClockReports(NodeHealth health) {
        this.health = health;
    }

    public void update(ClockReading reading, long stepMillis, long offsetMillis, boolean isVoter) {
        Instant time = Instant.ofEpochMilli(reading.millis());
        if (stepMillis <= -LOGGED_STEP_MILLIS) {
            LOG.warn("the cluster time went back by {} to {}, as most voters' clocks did", span(stepMillis), time);
        } else if (stepMillis >= LOGGED_STEP_MILLIS && reading.gapMillis() >= LOGGED_STEP_MILLIS) {
            LOG.warn(
                    "the cluster time advanced by {} to {}, because most voters' clocks jumped or the cluster was"
                            + " down; older data does not expire at once, but ages at double speed for {}",
                    span(stepMillis),
                    time,
                    span(reading.gapMillis()));
        }
        Optional<String> skew = skew(reading, offsetMillis, isVoter);
        skew.ifPresentOrElse(
                message -> health.warn(COMPONENT, HealthReason.CLOCK_SKEW, message), () -> health.clear(COMPONENT));
        if (skew.isPresent() && !isSkewed) {
            LOG.warn("this node's clock may be wrong: {}", skew.get());
        } else if (skew.isEmpty() && isSkewed) {
            LOG.info("this node's clock agrees with the cluster time again");
        }
        isSkewed = skew.isPresent();
    }

    private static Optional<String> skew(ClockReading reading, long offsetMillis, boolean isVoter) {
        ClockReading.Range range = reading.range();
        long widthMillis = range == null ? 0 : range.latestMillis() - range.earliestMillis();
        if (Math.abs(offsetMillis) > SKEW_MILLIS) {
            return Optional.of("its clock is " + span(offsetMillis) + (offsetMillis > 0 ? " ahead of" : " behind")
                    + " the cluster time, which the node uses instead");
        } else if (isVoter && widthMillis > SKEW_MILLIS) {
            return Optional.of("the clocks of the voters differ by " + span(widthMillis)
                    + ", and too few voters answer to tell which is right");
        }
        return Optional.empty();
    }

    /** Rounds to a whole unit, so that the text does not change with every tick. */
    private static String span(long millis) {
        Duration length = Duration.ofMillis(Math.abs(millis) + 500);
        if (length.toHours() >= 48) {
            return length.plusHours(12).toDays() + " days";
        } else if (length.toMinutes() >= 120) {
            return length.plusMinutes(30).toHours() + " h";
        }
        return length.toSeconds() >= 120 ? length.plusSeconds(30).toMinutes() + " min" : length.toSeconds() + " s";
    }
}
