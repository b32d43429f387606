// SPDX-License-Identifier: Apache-2.0
package io.varve.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.it.process.Commands;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Evaluates the alerting rules with promtool, for a Prometheus that scrapes several clusters. */
@Tag("release")
class AlertRulesIT {
    private static final Path SOURCES = Path.of(System.getProperty("varve.sources"));

    @ParameterizedTest
    @ValueSource(strings = {"job", "cluster", "namespace"})
    void shouldEvaluateEachClusterOnItsOwn(String label, @TempDir Path directory) throws IOException {
        Files.copy(SOURCES.resolve("deploy/prometheus/alarms.yaml"), directory.resolve("alarms.yaml"));
        String cases = Files.readString(Path.of("src/test/resources/alerts-of-two-clusters.yaml"));
        Path file = Files.writeString(directory.resolve("cases.yaml"), cases.replace("LABEL", label));

        assertThat(Commands.run(List.of(Commands.assumed("promtool"), "test", "rules", file.toString())))
                .contains("SUCCESS");
    }
}
