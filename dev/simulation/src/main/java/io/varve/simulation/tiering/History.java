// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.tiering;

import io.varve.record.BatchCopy;
import io.varve.record.BatchHeader;
import io.varve.simulation.mirror.Batch;
import io.varve.simulation.mirror.Batch.Item;
import io.varve.simulation.mirror.Batch.Kind;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** One sequence of committed batches from offset 0 on, which only grows. An unclean election that loses records begins another one. */
final class History {
    private final List<Batch> batches = new ArrayList<>();
    private final Map<Long, List<Batch>> open = new TreeMap<>(); // by producer id
    private final Map<Long, Kind> outcomes = new HashMap<>(); // by the base offset of a transactional batch

    static int epochOf(Batch batch) {
        return BatchHeader.partitionLeaderEpoch(batch.bytes(), 0);
    }

    static boolean isData(Batch batch) {
        return batch.kind() == Kind.PLAIN || batch.kind() == Kind.TRANSACTIONAL;
    }

    static boolean isMarker(Batch batch) {
        return batch.kind() == Kind.COMMIT || batch.kind() == Kind.ABORT;
    }

    /** Decodes the batches between the buffer's position and its limit. */
    static List<Batch> decode(ByteBuffer run) {
        List<Batch> decoded = new ArrayList<>();
        for (int at = run.position(); at < run.limit(); at += BatchHeader.sizeInBytes(run, at)) {
            decoded.add(Batch.of(
                    run.slice(at, BatchHeader.sizeInBytes(run, at)),
                    BatchHeader.baseOffset(run, at),
                    BatchHeader.partitionLeaderEpoch(run, at)));
        }
        return decoded;
    }

    /** Returns the part of a batch below this offset. Its bytes stay whole. */
    static Batch below(Batch batch, long endOffset) {
        List<Item> kept =
                batch.items().stream().filter(item -> item.offset() < endOffset).toList();
        return batch.endOffset() <= endOffset
                ? batch
                : new Batch(batch.baseOffset(), endOffset, batch.kind(), batch.producerId(), kept, batch.bytes());
    }

    void add(Batch batch) {
        batches.add(batch);
        long producerId = BatchCopy.copiedProducerId(batch.producerId()); // O29: a transaction can span both tiers.
        if (batch.kind() == Kind.TRANSACTIONAL) {
            open.computeIfAbsent(producerId, producer -> new ArrayList<>()).add(batch);
        } else if (isMarker(batch) && open.containsKey(producerId)) {
            Objects.requireNonNull(open.remove(producerId))
                    .forEach(data -> outcomes.put(data.baseOffset(), batch.kind()));
        }
    }

    long endOffset() {
        return batches.isEmpty() ? 0 : batches.get(batches.size() - 1).endOffset();
    }

    /** Returns the batches that have offsets in this range. */
    List<Batch> between(long fromOffset, long endOffset) {
        return fromOffset >= endOffset
                ? List.of()
                : batches.subList(countBelow(fromOffset), Math.min(batches.size(), countBelow(endOffset - 1) + 1));
    }

    private int countBelow(long offset) {
        int low = 0;
        int high = batches.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (batches.get(middle).endOffset() <= offset) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    @Nullable
    Batch at(long offset) {
        return offset >= 0 && offset < endOffset() ? batches.get(countBelow(offset)) : null;
    }

    /** Whether it has exactly this batch, with the same offsets and leader epoch, or one is the other as a restore loads it (O29). */
    boolean has(Batch batch) {
        Batch here = at(batch.baseOffset());
        return here != null
                && (here.bytes().equals(batch.bytes()) || isLoadedAs(here, batch) || isLoadedAs(batch, here));
    }

    private static boolean isLoadedAs(Batch uploaded, Batch local) {
        BatchCopy copy = new BatchCopy(uploaded.baseOffset(), Integer.MAX_VALUE);
        copy.addAll(uploaded.bytes().asReadOnlyBuffer());
        ByteBuffer loaded = copy.batches().get(0);
        BatchHeader.assign(loaded, 0, uploaded.baseOffset(), epochOf(uploaded));
        return loaded.equals(local.bytes());
    }

    /** Whether it has this record. */
    boolean has(Item item) {
        Batch here = at(item.offset());
        return here != null && here.items().contains(item);
    }

    /** Returns a new history that ends at this offset, which may be inside a batch. */
    History prefix(long endOffset) {
        History prefix = new History();
        between(0, endOffset).forEach(batch -> prefix.add(below(batch, endOffset)));
        return prefix;
    }

    /** Returns the marker's kind for the transactional batch at this offset, or null while it has none. */
    @Nullable
    Kind outcome(long baseOffset) {
        return outcomes.get(baseOffset);
    }

    /** Returns the transactional batches without a marker. */
    List<Batch> undecided() {
        return open.values().stream().flatMap(List::stream).toList();
    }

    private boolean isVisible(Batch batch) {
        return batch.kind() == Kind.PLAIN || (isData(batch) && outcome(batch.baseOffset()) == Kind.COMMIT);
    }

    /** Whether a committed reader finds a value or a tombstone of this key in this range. */
    boolean writes(String key, long fromOffset, long endOffset) {
        return between(fromOffset, endOffset).stream()
                .filter(this::isVisible)
                .flatMap(batch -> batch.items().stream())
                .anyMatch(item -> key.equals(item.key()));
    }

    /** Returns the last value of each key that a committed reader finds among these batches, of which this history knows the outcomes. */
    Map<String, String> state(List<Batch> read, long fromOffset, long endOffset) {
        Map<String, String> state = new TreeMap<>();
        for (Batch batch : read) {
            if (isVisible(batch)) {
                batch.items().stream()
                        .filter(item -> item.offset() >= fromOffset && item.offset() < endOffset)
                        .forEach(item -> state.compute(item.key(), (key, before) -> item.value()));
            }
        }
        return state;
    }

    Map<String, String> state(long fromOffset, long endOffset) {
        return state(between(fromOffset, endOffset), fromOffset, endOffset);
    }
}
