// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.dispatch;

import static java.util.Objects.requireNonNull;

import io.varve.mqttcoordinator.link.Cores;
import io.varve.mqttcoordinator.link.MqttObserver;
import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.mqttcoordinator.route.Route;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Loads pages on demand, so that all shards and scans at one position share one read and one parse. <i>Confined to the loop.</i> */
final class PageCache {
    private static final int REPORTED_BATCHES_MAX = 4096;

    /** At a low rate, a page has one record. Reading old ones again costs less than the garbage collector's copies of them. */
    private static final int PAGES_MAX = 1024;

    interface Waiter {
        /** The page is null if it cannot be read, and the positions are null if this node is no longer the leader. */
        void onLoaded(@Nullable Page page, DataLogs.@Nullable Positions positions);
    }

    private record Key(DataPartition partition, long offset) {}

    private final Cores cores;
    private final DataLogs logs;
    private final Map<DataPartition, TreeMap<Long, Page>> pages = new HashMap<>();
    private final Map<Key, Page> byAge = new LinkedHashMap<>();
    private final Map<Key, Set<Waiter>> loads = new HashMap<>();
    private final Map<Key, Runnable> cancellations = new LinkedHashMap<>();
    private final Map<DataPartition, Long> countedEndOffsets = new HashMap<>();
    private final Set<Key> reportedBatches = new LinkedHashSet<>();
    private final Map<UUID, List<Route>> outwardRoutes = new HashMap<>();
    private long bytes;

    PageCache(Cores cores, DataLogs logs) {
        this.cores = cores;
        this.logs = logs;
    }

    @Nullable
    Page cached(DataPartition partition, long offset) {
        TreeMap<Long, Page> ofPartition = pages.get(partition);
        Map.Entry<Long, Page> floor = ofPartition == null ? null : ofPartition.floorEntry(offset);
        return floor != null && offset < floor.getValue().endOffset ? floor.getValue() : null;
    }

    /** Passes the page that begins at an offset to the waiter, or null if it cannot be read. */
    void load(DataPartition partition, int leaderEpoch, long offset, Waiter waiter) {
        Key key = new Key(partition, offset);
        Set<Waiter> joined = loads.get(key);
        if (joined != null) {
            joined.add(waiter);
            return;
        }
        Set<Waiter> waiters = new LinkedHashSet<>(List.of(waiter));
        loads.put(key, waiters);
        List<Route> outward =
                outwardRoutes.computeIfAbsent(partition.topicId(), cores.view().routes()::outwardOf);
        Runnable cancellation = logs.read(
                partition,
                leaderEpoch,
                offset,
                true,
                Page.messages(
                        partition.partition(),
                        offset,
                        outward,
                        cores.view().recordBytes(),
                        cores.memory().expandedBatchBytes()),
                page -> cores.loop().post(() -> {
                    if (loads.get(key) == waiters) {
                        loads.remove(key);
                        cancellations.remove(key);
                        if (page != null) {
                            keep(key, page);
                        }
                        DataLogs.Positions positions = logs.positions(partition, leaderEpoch);
                        waiters.forEach(one -> one.onLoaded(page, positions));
                    }
                }));
        cancellations.put(key, cancellation);
    }

    void cancel(DataPartition partition, long offset, Waiter waiter) {
        Set<Waiter> waiters = loads.get(new Key(partition, offset));
        if (waiters != null) {
            waiters.remove(waiter);
        }
    }

    /** M11: pages overlap and are loaded in any order, so the latest reports are remembered by batch. */
    private void report(DataPartition partition, Page.Unreadable batch) {
        if (reportedBatches.add(new Key(partition, batch.firstOffset()))) {
            cores.observer().dropped(MqttObserver.Drop.INVALID_RECORD, batch.records());
            logs.skipped(partition, batch.firstOffset(), batch.lastOffset(), batch.why());
            if (reportedBatches.size() > REPORTED_BATCHES_MAX) {
                reportedBatches.remove(reportedBatches.iterator().next());
            }
        }
    }

    private void keep(Key key, Page page) {
        page.unreadable.forEach(batch -> report(key.partition(), batch));
        if (page.invalid > 0 && page.startOffset >= countedEndOffsets.getOrDefault(key.partition(), 0L)) {
            countedEndOffsets.put(key.partition(), page.endOffset);
            cores.observer().dropped(MqttObserver.Drop.INVALID_RECORD, page.invalid);
        }
        pages.computeIfAbsent(key.partition(), unused -> new TreeMap<>()).put(key.offset(), page);
        Page replaced = byAge.put(key, page);
        bytes += page.bytes - (replaced == null ? 0 : replaced.bytes);
        trim();
    }

    /** Evicts the oldest pages until the cache has the size that it may have now. */
    void trim() {
        for (var oldest = byAge.entrySet().iterator();
                bytes > cores.memory().cacheBytes() || byAge.size() > PAGES_MAX; ) {
            Map.Entry<Key, Page> evicted = oldest.next();
            requireNonNull(pages.get(evicted.getKey().partition()))
                    .remove(evicted.getKey().offset());
            bytes -= evicted.getValue().bytes;
            oldest.remove();
        }
    }

    /** Forgets all pages and loads, because the routes or the leaders have changed. Their waiters are not called. */
    void clear() {
        pages.clear();
        byAge.clear();
        loads.clear();
        outwardRoutes.clear();
        cancellations.values().forEach(Runnable::run);
        cancellations.clear();
        bytes = 0;
    }
}
