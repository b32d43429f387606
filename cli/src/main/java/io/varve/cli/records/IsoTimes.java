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
    /** An import has a time in each record, which nearly always needs no correction. */
    private static final Pattern STANDARD = Pattern.compile("[\\d-]+T[\\d:.]+Z");

    private IsoTimes() {}

    /** @throws java.time.DateTimeException if the text is not a date and a time with a zone */
    static Instant withZone(String text) {
        return OffsetDateTime.parse(STANDARD.matcher(text).matches() ? text : normalized(text))
                .toInstant();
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
