// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.Chunk;
import java.util.List;

/** Properties of a group of consecutive chunks. */
final class Chunks {
    private Chunks() {}

    static long sizeBytes(List<Chunk> group) {
        long bytes = 0;
        for (Chunk chunk : group) {
            bytes += chunk.sizeBytes();
        }
        return bytes;
    }

    /** Returns the highest {@link Chunk#tombstoneHorizon()}. */
    static long tombstoneHorizon(List<Chunk> group) {
        long horizon = 0;
        for (int i = 0; i < group.size(); i++) {
            horizon = Math.max(horizon, group.get(i).tombstoneHorizon());
        }
        return horizon;
    }
}
