// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.route;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's routes, in the order in which they are tried. <i>Immutable.</i>
 *
 * @param version rises with every change of the routes, and is the same on all nodes
 */
public record Routes(long version, List<Route> list) {
    public static final Routes NONE = new Routes(0, List.of());

    /** Returns the route that decides where a message with this name goes. */
    public @Nullable Route first(String name) {
        for (Route route : list) {
            if (route.matches(name)) {
                return route;
            }
        }
        return null;
    }

    /** Returns the routes by which the records of a topic reach devices. */
    public List<Route> outwardOf(UUID topicId) {
        return list.stream()
                .filter(route -> route.outward() && route.topicId().equals(topicId))
                .toList();
    }

    /** Returns the topics whose records can match a filter. */
    public Set<UUID> sourcesOf(String filter) {
        Set<UUID> topics = new LinkedHashSet<>();
        for (Route route : list) {
            if (route.outward() && route.overlaps(filter)) {
                topics.add(route.topicId());
            }
        }
        return topics;
    }

    /** Returns whether all names that a filter matches go to a route that delivers nothing. */
    public boolean isInwardOnly(String filter) {
        for (Route route : list) {
            if (route.outward() ? route.overlaps(filter) : route.covers(filter)) {
                return !route.outward();
            }
        }
        return false;
    }
}
