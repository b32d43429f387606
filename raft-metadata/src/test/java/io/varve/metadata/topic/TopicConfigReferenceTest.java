// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.topic.TopicConfigKey.OneOf;
import io.varve.metadata.topic.TopicConfigKey.WholeNumber;
import io.varve.metadata.topic.TopicConfigKey.WordList;
import io.varve.proto.GeneratedPage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Generates the reference page of the topic configs from their definitions. */
class TopicConfigReferenceTest {
    private static final int LINE_WIDTH = 120;
    private static final long HOUR_MILLIS = 3_600_000;
    private static final long DAY_MILLIS = 24 * HOUR_MILLIS;

    /** Matches config names, assignments, timestamp types and reason codes, which the page sets as code. */
    private static final Pattern CODE =
            Pattern.compile("\\b([a-z]+(\\.[a-z]+)+|[a-z]+=[a-z]+|[A-Z]+(_[A-Z]+)+|[A-Za-z]+Time)\\b");

    private static final Map<String, String> DIFFERENCES = Map.of(
            TopicConfigCatalog.COMPRESSION_TYPE,
            "The leader always recompresses at the codec's default level.",
            TopicConfigCatalog.DURABILITY,
            "Kafka has no such config. By default, Kafka behaves like `written`.",
            TopicConfigCatalog.MAX_MESSAGE_BYTES,
            "Kafka's default is 1048588, and Kafka also accepts values outside this range.",
            TopicConfigCatalog.MIN_INSYNC_REPLICAS,
            "Kafka's default is 1, and Kafka accepts a value above the replication factor.",
            TopicConfigCatalog.RETENTION_MS,
            "Kafka expires whole segments. Varve expires single batches, including those in the active segment, and frees"
                    + " their disk space when the whole segment has expired.",
            TopicConfigCatalog.UNCLEAN_RECOVERY,
            "Kafka clients see this config as `unclean.leader.election.enable`: `true` is `balanced` and `false` is"
                    + " `manual`. They see `cautious` as `false`, which is also Kafka's default.");

    private static final String INTRODUCTION = """
            # Topic configs

            This page lists every config that a topic can have. Set configs when you create a topic, or change them later
            without a restart:

            ```
            varve topic create orders -c retention.ms=1d
            varve topic alter orders --set retention.ms=7d
            varve topic alter orders --unset retention.ms
            varve config get topic orders
            ```

            Times are in milliseconds and sizes are in bytes. You can also write them with a unit, such as `7d` or `512MiB`.
            The [node setting](node-settings.md) `topic.default.CONFIG` gives new topics a different value. That value is
            stored with the topic, so `--unset` returns to the default on this page, not to the node's. A
            [cluster config](../operations/cluster-configs.md) of the same name ranks above the node setting.

            ## Configs

            Names and meanings are Kafka's unless an entry says otherwise.
            """;

    private static final String KAFKA_INTRODUCTION = """

            ## Kafka configs that are accepted for compatibility

            From feature level %d, Varve validates and stores these configs, so that tools written for Kafka can set and
            change them. `varve config get` lists them only for topics that set them. See also
            [Kafka compatibility](kafka.md).

            | config | description | default | valid values |
            |---|---|---|---|
            """.formatted(FeatureRange.KAFKA_TOPICS);

    private static final String QUEUE_INTRODUCTION = """

            ## Configs for queues

            `varve config get` lists these configs only for topics that set them. A queue also has
            [configs of its own](queue-configs.md).
            """;

    private static final String TIERING_INTRODUCTION = """

            ## Configs for tiered storage

            Tiering needs feature level %d. Until a topic enables it, the other configs are stored but have no effect.
            `varve config get` lists them only for topics that set them.
            """.formatted(FeatureRange.TIERING);

