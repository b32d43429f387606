// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.producer;

import io.varve.loop.Ages;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.record.Sizes;
import io.varve.replication.producer.ProducerTable.Rank;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the producer state of all replicas of a node within its share of the heap (P57). The thread that needs room evicts from any partition, so
 * idle partitions give up entries too, and a replay does not wait for a loop. What happens depends on the free bytes of the share:
 *
 * <pre>
 * below the headroom          Entries that have been idle for the minimum time are evicted.
 * below 7/8 of the headroom   The clients that cause the turnover wait for their producer ids.
 * below 1/2 of the headroom   Leaders refuse the new producers of those clients.
 * below 0                     Leaders refuse all new producers of clients.
 * below minus the overdraft   Younger entries are evicted from the largest partitions, because followers and replays cannot refuse.
 * </pre>
 *
 * <p><i>Thread-safe.</i> Locks are taken in the order: this object, a {@link ProducerStates}, {@link #members}.
 */
public final class ProducerMemory {
    public static final Duration DEFAULT_MIN_IDLE = Duration.ofMinutes(15);

    /** The key of a state from which nothing can be evicted. */
    static final long NO_CANDIDATE = Long.MAX_VALUE;

    private static final StateShare SHARE = StateShare.PRODUCERS;
    private static final long MIB = 1 << 20;

    /** A search that did not find enough is not repeated sooner, unless the state grows by a step. */
    private static final long SEARCH_PAUSE_MILLIS = 50;

    private record Freed(long bytes, long entries) {}

    private record Candidate(long key, ProducerStates states) {}

    private final StateMemory pool;
    final KeyTableMemory keyTables;
    private final long minIdleMillis;
    private final long overdraftBytes;
    private final ProducerTurnover turnover;
    private final Set<ProducerStates> members = new LinkedHashSet<>(); // guarded by itself
    private volatile long copyBytes; // volatile: written under the lock of members, read by any thread
    private volatile long evictedIdle; // volatile: written under this lock, read for metrics
    private volatile long evictedEarly; // volatile: as above
    private long tickMillis; // guarded by this
    private long idleBeforeMillis = Long.MAX_VALUE; // guarded by this
    private long pausedUntilMillis; // guarded by this
    private long pausedAboveFreeBytes; // guarded by this

    /** Also lets the other shares of the pool grow at the expense of idle producers. */
    public static ProducerMemory of(StateMemory pool, Duration minIdle) {
        ProducerMemory memory = new ProducerMemory(pool, minIdle);
        pool.reclaimWith(memory::release);
        return memory;
    }

    /** Returns an instance that counts, but never evicts or refuses. */
    public static ProducerMemory unbounded() {
        return new ProducerMemory(StateMemory.unbounded(), DEFAULT_MIN_IDLE);
    }

    private ProducerMemory(StateMemory pool, Duration minIdle) {
        this.pool = pool;
        this.keyTables = new KeyTableMemory(pool);
        this.minIdleMillis = minIdle.toMillis();
        this.overdraftBytes = Math.max(MIB, pool.limitBytes() / 16);
        this.turnover = new ProducerTurnover(minIdleMillis);
    }

    /** Keeps a jump of the clock from making producers look idle (K7). The node calls it before each {@link #tick}. */
    public synchronized void aged(Ages ages) {
        idleBeforeMillis = ages.cutoff(minIdleMillis);
    }

    /** Restores the headroom that other shares have taken. The node calls it several times a second. */
    public synchronized void tick(long nowMillis) {
        tickMillis = nowMillis;
        if (freeBytes() < headroomBytes()) {
            members().forEach(states -> states.correctTimesAfter(nowMillis + minIdleMillis, nowMillis));
            search(nowMillis);
        }
    }

    /** Whether this client should wait for a new producer id, because it causes the turnover and its entries would take the headroom. */
    public boolean shouldWait(int client, long nowMillis) {
        makeRoom(nowMillis);
        boolean waits = freeBytes() < headroomBytes() / 8 * 7 && isCause(client, nowMillis);
        if (waits) {
            pool.countRefusal(SHARE);
        }
        return waits;
    }

    /** How many entries were evicted after the minimum idle time. */
    public long evictedIdle() {
        return evictedIdle;
    }

    /** How many entries were evicted before it. A retry of such a producer may be stored twice. */
    public long evictedEarly() {
        return evictedEarly;
    }

    /** Returns why a leader cannot create an entry for this client now, or null. */
    @Nullable
    String refusal(int client, long nowMillis) {
        makeRoom(nowMillis);
        boolean isCause = isCause(client, nowMillis);
        if (freeBytes() >= ProducerState.NEW_ENTRY_BYTES + (isCause ? headroomBytes() / 2 : 0)) {
            turnover.count(client);
            return null;
        }
        pool.countRefusal(SHARE);
        return pool.describeFull(SHARE, Sizes::of) + " and its producers wrote within producer.min.idle.ms ("
                + minIdleMillis
                + (isCause ? "), many of them from this client; reuse producers" : "); retry later")
                + ", or give the node more memory with VARVE_MEMORY";
    }

    private boolean isCause(int client, long nowMillis) {
        return turnover.isCause(client, headroomBytes() / 8 / ProducerState.NEW_ENTRY_BYTES, nowMillis);
    }

    /** Evicts if the headroom is not free. The caller must not hold the lock of a {@link ProducerStates}. */
    void makeRoom(long nowMillis) {
        if (freeBytes() >= headroomBytes()) {
            return;
        }
        synchronized (this) {
            long free = freeBytes();
            if (free < headroomBytes() && (nowMillis >= pausedUntilMillis || free < pausedAboveFreeBytes)) {
                search(nowMillis);
            }
        }
    }

    /** Frees a step more than is needed, so that the cost of visiting every partition is spread over many entries. */
    private void search(long nowMillis) { // holds this
        long headroom = headroomBytes();
        long step = Math.min(MIB, headroom / 4);
        evictIdle(headroom + step - freeBytes(), nowMillis);
        long unusedBytes = freeBytes() + pool.reservedBytes(); // A reserve takes no heap until a failover.
        if (unusedBytes < -overdraftBytes) {
            Freed freed =
                    evict(step - overdraftBytes - unusedBytes, ProducerStates::keyBySize, ProducerStates::evictOldest);
            evictedEarly += freed.entries();
        }
        pausedUntilMillis = freeBytes() < headroom ? nowMillis + SEARCH_PAUSE_MILLIS : Long.MIN_VALUE;
        pausedAboveFreeBytes = freeBytes() - step;
    }

    /** Evicts idle entries for another share, but none of those within the guarantee. */
    private synchronized void release(long bytes) {
        evictIdle(Math.min(bytes, pool.usedBytes(SHARE) - pool.guaranteedBytes()), tickMillis);
    }

    private void evictIdle(long bytes, long nowMillis) { // holds this
        // A producer that has written recently may still retry a batch, which only its entry can recognize (P57).
        long seenBefore = Math.min(nowMillis - minIdleMillis, idleBeforeMillis);
        long missing = bytes;
        for (Rank rank : List.of(Rank.TRANSACTION_ENDED, Rank.IDEMPOTENT)) {
            Freed freed = evict(
                    missing, states -> states.keyByAge(rank, seenBefore), states -> states.evictIdle(rank, seenBefore));
            missing -= freed.bytes();
            evictedIdle += freed.entries();
        }
    }

    /**
     * Evicts one entry at a time from the state with the lowest key, until enough bytes are free or no state has a candidate.
     *
     * @param evictOne returns the bytes that it freed; 0 if the candidate has written again meanwhile
     */
    private Freed evict(long wantedBytes, ToLongFunction<ProducerStates> key, ToLongFunction<ProducerStates> evictOne) {
        PriorityQueue<Candidate> candidates = new PriorityQueue<>(Comparator.comparingLong(Candidate::key));
        if (wantedBytes > 0) {
            members().forEach(states -> offer(candidates, states, key));
        }
        long bytes = 0;
        long entries = 0;
        while (bytes < wantedBytes && !candidates.isEmpty()) {
            ProducerStates states = candidates.remove().states();
            long freed = evictOne.applyAsLong(states);
            bytes += freed;
            entries += freed > 0 ? 1 : 0;
            offer(candidates, states, key);
        }
        return new Freed(bytes, entries);
    }

    private static void offer(PriorityQueue<Candidate> to, ProducerStates states, ToLongFunction<ProducerStates> key) {
        long value = key.applyAsLong(states);
        if (value != NO_CANDIDATE) {
            to.add(new Candidate(value, states));
        }
    }

    private List<ProducerStates> members() {
        synchronized (members) {
            return List.copyOf(members);
        }
    }

    /** Temporary copies bound themselves, and must not cost a replica its entries. */
    private long freeBytes() {
        return pool.freeBytes(SHARE) + copyBytes;
    }

    private long headroomBytes() {
        return Math.min(pool.limitBytes() / 32, pool.limitBytes(SHARE) / 8);
    }

    /** Whether a temporary copy of this size must drop entries. It may use what is free, and half of the overdraft in any case. */
    boolean isTooLargeForCopy(long bytes) {
        return bytes > overdraftBytes / 2 && pool.freeBytes(SHARE) < headroomBytes();
    }

    StateMemory.Account join(ProducerStates states, String topic, boolean isCopy) {
        if (!isCopy) {
            synchronized (members) {
                members.add(states);
            }
        }
        return pool.open(SHARE, topic);
    }

    void copyChanged(long bytes) {
        synchronized (members) {
            copyBytes += bytes;
            pool.setTransientProducerBytes(Math.min(copyBytes, overdraftBytes));
        }
    }

    void leave(ProducerStates states) {
        synchronized (members) {
            members.remove(states);
        }
    }
}
