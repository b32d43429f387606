// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GroupConfigTest {

    @Test
    void shouldPauseReadCommittedAndKeepWholeRecordsByDefault() {
        assertThat(GroupConfig.DEFAULT)
                .returns(false, GroupConfig::startsAtEarliest)
                .returns(Optional.empty(), GroupConfig::lookBack)
                .returns(30_000, GroupConfig::lockMillis)
                .returns(5, GroupConfig::deliveryLimit)
                .returns(2000, GroupConfig::maxLocks)
                .returns(true, GroupConfig::readsCommitted)
                .returns(true, GroupConfig::copiesDeadRecords)
                .returns(false, GroupConfig::discardsDeadRecords)
                .returns(1_000L, GroupConfig::backoffMillis)
                .returns(true, GroupConfig::allowsRenewal)
                .returns(Optional.empty(), GroupConfig::deadLetterTopic)
                .returns(300_000L, GroupConfig::backoffMaxMillis);
    }

    @Test
    void shouldRestoreKafkasDefaultsFromACheckpointOnlyIfTheyWereChosen() {
        var saved = new TreeMap<>(GroupConfig.KAFKA_DEFAULTS);
        assertThat(GroupConfig.restored(saved)).isEmpty();

        saved.put(GroupConfigCatalog.DEAD_LETTERS, "keep");
        assertThat(GroupConfig.restored(saved)).isEqualTo(saved);
        assertThat(GroupConfig.restored(Map.of("queue.backoff.ms", "0", "queue.backoff.max.ms", "300000")))
                .hasSize(2);
    }

    @Test
    void shouldRefuseTheChoiceToDiscardAsTheEarlierReleaseDidBelowItsLevel() {
        var discard = Map.of(GroupConfigCatalog.DEAD_LETTERS, "discard");

        assertThat(GroupConfigCatalog.problems(FeatureRange.SAFE_DEFAULTS, discard))
                .isEmpty();
        assertThat(GroupConfigCatalog.problems(FeatureRange.SAFE_DEFAULTS - 1, discard))
                .singleElement()
                .asString()
                .startsWith("unknown group config")
                .doesNotContain("nearest is \"queue.dead");
    }

    @Test
    void shouldLimitTheDeliveriesOfANativeQueueOnlyWithADeadLetterTopic() {
        String topic = GroupConfigCatalog.DEAD_LETTER_TOPIC;

        assertThat(GroupConfig.nativeWith(Map.of(topic, "")).deliveryLimit()).isZero();
        assertThat(GroupConfig.nativeWith(Map.of(topic, "dlq")).deliveryLimit()).isEqualTo(5);
        assertThat(GroupConfig.nativeWith(Map.of(GroupConfigCatalog.DELIVERY_COUNT_LIMIT, "2")))
                .returns(2, GroupConfig::deliveryLimit)
                .returns(true, GroupConfig::startsAtEarliest);
    }

    @Test
    void shouldDeriveWhatOneConfigImpliesForAnother() {
        var config = GroupConfig.of(Map.of(
                "queue.order", "key", "queue.backoff.ms", "500000", "share.auto.offset.reset", "by_duration:PT1H"));

        assertThat(config.storesLocks()).isTrue();
        assertThat(config.backoffMaxMillis()).isEqualTo(500_000);
        assertThat(config.lookBack()).contains(Duration.ofHours(1));
    }

    @ParameterizedTest
    @CsvSource({
        "share.auto.offset.reset, EARLIEST, earliest",
        "share.auto.offset.reset, BY_DURATION:PT1H, by_duration:PT1H",
        "share.isolation.level, READ_COMMITTED, read_committed",
        "share.renew.acknowledge.enable, False, false",
        "share.record.lock.duration.ms, 2m, 120000",
        "errors.deadletterqueue.topic.name, ' Dead.Mails ', Dead.Mails"
    })
    void shouldStoreAValueInItsPlainForm(String name, String given, String stored) {
        assertThat(GroupConfigCatalog.plain(name, given)).isEqualTo(stored);
        assertThat(GroupConfigCatalog.problems(FeatureRange.SAFE_DEFAULTS, Map.of(name, stored)))
                .isEmpty();
    }

    @Test
    void shouldAcceptItsOwnDefaults() {
        assertThat(GroupConfigCatalog.problems(FeatureRange.SAFE_DEFAULTS, GroupConfig.NATIVE_DEFAULTS.values()))
                .isEmpty();
        assertThat(GroupConfigCatalog.all().values())
                .allSatisfy(key -> assertThat(key.problem(key.defaultValue())).isEmpty());
    }
}
