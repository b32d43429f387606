// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.producer;

import io.varve.storage.Chunk;
import java.nio.ByteBuffer;

/**
 * The producers of a replica's log, while anybody knows them. Invariant: while they are valid they equal a replay of the log as staged (I18). *Confined to the
 * loop.*
 */
public final class KnownProducers {
    private ProducerStates states = new ProducerStates();
    private boolean valid;

    /** @param noRecords whether the log has none, and so no producers */
    public KnownProducers(boolean noRecords) {
        this.valid = noRecords;
    }

    /** Changed by whoever leads. */
    public ProducerStates states() {
        return states;
    }

    public boolean areValid() {
        return valid;
    }

    /** A batch that this replica copies. */
    public void copied(Chunk chunk, long nowMillis) {
        if (valid) {
            states.replay(chunk.nioBuffer(), 0, nowMillis);
        }
    }

    public void replayed(ProducerStates of) {
        states = of;
        valid = true;
    }

    /** The log has no record, and its leader said what there was before. */
    public void shipped(ByteBuffer encoded) {
        replayed(ProducerStates.decode(encoded));
    }

    /** Nobody knows what the log has from now on. */
    public void lost() {
        states = new ProducerStates(); // The old state must not stay on the heap beside the replayed one.
        valid = false;
    }
}
