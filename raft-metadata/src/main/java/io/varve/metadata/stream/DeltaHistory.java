// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.stream;

import io.varve.metadata.image.MetadataDelta;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/** A bounded, gapless history of recent deltas, which all followers share as their queue. <i>Confined to the feed's loop.</i> */
final class DeltaHistory {

    private final FeedSettings settings;
    private final TreeMap<Long, MetadataDelta> byPrevIndex = new TreeMap<>();
    private long records;

    DeltaHistory(FeedSettings settings) {
        this.settings = settings;
    }

    void add(MetadataDelta delta) {
        if (!byPrevIndex.isEmpty() && byPrevIndex.lastEntry().getValue().index() != delta.prevIndex()) {
            clear();
        }
        byPrevIndex.put(delta.prevIndex(), delta);
        records += delta.records().size();
        while (byPrevIndex.size() > settings.historyDeltas()
                || (records > settings.historyRecords() && byPrevIndex.size() > 1)) {
            records -= byPrevIndex.pollFirstEntry().getValue().records().size();
        }
    }

    void clear() {
        byPrevIndex.clear();
        records = 0;
    }

    /** Returns up to one message of deltas after this index, or none if the history lacks the first. */
    List<MetadataDelta> after(long index) {
        var found = new ArrayList<MetadataDelta>();
        if (!byPrevIndex.containsKey(index)) {
            return found;
        }
        int size = 0;
        for (var delta : byPrevIndex.tailMap(index).values()) {
            size += 1 + delta.records().size(); // An empty delta also takes space.
            if (size > settings.messageRecords() && !found.isEmpty()) {
                break;
            }
            found.add(delta);
        }
        return found;
    }

    /** Returns whether the history covers this index, and has no command or a different term there. */
    boolean contradicts(long index, long term) {
        var entry = byPrevIndex.lowerEntry(index);
        if (entry == null || entry.getValue().index() < index) {
            return false;
        }
        return entry.getValue().index() != index || entry.getValue().term() != term;
    }
}
