// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.command.BrokerRef;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The time of each registration's last heartbeat, in nanoseconds of the controller's clock. Soft state of the active controller, never in the log.
 * <i>Confined to the controller's loop.</i>
 */
final class LastHeartbeats {

    private final Map<BrokerRef, Long> nanos = new LinkedHashMap<>();
    private final Set<BrokerRef> unheard = new HashSet<>();

    /** Records a heartbeat, unless a later one is already recorded. */
    void touch(BrokerRef broker, long at) {
        nanos.merge(broker, at, (a, b) -> a - b > 0 ? a : b);
        unheard.remove(broker);
    }

    /** Returns whether the node was unfenced when this controller became active, and has sent no heartbeat since. */
    boolean isUnheard(BrokerRef broker) {
        return unheard.contains(broker);
    }

    OptionalLong last(BrokerRef broker) {
        var at = nanos.get(broker);
        return at == null ? OptionalLong.empty() : OptionalLong.of(at);
    }

    /** Extends every session by the time for which the controller was paused. */
    void shift(long byNanos) {
        nanos.replaceAll((broker, at) -> at + byNanos);
    }

    /** Replaces all state with sessions of these nodes that begin at the given time. */
    void reset(Collection<BrokerRef> brokers, long at) {
        nanos.clear();
        brokers.forEach(b -> touch(b, at));
        unheard.clear();
        unheard.addAll(brokers);
    }

    /** Forgets all other registrations. */
    void retain(Collection<BrokerRef> brokers) {
        nanos.keySet().retainAll(new HashSet<>(brokers)); // A list would make this quadratic.
    }
}
