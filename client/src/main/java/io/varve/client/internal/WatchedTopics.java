// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.varve.client.internal.Cluster.TopicListener;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The topics whose metadata a client watches, and the producers and consumers that use them. A node describes every watched
 * topic after each metadata change, so topics that are no longer used must not accumulate. <i>Thread-safe.</i>
 */
final class WatchedTopics {
    /** Unused topics are dropped after this many new or unused ones, so that short-lived users of a few topics share one watch. */
    private static final int SWEEP_INTERVAL = 100;

    /** How many topics that are not watched may stay in the routes, after lookups such as {@code partitionsFor}. */
    private static final int MAX_UNWATCHED_ROUTES = 1000;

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

    /** Removes a listener, and returns whether {@link #names} has changed. */
    synchronized boolean removeListener(TopicListener listener) {
        return users.remove(listener) != null && sweepIfManyAreUnused();
    }

    /** Returns the listeners that use any of these topics, each with those that it uses. */
    synchronized Map<TopicListener, Set<String>> usersOf(Set<String> topics) {
        Map<TopicListener, Set<String>> found = new LinkedHashMap<>();
        users.forEach((listener, used) -> topics.stream()
                .filter(used::contains)
                .forEach(topic ->
                        found.computeIfAbsent(listener, l -> new HashSet<>()).add(topic)));
        return found;
    }

    /** Records that a listener uses a topic, and returns whether {@link #names} has changed. */
    synchronized boolean add(TopicListener listener, String topic) {
        Set<String> used = users.get(listener);
        if (used == null || !used.add(topic) || !watched.add(topic)) {
            return false;
        }
        additions++;
        if (additions % SWEEP_INTERVAL == 0) {
            retain(used());
        }
        return true;
    }

    /** Records that a listener no longer uses some topics, and returns whether {@link #names} has changed. */
    synchronized boolean remove(TopicListener listener, Predicate<String> topics) {
        Set<String> used = users.get(listener);
        return used != null && used.removeIf(topics) && sweepIfManyAreUnused();
    }

    synchronized void trimRoutes() {
        if (routes.topicCount() > watched.size() + MAX_UNWATCHED_ROUTES) {
            routes.retain(watched);
        }
    }

    private boolean sweepIfManyAreUnused() {
        Set<String> used = watched.size() > SWEEP_INTERVAL ? used() : watched;
        boolean isDue = watched.size() - used.size() > SWEEP_INTERVAL;
        if (isDue) {
            retain(used);
        }
        return isDue;
    }

    private Set<String> used() {
        Set<String> used = new HashSet<>();
        users.values().forEach(used::addAll);
        return used;
    }

    private void retain(Set<String> topics) {
        watched.retainAll(topics);
        routes.retain(watched);
    }

    synchronized List<String> names() {
        return List.copyOf(watched);
    }
}
