// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;

/** The core's streams, by node. <i>Confined to the core's thread.</i> */
final class NodeLinks {
    /** A replaced leader that works answers within this time, which spares a producer without idempotence a duplicate. */
    private static final long REPLACED_TIMEOUT_NANOS = 500_000_000;

    private final Map<Integer, NodeLink> links = new TreeMap<>();
    private final CoreSettings settings;
    private final ProducerPort port;
    private final NextDeadline wakeUp;

    NodeLinks(CoreSettings settings, ProducerPort port, NextDeadline wakeUp) {
        this.settings = settings;
        this.port = port;
        this.wakeUp = wakeUp;
    }

    NodeLink to(int node) {
        return links.computeIfAbsent(node, NodeLink::new);
    }

    Collection<NodeLink> all() {
        return links.values();
    }

    /** Returns when the link's backoff or throttle time ends, or {@link PartitionQueue#NEVER}. */
    long usableAtNanos(int node, long now) {
        NodeLink link = links.get(node);
        return link == null ? PartitionQueue.NEVER : link.usableAtNanos(now);
    }

    void leaderReplaced(int node, long now) {
        NodeLink link = links.get(node);
        if (link != null && link.unanswered > 0) {
            link.replacedNanos = now;
            wakeUp.at(now + REPLACED_TIMEOUT_NANOS);
        }
    }

    /**
     * Resets each stream whose response is overdue. That includes a stream whose responses no longer count because the
     * leader moved: until it ends, it may still read the bytes of its batches.
     */
    void resetSilent(long now) {
        for (NodeLink link : links.values()) {
            long since = link.silentSinceNanos();
            boolean up = link.state == NodeLink.State.READY || link.state == NodeLink.State.BUSY;
            if (since == PartitionQueue.NEVER || !up) {
                continue;
            }
            long due = since + settings.requestTimeoutNanos();
            if (!link.hasAttemptAsLeader()) {
                due = Math.min(due, link.replacedNanos + REPLACED_TIMEOUT_NANOS);
            }
            if (now >= due) {
                link.state = NodeLink.State.RESETTING;
                port.reset(link.node);
            } else {
                wakeUp.at(due);
            }
        }
    }
}
