// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GroupConfigTest {

    @Test
    void shouldHaveKafkasDefaultsForDelivery() {
        assertThat(GroupConfig.DEFAULT)
                .returns(false, GroupConfig::startsAtEarliest)
                .returns(Optional.empty(), GroupConfig::lookBack)
                .returns(30_000, GroupConfig::lockMillis)
                .returns(5, GroupConfig::deliveryLimit)
                .returns(2000, GroupConfig::maxLocks)
                .returns(false, GroupConfig::readsCommitted)
                .returns(true, GroupConfig::allowsRenewal)
                .returns(Optional.empty(), GroupConfig::deadLetterTopic)
                .returns(0L, GroupConfig::backoffMaxMillis);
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
        var config = GroupConfig.of(
                Map.of("queue.order", "key", "queue.backoff.ms", "500", "share.auto.offset.reset", "by_duration:PT1H"));

        assertThat(config.storesLocks()).isTrue();
        assertThat(config.backoffMaxMillis()).isEqualTo(500);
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
        assertThat(GroupConfigCatalog.problems(Map.of(name, stored))).isEmpty();
    }

    @Test
    void shouldAcceptItsOwnDefaults() {
        assertThat(GroupConfigCatalog.problems(GroupConfig.NATIVE_DEFAULTS.values()))
                .isEmpty();
        assertThat(GroupConfigCatalog.all().values())
                .allSatisfy(key -> assertThat(key.problem(key.defaultValue())).isEmpty());
    }
}
