// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.port.ReplicaLog;
import io.varve.storage.Chunk;
import java.util.List;

/** Discards the result of a read and reports only damage. The read itself verifies every batch (P34). */
record OwnCopyCheck(LedEpoch epoch) implements ReplicaLog.ReadCompletion {
    @Override
    public void read(List<Chunk> chunks) {
        chunks.forEach(Chunk::release);
    }

    @Override
    public void failed(String detail, boolean damaged) {
        if (damaged) {
            epoch.damaged(detail);
        }
    }
}
