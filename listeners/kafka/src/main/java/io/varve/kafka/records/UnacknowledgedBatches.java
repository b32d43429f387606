// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Remembers the last batch of an idempotent producer for a partition until it is acknowledged. That tells whether the next batch is the producer's oldest
 * outstanding one, which matters only while the partition may not know the producer (P40). Other batches are remembered only if they fail.
 *
 * <p><i>Thread-safe.</i> The batches of one connection must arrive in the order in which they were sent.
 */
final class UnacknowledgedBatches {
    /** Entries of producers that gave up are never acknowledged, so the oldest entry is dropped at this size. */
    static final int ENTRIES_MAX = 1 << 16;

    /** How a batch relates to the producer's previous one. */
    enum Order {
        /** This node knows of no earlier batch that is outstanding. */
        FIRST,
        /** An earlier batch has not been acknowledged, and the client may still retry it. */
        FOLLOWS,
        /** The client went back to this batch on the same connection. Clients retry in order, so no earlier batch is outstanding. */
        RETRY
    }

    /** @param topic its name, which a recreated topic shares with its predecessor */
    record Key(String topic, int partition, long producerId) {}

    /** @param connection any number that tells the client's connections apart */
    record Batch(Key key, int connection, short epoch, int sequence) {}

    private final SequencedMap<Key, Batch> last = new LinkedHashMap<>(); // guarded by this

    /** @param mayResume whether the producer may have written to a deleted topic of this name, or may have been evicted */
    synchronized Order arrived(Batch batch, boolean mayResume) {
        Batch before = last.get(batch.key());
        if (before != null || mayResume || batch.sequence() == 0) {
            remember(batch);
        }
        if (before == null || before.epoch() != batch.epoch()) {
            return Order.FIRST;
        }
        int ahead = (batch.sequence() - before.sequence()) & Integer.MAX_VALUE; // Sequences wrap at 2^31.
        if (ahead > 0 && ahead <= Integer.MAX_VALUE / 2) {
            return Order.FOLLOWS;
        }
        return before.connection() == batch.connection() ? Order.RETRY : Order.FIRST;
    }

    /** Also remembers a batch that did not matter when it arrived: its topic may be recreated before the client retries it. */
    synchronized void failed(Batch batch) {
        if (!last.containsKey(batch.key())) {
            remember(batch);
        }
    }

    private void remember(Batch batch) { // The caller holds this object's lock.
        last.putLast(batch.key(), batch);
        if (last.size() > ENTRIES_MAX) {
            last.pollFirstEntry();
        }
    }

    synchronized void acknowledged(Batch batch) {
        last.remove(batch.key(), batch);
    }

    synchronized int size() {
        return last.size();
    }
}
