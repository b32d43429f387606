// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Locale;
import java.util.regex.Pattern;

/** Reads the times of ISO 8601 as people and other programs write them: in any letter case, with a space for the T, and with any form of zone. */
final class IsoTimes {
    /** The form that Varve prints. An import has one in each record, where a formatter would take a quarter of the time. */
    private static final Pattern PRINTED = Pattern.compile("\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{3}Z");

    private static final Pattern STANDARD = Pattern.compile("[\\d-]+T[\\d:.]+Z");

    private IsoTimes() {}

    /** @throws java.time.DateTimeException if the text is not a date and a time with a zone */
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
    static Instant orUtc(String text) {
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