    private static final String GROUP_INTRODUCTION = """
            # Queue configs

            This page lists every config that a queue can have.
            A queue is a share group, so Kafka's tools show and change the same configs:

            ```
            kafka-configs.sh --bootstrap-server localhost:9092 --entity-type groups --entity-name mailers \\
                --alter --add-config share.record.lock.duration.ms=60000
            ```

            Times are in milliseconds, or have a unit, such as `30s`. Words may have any letter case. The names are Kafka's,
            except those that begin with `queue.`. At most %d queues can have configs, and a consumer group can have none.

            A queue that `varve queue create` or a native worker creates stores the *native defaults* as its configs. Unsetting
            such a config returns to the default, not to the native default. A queue that is created with a dead-letter topic
            keeps the default delivery limit.

            ## Configs
            """.formatted(GroupConfigCatalog.MAX_GROUPS);

    @Test
    void shouldMatchTheReferencePageOfQueues() {
        var page = new StringBuilder(GROUP_INTRODUCTION);
        for (TopicConfigKey key : GroupConfigCatalog.all().values()) {
            String nativeDefault = GroupConfig.NATIVE_DEFAULTS.values().get(key.name());
            page.append("\n### `" + key.name() + "`\n\n" + wrap(code(key.meaning()), "") + "\n")
                    .append(item("Default", (key.defaultValue().isEmpty() ? "Empty" : defaultValue(key)) + "."))
                    .append(nativeDefault == null ? "" : item("Native default", "`" + nativeDefault + "`."))
                    .append(item("Valid values", values(key) + "."));
        }

        GeneratedPage.check("docs/reference/queue-configs.md", page.toString());
    }

    @Test
    void shouldMatchTheReferencePage() {
        var page = new StringBuilder(INTRODUCTION);
        TopicConfigCatalog.all().values().forEach(key -> page.append(section(key)));
        for (int level = FeatureRange.QUEUES; level <= FeatureRange.SUPPORTED.max(); level++) {
            if (level == FeatureRange.TIERING) {
                page.append(TIERING_INTRODUCTION);
                TieringConfigs.KEYS.forEach(key -> page.append(section(key)));
            } else if (!addedAt(level).isEmpty()) {
                page.append(
                        level == FeatureRange.QUEUES
                                ? QUEUE_INTRODUCTION
                                : "\n## Configs from feature level " + level + "\n");
                addedAt(level).stream()
                        .filter(key -> !KafkaConfigs.all().containsValue(key))
                        .forEach(key -> page.append(section(key)));
            }
        }
        page.append(KAFKA_INTRODUCTION);
        KafkaConfigs.all().values().stream()
                .filter(key -> key.equals(TopicConfigCatalog.accepted().get(key.name())))
                .forEach(key -> page.append(row(key)));

        GeneratedPage.check("docs/reference/topic-configs.md", page.toString());
    }

    @Test
    void shouldNameDifferencesOnlyForConfigsThatExist() {
        assertThat(TopicConfigCatalog.all().keySet()).containsAll(DIFFERENCES.keySet());
    }

    @Test
    void shouldDescribeEveryConfigInSentences() {
        assertThat(TopicConfigCatalog.accepted().values())
                .allSatisfy(key -> assertThat(key.meaning()).as(key.name()).matches("[A-Z].*\\."));
    }

    @Test
    void shouldAddNoConfigToAReleasedFeatureLevel() {
        assertThat(IntStream.rangeClosed(1, 14)
                        .map(level -> TopicConfigCatalog.acceptedAt(level).size()))
                .as("the number of configs at each released level; add a config in TopicConfigCatalog.byLevel, at an"
                        + " unreleased level, or the metadata of old and new voters diverges")
                .containsExactly(18, 18, 18, 18, 35, 37, 37, 37, 38, 38, 39, 42, 43, 43);
    }

    @Test
    void shouldNameLaterConfigsInTheTableOfFeatureLevels() throws IOException {
        List<String> page = Files.readAllLines(Path.of("../docs/reference/feature-levels.md"));
        for (int level = FeatureRange.QUEUES; level <= FeatureRange.SUPPORTED.max(); level++) {
            String start = "| " + level + " |";
            String row = page.stream().filter(line -> line.startsWith(start)).collect(Collectors.joining());
            assertThat(addedAt(level).stream().map(TopicConfigKey::name))
                    .as("configs that the row of level %d in docs/reference/feature-levels.md must name", level)
                    .allMatch(row::contains);
        }
    }

