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
 * Counts how often each replica has left the ISR without a restart, because it was frozen, unreachable or too slow. Each departure delays
 * all appends until the replica is removed, so a replica may rejoin immediately only after its first one (P23). A new node epoch resets the
 * count.
 *
 * <p>A replica feeds it with the metadata in every role, so the counts survive a change of leader. <i>Confined to the partition loop.</i>
 */
public final class IsrFlapTracker {
    private static final class Record {
        final long brokerEpoch;
        int count;
        boolean inSync;
        long changedNanos; // when the replica last joined or left the ISR

        Record(long brokerEpoch) {
            this.brokerEpoch = brokerEpoch;
        }
    }

    private final LeaderSettings.Steadiness bounds;
    // Allocated on first use, because most partitions need none.
    private Map<Integer, Record> byNode = Collections.emptyMap();
    private List<Integer> isr = List.of();
    private int partitionEpoch = -1;

    public IsrFlapTracker(LeaderSettings.Steadiness bounds) {
        this.bounds = bounds;
    }

    /** Records the ISR changes in this state. A state that is not newer than the last one is ignored (P3). */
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
        boolean expired = record == null
                || record.brokerEpoch != brokerEpoch
                || nowNanos - record.changedNanos >= bounds.forgottenNanos();
        if (record == null || expired) {
            record = new Record(brokerEpoch);
            byNode.put(node, record);
        }
        record.count++;
        record.inSync = false;
        record.changedNanos = nowNanos;
    }

    /** Returns how long the replica must be stable before it rejoins, or 0 if it need not wait. */
    long stablePeriodNanos(int node, long brokerEpoch) {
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
