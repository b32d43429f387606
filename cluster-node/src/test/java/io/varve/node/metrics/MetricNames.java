// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** Checks a scrape as {@code promtool check metrics} does, so that it need not be installed. Stateless. */
public final class MetricNames {

    private static final Pattern SERIES_OF_HISTOGRAM = Pattern.compile(".*_(count|sum|bucket)");
    private static final Pattern CAMEL_CASE = Pattern.compile(".*[a-z][A-Z].*");
    private static final Set<String> TYPES = Set.of("gauge", "counter", "summary", "histogram", "untyped");
    private static final Set<String> OTHER_UNITS = Set.of(
            "ms",
            "us",
            "ns",
            "s",
            "sec",
            "h",
            "b",
            "kb",
            "mb",
            "gb",
            "kib",
            "mib",
            "milliseconds",
            "microseconds",
            "nanoseconds",
            "minutes",
            "hours",
            "days",
            "kilobytes",
            "megabytes",
            "bits",
            "percent");

    private MetricNames() {}

    /** Returns one message for each violation, in order. */
    public static List<String> faults(String scrape) {
        Map<String, String> help = new LinkedHashMap<>();
        Map<String, String> types = new LinkedHashMap<>();
        for (String line : scrape.lines().toList()) {
            String[] words = line.split(" ", 4);
            if (line.startsWith("# HELP ")) {
                help.put(words[2], words.length > 3 ? words[3] : "");
            } else if (line.startsWith("# TYPE ")) {
                types.put(words[2], words[3]);
            }
        }
        List<String> faults = new ArrayList<>();
        types.forEach((name, type) -> {
            String meaning = help.getOrDefault(name, "");
            if (meaning.isBlank()) {
                faults.add(name + " has no help");
            }
            check(name, type, faults);
        });
        return faults;
    }

    private static void check(String name, String type, List<String> faults) {
        if (type.equals("counter") != name.endsWith("_total")) {
            faults.add(name + ": counters, and only they, end with _total");
        }
        if (!type.equals("histogram")
                && !type.equals("summary")
                && SERIES_OF_HISTOGRAM.matcher(name).matches()) {
            faults.add(name + " ends like a part of a histogram");
        }
        if (CAMEL_CASE.matcher(name).matches() || name.contains(":")) {
            faults.add(name + ": words are divided by _");
        }
        for (String word : name.split("_")) {
            if (TYPES.contains(word)) {
                faults.add(name + " names its type");
            }
            if (OTHER_UNITS.contains(word)) {
                faults.add(name + ": seconds, bytes and ratios only, written out");
            }
        }
    }
}