    private static List<TopicConfigKey> addedAt(int level) {
        return TopicConfigCatalog.acceptedAt(level).values().stream()
                .filter(key -> !TopicConfigCatalog.acceptedAt(level - 1).containsKey(key.name()))
                .toList();
    }

    /** The argument has the values of the lowest feature level. */
    private static String section(TopicConfigKey original) {
        String name = original.name();
        TopicConfigKey key = TopicConfigCatalog.accepted().get(name);
        String values = values(key) + ".";
        if (!key.kind().equals(original.kind())) {
            values += " Below feature level " + FeatureRange.KAFKA_TOPICS + ", only " + values(original) + ".";
        }
        String change = key.fixedAtCreation()
                ? "No. It is set when the topic is created."
                : "Yes. A change takes effect " + code(TopicConfigCatalog.takesEffect(name)) + ".";
        return "\n### `" + name + "`\n\n" + wrap(code(key.meaning()), "") + "\n"
                + item("Default", key.defaultValue().isEmpty() ? "Depends on the topic." : defaultValue(key) + ".")
                + item("Valid values", values)
                + item("Can be changed", change)
                + (DIFFERENCES.containsKey(name) ? item("Difference from Kafka", DIFFERENCES.get(name)) : "");
    }

    private static String row(TopicConfigKey key) {
        String meaning = key.meaning().replace("Accepted for compatibility with Kafka. ", "");
        return "| `%s` | %s | %s | %s |\n"
                .formatted(
                        key.name(),
                        GeneratedPage.cell(code(meaning)),
                        key.defaultValue().isEmpty() ? "empty" : defaultValue(key),
                        GeneratedPage.cell(values(key)));
    }

    private static String values(TopicConfigKey key) {
        if (key.kind() instanceof OneOf one) {
            return words(one.words());
        }
        if (key.kind() instanceof WordList list) {
            return "A comma-separated list of " + words(list.words());
        }
        if (key.kind() instanceof WholeNumber range && range.max() == Long.MAX_VALUE) {
            return range.min() + " or more";
        }
        return key.kind().allowed().replace("*", "`*`");
    }

    private static String words(List<String> words) {
        return words.stream().map(word -> "`" + word + "`").collect(Collectors.joining(", "));
    }

    private static String defaultValue(TopicConfigKey key) {
        String value = "`" + key.defaultValue() + "`";
        long number = key.kind() instanceof WholeNumber ? Long.parseLong(key.defaultValue()) : 0;
        if (number == Long.MAX_VALUE) {
            return value + " (no limit)";
        }
        boolean isTime = key.unit().equals("ms");
        boolean isSize = key.unit().equals("bytes");
        if (isTime && number >= HOUR_MILLIS) {
            return value
                    + (number % DAY_MILLIS == 0
                            ? count(number / DAY_MILLIS, "day")
                            : count(number / HOUR_MILLIS, "hour"));
        }
        if (isSize && number > 0 && number % (1 << 20) == 0) {
            return value + (number >= 1 << 30 ? " (" + (number >> 30) + " GiB)" : " (" + (number >> 20) + " MiB)");
        }
        return value;
    }

    private static String count(long number, String unit) {
        return " (" + number + " " + unit + (number == 1 ? ")" : "s)");
    }

    private static String code(String text) {
        return CODE.matcher(text).replaceAll("`$1`").replaceAll(" '([a-z]+)'", " `$1`");
    }

    private static String item(String label, String text) {
        return wrap("- **" + label + ":** " + text, "  ");
    }

    private static String wrap(String text, String indent) {
        if (text.length() <= LINE_WIDTH) {
            return text + "\n";
        }
        int end = text.lastIndexOf(' ', LINE_WIDTH);
        return text.substring(0, end) + "\n" + wrap(indent + text.substring(end + 1), indent);
    }
}
