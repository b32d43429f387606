// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testkit.VarveCluster;
import io.varve.testkit.VarveServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each prints what examples/README.md says. */
@VarveCluster
@Timeout(400)
@Tag("release")
class ExamplesIT {
    private static final Path EXAMPLES = Path.of(System.getProperty("varve.sources"), "examples");

    /** Otherwise the first example spends its time limit on the build. */
    @BeforeAll
    @Timeout(900)
    static void build() throws IOException, InterruptedException {
        Process launcher = new ProcessBuilder(EXAMPLES.resolveSibling("varve").toString(), "version")
                .redirectErrorStream(true)
                .start();
        String output = new String(launcher.getInputStream().readAllBytes(), UTF_8);
        assertThat(launcher.waitFor()).as(output).isZero();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "LogSearch",
                "EventSourcing",
                "ExactlyOnce",
                "WorkQueue",
                "MetricWindows",
                "Pipeline",
                "Sensors",
                "SchemaEvolution"
            })
    void shouldPrintWhatIsPromised(String name, VarveServer node, @TempDir Path directory) throws IOException {
        String promised = Files.readString(EXAMPLES.resolve("README.md"))
                .split("[$] examples/run " + name + "\n", -1)[1]
                .split("```", -1)[0];

        byte[] printed = Varve.in(directory)
                .with("VARVE_BOOTSTRAP", node.bootstrap())
                .with("KAFKA_BOOTSTRAP", node.kafkaBootstrap())
                .with("MQTT_ADDRESS", node.mqttAddress())
                .through(EXAMPLES.resolve("run"))
                .ok(name);

        assertThat(timeless(new String(printed, UTF_8))).containsExactlyInAnyOrderElementsOf(timeless(promised));
    }

    private static List<String> timeless(String text) {
        return text.replaceAll("\\S+:00Z", "MINUTE").lines().toList();
    }
}
