// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.broker.security.Caller;
import io.varve.record.Sizes;
import io.varve.storage.ReadCache;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bytes of direct memory that all clients of a node share. Each connection has an {@link Account}.
 *
 * <p>Below the soft limit every account is admitted. Above it, only accounts that hold less than their share are. At the limit they wait
 * in arrival order. Charging never fails, because the bytes exist by then, so the limit can be exceeded by what was admitted.
 *
 * <p><i>Thread-safe.</i> The budget is the lock of its accounts.
 */
public final class MemoryBudget {
    private static final Logger LOG = LoggerFactory.getLogger(MemoryBudget.class);

    /** An account that does not use its turn within this time stops blocking those behind it. */
    private static final long TURN_MILLIS = 100;

    /** Shorter waits are ordinary backpressure, and are not reported. */
    private static final long EXHAUSTED_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final int HOLDERS_NAMED = 3;

    /** What a budget is for. */
    public enum Kind {
        PRODUCE("chunk.budget.bytes", 0.75),
        READ("read.budget.bytes", 0.5);

        private final String setting;
        private final double softFraction;

        Kind(String setting, double softFraction) {
            this.setting = setting;
            this.softFraction = softFraction;
        }

        /** The node setting that sizes the budget. */
        public String setting() {
            return setting;
        }

        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** @param client its principal, address and client id, which is safe to print */
    public record Holder(String client, long bytes) {}

    /**
     * @param waiting connections that wait for the budget
     * @param isExhausted whether connections have been waiting without a break for more than a second
     * @param largest the clients that hold the most, in descending order; empty unless the budget is exhausted
     */
    public record Usage(
            Kind kind, long usedBytes, long limitBytes, int waiting, boolean isExhausted, List<Holder> largest) {
        /** One sentence for operators. */
        public String describe() {
            return ("the %s budget is exhausted (%s of %s) and %d connections are waiting; the largest"
                            + " holders are %s")
                    .formatted(
                            kind.label(),
                            Sizes.of(usedBytes),
                            Sizes.of(limitBytes),
                            waiting,
                            largest.stream()
                                    .map(holder -> holder.client() + " with " + Sizes.of(holder.bytes()))
                                    .collect(Collectors.joining(", ")));
        }
    }

    private final Kind kind;
    private final long configuredBytes;
    private final DataResources resources;
    private final Set<Account> accounts = new HashSet<>();
    private final Set<Account> overShare = new HashSet<>(); // refused only because of the soft limit
    private final Set<Account> queue = new LinkedHashSet<>();
    private volatile long usedBytes; // volatile: written under the lock, read without it
    private volatile long limitBytes; // volatile: as above
    private long queuedSinceNanos;
    private long lastQueuedNanos = System.nanoTime() - EXHAUSTED_NANOS;
    private long loggedNanos = System.nanoTime() - LOG_INTERVAL_NANOS;
    private boolean isWatched;
    private ReadCache borrower = ReadCache.NONE;

    MemoryBudget(Kind kind, long limitBytes, DataResources resources) {
        this.kind = kind;
        this.limitBytes = limitBytes;
        this.configuredBytes = limitBytes;
        this.resources = resources;
    }

    /** Limits a cache to the bytes that no account holds, so that both together stay within this budget. */
    public synchronized void lendTo(ReadCache cache) {
        borrower = cache;
        cache.limit(limitBytes - usedBytes);
    }

    /** Lowers the limit by memory that is used outside the accounts, such as the cache of remote blocks (O12). It replaces an earlier amount. */
    public synchronized void setAside(long bytes) {
        limitBytes = configuredBytes - bytes;
        borrower.limit(limitBytes - usedBytes);
        wakeFirst();
    }

    private long softBytes() {
        return (long) (limitBytes * kind.softFraction);
    }

    public long usedBytes() {
        return usedBytes;
    }

    public long limitBytes() {
        return limitBytes;
    }

    public synchronized Usage usage() {
        boolean isExhausted = !queue.isEmpty() && System.nanoTime() - queuedSinceNanos >= EXHAUSTED_NANOS;
        return new Usage(kind, usedBytes, limitBytes, queue.size(), isExhausted, isExhausted ? largest() : List.of());
    }

    private List<Holder> largest() {
        return accounts.stream()
                .filter(account -> account.heldBytes > 0)
                .collect(Collectors.groupingBy(
                        account -> account.client.get().describe(),
                        Collectors.summingLong(account -> account.heldBytes)))
                .entrySet()
                .stream()
                .map(client -> new Holder(client.getKey(), client.getValue()))
                .sorted(Comparator.comparingLong(Holder::bytes).reversed().thenComparing(Holder::client))
                .limit(HOLDERS_NAMED)
                .toList();
    }

    /** Whether the use is below the soft limit. */
    boolean isPlentiful() {
        return usedBytes < softBytes();
    }

