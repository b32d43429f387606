// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.EpochEntry;
import java.util.ArrayList;
import java.util.List;

/**
 * The start offset of each leader epoch of a log, like Kafka's leader epoch cache. Invariant (I8): epochs and start offsets strictly
 * increase. An epoch that starts at the same offset as the next one has no records and is omitted.
 *
 * <p><i>Immutable.</i>
 */
public final class EpochChain {
    public static final EpochChain EMPTY = new EpochChain(List.of());
    /** The epoch of the offsets before the first entry. */
    static final int NO_EPOCH = 0;

    private final List<EpochEntry> entries;

    private EpochChain(List<EpochEntry> entries) {
        this.entries = List.copyOf(entries);
    }

    public List<EpochEntry> entries() {
        return entries;
    }

    public int lastEpoch() {
        return entries.isEmpty() ? NO_EPOCH : entries.get(entries.size() - 1).leaderEpoch();
    }

    /** Returns the chain with {@code next} appended. Entries that start at or above its start offset have no records and are dropped. */
    public EpochChain with(EpochEntry next) {
        EpochChain kept = truncatedTo(next.startOffset());
        if (next.leaderEpoch() <= kept.lastEpoch()) {
            throw new IllegalArgumentException("epoch " + next.leaderEpoch() + " starting at offset "
                    + next.startOffset() + " cannot follow " + kept);
        }
        List<EpochEntry> longer = new ArrayList<>(kept.entries);
        longer.add(next);
        return new EpochChain(longer);
    }

    /**
     * Returns the chain without the entries that start at or above {@code endOffset}. At the log end offset, this drops an epoch without
     * records.
     */
    public EpochChain truncatedTo(long endOffset) {
        int keep = entries.size();
        while (keep > 0 && entries.get(keep - 1).startOffset() >= endOffset) {
            keep--;
        }
        return keep == entries.size() ? this : new EpochChain(entries.subList(0, keep));
    }

    int epochAt(long offset) {
        return EpochEntry.epochAt(entries, offset);
    }

    /** Returns whether all offsets in [{@code baseOffset}, {@code endOffset}) belong to {@code leaderEpoch}. */
    public boolean matches(long baseOffset, long endOffset, int leaderEpoch) {
        return epochAt(baseOffset) == leaderEpoch && epochAt(endOffset - 1) == leaderEpoch;
    }

    @Override
    public String toString() {
        return entries.toString();
    }
}
