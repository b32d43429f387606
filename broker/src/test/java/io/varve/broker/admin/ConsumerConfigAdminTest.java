// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.fixture.TestBroker;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.ConsumerGroupConfigs;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataRecord.FeatureRecord;
import io.varve.proto.v1.AlterGroupConfigsRequest;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConsumerConfigAdminTest {
    private static final String SESSION = "consumer.session.timeout.ms";

    @AutoClose
    private final TestBroker node = new TestBroker();

    @Test
    void shouldStoreAConfigWithoutMakingTheGroupAQueue() {
        alter(SESSION, "1m");

        assertThat(ConsumerGroupConfigs.of(node.image.get(), "billing")).isEqualTo(Map.of(SESSION, "60000"));
        assertThat(node.image.get().hasGroupConfig("billing")).isFalse();
        assertThat(node.broker.admin().consumerConfigs().values(node.image.get(), "billing"))
                .map(config -> config.getName() + "=" + config.getValue())
                .contains(SESSION + "=60000", "streams.session.timeout.ms=15000")
                .noneMatch(config -> config.startsWith("streams.num.warmup.replicas"));
    }

    @ParameterizedTest
    @CsvSource({
        "consumer.sesion.timeout.ms, 9000, the nearest is \"consumer.session.timeout.ms\"",
        "consumer.heartbeat.interval.ms, 20s, must be below consumer.session.timeout.ms = 15000",
        "streams.num.standby.replicas, 3, 0 to 2",
        "streams.num.warmup.replicas, 21, 0 to 20",
        "streams.rack.aware.assignment.tags, 'zone,zone', distinct"
    })
    void shouldRefuseAnInvalidConfig(String name, String value, String why) {
        assertThatThrownBy(() -> alter(name, value)).hasMessageContaining(why);
        assertThat(node.commands).isEmpty();
    }

    @Test
    void shouldKeepTheCommandFromVotersOfThePreviousRelease() {
        node.image.plus(new FeatureRecord(FeatureRange.BASELINE));

        assertThatThrownBy(() -> alter(SESSION, "1m")).hasMessageContaining("needs level 15");
        assertThat(node.commands).isEmpty();
    }

    private void alter(String name, String value) {
        var request = AlterGroupConfigsRequest.newBuilder().setGroup("billing").putSet(name, value);
        node.broker
                .admin()
                .consumerConfigs()
                .alterGroupConfigs(Caller.cluster(), request.build())
                .join();
    }
}
