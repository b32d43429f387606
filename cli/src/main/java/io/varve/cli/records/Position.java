// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.client.Start;
import io.varve.json.Times;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;

/**
 * A position in a partition as the user writes it: {@code beginning}, {@code end}, an offset, {@code @time} or
 * {@code @-1h}. A time means the first record at or after it; without a zone it is UTC.
 */
public sealed interface Position {
    record Beginning() implements Position {}

    /** The high watermark when the command starts. */
    record End() implements Position {}

    record Offset(long offset) implements Position {}

    record Time(Instant instant) implements Position {}

    /** Converts this position to a consumer's start position. */
    default Start start() {
        return switch (this) {
            case Beginning _ -> Start.EARLIEST;
            case End _ -> Start.LATEST;
            case Offset(long offset) -> Start.offset(offset);
            case Time(Instant instant) -> Start.at(instant);
        };
    }

    /**
     * Parses a position.
     *
     * @param now the time from which {@code @-1h} counts back
     * @throws InvalidFormatException if the text is not a position; the message lists the valid forms
     */
    static Position parse(String text, Instant now) {
        switch (text.toLowerCase(Locale.ROOT)) {
            case "beginning", "start", "earliest" -> {
                return new Beginning();
            }
            case "end", "latest" -> {
                return new End();
            }
            default -> {
                // A date or a relative time cannot be mistaken for an offset, so its @ is optional.
                boolean isTime = text.startsWith("@") || text.matches("\\d{4}-.*|-\\d.*[a-zA-Z]");
                return isTime ? new Time(time(text, now)) : new Offset(offset(text));
            }
        }
    }

    /** Parses a time, with or without the {@code @}. Returns empty if the text is not a time. */
    static Optional<Instant> parseTime(String text, Instant now) {
        try {
            return Optional.of(time(text, now));
        } catch (InvalidFormatException e) {
            return Optional.empty();
        }
    }

    private static long offset(String text) {
        try {
            long offset = Long.parseLong(text);
            if (offset >= 0) {
                return offset;
            }
        } catch (NumberFormatException e) {
            // The exception below covers this case too.
        }
        throw invalid(text);
    }

    private static Instant time(String text, Instant now) {
        try {
            return Times.parse(text, now);
        } catch (DateTimeException e) {
            throw invalid(text);
        }
    }

    private static InvalidFormatException invalid(String text) {
        return new InvalidFormatException(
                "'" + text + "' is not a position: write beginning, end, an offset such as 42,"
                        + " @2026-01-31T12:00:00Z, @2026-01-31 (UTC), @1767225600000 (ms), or @-1h for an hour ago");
    }
}
