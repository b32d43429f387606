// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.producer;

import io.varve.storage.Chunk;
import java.nio.ByteBuffer;

/**
 * A replica's producer state, which is unknown between a truncation or a log failure and the next replay. Invariant: while the state is
 * valid, it equals a replay of the staged log (I18). <i>Confined to the partition loop.</i>
 */
public final class KnownProducers {
    private ProducerStates states = new ProducerStates();
    private boolean valid;

    /** @param noRecords whether the log has never had a record, so that the empty state is valid */
    public KnownProducers(boolean noRecords) {
        this.valid = noRecords;
    }

    /** Returns the live state, which the leader changes when it appends. */
    public ProducerStates states() {
        return states;
    }

    public boolean areValid() {
        return valid;
    }

    /** Applies a batch that the follower has received from its leader. */
    public void copied(Chunk chunk, long nowMillis) {
        if (valid) {
            states.replay(chunk.nioBuffer(), 0, nowMillis);
        }
    }

    public void replayed(ProducerStates of) {
        states = of;
        valid = true;
    }

    /** Installs the state that the leader has sent for an empty log. */
    public void shipped(ByteBuffer encoded) {
        replayed(ProducerStates.decode(encoded));
    }

    /** Marks the state as unknown until it is replayed or received. */
    public void lost() {
        states = new ProducerStates(); // The old state must not stay on the heap beside the replayed one.
        valid = false;
    }
}
