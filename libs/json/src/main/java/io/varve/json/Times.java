// SPDX-License-Identifier: Apache-2.0
package io.varve.json;

import io.varve.proto.Quantities;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Locale;
import java.util.regex.Pattern;

/** Prints times, and reads them as people and other programs write them: ISO 8601 in any letter case, with a space for the T, and with any form of zone. */
public final class Times {
    /** The form that Varve prints. An import has one in each record, where a formatter would take a quarter of the time. */
    private static final Pattern PRINTED = Pattern.compile("\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{3}Z");

    private static final Pattern STANDARD = Pattern.compile("[\\d-]+T[\\d:.]+Z");

    private Times() {}

    /** Formats a time, always with milliseconds so that columns stay aligned: {@code 2026-11-20T09:14:05.113Z}. */
    public static String rfc3339(long millis) {
        String text = Instant.ofEpochMilli(millis).toString();
        return millis % 1000 == 0 ? text.substring(0, text.length() - 1) + ".000Z" : text;
    }

    /**
     * Reads {@code now}, a duration before it such as {@code -1h}, a Unix time, a date, or a date and a time. An {@code @} may precede each.
     *
     * @throws DateTimeException if the text is none of these
     */
    public static Instant parse(String text, Instant now) {
        String time = text.replaceFirst("^@", "").strip().toUpperCase(Locale.ROOT);
        try {
            if (time.equals("NOW")) {
                return now;
            }
            if (time.startsWith("-")) {
                return now.minus(Quantities.duration(text.substring(text.indexOf('-') + 1)));
            }
            return time.matches("\\d+") ? sinceTheEpoch(time) : Instant.ofEpochMilli(atOrAfter(orUtc(time)));
        } catch (ArithmeticException | NumberFormatException e) {
            throw new DateTimeException(text, e);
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

    /** @throws DateTimeException if the text is not a date and a time with a zone */
    static Instant withZone(String text) {
        if (!PRINTED.matcher(text).matches()) {
            return OffsetDateTime.parse(normalized(text)).toInstant();
        }
        return LocalDate.of(digits(text, 0, 4), digits(text, 5, 7), digits(text, 8, 10))
                .atTime(
                        digits(text, 11, 13),
                        digits(text, 14, 16),
                        digits(text, 17, 19),
                        digits(text, 20, 23) * 1_000_000)
                .toInstant(ZoneOffset.UTC);
    }

    private static int digits(String text, int start, int end) {
        return Integer.parseInt(text, start, end, 10);
    }

    /** Also reads a date alone, and a time without a zone, as UTC. */
    private static Instant orUtc(String text) {
        String iso = normalized(text);
        if (!iso.contains("T")) {
            return LocalDate.parse(iso).atStartOfDay(ZoneOffset.UTC).toInstant();
        }
        return iso.matches(".*T.*[Z+-].*")
                ? withZone(iso)
                : LocalDateTime.parse(iso).toInstant(ZoneOffset.UTC);
    }

    private static String normalized(String text) {
        if (STANDARD.matcher(text).matches()) {
            return text;
        }
        return text.strip()
                .toUpperCase(Locale.ROOT)
                .replaceFirst("^(\\S+) +(?=\\d)", "$1T")
                .replace(" ", "")
                .replace(',', '.')
                .replaceFirst("(UTC|GMT)$", "Z")
                .replaceFirst("(T.*[+-]\\d\\d)(\\d\\d)$", "$1:$2")
                .replaceFirst("(T.*[+-]\\d\\d)$", "$1:00");
    }
}
