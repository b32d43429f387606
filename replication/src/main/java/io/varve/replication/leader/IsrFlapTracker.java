// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PartitionState;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * How often each replica has left the in-sync set although its process lived on: frozen, cut off, or too slow. Each time it held up every append until it
 * was out, so it is asked back at once only after the first (P23). A restart is another life, and owes nothing.
 *
 * <p>Told by the metadata in every role of the replica that keeps it, so that a change of leaders forgets nothing. *Confined to the partition loop.*
 */
public final class IsrFlapTracker {
    private static final class Record {
        final long brokerEpoch;
        int count;
        boolean inSync;
        long changedNanos; // when it joined or left last

        Record(long brokerEpoch) {
            this.brokerEpoch = brokerEpoch;
        }
    }

    private final LeaderSettings.Steadiness bounds;
    private Map<Integer, Record> byNode = Collections.emptyMap(); // of thousands of partitions few have any
    private List<Integer> isr = List.of();
    private int partitionEpoch = -1;

    public IsrFlapTracker(LeaderSettings.Steadiness bounds) {
        this.bounds = bounds;
    }

    /** Old news is ignored (P3). */
    public void onMetadata(PartitionState now, NodeRegistry members, long nowNanos) {
        if (now.partitionEpoch() <= partitionEpoch) {
            return;
        }
        partitionEpoch = now.partitionEpoch();
        for (int node : isr) {
            // The controller has its own waiting period for a slow node (P51).
            if (!now.isr().contains(node) && now.replicas().contains(node) && !members.isSlow(node)) {
                left(node, members.brokerEpoch(node).orElse(-1), nowNanos);
            }
        }
        byNode.forEach((node, record) -> {
            if (!record.inSync && now.isr().contains(node)) {
                record.inSync = true;
                record.changedNanos = nowNanos;
            }
        });
        isr = now.isr();
    }

    private void left(int node, long brokerEpoch, long nowNanos) {
        if (byNode.isEmpty()) {
            byNode = new TreeMap<>();
        }
        @Nullable Record record = byNode.get(node);
        boolean forgotten = record == null
                || record.brokerEpoch != brokerEpoch
                || nowNanos - record.changedNanos >= bounds.forgottenNanos();
        if (record == null || forgotten) {
            record = new Record(brokerEpoch);
            byNode.put(node, record);
        }
        record.count++;
        record.inSync = false;
        record.changedNanos = nowNanos;
    }

    /** For how long it must have been steady before it returns; 0 for not at all. */
    long steadyNanos(int node, long brokerEpoch) {
        @Nullable Record record = byNode.get(node);
        if (record == null || record.brokerEpoch != brokerEpoch || record.count < 2) {
            return 0;
        }
        long nanos = bounds.firstNanos();
        for (int i = 2; i < record.count && nanos < bounds.longestNanos(); i++) {
            nanos *= 2;
        }
        return Math.min(nanos, bounds.longestNanos());
    }
}
