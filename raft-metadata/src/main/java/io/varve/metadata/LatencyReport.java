// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata;

import java.util.List;

/**
 * What a node has measured in the last ten seconds (P51). <i>Immutable.</i>
 *
 * @param disk the duration of a small write and its flush
 * @param loopDelayNanos the median time that a task waited for the node's busiest replication loop
 * @param links the round trips on its slowest links
 */
public record LatencyReport(Quantiles disk, long loopDelayNanos, List<Link> links) {
    /** Bounds the size of a heartbeat in a large cluster. */
    public static final int MAX_LINKS = 32;

    public LatencyReport {
        links = List.copyOf(links);
    }

    /** @param sustainedNanos the duration that eight of the ten samples reached, including the latest */
    public record Quantiles(long sustainedNanos, long medianNanos) {}

    /** The round trips to one other node. */
    public record Link(int nodeId, Quantiles roundTrip) {}
}
