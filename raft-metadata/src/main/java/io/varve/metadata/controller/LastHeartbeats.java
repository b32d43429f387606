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
 * When each registration was heard of last, in nanoseconds of the controller's clock. Soft state of the active controller, never in the log.
 * *Confined to the controller's loop.*
 */
final class LastHeartbeats {

    private final Map<BrokerRef, Long> nanos = new LinkedHashMap<>();
    private final Set<BrokerRef> unheard = new HashSet<>();

    /** Heard at this time. An older time than the last one changes nothing. */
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

    /** The controller itself was away: nobody's silence counts for that time. */
    void shift(long byNanos) {
        nanos.replaceAll((broker, at) -> at + byNanos);
    }

    /** Starts over: exactly these were heard, all at this time. */
    void reset(Collection<BrokerRef> brokers, long at) {
        nanos.clear();
        brokers.forEach(b -> touch(b, at));
        unheard.clear();
        unheard.addAll(brokers);
    }

    /** Forgets everybody else. */
    void retain(Collection<BrokerRef> brokers) {
        nanos.keySet().retainAll(new HashSet<>(brokers)); // a list would be searched for each of them
    }
}
