// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.quota;

import static io.varve.broker.quota.QuotaType.CONSUME;
import static io.varve.broker.quota.QuotaType.MUTATION;
import static io.varve.broker.quota.QuotaType.PRODUCE;
import static io.varve.broker.quota.QuotaType.REQUEST;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestBroker;
import io.varve.broker.quota.ThrottledClients.Throttled;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataRecord.EntityConfigRecord;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class QuotasTest {
    private static final String ANN = "User:ann";
    private static final String BOB = "User:bob";

    @AutoClose
    private final TestBroker node = new TestBroker();

    private final AtomicLong nanos = new AtomicLong();
    private final Quotas quotas = new Quotas(node.image, nanos::get);

    private void set(String principal, String clientId, QuotaType type, double value) {
        node.broker
                .admin()
                .security()
                .quotas()
                .changes(Caller.cluster(), false)
                .submit(new QuotaChange(new QuotaEntity(principal, clientId), Map.of(type, value)))
                .join();
    }

    private void pass(Duration time) {
        nanos.addAndGet(time.toNanos());
    }

    private QuotaEntity applying(QuotaType type, String principal, String clientId) {
        return Objects.requireNonNull(quotas.table().find(type, principal, clientId))
                .entity();
    }

    @Test
    void shouldApplyQuotasInKafkasOrderOfPrecedence() {
        List<QuotaEntity> order = List.of(
                new QuotaEntity(ANN, "app"),
                new QuotaEntity(ANN, "*"),
                new QuotaEntity(ANN, ""),
                new QuotaEntity("User:*", "app"),
                new QuotaEntity("User:*", "*"),
                new QuotaEntity("User:*", ""),
                new QuotaEntity("", "app"),
                new QuotaEntity("", "*"));
        order.forEach(entity -> set(entity.principal(), entity.clientId(), PRODUCE, 100));

        for (QuotaEntity entity : order) {
            assertThat(applying(PRODUCE, ANN, "app")).isEqualTo(entity);
            set(entity.principal(), entity.clientId(), PRODUCE, 0);
        }
        assertThat(quotas.table().find(PRODUCE, ANN, "app")).isNull();
    }

    @Test
    void shouldLookUpEachTypeByItself() {
        set(ANN, "app", PRODUCE, 100);
        set("", "*", CONSUME, 200);

        assertThat(applying(CONSUME, ANN, "app")).isEqualTo(new QuotaEntity("", "*"));
        assertThat(quotas.table().find(REQUEST, ANN, "app")).isNull();
    }

    @Test
    void shouldGiveAClientWithoutAnIdTheDefaultQuota() {
        set("", "*", PRODUCE, 100);

        assertThat(quotas.charge(PRODUCE, ANN, "", 300)).isEqualTo(2_000);
    }

    @Test
    void shouldShareAQuotaAmongTheClientsThatItsEntityDoesNotTellApart() {
        set("User:*", "", PRODUCE, 100);
        set("", "app", CONSUME, 100);
        set("User:*", "*", MUTATION, 1);
        quotas.charge(PRODUCE, ANN, "app", 300);
        quotas.charge(CONSUME, ANN, "app", 300);
        quotas.charge(MUTATION, ANN, "app", 13);

        assertThat(quotas.charge(PRODUCE, ANN, "other", 0)).isEqualTo(2_000);
        assertThat(quotas.charge(PRODUCE, BOB, "app", 0)).isZero();
        assertThat(quotas.charge(CONSUME, BOB, "app", 0)).isEqualTo(2_000);
        assertThat(quotas.charge(MUTATION, ANN, "app", 0)).isEqualTo(2_000);
        assertThat(quotas.charge(MUTATION, ANN, "other", 0)).isZero();
        assertThat(quotas.charge(MUTATION, BOB, "app", 0)).isZero();
    }

    @Test
    void shouldSaveOneSecondOfAByteRateAndCancelTheDebtWhenTheRateChanges() {
        set(ANN, "", PRODUCE, 1_000);

        assertThat(quotas.charge(PRODUCE, ANN, "", 1_000)).isZero();
        assertThat(quotas.charge(PRODUCE, ANN, "", 2_500)).isEqualTo(2_500);
        pass(Duration.ofSeconds(2));
        assertThat(quotas.charge(PRODUCE, ANN, "", 0)).isEqualTo(500);
        pass(Duration.ofHours(1));
        assertThat(quotas.charge(PRODUCE, ANN, "", 3_000)).isEqualTo(2_000);
        set(ANN, "", PRODUCE, 9_000);
        assertThat(quotas.charge(PRODUCE, ANN, "", 0)).isZero();
    }

    @Test
    void shouldThrottleRequestsForASecondAtATimeAndForgetALongPauseAfterOneWindow() {
        set(ANN, "", REQUEST, 1);

        assertThat(quotas.charge(REQUEST, ANN, "", 1_000)).isEqualTo(1_000);
        pass(Duration.ofSeconds(11));
        assertThat(quotas.charge(REQUEST, ANN, "", 0)).isZero();
    }

    @Test
    void shouldKeepNoStateForClientsWithoutAQuota() {
        set(BOB, "", PRODUCE, 1);

        assertThat(quotas.charge(PRODUCE, ANN, "app", 1e9)).isZero();
        assertThat(quotas.accounts(PRODUCE)).isZero();
    }

    @Test
    void shouldDropIdleAccountsButKeepDebts() {
        set("User:*", "", PRODUCE, 1_000);
        quotas.charge(PRODUCE, BOB, "", 1_000);
        quotas.charge(PRODUCE, ANN, "", 1_000_000);
        pass(Duration.ofMinutes(2));

        assertThat(quotas.charge(PRODUCE, ANN, "", 0)).isPositive();
        assertThat(quotas.accounts(PRODUCE)).isOne();
    }

    @Test
    void shouldBoundTheStateOfAUserWhoKeepsChangingItsClientIdAndStillThrottleOnlyThatUser() {
        set("", "*", PRODUCE, 100);
        for (int id = 0; id < 2 * RateLimiter.ACCOUNTS_MAX; id++) {
            quotas.charge(PRODUCE, ANN, "client-" + id, 200);
        }

        assertThat(quotas.accounts(PRODUCE)).isEqualTo(RateLimiter.ACCOUNTS_MAX + 1);
        assertThat(quotas.charge(PRODUCE, ANN, "unused", 0)).isPositive();
        assertThat(quotas.charge(PRODUCE, BOB, "polite", 50)).isZero();
        assertThat(quotas.throttled().recent())
                .hasSize(ThrottledClients.ROWS_PER_USER_MAX + 1)
                .first()
                .returns(ThrottledClients.OTHER_CLIENTS, Throttled::clientId);
    }

    @Test
    void shouldNameABoundedNumberOfThrottledClientsCountAllAndForgetThemLater() {
        set("User:*", "", PRODUCE, 100);
        for (int user = 0; user < 2 * ThrottledClients.ROWS_MAX; user++) {
            quotas.charge(PRODUCE, "User:" + user, "x".repeat(30_000), 300);
        }

        assertThat(quotas.throttled().recent())
                .hasSize(ThrottledClients.ROWS_MAX)
                .allMatch(client -> client.seconds() == 2 && client.clientId().length() < 200);
        assertThat(quotas.throttled().totalSeconds(PRODUCE)).isEqualTo(4.0 * ThrottledClients.ROWS_MAX);
        pass(ThrottledClients.REMEMBERED);
        assertThat(quotas.throttled().recent()).isEmpty();
    }

    @Test
    void shouldStoreNamesWithSeparatorsAndIgnoreWhatALaterReleaseHasStored() {
        QuotaEntity odd = new QuotaEntity("User:CN=a/clients/b", "50% + ü/");
        set(odd.principal(), odd.clientId(), REQUEST, 2.5);
        var unknown = new TreeMap<>(Map.of("new_rate", "1", "request_percentage", "auto"));
        node.image.plus(new EntityConfigRecord(EntityType.CLIENT_QUOTA, "users/bob/clients/", unknown));
        node.image.plus(new EntityConfigRecord(
                EntityType.CLIENT_QUOTA, "ips/10.0.0.1", new TreeMap<>(Map.of("request_percentage", "1"))));

        assertThat(quotas.table().all()).isEqualTo(Map.of(odd, Map.of(REQUEST, 2.5)));
    }
}
