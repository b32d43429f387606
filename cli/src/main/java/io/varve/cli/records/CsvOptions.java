// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.cli.CommandFailure;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code produce -f csv}. Confined to the thread of the command. */
final class CsvOptions {
    enum Type {
        NUMBER,
        BOOLEAN,
        JSON;

        String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    enum DecimalMark {
        POINT,
        COMMA
    }

    @Option(
            names = "--types",
            split = ",",
            paramLabel = "COLUMN=TYPE",
            description =
                    "Write these CSV columns as number, boolean or json (default: the type in --schema, or else string).")
    Map<String, Type> types = new LinkedHashMap<>();

    @Option(
            names = "--decimal-mark",
            paramLabel = "point|comma",
            description =
                    "The decimal mark in CSV columns of numbers. With it, they may have thousands separators (default: point).")
    @Nullable
    DecimalMark decimalMark;

    @Option(
            names = "--header-line",
            paramLabel = "N",
            description =
                    "The line with the CSV header; earlier lines are skipped (default: the first that is not empty).")
    int headerLine;

    @Option(
            names = "--columns",
            split = ",",
            paramLabel = "NAME",
            description =
                    "The names of the columns, for CSV without a header. With --header-line, they replace the header.")
    List<String> columns = new ArrayList<>();

    @Option(
            names = "--separator",
            paramLabel = "CHAR|tab",
            description = "The separator of CSV cells (default: the comma, semicolon, tab or | of the first row).")
    private @Nullable String separator;

    @Nullable
    Character separator() {
        return separator(separator);
    }

    static @Nullable Character separator(@Nullable String separator) {
        String one = separator == null ? null : separator.replaceFirst("(?i)^(tab|\\\\t)$", "\t");
        if (one != null && !one.matches("[^\"\\r\\n\\x{10000}-\\x{10ffff}]")) {
            throw CommandFailure.usage(
                    "--separator must be one character other than a quote, not '" + one + "'",
                    "write it as in --separator ';' or --separator tab");
        }
        return one == null ? null : one.charAt(0);
    }
}
