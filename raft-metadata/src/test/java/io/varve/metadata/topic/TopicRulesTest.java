// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.topic;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TopicRulesTest {

    @Test
    void shouldAcceptOrdinaryNames() {
        for (var name : List.of(
                "a",
                "orders",
                "A-b_c.9",
                "_x",
                "__debezium-heartbeat.shop",
                "__consumer_offsets2",
                "__varv",
                "x".repeat(249))) {
            assertThat(TopicNames.problem(name, false)).as(name).isEmpty();
        }
        assertThat(TopicNames.problem("__consumer_offsets", true)).isEmpty();
    }

    @Test
    void shouldRefuseNamesThatAreUnsafe() {
        for (var name : List.of(
                "",
                ".",
                "..",
                "../etc",
                "a/b",
                "a b",
                "a\u0000",
                "a\n",
                "\u0430",
                "\uD83D\uDE00",
                "__varve",
                "x".repeat(250))) {
            assertThat(TopicNames.problem(name, false)).as(name).isPresent();
        }
        assertThat(TopicNames.problem("a\nb", false))
                .contains("topic name \"a?b\": character U+000A at position 1 is not one of A-Z a-z 0-9 . _ -");
        assertThat(TopicNames.problem("a/b", false))
                .contains("topic name \"a/b\": character '/' at position 1 is not one of A-Z a-z 0-9 . _ -");
    }

    @Test
    void shouldNameNearestConfigAndRange() {
        assertThat(TopicConfigCatalog.problem("retention.mss", "1"))
                .contains("unknown topic config \"retention.mss\", the nearest is \"retention.ms\"");
        assertThat(TopicConfigCatalog.problem("segment.bytes", "5"))
                .contains("segment.bytes = 5 is out of range: 1024 to 2147483647");
        assertThat(TopicConfigCatalog.problem("segment.bytes", "big"))
                .hasValueSatisfying(
                        message -> assertThat(message).startsWith("segment.bytes = 'big' is not a size: write "));
        assertThat(TopicConfigCatalog.problem("durability", "yes"))
                .contains("durability = \"yes\" is not one of: flushed, written");
        assertThat(TopicConfigCatalog.problems(1, Map.of("a", "1", "retention.ms", "-2")))
                .hasSize(2);
        assertThat(TopicConfigCatalog.problem("retention.ms", "-1")).isEmpty();
    }

    @Test
    void shouldAcceptUnitsOnlyBeforeSubmission() {
        assertThat(TopicConfigCatalog.plain("retention.ms", "7d")).isEqualTo("604800000");
        assertThat(TopicConfigCatalog.plain("retention.ms", " 10 ")).isEqualTo("10");
        assertThat(TopicConfigCatalog.plain("retention.ms", "-1")).isEqualTo("-1");
        assertThat(TopicConfigCatalog.plain("retention.bytes", "4 gib")).isEqualTo("4294967296");
        assertThat(TopicConfigCatalog.plain("min.insync.replicas", "2k")).isEqualTo("2k");
        assertThat(TopicConfigCatalog.plain("cleanup.policy", "compact")).isEqualTo("compact");
        // Voters that parse no units also validate the values in the metadata log.
        assertThat(TopicConfigCatalog.problem("retention.ms", "7d"))
                .contains("retention.ms = \"7d\" is not a whole number");
        assertThat(TopicConfigCatalog.problem("retention.ms", TopicConfigCatalog.plain("retention.ms", "7 years")))
                .contains("retention.ms = '7 years' is not a time: write 500ms, 30s, 5m, 1h30m, 7d or 2w");
    }

    @Test
    void shouldStoreListsWithoutSpacesAndWordsInTheirOwnCase() {
        assertThat(TopicConfigCatalog.plain("cleanup.policy", " compact, delete "))
                .isEqualTo("compact,delete");
        assertThat(TopicConfigCatalog.plain("cleanup.policy", "Delete,delete")).isEqualTo("delete");
        assertThat(TopicConfigCatalog.plain("message.timestamp.type", "logappendtime"))
                .isEqualTo("LogAppendTime");
        assertThat(TopicConfigCatalog.plain("min.insync.replicas", " 2")).isEqualTo("2");
        assertThat(TopicConfigCatalog.plain("retention.bytes", "-2")).isEqualTo("-1");
        assertThat(TopicConfigCatalog.plain("local.retention.ms", "-2")).isEqualTo("-2");
        assertThat(TopicConfigCatalog.plain("flush.ms", "9223372036854775807")).isEqualTo("9223372036854775807");
    }

    @Test
    void shouldValidateTheCleanupConfigs() {
        for (var policy : List.of("delete", "compact", "compact,delete", "delete,compact")) {
            assertThat(TopicConfigCatalog.problem("cleanup.policy", policy)).isEmpty();
        }
        assertThat(TopicConfigCatalog.problem("cleanup.policy", "compress")).isPresent();
        assertThat(TopicConfigCatalog.problem("min.cleanable.dirty.ratio", "0.25"))
                .isEmpty();
        assertThat(TopicConfigCatalog.problem("min.cleanable.dirty.ratio", "1.5"))
                .contains("min.cleanable.dirty.ratio = 1.5 is out of range: 0 to 1");
        assertThat(TopicConfigCatalog.problem("min.cleanable.dirty.ratio", "NaN"))
                .isPresent();
        assertThat(TopicConfigCatalog.problem("min.cleanable.dirty.ratio", "half"))
                .contains("min.cleanable.dirty.ratio = \"half\" is not a number");
    }

    @Test
    void shouldHaveDefaultsThatAreValid() {
        for (var key : TopicConfigCatalog.accepted().values()) {
            assertThat(key.defaultValue().isEmpty() ? java.util.Optional.empty() : key.problem(key.defaultValue()))
                    .as(key.name())
                    .isEmpty();
        }
    }
}
