// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Orders the known nodes and the bootstrap addresses for requests that any node can answer. Each client starts at a random node, which
 * spreads the load. Addresses that failed recently come last. <i>Thread-safe.</i>
 */
final class NodeChoice {
    private static final long FAILURE_PENALTY_NANOS = 3_000_000_000L;

    private final List<NodeAddress> bootstrap;
    private final boolean onlyBootstrap;
    private final Routes routes;
    private final Map<NodeAddress, Long> failedAt = new ConcurrentHashMap<>();
    private final int rotation = ThreadLocalRandom.current().nextInt(1 << 20);

    /** The node from which the primary watch receives heartbeats; null if there is none. */
    private volatile @Nullable NodeAddress preferred;

    /** @param onlyBootstrap whether to use only the bootstrap addresses */
    NodeChoice(List<NodeAddress> bootstrap, boolean onlyBootstrap, Routes routes) {
        this.bootstrap = bootstrap;
        this.onlyBootstrap = onlyBootstrap;
        this.routes = routes;
    }

    /** Returns all addresses in order of preference. The list is never empty. */
    List<NodeAddress> inOrder() {
        // Until metadata arrives, the bootstrap addresses keep their configured order.
        SequencedSet<NodeAddress> all = new LinkedHashSet<>(onlyBootstrap ? List.of() : routes.addresses(rotation));
        all.addAll(bootstrap);
        NodeAddress alive = preferred;
        if (alive != null && !routes.isFenced(routes.nodeAt(alive)) && all.contains(alive)) {
            all.addFirst(alive);
        }
        long now = System.nanoTime();
        List<NodeAddress> good = new ArrayList<>();
        List<NodeAddress> bad = new ArrayList<>();
        for (NodeAddress address : all) {
            Long failed = failedAt.get(address);
            (failed == null || now - failed > FAILURE_PENALTY_NANOS ? good : bad).add(address);
        }
        good.addAll(bad);
        return good;
    }

    /** Returns the best advertised address other than the given one; null unless there are several to choose from. */
    @Nullable
    NodeAddress otherThan(@Nullable NodeAddress taken) {
        List<NodeAddress> advertised = new ArrayList<>(inOrder());
        advertised.retainAll(routes.addresses(rotation));
        return advertised.size() < 2 ? null : advertised.get(advertised.get(0).equals(taken) ? 1 : 0);
    }

    /** Marks a fenced node as failed, and clears the failures of the others, which may only have been waiting for it. */
    void fenced(NodeAddress address) {
        failedAt.clear();
        failed(address);
    }

    /** Prefers the node of the primary watch, which is known to be alive. */
    void prefer(NodeAddress address) {
        preferred = address;
        failedAt.remove(address);
    }

    void failed(NodeAddress address) {
        if (address.equals(preferred)) {
            preferred = null;
        }
        failedAt.put(address, System.nanoTime());
    }

    void answered(NodeAddress address) {
        failedAt.remove(address);
    }
}
