// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** The metrics of several nodes, scraped at about the same time. <i>Immutable.</i> */
record Scrapes(List<String> lines) {

    private static final Pattern METRIC = Pattern.compile("varve_[a-z_]*[a-z]");

    static Scrapes of(List<TestNode> nodes) throws IOException {
        StringBuilder all = new StringBuilder();
        for (TestNode node : nodes) {
            URI metrics = URI.create("http://127.0.0.1:" + node.node().httpPort() + "/metrics");
            try (InputStream answer = metrics.toURL().openStream()) {
                all.append(new String(answer.readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        return new Scrapes(all.toString().lines().toList());
    }

    /** Sums all series of a metric. If the argument contains a brace, it sums the series that begin with the argument. */
    double sum(String metric) {
        return lines.stream()
                .filter(line -> line.startsWith(metric + (metric.contains("{") ? "" : " "))
                        || (!metric.contains("{") && line.startsWith(metric + "{")))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .sum();
    }

    /** Returns each metric that the documents name, with whether a node reports it. */
    Map<String, Boolean> namesIn(Path... documents) throws IOException {
        Map<String, Boolean> names = new TreeMap<>();
        for (Path document : documents) {
            METRIC.matcher(Files.readString(document))
                    .results()
                    .forEach(found ->
                            names.put(found.group(), lines.stream().anyMatch(line -> line.startsWith(found.group()))));
        }
        return names;
    }
}
