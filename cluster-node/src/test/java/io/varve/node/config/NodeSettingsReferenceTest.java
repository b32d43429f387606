// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.node.bootstrap.Features;
import io.varve.node.config.SettingsHelp.Entry;
import io.varve.node.config.SettingsHelp.Section;
import io.varve.proto.GeneratedPage;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Generates docs/reference/node-settings.md from the definitions of the settings. */
class NodeSettingsReferenceTest {
    private static final String REQUIRED_SETTINGS = "node.id: 1\nstorage.directories: [/data]\n";

    private static final Pattern NUMBER = Pattern.compile("\\d+");

    private record Unit(String suffix, long size) {}

    /** By the unit of a setting, largest first. The page writes values as the configuration accepts them. */
    private static final Map<String, List<Unit>> UNITS = Map.of(
            "bytes",
            List.of(
                    new Unit("TiB", 1L << 40),
                    new Unit("GiB", 1L << 30),
                    new Unit("MiB", 1L << 20),
                    new Unit("KiB", 1L << 10),
                    new Unit("B", 1)),
            "ms",
            List.of(
                    new Unit("d", 86_400_000),
                    new Unit("h", 3_600_000),
                    new Unit("m", 60_000),
                    new Unit("s", 1_000),
                    new Unit("ms", 1)));

    private static final String INTRODUCTION = """
            # Node settings

            This page lists every setting of a node. `varve node settings` prints the same list. A node reads its settings at
            start-up from the YAML file that `--config` names, so a change takes effect when the node restarts. Only two settings
            are required:

            ```yaml
            node.id: 1
            storage.directories: [/var/lib/varve]
            ```

            A [cluster config](../operations/cluster-configs.md) of the same name overrides `topic.default.CONFIG`, `log.level`,
            `compaction.bytes.per.second` and `scrub.bytes.per.second`, and changes without a restart.

            See also [Configuration](../operations/configuration.md) and [Topic configs](topic-configs.md).

            ## How to write values

            | Kind | How to write it |
            |---|---|
            | Name | Dotted (`node.id: 1`) and nested YAML keys mean the same. The node refuses to start if a name is unknown or given twice, or if a value is invalid. |
            | Environment variable | `VARVE_NODE_` and the name in upper case, with `_` for `.`. A variable overrides the file. |
            | Size (bytes) | A number of bytes, or a number with a unit: `65536`, `64KiB`, `4GiB`. `K`, `M`, `G` and `T` are powers of 1024, like `KiB`; `KB`, `MB`, `GB` and `TB` are powers of 1000. |
            | Duration (ms) | A number of milliseconds, or a number with a unit: `500ms`, `30s`, `5m`, `1h30m`, `7d`, `2w`. |
            | Other numbers | A whole number without a unit. Underscores are ignored: `10_000`. |
            | Boolean | `true`, `on` or `yes`; `false`, `off` or `no`. Booleans and other fixed values are not case-sensitive. |
            | Address | `HOST:PORT`, with an IPv6 address in brackets: `"[::1]:7171"`. With port 0 in a bind address, the operating system chooses a port. |
            | Path | A relative path starts at the working directory. `~` and `$VARIABLE` are expanded. |
            | List | A YAML list, or one string with commas between the elements, as in an environment variable. |

            The memory settings follow [`VARVE_MEMORY`](resources.md#memory-budgets) by default. The node logs a warning at start-up if
            `chunk.budget.bytes`, `read.budget.bytes` and `tail.cache.bytes` leave too little direct memory for replication and for
            batches that wait for their segments.
            """;

    private static final String LISTENERS = """
            Each element of `listeners` has the fields below.

            ```yaml
            security: on
            listeners:
              - {name: public, bind: "0.0.0.0:7171", advertised: "node-1.example.com:7171"}
              - {name: kafka, protocol: kafka, bind: "0.0.0.0:9092", advertised: "node-1.example.com:9092"}
              - {name: mqtt, protocol: mqtt, bind: "0.0.0.0:1883"}
            ```

            In `VARVE_NODE_LISTENERS`, write each listener as `NAME[:PROTOCOL]=BIND[@ADVERTISED][?OPTIONS]`, with commas between
            listeners. The options are `tls`, `auth`, `tls.directory`, `passwords.without.tls`, `trusted.proxies` and `connections.per.address`, as in
            `?tls=on&auth=required`. Repeat `trusted.proxies` for each address or network.

            """;

