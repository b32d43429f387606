// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.replication.producer.ProducerMemory;
import io.varve.replication.producer.ProducerStates;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Charges the producer states of one replica to the node's memory, from their creation until they are replaced (P57). <i>Confined to the partition loop</i>, except where a method says otherwise. */
final class ProducerOwner {
    private final String partition;
    private final ProducerMemory memory;
    private final List<ProducerStates> replayed = new ArrayList<>(0);
    private volatile @Nullable ProducerStates current; // volatile: listeners ask it about evicted producers

    /** @param partition such as {@code orders-3} */
    ProducerOwner(String partition, ProducerMemory memory) {
        this.partition = partition;
        this.memory = memory;
    }

    /** Any thread. */
    String partition() {
        return partition;
    }

    /**
     * Returns an empty state that is charged until it is released. Any thread.
     *
     * @param isCopy whether it is temporary, and will not become the replica's state
     */
    ProducerStates create(boolean isCopy) {
        ProducerStates states = new ProducerStates();
        states.chargeTo(memory, topic(), isCopy);
        return states;
    }

    /** Takes over the result of a replay, which the replica may no longer want. */
    void replayed(ProducerStates states) {
        replayed.add(states);
    }

    /** Charges the replica's state, if it has one, and releases every other one. */
    void keepOnly(@Nullable ProducerStates states) {
        ProducerStates before = current;
        if (states != before) {
            if (before != null) {
                before.release();
            }
            if (states != null) {
                states.chargeTo(memory, topic(), false);
            }
            current = states;
        }
        if (!replayed.isEmpty()) {
            replayed.stream().filter(other -> other != states).forEach(ProducerStates::release);
            replayed.clear();
        }
    }

    /** Any thread. */
    boolean mayHaveEvicted(long producerId) {
        ProducerStates states = current;
        return states != null && producerId <= states.highestEvictedId();
    }

    private String topic() {
        int dash = partition.lastIndexOf('-');
        return dash < 0 ? partition : partition.substring(0, dash);
    }
}
