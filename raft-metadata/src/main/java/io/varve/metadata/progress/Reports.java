// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.progress;

import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** The current report of each node, including this one. <i>Confined to the monitor's loop.</i> */
final class Reports {
    private final ProgressSettings settings;
    private final Map<Integer, Entry> entries = new TreeMap<>();

    private static final class Entry {
        ProgressReport report;
        long receivedNanos;
        final long firstNanos;
        long ineligibleNanos;

        Entry(ProgressReport report, long nowNanos) {
            this.report = report;
            this.firstNanos = nowNanos;
            this.ineligibleNanos = nowNanos;
        }

        Current at(long nowNanos) {
            return new Current(report, nowNanos - firstNanos, nowNanos - ineligibleNanos);
        }
    }

    /**
     * A node's latest report.
     *
     * @param reportingNanos for how long the node's reports have arrived without a gap
     * @param eligibleNanos for how much of that time it has been neither fenced nor shutting down
     */
    record Current(ProgressReport report, long reportingNanos, long eligibleNanos) {
        int nodeId() {
            return report.nodeId();
        }
    }

    Reports(ProgressSettings settings) {
        this.settings = settings;
    }

    void add(ProgressReport report, long nowNanos) {
        Entry entry = entries.get(report.nodeId());
        if (entry == null
                || isExpired(entry, nowNanos)
                || !entry.report.broker().equals(report.broker())) {
            entry = new Entry(report, nowNanos);
            entries.put(report.nodeId(), entry);
        }
        entry.report = report;
        entry.receivedNanos = nowNanos;
    }

    private boolean isExpired(Entry entry, long nowNanos) {
        return nowNanos - entry.receivedNanos > settings.stallNanos();
    }

    /** Returns the current reports by node id. It must be called at every tick, to notice a node that is fenced for a while. */
    SortedMap<Integer, Current> current(MetadataImage image, long nowNanos) {
        entries.values().removeIf(entry -> nowNanos - entry.receivedNanos > settings.sessionNanos());
        SortedMap<Integer, Current> current = new TreeMap<>();
        entries.forEach((node, entry) -> {
            long epoch = entry.report.broker().brokerEpoch();
            Optional<BrokerImage> broker = image.broker(node);
            if (broker.filter(known -> known.eligible() && known.epoch() == epoch)
                    .isEmpty()) {
                entry.ineligibleNanos = nowNanos;
            }
            if (!isExpired(entry, nowNanos)
                    && broker.filter(known -> known.epoch() <= epoch).isPresent()) {
                current.put(node, entry.at(nowNanos));
            }
        });
        return current;
    }

    /** Returns the last reports of the nodes that have recently stopped reporting. */
    List<Current> expired(long nowNanos) {
        return entries.values().stream()
                .filter(entry -> isExpired(entry, nowNanos))
                .map(entry -> entry.at(nowNanos))
                .toList();
    }

    /** Returns whether no report of the node has arrived for a session timeout. */
    boolean isSilent(int node) {
        return !entries.containsKey(node);
    }
}