    /** Whether a connection waits, or did within the last second. */
    synchronized boolean isContended() {
        return !queue.isEmpty() || System.nanoTime() - lastQueuedNanos < EXHAUSTED_NANOS;
    }

    /** The part above the soft limit, divided equally among the accounts. */
    synchronized long equalShareBytes() {
        return (limitBytes - softBytes()) / Math.max(1, accounts.size());
    }

    /** @param wake runs under the budget's lock when a refused account should ask again; it must only enqueue */
    public synchronized Account open(Supplier<Caller> client, Runnable wake) {
        Account account = new Account(client, wake);
        accounts.add(account);
        return account;
    }

    private void enqueue(Account account) {
        lastQueuedNanos = System.nanoTime();
        if (queue.isEmpty()) {
            queuedSinceNanos = lastQueuedNanos;
        }
        queue.add(account);
        if (!isWatched) {
            isWatched = true;
            resources.schedule(this::logIfExhausted, TimeUnit.NANOSECONDS.toMillis(EXHAUSTED_NANOS));
        }
        wakeFirst();
    }

    private void wakeFirst() {
        Account first = queue.isEmpty() || usedBytes >= limitBytes
                ? null
                : queue.iterator().next();
        if (first != null && !first.hasTurn) {
            first.hasTurn = true;
            first.wake.run();
            resources.schedule(first::expireTurn, TURN_MILLIS);
        }
    }

    private void logIfExhausted() {
        Usage usage;
        synchronized (this) {
            isWatched = !queue.isEmpty();
            if (isWatched) {
                resources.schedule(this::logIfExhausted, TimeUnit.NANOSECONDS.toMillis(EXHAUSTED_NANOS));
            }
            usage = isWatched && System.nanoTime() - loggedNanos >= LOG_INTERVAL_NANOS ? usage() : null;
            if (usage == null || !usage.isExhausted()) {
                return;
            }
            loggedNanos = System.nanoTime();
        }
        LOG.warn("{}", usage.describe());
    }

    /** What one connection holds. */
    public final class Account {
        private final Supplier<Caller> client;
        private final Runnable wake;
        private volatile long heldBytes; // volatile: written under the lock, read without it
        private boolean hasTurn;
        private boolean waitsForOwnBytes;
        private boolean isClosed;

        private Account(Supplier<Caller> client, Runnable wake) {
            this.client = client;
            this.wake = wake;
        }

        long heldBytes() {
            return heldBytes;
        }

        /**
         * Returns how many more bytes the account may take. After 0 it will be woken.
         *
         * @param maxBytes what it may hold below the soft limit
         * @param shareBytes what it may hold above the soft limit
         */
        public long admit(long maxBytes, long shareBytes) {
            synchronized (MemoryBudget.this) {
                long allowed = (isPlentiful() ? maxBytes : Math.min(maxBytes, shareBytes)) - heldBytes;
                if (allowed > 0 && (usedBytes >= limitBytes || !(hasTurn || queue.isEmpty()))) {
                    hasTurn = false;
                    enqueue(this);
                    return 0;
                }
                waitsForOwnBytes = allowed <= 0;
                if (waitsForOwnBytes && heldBytes < maxBytes) {
                    overShare.add(this);
                }
                leaveQueue();
                return Math.max(0, allowed);
            }
        }

        public void charge(long bytes) {
            synchronized (MemoryBudget.this) {
                heldBytes += bytes;
                usedBytes += bytes;
                borrower.limit(limitBytes - usedBytes);
            }
        }

        public void release(long bytes) {
            synchronized (MemoryBudget.this) {
                charge(-bytes);
                if (isClosed && heldBytes == 0) {
                    accounts.remove(this);
                }
                wakeIfOverShare();
                if (!overShare.isEmpty() && isPlentiful()) {
                    List.copyOf(overShare).forEach(Account::wakeIfOverShare);
                }
                wakeFirst();
            }
        }

        private void wakeIfOverShare() {
            if (!overShare.isEmpty()) {
                overShare.remove(this);
            }
            if (waitsForOwnBytes && !isClosed) {
                waitsForOwnBytes = false;
                wake.run();
            }
        }

        /** The account no longer waits. */
        void leaveQueue() {
            synchronized (MemoryBudget.this) {
                hasTurn = false;
                if (!queue.isEmpty() && queue.remove(this)) {
                    wakeFirst();
                }
            }
        }

        /** The account keeps its turn, but the next one is woken. */
        private void expireTurn() {
            synchronized (MemoryBudget.this) {
                if (hasTurn && queue.remove(this)) {
                    wakeFirst();
                }
            }
        }

        /** What is still charged stays charged until it is released. */
        public void close() {
            synchronized (MemoryBudget.this) {
                isClosed = true;
                leaveQueue();
                release(0);
            }
        }
    }
}
