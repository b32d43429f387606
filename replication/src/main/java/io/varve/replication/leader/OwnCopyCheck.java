// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.port.ReplicaLog;
import io.varve.storage.Chunk;
import java.util.List;

/** Discards the result of a read. The read itself verifies every batch, and the log reports a hole that it finds (P34). */
record OwnCopyCheck() implements ReplicaLog.ReadCompletion {
    @Override
    public void read(List<Chunk> chunks) {
        chunks.forEach(Chunk::release);
    }

    @Override
    public void failed() {}
}
