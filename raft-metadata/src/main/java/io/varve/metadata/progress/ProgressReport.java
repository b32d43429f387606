// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.progress;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.image.Slowness.Cause;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What a node tells the voters about its progress, and a voter tells it in return (P64). <i>Immutable.</i>
 *
 * @param waits the longest wait of each cause other than links, in the order of the causes
 * @param recentDelayNanos the longest delay of its disks and threads in the last ten seconds, which measures its load
 * @param linkWaitNanos by node, for how long a response on the replication link has been overdue
 * @param excluded the nodes that its metadata shows as fenced or stalled
 * @param suspect the voter that it does not want as the quorum's leader, or 0
 */
public record ProgressReport(
        BrokerRef broker,
        List<Wait> waits,
        long recentDelayNanos,
        Map<Integer, Long> linkWaitNanos,
        Quorum quorum,
        long metadataIndex,
        List<Integer> excluded,
        int suspect) {
    public ProgressReport {
        waits = List.copyOf(waits);
        linkWaitNanos = Collections.unmodifiableMap(new TreeMap<>(linkWaitNanos));
        excluded = List.copyOf(excluded);
    }

    /**
     * The node's experience of the metadata quorum.
     *
     * @param controllerTerm the term of the newest controller in its metadata
     * @param heartbeatWaitNanos for how long a controller's response to its heartbeats has been overdue
     * @param commitWaitNanos on the quorum's leader, for how long no submitted command has been applied
     */
    public record Quorum(long controllerTerm, long heartbeatWaitNanos, long commitWaitNanos) {}

    public int nodeId() {
        return broker.nodeId();
    }

    long waitNanos(Cause cause) {
        return waits.stream()
                .filter(wait -> wait.cause() == cause)
                .mapToLong(Wait::nanos)
                .max()
                .orElse(0);
    }

    long longestWaitNanos() {
        return waits.stream().mapToLong(Wait::nanos).max().orElse(0);
    }

    long linkWaitNanos(int node) {
        return linkWaitNanos.getOrDefault(node, 0L);
    }

    ProgressReport suspecting(int node) {
        return new ProgressReport(
                broker, waits, recentDelayNanos, linkWaitNanos, quorum, metadataIndex, excluded, node);
    }
}
