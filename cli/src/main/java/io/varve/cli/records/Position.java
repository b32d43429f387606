// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.client.Start;
import io.varve.proto.Quantities;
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

    /** Parses a time. The {@code @} is optional, and a space may replace the T: {@code 2026-01-31 12:00}. */
    private static Instant time(String text, Instant now) {
        String time = text.replaceFirst("^@", "").strip().toUpperCase(Locale.ROOT);
        try {
            if (time.equals("NOW")) {
                return now;
            }
            if (time.startsWith("-")) {
                return now.minus(Quantities.duration(text.substring(text.indexOf('-') + 1)));
            }
            if (time.matches("\\d+")) {
                return sinceTheEpoch(time);
            }
            return Instant.ofEpochMilli(atOrAfter(IsoTimes.orUtc(time)));
        } catch (DateTimeException | ArithmeticException | NumberFormatException e) {
            throw invalid(text);
        }
    }

    /** Rounds up to whole milliseconds, the resolution of record timestamps. */
    private static long atOrAfter(Instant instant) {
        long millis = instant.toEpochMilli();
        return Instant.ofEpochMilli(millis).equals(instant) ? millis : millis + 1;
    }

    /** Parses a Unix time. The number of digits determines the unit, which works for every time from 1973 to 2286. */
    private static Instant sinceTheEpoch(String digits) {
        long number = Long.parseLong(digits);
        return switch (digits.length()) {
            case 9, 10 -> Instant.ofEpochSecond(number);
            case 12, 13 -> Instant.ofEpochMilli(number);
            case 15, 16 -> Instant.ofEpochMilli(Math.ceilDiv(number, 1_000L));
            case 18, 19 -> Instant.ofEpochMilli(Math.ceilDiv(number, 1_000_000L));
            default -> throw new NumberFormatException(digits);
        };
    }

    private static InvalidFormatException invalid(String text) {
        return new InvalidFormatException(
                "'" + text + "' is not a position: write beginning, end, an offset such as 42,"
                        + " @2026-01-31T12:00:00Z, @2026-01-31 (UTC), @1767225600000 (ms), or @-1h for an hour ago");
    }
}
