// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Keeps principals to a rate of bytes. Nothing is refused, since a batch has arrived when it is counted: whoever is ahead waits until
 * that is paid for. <i>Thread-safe.</i>
 */
final class RateLimiter {

    /** What was not used is saved for so long. */
    private static final long BURST_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Then it is asked again: the quota may have been raised. */
    private static final long LONGEST_WAIT_MILLIS = 10_000;

    private final LongSupplier nanos;
    private final Map<String, Account> accounts = new ConcurrentHashMap<>();

    private record Account(long rate, long paidUntilNanos) {}

    RateLimiter(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /**
     * Returns the milliseconds to wait.
     *
     * @param rate bytes a second, 0 for no limit; another one than before forgives the debt
     */
    int charge(String principal, long rate, long bytes) {
        if (rate == 0) {
            return 0;
        }
        long now = nanos.getAsLong();
        Account after = accounts.compute(principal, (who, before) -> {
            long ahead = before == null || before.rate() != rate
                    ? -BURST_NANOS
                    : Math.max(-BURST_NANOS, before.paidUntilNanos() - now);
            return new Account(rate, now + ahead + (long) (bytes * 1e9 / rate));
        });
        return (int)
                Math.max(0, Math.min(LONGEST_WAIT_MILLIS, TimeUnit.NANOSECONDS.toMillis(after.paidUntilNanos() - now)));
    }
}