    @Test
    void shouldMatchTheReferencePage() {
        StringBuilder page = new StringBuilder(INTRODUCTION);
        for (Section section : SettingsHelp.sections(Features.SETTINGS)) {
            page.append("\n## ").append(section.title()).append("\n\n");
            appendTable(page, "Setting and environment variable", section);
        }
        page.append("\n## ")
                .append(SettingsHelp.LISTENER_FIELDS.title())
                .append("\n\n")
                .append(LISTENERS);
        appendTable(page, "Field", SettingsHelp.LISTENER_FIELDS);

        GeneratedPage.check("docs/reference/node-settings.md", page.toString());
    }

    @Test
    void shouldDescribeEverySettingOnce() throws ConfigException {
        List<String> read = reader().read("node.yaml", REQUIRED_SETTINGS).settings().stream()
                .map(NodeSetting::name)
                .filter(name -> !name.startsWith("listeners."))
                .toList();

        assertThat(SettingsHelp.entries(Features.SETTINGS))
                .extracting(Entry::name)
                .doesNotHaveDuplicates()
                .containsAll(read)
                .hasSameSizeAs(Stream.concat(read.stream(), Stream.of("listeners", "topic.default.CONFIG"))
                        .toList());
    }

    @Test
    void shouldDescribeOnlyFieldsThatAListenerHas() {
        assertThat(SettingsHelp.LISTENER_FIELDS.entries()).allSatisfy(entry -> {
            String yaml = REQUIRED_SETTINGS + "listeners: [{" + entry.name().replace("listeners[].", "") + ": x}]";
            assertThatThrownBy(() -> reader().read("node.yaml", yaml))
                    .isInstanceOf(ConfigException.class)
                    .hasMessageNotContaining("is not a setting");
        });
    }

    private static ConfigReader reader() {
        var noDefaults = new ConfigReader.TopicDefaults() {
            @Override
            public Set<String> names() {
                return Set.of();
            }

            @Override
            public String problem(String name, String value) {
                return "";
            }
        };
        return new ConfigReader(Map.of(), noDefaults, Features.SETTINGS);
    }

    @Test
    void shouldPrintEveryDescriptionInFull() {
        String printed =
                String.join("\n", SettingsHelp.lines(Features.SETTINGS)).replace("\n    ", " ");

        assertThat(SettingsHelp.entries(Features.SETTINGS)).allSatisfy(entry -> {
            assertThat(entry.description()).matches("[A-Z].*\\.");
            assertThat(printed).contains(entry.name() + ": ", entry.explanation());
        });
    }

    private static void appendTable(StringBuilder page, String heading, Section section) {
        page.append("| ").append(heading).append(" | Description | Default | Valid values | Unit |\n");
        page.append("|---|---|---|---|---|\n");
        for (Entry entry : section.entries()) {
            page.append("| ").append(name(entry));
            for (String cell :
                    List.of(entry.description(), defaultOf(entry), withUnits(entry, entry.allowed()), entry.unit())) {
                page.append(" | ").append(GeneratedPage.cell(cell));
            }
            page.append(" |\n");
        }
    }

    private static String name(Entry entry) {
        return SettingsHelp.LISTENER_FIELDS.entries().contains(entry)
                ? "`" + entry.name().replace("listeners[].", "") + "`"
                : "`" + entry.name() + "`<br>`" + ConfigReader.variable(entry.name()) + "`";
    }

    /** Prefers the note, so that the page does not depend on the machine that generates it. */
    private static String defaultOf(Entry entry) {
        if (!entry.defaultNote().isEmpty()) {
            return entry.defaultNote();
        }
        if (entry.fallback().equals(SettingsHelp.REQUIRED) || entry.name().equals(QuorumSettings.VOTERS)) {
            return entry.fallback();
        }
        return entry.fallback().isEmpty() ? "none" : "`" + withUnits(entry, entry.fallback()) + "`";
    }

    private static String withUnits(Entry entry, String text) {
        List<Unit> units = UNITS.getOrDefault(entry.unit(), List.of());
        return NUMBER.matcher(text).replaceAll(digits -> {
            long number = Long.parseLong(digits.group());
            return units.stream()
                    .filter(unit -> number > 0 && number % unit.size() == 0)
                    .findFirst()
                    .map(unit -> number / unit.size() + unit.suffix())
                    .orElse(digits.group());
        });
    }
}
