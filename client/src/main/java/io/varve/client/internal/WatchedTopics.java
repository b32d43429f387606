// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.varve.client.internal.Cluster.TopicListener;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The topics whose metadata a client watches, and the producers and consumers that use them. A node describes every watched
 * topic after each metadata change, so the topics of closed users must not accumulate. <i>Thread-safe.</i>
 */
final class WatchedTopics {
    /** Unused topics are dropped after this many new ones, so that short-lived users of a few topics share one watch. */
    private static final int SWEEP_INTERVAL = 100;

    private final Routes routes;
    private final Map<TopicListener, Set<String>> users = new LinkedHashMap<>(); // guarded by this
    private final Set<String> watched = new HashSet<>(); // guarded by this
    private long additions; // guarded by this

    WatchedTopics(Routes routes) {
        this.routes = routes;
    }

    synchronized void addListener(TopicListener listener) {
        users.put(listener, new HashSet<>());
    }

    synchronized void removeListener(TopicListener listener) {
        users.remove(listener);
    }

    synchronized List<TopicListener> listeners() {
        return List.copyOf(users.keySet());
    }

    /** Records that a listener uses a topic, and returns whether {@link #names} has changed. */
    synchronized boolean add(TopicListener listener, String topic) {
        Set<String> used = users.get(listener);
        if (used == null || !used.add(topic) || !watched.add(topic)) {
            return false;
        }
        additions++;
        if (additions % SWEEP_INTERVAL == 0) {
            watched.clear();
            users.values().forEach(watched::addAll);
            routes.retain(watched);
        }
        return true;
    }

    synchronized List<String> names() {
        return List.copyOf(watched);
    }
}
