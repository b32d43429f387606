// SPDX-License-Identifier: Apache-2.0
package io.varve.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.client.MirrorSettings;
import io.varve.client.NewTopic;
import io.varve.it.load.Sensor;
import io.varve.it.load.Shop;
import io.varve.it.process.Commands;
import io.varve.it.process.Daemon;
import io.varve.proto.Ports;
import io.varve.testkit.VarveCluster;
import io.varve.testkit.VarveServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What is in {@code deploy}, with a real Prometheus that scrapes real nodes. {@code -Dupdate-golden} writes docs/reference/metrics.md. */
// The metrics of the remote store exist only with its URL. No topic is tiered, so the directory is never opened.
@VarveCluster(
        brokers = 3,
        settings = {"mirror.allow.bootstrap=true", "remote.url=file:///nonexistent"})
@Timeout(400)
@Tag("release")
class MonitoringIT {
    private static final Path SOURCES = Path.of(System.getProperty("varve.sources"));
    private static final Path PROMETHEUS = SOURCES.resolve("deploy/prometheus");
    private static final Duration DEADLINE = Duration.ofSeconds(120);
    private static final ObjectMapper JSON = new ObjectMapper();

    private final String address = "127.0.0.1:" + Ports.run(1);

    @Test
    void shouldFeedEveryPanelAndRaiseAlarmsForADeadNode(VarveServer nodes, @TempDir Path directory) throws IOException {
        String promtool = Commands.assumed("promtool");
        assertThat(Commands.run(List.of(
                        promtool,
                        "check",
                        "config",
                        PROMETHEUS.resolve("prometheus.yaml").toString())))
                .containsPattern("SUCCESS: \\d+ rules");
        List<String> queries = new ArrayList<>(JSON.readTree(
                        SOURCES.resolve("deploy/grafana/boards/varve.json").toFile())
                .findValuesAsText("expr"));
        assertThat(queries).hasSizeGreaterThan(20);
        Pattern.compile("varve_\\w+")
                .matcher(Files.readString(PROMETHEUS.resolve("alarms.yaml")))
                .results()
                // Healthy nodes lack these.
                .filter(name -> !name.group().matches("varve_(state_memory_holder_bytes|queue_held_records)"))
                .forEach(name -> queries.add(name.group()));

        try (VarveServer source = VarveServer.start();
                Shop shop = new Shop(nodes.client());
                Sensor sensor = new Sensor(nodes);
                Daemon prometheus = prometheus(nodes, directory)) {
            link(nodes, source);
            for (String query : queries) {
                await(query)
                        .atMost(DEADLINE)
                        .ignoreExceptions()
                        .untilAsserted(() -> assertThat(query(query).findValues("value"))
                                .isNotEmpty()
                                .noneMatch(value -> value.get(1).asText().equals("NaN")));
            }
            StringBuilder all = new StringBuilder();
            for (int node = 1; node <= 3; node++) {
                Path scrape = Files.writeString(directory.resolve("scrape"), get(nodes.http(node) + "metrics"));
                assertThat(Commands.run(
                                List.of("sh", "-c", "\"$0\" check metrics <\"$1\"", promtool, scrape.toString())))
                        .isEmpty();
                all.append(Files.readString(scrape));
            }
            assertDocumented(all.toString());

            nodes.kill(3);

            await().atMost(DEADLINE)
                    .untilAsserted(() -> assertThat(query("ALERTS").findValuesAsText("alertname"))
                            .contains("VarveNodeSilent", "VarvePartitionsUnderReplicated"));
            assertThat(JSON.readTree(get("http://" + address + "/api/v1/rules")).findValuesAsText("health"))
                    .containsOnly("ok");
        }
    }

    /** The metrics of mirroring exist only for a link. */
    private static void link(VarveServer nodes, VarveServer source) {
        source.client().admin().createTopic(NewTopic.of("mirrored", 1)).join();
        MirrorSettings settings = MirrorSettings.ofTopics("mirrored").withBootstrap(source.kafkaBootstrap());
        nodes.client().admin().mirrors().create("old", settings).join();
    }

    private Daemon prometheus(VarveServer nodes, Path directory) throws IOException {
        String config = Files.readString(PROMETHEUS.resolve("prometheus.yaml")).replace("15s", "3s");
        for (int node = 1; node <= 3; node++) {
            config = config.replace("varve-" + node + ":7180", nodes.http(node).getAuthority());
        }
        Files.copy(PROMETHEUS.resolve("alarms.yaml"), directory.resolve("alarms.yaml"));
        return Daemon.start(
                "prometheus",
                "--config.file=" + Files.writeString(directory.resolve("config"), config),
                "--storage.tsdb.path=" + directory.resolve("data"),
                "--web.listen-address=" + address);
    }

    private JsonNode query(String ofBoard) throws IOException {
        String query = ofBoard.replace("$job", "varve").replace("$__rate_interval", "1m");
        return JSON.readTree(get("http://" + address + "/api/v1/query?query=" + URLEncoder.encode(query, UTF_8)));
    }

    private static String get(String url) throws IOException {
        try (InputStream in = URI.create(url).toURL().openStream()) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }

    private static void assertDocumented(String scrapes) throws IOException {
        String rows = Pattern.compile("# HELP (\\w+) (.*)\n# TYPE \\w+ (\\w+)\n(.*)")
                .matcher(scrapes)
                .results()
                .filter(metric -> metric.group(1).startsWith("varve_"))
                .filter(metric -> !metric.group(1).endsWith("_seconds_max"))
                .map(metric -> "| `%s` | %s | %s | %s |\n"
                        .formatted(metric.group(1), metric.group(3), labels(metric.group(4)), metric.group(2)))
                .distinct()
                .sorted()
                .collect(Collectors.joining());
        Path document = SOURCES.resolve("docs/reference/metrics.md");
        String wanted = Files.readString(document).replaceAll("(?m)^\\| `.*\n", "") + rows;
        if (System.getProperty("update-golden") != null) {
            Files.writeString(document, wanted);
        }
        assertThat(document).as("-Dupdate-golden writes it").hasContent(wanted);
    }

    private static String labels(String sample) {
        return Pattern.compile("(\\w+)=\"")
                .matcher(sample)
                .results()
                .map(label -> label.group(1))
                .filter(name -> !name.equals("le"))
                .collect(Collectors.joining(", "));
    }
}
