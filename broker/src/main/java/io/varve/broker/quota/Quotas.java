// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.quota;

import io.varve.broker.quota.QuotaTable.Limit;
import io.varve.metadata.image.MetadataImage;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Charges clients on this node against the quotas of its newest metadata. A client without a quota has no state. <i>Thread-safe.</i> */
public final class Quotas {

    private final Supplier<MetadataImage> image;
    private final List<RateLimiter> limiters; // by the ordinal of their type
    private final ThrottledClients throttled;

    // Volatile: a thread that finds it outdated rebuilds it, and concurrent rebuilds are equal.
    private volatile QuotaTable table = new QuotaTable(MetadataImage.EMPTY);

    public Quotas(Supplier<MetadataImage> image, LongSupplier nanos) {
        this.image = image;
        this.limiters = Arrays.stream(QuotaType.values())
                .map(type -> new RateLimiter(type, nanos))
                .toList();
        this.throttled = new ThrottledClients(nanos);
    }

    public QuotaTable table() {
        MetadataImage now = image.get();
        QuotaTable known = table;
        if (!known.isOf(now)) {
            known = new QuotaTable(now);
            table = known;
        }
        return known;
    }

    public ThrottledClients throttled() {
        return throttled;
    }

    /**
     * Charges a client, and returns the milliseconds that it must now wait.
     *
     * @param amount in the quota's unit times seconds; 0 only asks, and a negative one is a refund
     */
    public int charge(QuotaType type, String principal, String clientId, double amount) {
        Limit limit = table().find(type, principal, clientId);
        if (limit == null) {
            return 0;
        }
        RateLimiter limiter = limiters.get(type.ordinal());
        if (amount == 0) {
            return millis(type, limiter.debtSeconds(limit, principal, clientId));
        }
        RateLimiter.Balance balance = limiter.charge(limit, principal, clientId, amount);
        if (balance.addedSeconds() > 0) {
            throttled.add(limit, principal, clientId, balance.addedSeconds());
        }
        return millis(type, balance.debtSeconds());
    }

    private static int millis(QuotaType type, double debtSeconds) {
        return (int) Math.max(0, Math.min(type.throttleMillisMax(), debtSeconds * 1000));
    }

    /** Returns the number of accounts of this type. */
    int accounts(QuotaType type) {
        return limiters.get(type.ordinal()).size();
    }
}
