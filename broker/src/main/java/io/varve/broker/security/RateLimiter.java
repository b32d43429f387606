// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Limits each principal to a rate of bytes. A batch has already arrived when it is counted, so nothing is refused: a principal that exceeds
 * its rate waits until the debt is paid. <i>Thread-safe.</i>
 */
final class RateLimiter {

    /** Unused quota accumulates for this long. */
    private static final long BURST_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A client asks again after this time, because its quota may have been raised. */
    private static final long LONGEST_WAIT_MILLIS = 10_000;

    private static final long SWEEP_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final AtomicLong sweptNanos;
    private final LongSupplier nanos;
    private final Map<String, Account> accounts = new ConcurrentHashMap<>();

    private record Account(long rate, long paidUntilNanos) {}

    RateLimiter(LongSupplier nanos) {
        this.nanos = nanos;
        this.sweptNanos = new AtomicLong(nanos.getAsLong());
    }

    /**
     * Returns the milliseconds to wait.
     *
     * @param rate bytes per second, 0 for no limit; a changed rate cancels the debt
     */
    int charge(String principal, long rate, long bytes) {
        if (rate == 0) {
            return 0;
        }
        long now = nanos.getAsLong();
        dropIdle(now);
        Account after = accounts.compute(principal, (who, before) -> {
            long ahead = before == null || before.rate() != rate
                    ? -BURST_NANOS
                    : Math.max(-BURST_NANOS, before.paidUntilNanos() - now);
            return new Account(rate, now + ahead + (long) (bytes * 1e9 / rate));
        });
        return (int)
                Math.max(0, Math.min(LONGEST_WAIT_MILLIS, TimeUnit.NANOSECONDS.toMillis(after.paidUntilNanos() - now)));
    }

    /** An account that has accumulated its whole burst is the same as none. */
    private void dropIdle(long now) {
        long swept = sweptNanos.get();
        if (now - swept >= SWEEP_NANOS && sweptNanos.compareAndSet(swept, now)) {
            accounts.values().removeIf(account -> account.paidUntilNanos() - now <= -BURST_NANOS);
        }
    }

    /** Returns how many principals have an account. */
    int size() {
        return accounts.size();
    }
}
