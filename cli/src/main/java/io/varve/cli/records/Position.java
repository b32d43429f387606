// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.client.Start;
import io.varve.proto.Quantities;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;

/**
 * A place in a partition as the user writes it: {@code beginning}, {@code end}, an offset, {@code @time} or
 * {@code @-1h}. A time means the first record at or after it; without a zone it is UTC.
 */
public sealed interface Position {
    record Beginning() implements Position {}

    /** The high watermark when the command starts. */
    record End() implements Position {}

    record Offset(long offset) implements Position {}

    record Time(Instant instant) implements Position {}

    /** The same for a consumer. */
    default Start start() {
        if (this instanceof Offset at) {
            return Start.offset(at.offset());
        }
        if (this instanceof Time at) {
            return Start.at(at.instant());
        }
        return this instanceof End ? Start.LATEST : Start.EARLIEST;
    }

    /**
     * Reads a position.
     *
     * @param now what {@code @-1h} counts back from
     * @throws InvalidFormatException naming the forms that are known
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
                // A date and a time ago cannot be taken for an offset, whether the sign is there or not.
                boolean isTime = text.startsWith("@") || text.matches("\\d{4}-.*|-\\d.*[a-zA-Z]");
                return isTime ? new Time(time(text, now)) : new Offset(offset(text));
            }
        }
    }

    /** Reads a time, with or without the {@code @}; empty if the text is none. */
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
            // falls through to the one message for everything that is no position
        }
        throw invalid(text);
    }

    /** Without the sign, or the blank that people put for the T: {@code 2026-01-31 12:00}. */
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

    /** Records count in milliseconds: the first one at or after half a millisecond is that of the next. */
    private static long atOrAfter(Instant instant) {
        long millis = instant.toEpochMilli();
        return Instant.ofEpochMilli(millis).equals(instant) ? millis : millis + 1;
    }

    /** The number of digits tells the unit, for every time from 1973 to 2286. */
    private static Instant sinceTheEpoch(String digits) {
        long number = Long.parseLong(digits);
        return switch (digits.length()) {
            case 9, 10 -> Instant.ofEpochSecond(number);
            case 12, 13 -> Instant.ofEpochMilli(number);
            case 15, 16 -> Instant.ofEpochMilli(-Math.floorDiv(-number, 1_000L));
            case 18, 19 -> Instant.ofEpochMilli(-Math.floorDiv(-number, 1_000_000L));
            default -> throw new NumberFormatException(digits);
        };
    }

    private static InvalidFormatException invalid(String text) {
        return new InvalidFormatException(
                "'" + text + "' is not a position: write beginning, end, an offset such as 42,"
                        + " @2026-01-31T12:00:00Z, @2026-01-31 (UTC), @1767225600000 (ms), or @-1h for an hour ago");
    }
}
