// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.diagnostics.ThrottlingNotices;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.quota.ClientQuotaFilterComponent;
import org.apache.kafka.common.requests.AbstractResponse;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ClientQuotasTest {
    private static final Map<String, String> TEST_CLIENT = Map.of("client-id", "conversation");

    @AutoClose
    private final TestListener listener = new TestListener();

    private void set(Map<String, String> entity, String key, double value) throws Exception {
        try (Admin admin = listener.admin()) {
            var change = List.of(new ClientQuotaAlteration.Op(key, value));
            admin.alterClientQuotas(List.of(new ClientQuotaAlteration(new ClientQuotaEntity(entity), change)))
                    .all()
                    .get();
        }
    }

    private AbstractResponse create(int version, int partitions, String... names) throws Exception {
        var request = new CreateTopicsRequestData();
        for (String name : names) {
            request.topics()
                    .add(new CreateTopicsRequestData.CreatableTopic()
                            .setName(name)
                            .setNumPartitions(partitions)
                            .setReplicationFactor((short) 1));
        }
        return listener.ask(version, request);
    }

    @Test
    void shouldDescribeTheEntitiesThatAFilterMatches() throws Exception {
        Map<String, String> both = new HashMap<>(Map.of("user", "ann"));
        both.put("client-id", null);
        set(both, "request_percentage", 2.5);
        set(Map.of("user", "ann"), "producer_byte_rate", 100);
        var ann = List.of(ClientQuotaFilterComponent.ofEntity("user", "ann"));

        try (Admin admin = listener.admin()) {
            assertThat(admin.describeClientQuotas(ClientQuotaFilter.contains(ann))
                            .entities()
                            .get())
                    .hasSize(2)
                    .containsEntry(new ClientQuotaEntity(both), Map.of("request_percentage", 2.5));
            assertThat(admin.describeClientQuotas(ClientQuotaFilter.containsOnly(ann))
                            .entities()
                            .get())
                    .containsOnlyKeys(new ClientQuotaEntity(Map.of("user", "ann")));
        }
    }

    @Test
    void shouldRefuseTheRatesAndFiltersThatKafkaRefuses() {
        assertThatThrownBy(() -> set(TEST_CLIENT, "producer_byte_rate", 100.5))
                .hasMessageContaining("use a whole number");
        var mixed = ClientQuotaFilter.contains(List.of(
                ClientQuotaFilterComponent.ofEntityType("ip"), ClientQuotaFilterComponent.ofEntityType("user")));
        try (Admin admin = listener.admin()) {
            assertThatThrownBy(admin.describeClientQuotas(mixed).entities()::get)
                    .hasMessageContaining("cannot combine");
        }
    }

    @Test
    void shouldReportAThrottleTimeAndNameTheClientThatExceedsItsRequestQuota() throws Exception {
        set(TEST_CLIENT, "request_percentage", 0.000001);

        assertThat(listener.ask(12, new MetadataRequestData()).throttleTimeMs()).isEqualTo(1_000);
        assertThat(listener.ask(1, new MetadataRequestData()).throttleTimeMs()).isZero();
        assertThat(ThrottlingNotices.of(
                                1, listener.node.security.control.quotas().throttled())
                        .get(0)
                        .getMessage())
                .contains("conversation", "request_percentage=0.000001");
    }

    @Test
    void shouldRefuseTopicsWhileInDebtAndRefundThoseThatFail() throws Exception {
        set(TEST_CLIENT, "controller_mutation_rate", 0.01);

        assertThat(create(7, 5, "not valid").throttleTimeMs()).isZero();
        AbstractResponse response = create(7, 5, "first", "second");

        assertThat(response.errorCounts()).isEqualTo(Map.of(Errors.NONE, 1, Errors.THROTTLING_QUOTA_EXCEEDED, 1));
        assertThat(response.throttleTimeMs()).isPositive();
        assertThat(listener.node.image.get().topic("second")).isEmpty();
    }

    @Test
    @Tag("slow")
    void shouldLetAnOldVersionRunIntoDebtButNotEscapeOnANewConnection() throws Exception {
        set(TEST_CLIENT, "controller_mutation_rate", 0.01);

        assertThat(create(5, 5, "first", "second").errorCounts()).containsOnlyKeys(Errors.NONE);
        assertThat(create(5, 1, "third").errorCounts()).containsOnlyKeys(Errors.REQUEST_TIMED_OUT);
    }
}
