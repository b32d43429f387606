// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.producer;

import java.util.Arrays;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The entries of one partition, by producer id and in the order of their last writes. The entries carry the links themselves, which saves a third
 * of the heap that a {@code LinkedHashMap} would take, and the table shrinks when entries are evicted. <i>Guarded by its {@link ProducerStates}.</i>
 */
final class ProducerTable {
    /** The lists of entries, in the order in which they are evicted (P57). */
    enum Rank {
        TRANSACTION_ENDED,
        IDEMPOTENT,
        /** An open transaction, or a producer of the cluster itself. It is never evicted. */
        PINNED
    }

    private static final int RANKS = Rank.values().length;

    private final @Nullable ProducerState[] oldest = new ProducerState[RANKS];
    private final @Nullable ProducerState[] newest = new ProducerState[RANKS];
    private @Nullable ProducerState[] buckets = new ProducerState[1];
    private int size;
    private long chargedBytes;

    int size() {
        return size;
    }

    long chargedBytes() {
        return chargedBytes;
    }

    @Nullable
    ProducerState get(long producerId) {
        ProducerState state = buckets[bucket(producerId)];
        while (state != null && state.producerId != producerId) {
            state = state.nextInBucket;
        }
        return state;
    }

    /** Returns the producer's entry, which is created if necessary. The caller changes it and then calls {@link #endWrite}. */
    ProducerState beginWrite(long producerId, short epoch) {
        ProducerState state = get(producerId);
        if (state != null) {
            unlink(state);
            return state;
        }
        if (size == buckets.length) {
            resize(2 * size);
        }
        state = new ProducerState(producerId, epoch);
        addToBucket(state);
        size++;
        return state;
    }

    /** Makes the entry the newest of its rank. */
    void endWrite(ProducerState state) {
        int rank = state.rank().ordinal();
        ProducerState before = newest[rank];
        state.older = before;
        state.newer = null;
        if (before == null) {
            oldest[rank] = state;
        } else {
            before.newer = state;
        }
        newest[rank] = state;
        chargedBytes += state.chargedBytes();
    }

    void remove(ProducerState state) {
        unlink(state);
        int bucket = bucket(state.producerId);
        ProducerState before = Objects.requireNonNull(buckets[bucket]);
        if (before == state) {
            buckets[bucket] = state.nextInBucket;
        } else {
            while (before.nextInBucket != state) {
                before = Objects.requireNonNull(before.nextInBucket);
            }
            before.nextInBucket = state.nextInBucket;
        }
        size--;
        if (size < buckets.length / 4) {
            resize(buckets.length / 2);
        }
    }

    @Nullable
    ProducerState oldest(Rank rank) {
        return oldest[rank.ordinal()];
    }

    /** Returns the entry that wrote least recently and is not pinned, or null. */
    @Nullable
    ProducerState oldest() {
        return older(oldest(Rank.TRANSACTION_ENDED), oldest(Rank.IDEMPOTENT));
    }

    Stream<ProducerState> all() {
        return Arrays.stream(oldest).flatMap(ProducerTable::from);
    }

    /** Returns the entries without the oldest ones, which are offered to {@code skips} until it returns false. Pinned entries are never skipped. */
    Stream<ProducerState> withoutOldest(Predicate<ProducerState> skips) {
        ProducerState ended = oldest(Rank.TRANSACTION_ENDED);
        ProducerState idempotent = oldest(Rank.IDEMPOTENT);
        for (ProducerState next = oldest(); next != null && skips.test(next); next = older(ended, idempotent)) {
            if (next == ended) {
                ended = next.newer;
            } else {
                idempotent = next.newer;
            }
        }
        return Stream.concat(Stream.concat(from(ended), from(idempotent)), from(oldest(Rank.PINNED)));
    }

    private static Stream<ProducerState> from(@Nullable ProducerState first) {
        return Stream.iterate(first, Objects::nonNull, state -> state.newer);
    }

    private static @Nullable ProducerState older(@Nullable ProducerState one, @Nullable ProducerState other) {
        return one == null || (other != null && other.lastBaseOffset() < one.lastBaseOffset()) ? other : one;
    }

    private void unlink(ProducerState state) {
        int rank = state.rank().ordinal();
        if (state.older == null) {
            oldest[rank] = state.newer;
        } else {
            state.older.newer = state.newer;
        }
        if (state.newer == null) {
            newest[rank] = state.older;
        } else {
            state.newer.older = state.older;
        }
        chargedBytes -= state.chargedBytes();
    }

    private void resize(int length) {
        buckets = new ProducerState[length];
        for (ProducerState first : oldest) {
            for (ProducerState state = first; state != null; state = state.newer) {
                addToBucket(state);
            }
        }
    }

    private void addToBucket(ProducerState state) {
        int bucket = bucket(state.producerId);
        state.nextInBucket = buckets[bucket];
        buckets[bucket] = state;
    }

    /** Clients can choose their ids, so each table hashes them differently. No result depends on the order of the buckets. */
    private int bucket(long producerId) {
        long hash = (producerId + hashCode()) * 0x9E37_79B9_7F4A_7C15L;
        hash = (hash ^ (hash >>> 32)) * 0xD6E8_FEB8_6659_FD93L;
        return (int) (hash >>> 32) & (buckets.length - 1);
    }
}
