// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.quota;

import io.varve.broker.quota.QuotaTable.Limit;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The token buckets of one type of quota. Usage is charged after the fact, so a client that exceeds its rate has a debt, and waits until
 * that is paid. <i>Thread-safe.</i>
 */
final class RateLimiter {

    /**
     * Clients choose their ids, so a default quota for client ids could create any number of accounts. Beyond this many, a user's further
     * client ids share one account.
     */
    static final int ACCOUNTS_MAX = 10_000;

    private static final int CLIENT_ID_CHARS_MAX = 100;
    private static final long SWEEP_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long FULL_SWEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The clients that share a bucket. As in Kafka, they are told apart by the parts that the quota's entity has. */
    private record Account(String principal, String clientId, boolean isOverflow) {}

    /**
     * An account at one moment.
     *
     * @param debtSeconds negative while unused quota has accumulated
     * @param addedSeconds by how much the latest charge has extended the wait
     */
    record Balance(double rate, long atNanos, double debtSeconds, double addedSeconds) {}

    private final QuotaType type;
    private final LongSupplier nanos;
    private final AtomicLong sweptNanos;
    private final Map<Account, Balance> accounts = new ConcurrentHashMap<>();

    RateLimiter(QuotaType type, LongSupplier nanos) {
        this.type = type;
        this.nanos = nanos;
        this.sweptNanos = new AtomicLong(nanos.getAsLong());
    }

    /**
     * Charges the client's account. A changed quota cancels the debt.
     *
     * @param amount in the quota's unit times seconds; negative for a refund
     */
    Balance charge(Limit limit, String principal, String clientId, double amount) {
        long now = nanos.getAsLong();
        return accounts.compute(account(limit, principal, clientId, now), (account, balance) -> {
            double before = debtSeconds(balance, limit.value(), now);
            double after = Math.min(type.debtSecondsMax, before + amount / limit.value());
            return new Balance(limit.value(), now, after, Math.max(0, after - Math.max(0, before)));
        });
    }

    /** Returns the client's debt without creating an account. It is negative if the client has quota left. */
    double debtSeconds(Limit limit, String principal, String clientId) {
        long now = nanos.getAsLong();
        return debtSeconds(accounts.get(account(limit, principal, clientId, now)), limit.value(), now);
    }

    private double debtSeconds(@Nullable Balance balance, double rate, long now) {
        return balance == null || balance.rate() != rate
                ? -type.burstSeconds
                : Math.max(-type.burstSeconds, balance.debtSeconds() - (now - balance.atNanos()) / 1e9);
    }

    private Account account(Limit limit, String principal, String clientId, long now) {
        dropIdle(now);
        QuotaEntity entity = limit.entity();
        String user = entity.principal().isEmpty() ? "" : principal;
        if (!entity.clientId().equals(QuotaEntity.DEFAULT_CLIENT)) {
            return new Account(user, entity.clientId(), false);
        }
        Account own = new Account(user, shortened(clientId), false);
        return isFull() && !accounts.containsKey(own) ? new Account(principal, "", true) : own;
    }

    static String shortened(String clientId) {
        return clientId.length() <= CLIENT_ID_CHARS_MAX
                ? clientId
                : clientId.substring(0, CLIENT_ID_CHARS_MAX) + "#" + Integer.toHexString(clientId.hashCode());
    }

    private boolean isFull() {
        return accounts.size() >= ACCOUNTS_MAX;
    }

    /** An account that has accumulated its whole burst is the same as none. */
    private void dropIdle(long now) {
        long swept = sweptNanos.get();
        if (now - swept >= (isFull() ? FULL_SWEEP_NANOS : SWEEP_NANOS) && sweptNanos.compareAndSet(swept, now)) {
            accounts.values().removeIf(balance -> debtSeconds(balance, balance.rate(), now) <= -type.burstSeconds);
        }
    }

    /** Returns the number of accounts. */
    int size() {
        return accounts.size();
    }
}
