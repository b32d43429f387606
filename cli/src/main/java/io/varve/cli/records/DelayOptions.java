// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.cli.CommandFailure;
import io.varve.cli.Units;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code produce} that postpone the delivery by queues. Confined to the thread of the command. */
final class DelayOptions {
    private static final Duration MAX_DELAY = Duration.ofDays(36_500);

    @Option(
            names = "--delay",
            paramLabel = "TIME",
            converter = Units.Time.class,
            description = "Have queues deliver each record this long after it is sent, such as 30s or 2h. The topic"
                    + " needs delayed.delivery=true. Consumer groups see the record at once.")
    private @Nullable Duration delay;

    @Option(
            names = "--deliver-at",
            paramLabel = "DATE",
            description = "Like --delay, but at this time: 2026-01-31T12:00:00Z, 2026-01-31 (UTC), or a Unix time.")
    private @Nullable String deliverAt;

    /** Returns the source of each record's due time, or null if the records are not delayed. */
    @Nullable
    Supplier<Instant> dueTimes() {
        Duration after = delay;
        if (after != null && deliverAt != null) {
            throw CommandFailure.usage("--delay cannot be combined with --deliver-at", "omit one of them");
        }
        if (after != null && after.compareTo(MAX_DELAY) > 0) {
            throw CommandFailure.usage(
                    "--delay must be at most " + MAX_DELAY.toDays() + "d, not " + after.toDays() + "d",
                    "check its unit");
        }
        if (after != null) {
            return () -> Instant.now().plus(after);
        }
        if (deliverAt == null) {
            return null;
        }
        Instant at = Position.parseTime(deliverAt, Instant.now())
                .orElseThrow(() -> CommandFailure.usage(
                        "'" + deliverAt
                                + "' is not a date: write 2026-01-31T12:00:00Z, 2026-01-31 (UTC) or a Unix time",
                        "for a time from now, use --delay 10m"));
        if (at.isBefore(Instant.EPOCH)) {
            throw CommandFailure.usage(
                    "--deliver-at must be in 1970 or later, not " + at,
                    "omit it to have the records delivered at once");
        }
        return () -> at;
    }
}
