// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.image.MetadataRecord.CopiedRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.pcollections.PSortedMap;
import org.pcollections.PSortedSet;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * What a link has copied besides topics, and so may remove (X27). <i>Immutable.</i>
 *
 * @param hashes the hashes of the items' keys, by kind
 * @param stateMillis when the last stored complete copy of the cluster state began, or 0
 */
public record CopiedItems(PSortedMap<String, PSortedSet<Long>> hashes, long stateMillis) {
    /** The limit for one link. Further items are copied, but never removed. */
    public static final int MAX_ITEMS = 100_000;

    static final CopiedItems NONE = new CopiedItems(TreePMap.empty(), 0);
    private static final int PER_RECORD = 5_000;

    public PSortedSet<Long> of(String kind) {
        return hashes.getOrDefault(kind, TreePSet.empty());
    }

    public int size() {
        return hashes.values().stream().mapToInt(Set::size).sum();
    }

    public CopiedItems with(CopiedRecord change) {
        var items = of(change.kind()).minusAll(change.removed()).plusAll(change.added());
        return new CopiedItems(
                items.isEmpty() ? hashes.minus(change.kind()) : hashes.plus(change.kind(), items),
                Math.max(stateMillis, change.stateMillis()));
    }

    /** Returns the records that replace a kind's items, as far as there is room. */
    public List<CopiedRecord> changesTo(String link, String kind, Set<Long> wanted) {
        Set<Long> stored = of(kind);
        List<Long> removed =
                stored.stream().filter(one -> !wanted.contains(one)).toList();
        List<Long> added = wanted.stream()
                .filter(one -> !stored.contains(one))
                .limit(MAX_ITEMS - size() + removed.size())
                .toList();
        List<CopiedRecord> records = new ArrayList<>();
        for (int from = 0; from < Math.max(added.size(), removed.size()); from += PER_RECORD) {
            records.add(new CopiedRecord(link, kind, part(added, from), part(removed, from), 0));
        }
        return records;
    }

    private static List<Long> part(List<Long> all, int from) {
        return all.stream().skip(from).limit(PER_RECORD).toList();
    }

    List<CopiedRecord> records(String link) {
        List<CopiedRecord> records = new ArrayList<>();
        hashes.forEach((kind, items) -> records.addAll(NONE.changesTo(link, kind, items)));
        if (stateMillis > 0) {
            records.add(CopiedRecord.ofTime(link, stateMillis));
        }
        return records;
    }
}
