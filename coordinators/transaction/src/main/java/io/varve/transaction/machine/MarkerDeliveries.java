// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction.machine;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The markers of each id's latest decision. They stay until a later record of the id is committed, because that record may be rolled back. */
final class MarkerDeliveries {
    private record Delivery(long decisionOffset, TransactionPort.Markers markers) {}

    private final Map<String, Delivery> byId = new LinkedHashMap<>();

    void put(String id, Decision decision, TransactionPort.Markers markers) {
        byId.put(id, new Delivery(decision.offset(), markers));
    }

    void remove(String id) {
        byId.remove(id);
    }

    /** Returns the markers of a Prepare state, or null while its record is not committed. */
    TransactionPort.@Nullable Markers markers(String id, IdState state) {
        Delivery delivery = byId.get(id);
        return delivery != null
                        && delivery.decisionOffset()
                                == Objects.requireNonNull(state.decision()).offset()
                ? delivery.markers()
                : null;
    }

    boolean areWritten(String id, IdState state) {
        TransactionPort.Markers markers = markers(id, state);
        return markers != null && markers.pending().isEmpty();
    }

    /** Stops all attempts, and returns their ids. */
    Set<String> cancelAll() {
        byId.values().forEach(delivery -> delivery.markers().cancel());
        return byId.keySet();
    }
}
